// A stand-in for libcuda.so.1. It computes on the processor what the test kernel would. A GPU with
// "no-fabric" in its UUID fails as one does whose fabric manager does not run.
#include <stdlib.h>
#include <string.h>

typedef unsigned long long address;

int cuInit(unsigned flags) {
    const char *uuids = getenv("NVIDIA_VISIBLE_DEVICES");
    return !uuids ? 100 : strstr(uuids, "no-fabric") ? 802 : 0;
}
int cuGetErrorName(int code, const char **name) { *name = code == 802 ? "CUDA_ERROR_SYSTEM_NOT_READY" : NULL; return 0; }
int cuDeviceGetCount(int *n) { *n = 1; return 0; }
int cuDeviceGet(int *gpu, int index) { *gpu = index; return 0; }
int cuDevicePrimaryCtxRetain(void **context, int gpu) { *context = "context"; return 0; }
int cuCtxSetCurrent(void *context) { return 0; }
int cuCtxSynchronize(void) { return 0; }
int cuModuleLoadData(const void **module, const void *ptx) { *module = ptx; return 0; }
int cuModuleGetFunction(void **kernel, void *module, const char *name) { return (*kernel = strstr(module, name)) ? 0 : 500; }
int cuMemAlloc_v2(address *memory, size_t size) { *memory = (address)malloc(size); return 0; }
int cuMemcpyDtoH_v2(void *to, address from, size_t size) { memcpy(to, (void *)from, size); return 0; }
int cuLaunchKernel(void *kernel, unsigned blocks, unsigned by, unsigned bz, unsigned threads, unsigned ty, unsigned tz,
                   unsigned shared, void *stream, void **parameters, void **extra) {
    unsigned *out = (unsigned *)*(address *)parameters[0];
    for (unsigned n = 0; n < blocks * threads; n++) out[n] = n * n;
    return 0;
}
