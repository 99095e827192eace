package place

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
)

func TestATenantsScopeIsSelectedByItsFlag(t *testing.T) {
	expect.Equal(t, "the arguments", Arguments(config.Scope{Site: "a", Tenant: "acme"}), "--site a --tenant acme")
}
