package policyfile

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestADocumentThatAUserHasRecreatedIsRecordedOnceAndOutlastsTheFile(t *testing.T) {
	r := newRig(t)
	file := tenants("art:2", "edited:2", "lab:2")
	r.write(file)
	r.store("ann", tenants("edited:5", "own:2"), "Tenant/art")
	r.store("ann", tenants("art:2"))
	r.write(file)
	r.store("ann", tenants("own:3"))
	index := r.state.Index
	r.write(file)
	expect.Equal(t, "recreated", recordIn(r.View()).Applied.Recreated, []string{"Tenant/art"})
	expect.Equal(t, "further entries in the log", r.state.Index-index, 0)
	r.restore()
	r.write(tenants("edited:5"))
	expect.Equal(t, "art and lab stay", []bool{r.state.Policy.Tenant("art") != nil, r.state.Policy.Tenant("lab") != nil}, []bool{true, false})
}
