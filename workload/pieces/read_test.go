package pieces

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestAPieceThatOutgrowsItsSizeIsDamaged(t *testing.T) {
	var got strings.Builder
	w := LimitWriter(&got, 4)
	for _, step := range []struct {
		text string
		want error
	}{{"ab", nil}, {"cd", nil}, {"e", ErrDamaged}} {
		if _, err := io.WriteString(w, step.text); !errors.Is(err, step.want) {
			t.Errorf("%s: got %v, want %v", step.text, err, step.want)
		}
	}
	if got.String() != "abcd" {
		t.Errorf("got %q, want abcd", got.String())
	}
}

func TestOnlyAnAbsentOrDamagedPieceIsLost(t *testing.T) {
	for err, want := range map[error]bool{ErrDamaged: true, workload.Errorf(workload.NotFound, "no piece"): true, io.ErrUnexpectedEOF: false} {
		if got := IsLoss(err); got != want {
			t.Errorf("%v: got %t, want %t", err, got, want)
		}
	}
}
