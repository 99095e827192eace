package alarms

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/scheduler/parts/part"
)

func TestNotificationsRestartAfterAPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Service{}
		s.Panics = &part.Panics{Logger: slog.New(slog.DiscardHandler)}
		ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
		defer cancel()
		runs := 0
		s.notifying(func(context.Context) error {
			runs++
			panic("bug")
		})(ctx)
		if faults := s.Panics.Faults(); runs != 2 || len(faults) != 1 {
			t.Errorf("got %d runs and the faults %v, want 2 and 1", runs, faults)
		}
	})
}
