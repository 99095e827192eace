package listeners

import (
	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/mem"
)

// The default pool of gRPC has no size between 32 KiB and 1 MiB, so each chunk of a log that waits for a slow
// reader would take 1 MiB. Only an init function may replace the pool.
func init() {
	experimental.SetDefaultBufferPool(mem.NewTieredBufferPool(256, 4<<10, 16<<10, 32<<10, 64<<10, 128<<10, 256<<10, 512<<10, 1<<20))
}
