//go:build real

package real

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// environment returns the bin directory of the conda environment that environments/NAME.txt
// lists. The first test that asks for it makes it, and later runs find it in the cache.
func environment(t testing.TB, name string) string {
	t.Helper()
	prefix, err := makeEnvironment(name)
	if err != nil {
		t.Fatalf("environment %s: %v", name, err)
	}
	return filepath.Join(prefix, "bin")
}

func cacheDir() (string, error) {
	if dir := os.Getenv("SLUICE_REAL_CACHE"); dir != "" {
		return filepath.Abs(dir)
	}
	dir, err := os.UserCacheDir()
	return filepath.Join(dir, "sluice-real"), err
}

func makeEnvironment(name string) (prefix string, err error) {
	list := filepath.Join("environments", name+".txt")
	packages, err := os.ReadFile(list)
	if err != nil {
		return "", err
	}
	cache, err := cacheDir()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return "", err
	}
	prefix = filepath.Join(cache, name)

	// Other tests and other checkouts may want the same environment at this moment.
	lock, err := os.Create(prefix + ".lock")
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", err
	}

	// The stamp is written last, so an interrupted or outdated environment is made again.
	stamp := filepath.Join(prefix, "packages.sha256")
	sum := fmt.Appendf(nil, "%x\n", sha256.Sum256(packages))
	if made, _ := os.ReadFile(stamp); bytes.Equal(made, sum) {
		return prefix, nil
	}
	micromamba, err := exec.LookPath("micromamba")
	if err != nil {
		return "", fmt.Errorf("micromamba is not on PATH, and these tests need it to install %s from conda-forge; "+
			"install it as https://mamba.readthedocs.io describes", list)
	}
	fmt.Printf("making the environment %s in %s\n", name, prefix)
	cmd := exec.Command(micromamba, "create", "--quiet", "--yes", "--root-prefix", filepath.Join(cache, "root"), "--prefix", prefix,
		"--override-channels", "--channel", "conda-forge", "--file", list)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("micromamba: %w\n%s", err, out)
	}
	return prefix, os.WriteFile(stamp, sum, 0o644)
}
