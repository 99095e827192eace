package clustercmd

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

func TestARestoreUnderANewAuthorityNamesWhatAThiefMayStillHave(t *testing.T) {
	var out strings.Builder
	printAuthorityNotes(&out, new(sluicev1.SnapshotRestored))
	expect.Equal(t, "without tokens and secrets", out.String(), "")
	printAuthorityNotes(&out, &sluicev1.SnapshotRestored{ValidTokens: []string{"t1 (ann)"}, UnreadableSecrets: 1})
	expect.Equal(t, "with them", out.String(),
		`these tokens stay valid under the new certificate authority; after a theft, end them with sluice token revoke ID:
  t1 (ann)
1 secret cannot be decrypted any more, and must be set again; sluice secret list names them
`)
}
