package main

import (
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path"
	"strings"
)

// libraries are what the agent, NVIDIA's driver and the usual miners load.
var libraries = []string{"libc.so.6", "libdl.so.2", "libm.so.6", "libpthread.so.0", "libresolv.so.2", "librt.so.1", "libutil.so.1",
	"libgcc_s.so.1", "libstdc++.so.6"}

// runtimeFiles returns what an image needs to run an agent with GPUs. The libraries are those of the program's C compiler.
func runtimeFiles(program, compiler string) ([]file, error) {
	loader, err := loaderOf(program)
	if err != nil {
		return nil, err
	}
	files := []file{
		{name: "lib", mode: 0o777, link: "usr/lib"}, {name: "lib64", mode: 0o777, link: "usr/lib"}, {name: "usr/lib/", mode: 0o755},
		{name: "run/", mode: 0o755}, {name: "var/tmp/", mode: 0o1777},
	}
	cc := strings.Fields(compiler)
	for _, name := range append([]string{loader}, libraries...) {
		found, err := exec.Command(cc[0], append(cc[1:], "-print-file-name="+name)...).Output()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", compiler, err)
		}
		data, err := os.ReadFile(strings.TrimSpace(string(found)))
		if err != nil {
			return nil, fmt.Errorf("%s has no %s; install its C and C++ libraries: %w", compiler, name, err)
		}
		files = append(files, file{name: "usr/lib/" + name, mode: 0o755, data: data})
	}
	return files, nil
}

// loaderOf returns the file name of a program's dynamic loader.
func loaderOf(program string) (string, error) {
	f, err := elf.Open(program)
	if err != nil {
		return "", err
	}
	defer f.Close()
	section := f.Section(".interp")
	if section == nil {
		return "", fmt.Errorf("%s is static, and cannot load a driver; build it with cgo", program)
	}
	name, err := section.Data()
	return path.Base(strings.TrimRight(string(name), "\x00")), err
}
