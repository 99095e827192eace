package place

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

func TestACallMayOutlastItsContextOnlyBriefly(t *testing.T) {
	for late, want := range map[time.Duration]error{abandonAfter - 1: nil, abandonAfter + 1: context.DeadlineExceeded} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			err := newFolder("").call(ctx, func() error {
				time.Sleep(time.Minute + late)
				return nil
			})
			expect.Equal(t, fmt.Sprint("error of a call that is late by ", late), err, want)
			time.Sleep(late) // The abandoned call ends.
		})
	}
}

func TestNoCallBeginsOnAHungMountOrForAnEndedContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hung := newFolder("")
		for range maxFolderCalls {
			hung.calls <- struct{}{}
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for _, f := range []folder{hung, newFolder("")} {
			expect.Equal(t, "error", f.call(ctx, func() error { return errors.New("it has begun") }), context.DeadlineExceeded)
		}
	})
}
