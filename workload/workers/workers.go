// Package workers runs the goroutines of one call, so that their panics reach that call's part.Panics.
package workers

import (
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// Group is like sync.WaitGroup, but passes a goroutine's panic to the caller of Wait.
type Group struct {
	running sync.WaitGroup
	first   atomic.Pointer[string] // first holds the value and the stack of the first panic.
}

// Go calls work in a new goroutine.
func (g *Group) Go(work func()) {
	g.running.Go(func() {
		defer func() {
			if value := recover(); value != nil {
				g.first.CompareAndSwap(nil, new(fmt.Sprintf("%v\n%s", value, debug.Stack())))
			}
		}()
		work()
	})
}

// Wait waits for all goroutines, and then panics if one of them did.
func (g *Group) Wait() {
	g.running.Wait()
	if trace := g.first.Load(); trace != nil {
		panic(*trace)
	}
}
