package released

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// building lets tests take turns, so that each release is built once.
var building sync.Mutex

// Program returns the path of a release's program, which is kept in the user's cache.
func Program(commit string) (string, error) {
	building.Lock()
	defer building.Unlock()
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	program := filepath.Join(cache, "sluice-tests", "released-"+commit)
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}
	if out, err := exec.Command("git", "cat-file", "-e", commit+"^{commit}").CombinedOutput(); err != nil {
		return "", fmt.Errorf("this checkout lacks the release %s; try git fetch --unshallow: %w\n%s", commit, err, out)
	}
	return program, build(commit, program)
}

func build(commit, program string) error {
	tree, err := os.MkdirTemp("", "released")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tree)
	top, err := exec.Command("git", "rev-parse", "--show-toplevel").Output()
	if err != nil {
		return err
	}
	archive := exec.Command("git", "-C", strings.TrimSpace(string(top)), "archive", "--format=tar", commit)
	unpack := exec.Command("tar", "-x", "-C", tree)
	var said bytes.Buffer
	archive.Stderr, unpack.Stderr = &said, &said
	if unpack.Stdin, err = archive.StdoutPipe(); err != nil {
		return err
	}
	if err := errors.Join(archive.Start(), unpack.Run(), archive.Wait()); err != nil {
		return fmt.Errorf("%w: %s", err, &said)
	}
	if err := os.MkdirAll(filepath.Dir(program), 0o755); err != nil {
		return err
	}
	half := fmt.Sprintf("%s.%d", program, os.Getpid())
	defer os.Remove(half) // gone when it was renamed
	compile := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-o", half, "./cmd/sluice")
	compile.Dir = tree
	began := time.Now()
	if out, err := compile.CombinedOutput(); err != nil {
		return fmt.Errorf("building %s: %w\n%s", commit, err, out)
	}
	fmt.Printf("go build of the released %s (%.1f s)\n", commit, time.Since(began).Seconds())
	return os.Rename(half, program)
}
