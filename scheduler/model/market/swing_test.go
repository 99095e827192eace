package market

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func TestSwingFindsTheWalkBehindAPrice(t *testing.T) {
	for _, sigma := range []float64{0.002, 0.01, 0.03} { // of an hour
		for _, every := range []time.Duration{time.Minute, 10 * time.Minute} {
			rng := rand.New(rand.NewPCG(1, 2))
			q, level := Quote{}, math.Log(50_000_000)
			for i := range int(10 * 24 * time.Hour / every) {
				o := Observation{Feed: "f", Unit: UnitHashprice, Value: int64(math.Exp(level)), At: workload.Instant(int64(i+1) * every.Milliseconds())}
				q = Observe(q, i > 0, o, config.Gate{})
				level += sigma * math.Sqrt(every.Hours()) * rng.NormFloat64()
			}
			if got := math.Sqrt(float64(q.Swing)) / 1e6; got < 0.75*sigma || got > 1.25*sigma {
				t.Errorf("every %s: swing of %.4f, want %.4f", every, got, sigma)
			}
		}
	}
}

func TestSwingStaysInBounds(t *testing.T) {
	q := Quote{Observation: Observation{Unit: UnitPrice}}
	for i, v := range []int64{0, 1, math.MaxInt64, 0, -5, math.MaxInt64} {
		q = Observe(q, true, Observation{Unit: UnitPrice, Value: v, At: workload.Instant(i + 1)}, config.Gate{})
		if q.Swing < 0 || q.Swing > maxSwing {
			t.Fatalf("after %d: swing %d", v, q.Swing)
		}
	}
	calm := q.Swing
	if q = Observe(q, true, Observation{Unit: UnitPrice, Value: 7, At: q.At + 30*swingMemory}, config.Gate{}); q.Swing != calm {
		t.Errorf("a gap of a month changed the swing from %d to %d", calm, q.Swing)
	}
	tariff := Observe(Quote{Observation: Observation{Unit: UnitEnergy, Value: 1, At: 1}}, true, Observation{Unit: UnitEnergy, Value: 9, At: 2}, config.Gate{})
	if tariff.Swing != 0 {
		t.Errorf("a tariff swings by %d", tariff.Swing)
	}
}

func TestPayBack(t *testing.T) {
	percent := func(p float64) int64 { return int64(p * p * 1e8) } // of an hour, as ppm^2
	for _, c := range []struct {
		lost  time.Duration
		swing int64
		want  time.Duration
	}{
		{0, percent(1), 2 * time.Hour},
		{5 * time.Minute, 0, 2 * time.Hour},
		{5 * time.Minute, percent(0.1), 2 * time.Hour},     // a calm price: the operator's limit
		{6 * time.Minute, percent(10), 2857 * time.Second}, // (0.01 h^2 / 0.02 per h)^(1/3) = 0.7937 h
		{time.Minute, percent(10), 865 * time.Second},
		{time.Second, maxSwing, time.Minute},
	} {
		if got := PayBack(c.lost, c.swing, 2*time.Hour); got != c.want {
			t.Errorf("%s at %d: %s, want %s", c.lost, c.swing, got, c.want)
		}
	}
}
