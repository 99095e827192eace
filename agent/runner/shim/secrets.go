//go:build linux

package shim

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Secrets are what a workload gets besides its spec. They come through a descriptor in
// memory and go to the workload alone: no file of the run has them.
type Secrets struct {
	Env   []string          `json:"env,omitempty"`
	Files map[string][]byte `json:"files,omitempty"`
	// Registry is not for the workload: the images of its steps are pulled with it.
	Registry []byte `json:"registry,omitempty"`
}

// SecretsFD is the descriptor from which the shim, and then the guard, reads Secrets where
// the spec says that there are any.
const SecretsFD = 4

// VarSecrets names the directory of the secrets that are files.
const VarSecrets = "SLUICE_SECRETS"

// InMemory returns an anonymous file in memory that holds the secrets.
func (s Secrets) InMemory() (*os.File, error) {
	data, err := json.Marshal(s)
	if err != nil {
		return nil, errors.New("secrets cannot be encoded") // The parser's error could quote a secret.
	}
	fd, err := unix.MemfdCreate("sluice", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("memory for secrets: %w", err)
	}
	f := os.NewFile(uintptr(fd), "secrets")
	if _, err := f.Write(data); err != nil {
		return nil, errors.Join(fmt.Errorf("memory for secrets: %w", err), f.Close())
	}
	return f, nil
}

// readSecrets reads the secrets from the start of f, whatever its offset.
func readSecrets(f *os.File) (s Secrets, err error) {
	data, err := io.ReadAll(io.NewSectionReader(f, 0, 1<<30))
	if err == nil && json.Unmarshal(data, &s) != nil {
		err = errors.New("they are cut off")
	}
	if err != nil {
		return s, fmt.Errorf("read secrets: %w", err)
	}
	return s, nil
}

// takeSecrets reads the descriptor that the guard was given, and closes it.
func takeSecrets() (Secrets, error) {
	f := os.NewFile(SecretsFD, "secrets")
	defer f.Close()
	return readSecrets(f)
}

// install puts the files where the workload finds them and returns the variables. With its own mount
// namespace, nobody else sees the directory and the kernel frees it with the last process. Otherwise it
// lies in the host's shared memory until the shim removes it.
func (s Secrets) install(spec Spec, mounts bool, uid, gid int) ([]string, error) {
	if len(s.Files) == 0 {
		return s.Env, nil
	}
	dir := spec.SecretsDir
	var err error
	if mounts {
		err = unix.Mount("secrets", dir, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, "mode=0700,size=4m")
	} else {
		err = os.Mkdir(dir, 0o700)
	}
	if err != nil {
		return nil, fmt.Errorf("directory of secrets: %w", err)
	}
	for name, value := range s.Files {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.WriteFile(file, value, 0o400), os.Chown(file, uid, gid)); err != nil {
			return nil, fmt.Errorf("secret %s: %w", name, err)
		}
	}
	return append(s.Env, VarSecrets+"="+dir), os.Chown(dir, uid, gid)
}

// addEnvToBundle adds variables to a container's bundle. An OCI runtime reads them from a file and keeps a
// copy, so both are put in memory that only the runtime sees.
func addEnvToBundle(run string, env []string) error {
	const config = "config.json"
	bundle, state := filepath.Join(run, "bundle"), filepath.Join(run, "oci")
	var all map[string]json.RawMessage
	var process map[string]json.RawMessage
	var has []string
	err := ReadJSON(bundle, config, &all)
	if err == nil {
		err = json.Unmarshal(all["process"], &process)
	}
	if err == nil {
		err = json.Unmarshal(process["env"], &has)
	}
	if err == nil {
		process["env"], err = json.Marshal(append(has, env...))
	}
	if err == nil {
		all["process"], err = json.Marshal(process)
	}
	if err != nil {
		return fmt.Errorf("secrets of a container: %w", err)
	}
	if err := os.MkdirAll(state, 0o700); err != nil {
		return err
	}
	for _, dir := range []string{bundle, state} {
		if err := unix.Mount("secrets", dir, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=0700,size=16m"); err != nil {
			return fmt.Errorf("secrets of a container: %w", err)
		}
	}
	return WriteJSON(bundle, config, all, false)
}
