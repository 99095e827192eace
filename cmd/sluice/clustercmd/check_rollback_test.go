package clustercmd

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyAFinalizedUpgradeStopsARollback(t *testing.T) {
	for name, c := range map[string]struct {
		format     int
		unanswered error
		refused    bool
	}{
		"an older format":            {format: state.SchemaVersion - 1},
		"this program's format":      {format: state.SchemaVersion},
		"a newer format":             {format: state.SchemaVersion + 1, refused: true},
		"a server that does not run": {unanswered: errors.New("connection refused")},
	} {
		expect.Equal(t, "a refusal for "+name, checkRollback(io.Discard, c.format, c.unanswered) != nil, c.refused)
	}
}

func TestARollbackSaysWhetherItWasChecked(t *testing.T) {
	for want, unanswered := range map[string]error{
		"this version can use the cluster's data\n":                                       nil,
		"the rollback goes on without a check, because the server does not answer: EOF\n": io.EOF,
	} {
		var out strings.Builder
		expect.NoError(t, checkRollback(&out, state.SchemaVersion, unanswered))
		expect.Equal(t, "the output", out.String(), want)
	}
}
