package servercmd

import (
	"errors"
	"io/fs"
	"os/user"

	"github.com/sluice-project/sluice/workload"
)

// ofAccount says to whom a file has to be given that this process may not use: who set the
// server up as root made it for root.
func ofAccount(err error) error {
	at, ok := errors.AsType[*fs.PathError](err)
	if !ok || !errors.Is(at, fs.ErrPermission) {
		return err
	}
	name := "its account"
	if u, e := user.Current(); e == nil {
		name = u.Username
	}
	return workload.Errorf(workload.Denied, "%w", err).Hint("the server runs as %s: chown -R %s %s, and let that account into the directories above", name, name, at.Path)
}
