package policyfile

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAUserWhoChangesADocumentOfTheFileIsWarned(t *testing.T) {
	r := newRig(t)
	r.write(tenants("lab:2"))
	c := r.store("ann", tenants("art:2", "lab:5"))
	expect.Equal(t, "notes", Notes(r.View(), c, "ann"),
		[]string{"the server's policy file " + r.path + " manages Tenant/lab: the next change of that file takes this back, so make the same change there"})
	expect.Equal(t, "notes for another document", Notes(r.View(), r.store("ann", tenants("art:3")), "ann"), nil)
}
