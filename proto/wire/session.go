package wire

import "google.golang.org/grpc"

// Window is how many bytes either side of a connection may send before the other
// has read them. It is fixed, see SessionOptions.
const Window = 1 << 20

// SessionOptions are how an agent connects for its session: heartbeats are short
// and many, and gRPC would send a ping after each to learn how large a window
// the line could use.
func SessionOptions() []grpc.DialOption {
	return []grpc.DialOption{grpc.WithStaticStreamWindowSize(Window), grpc.WithStaticConnWindowSize(Window), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxPlan))}
}
