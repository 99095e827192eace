//go:build race

package leader_test

const raced = true
