// Package e2e tests the whole program as people run it: real processes of the
// built binary, real etcd, real sockets and disks, kill -9. It holds tests
// alone. They build the binary once: as it ships, or with the race detector where
// they have it themselves (make race); a race found by any process fails the test
// that started it.
//
// With -short (make test) the errands of users run, and each campaign plays one round.
// Without it (make test-all) the campaigns play more rounds, and the tests that compile
// another program or need the machine for themselves run too.
package e2e
