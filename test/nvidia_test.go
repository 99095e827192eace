package test

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// nvidiasNames matches NVIDIA's variables, device nodes, libraries and programs. A sentence may mention a program.
var nvidiasNames = regexp.MustCompile(`\b(NVIDIA|CUDA)_[A-Z]|(dev|run|driver)/nvidia|libcuda|libnvidia|^.nvidia(-|ctl|\[)\S*$`)

// What a job needs of a GPU is the driver's to say. A second list elsewhere would miss MIG instances and
// the next driver's files.
func TestOnlyTheDriverNamesNVIDIAsFilesAndVariables(t *testing.T) {
	t.Parallel()
	homes := []string{"../agent/device/nvml", "../agent/device/devicetest", "../workload/cuda", "../scheduler/web"}
	read := 0
	visit := func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && slices.Contains(homes, path) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		read++
		var s scanner.Scanner
		file := token.NewFileSet().AddFile(path, -1, len(source))
		s.Init(file, source, nil, 0)
		for at, kind, text := s.Scan(); kind != token.EOF; at, kind, text = s.Scan() {
			if kind != token.STRING {
				continue
			}
			if lower := strings.ToLower(text); (strings.Contains(lower, "nvidia") || strings.Contains(lower, "cuda")) && nvidiasNames.MatchString(text) {
				t.Errorf("%s: got %s, want it from device.Access or package cuda", file.Position(at), text)
			}
		}
		return err
	}
	for _, dir := range []string{"agent", "cmd", "proto", "scheduler", "workload"} {
		if err := filepath.WalkDir("../"+dir, visit); err != nil {
			t.Fatal(err)
		}
	}
	if read < 500 {
		t.Errorf("got %d files, want at least 500", read)
	}
}
