//go:build cgo && linux

// Package compute runs a small kernel through CUDA's driver API. The driver compiles the kernel itself, so a
// node needs no CUDA toolkit.
package compute

/*
#cgo LDFLAGS: -ldl
#include <dlfcn.h>
#include <stddef.h>
#include <stdlib.h>

enum { NO_FUNCTION = -1 };

static void *library;

static int load(void) {
	library = dlopen("libcuda.so.1", RTLD_NOW);
	return library != NULL;
}

// CALL calls a function of the library, and returns from its caller if that fails.
#define CALL(name, types, arguments) do { \
	*step = #name; \
	int (*function) types = dlsym(library, #name); \
	int result = function ? function arguments : NO_FUNCTION; \
	if (result) return result; \
} while (0)

typedef unsigned long long address;

// run launches the kernel "squares" on the first GPU, and copies its result to out.
static int run(const char *ptx, unsigned blocks, unsigned threads, unsigned *out, int *gpus, const char **step) {
	int gpu;
	void *context, *module, *kernel;
	address memory;
	void *parameters[] = {&memory};
	size_t size = (size_t)blocks * threads * sizeof *out;
	CALL(cuInit, (unsigned), (0));
	CALL(cuDeviceGetCount, (int *), (gpus));
	CALL(cuDeviceGet, (int *, int), (&gpu, 0));
	CALL(cuDevicePrimaryCtxRetain, (void **, int), (&context, gpu));
	CALL(cuCtxSetCurrent, (void *), (context));
	CALL(cuModuleLoadData, (void **, const void *), (&module, ptx));
	CALL(cuModuleGetFunction, (void **, void *, const char *), (&kernel, module, "squares"));
	CALL(cuMemAlloc_v2, (address *, size_t), (&memory, size));
	CALL(cuLaunchKernel, (void *, unsigned, unsigned, unsigned, unsigned, unsigned, unsigned, unsigned, void *, void **, void **),
		(kernel, blocks, 1, 1, threads, 1, 1, 0, NULL, parameters, NULL));
	CALL(cuCtxSynchronize, (void), ());
	CALL(cuMemcpyDtoH_v2, (void *, address, size_t), (out, memory, size));
	return 0;
}

static const char *nameOf(int result) {
	const char *name = NULL;
	int (*function)(int, const char **) = dlsym(library, "cuGetErrorName");
	if (result == NO_FUNCTION) return "the library lacks this function";
	if (function) function(result, &name);
	return name ? name : "an unknown error";
}
*/
import "C"

import (
	_ "embed"
	"errors"
	"fmt"
	"unsafe"
)

// squares writes the square of each thread's number, modulo 2^32, to that place of an array.
//
//go:embed squares.ptx
var squares string

const blocks, threads = 4096, 256

// ErrNoLibrary means that the node has no CUDA.
var ErrNoLibrary = errors.New("libcuda.so.1 is not installed")

// Run computes on the one GPU that the process can see, checks the result, and returns the number of
// values. It frees nothing, because its process ends afterwards.
func Run() (int, error) {
	if C.load() == 0 {
		return 0, ErrNoLibrary
	}
	out := make([]uint32, blocks*threads)
	var gpus C.int
	var step *C.char
	if result := C.run(C.CString(squares), blocks, threads, (*C.uint)(unsafe.Pointer(&out[0])), &gpus, &step); result != 0 {
		return 0, fmt.Errorf("%s: %s (%d)", C.GoString(step), C.GoString(C.nameOf(result)), result)
	}
	if gpus != 1 {
		return 0, fmt.Errorf("CUDA shows %d GPUs to a job that has one", gpus)
	}
	for i, got := range out {
		if want := uint32(i) * uint32(i); got != want {
			return 0, fmt.Errorf("the GPU computed %d instead of %d", got, want)
		}
	}
	return len(out), nil
}
