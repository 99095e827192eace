package workload

import "testing"

func TestPartOf(t *testing.T) {
	for model, want := range map[ModelName]Part{
		"H100 80GB HBM3 MIG 2g.20gb":      {Card: "H100 80GB HBM3", Name: "2g.20gb", N: 2, Of: 7},
		"A100-SXM4-40GB MIG 1c.3g.20gb":   {Card: "A100-SXM4-40GB", Name: "1c.3g.20gb", N: 1, Of: 7},
		"A30 MIG 1g.6gb+me":               {Card: "A30", Name: "1g.6gb+me", N: 1, Of: 4},
		ShareModel("RTX 3090", MaxShares): {Card: "RTX 3090", Name: "1of16", N: 1, Of: 16, Shared: true},
	} {
		if got, is := PartOf(model); !is || got != want {
			t.Errorf("%s: %+v %v", model, got, is)
		}
	}
	for _, whole := range []ModelName{"", "V100", "RTX 3090", "1of4", "V100 1of1", "V100 1of04", "V100 1of17", "A30 MIG 7g.24gb", "A3000 MIG 1g.6gb", "Z9 MIG 1g.5gb", "A100 MIG g"} {
		if got, is := PartOf(whole); is {
			t.Errorf("%q: %+v", whole, got)
		}
	}
	if card, n := CardOf(ShareUUID("GPU-a-2", 11, 12)); card != "GPU-a-2" || n != 12 {
		t.Errorf("%s in %d", card, n)
	}
	if card, n := CardOf("fe80::1"); card != "fe80::1" || n != 1 {
		t.Errorf("%s in %d", card, n)
	}
}

func FuzzPart(f *testing.F) {
	for _, text := range []string{"25%", "12.5 %", "100%", "0%", "10GiB", "-1B", "1/4", "A30 MIG 2g.12gb", "V100 1of4"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if p, is := PartOf(ModelName(text)); is && (p.Share() <= 0 || p.Share() > One) {
			t.Errorf("%q is %+v", text, p)
		}
		w, err := ParsePartWish(text)
		if back, again := ParsePartWish(w.String()); err == nil && (again != nil || back != w) {
			t.Errorf("%q is %+v, written %q, read back as %+v: %v", text, w, w.String(), back, again)
		}
	})
}
