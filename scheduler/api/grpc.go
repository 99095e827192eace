package api

import "google.golang.org/grpc"

// Interceptors returns the checks that every unary call passes after the guard, in their order.
// The gRPC listener and REST both install them.
func Interceptors() []grpc.UnaryServerInterceptor {
	return []grpc.UnaryServerInterceptor{border, onlyKnown, digested}
}
