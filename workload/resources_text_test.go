package workload

import "testing"

func TestARequestReadsAsADocumentWritesIt(t *testing.T) {
	memory, half := HostShare{Amount: 64 << 30}, HostShare{Amount: 500, PerGPU: true}
	for _, c := range [][2]string{
		{Request{}.String(), "nothing"},
		{Request{Memory: memory}.String(), "64GiB of memory per node"},
		{Request{CPUs: HostShare{Amount: 1000}}.String(), "1 CPU per node"},
		{Request{Memory: memory, CPUs: half}.String(), "64GiB of memory per node and 0.5 CPUs per GPU"},
		{memory.MemoryText(), "64GiB"},
		{half.CPUsText(), "0.5 per GPU"},
		{FormatCPUs(10_000), "10"},
	} {
		if got, want := c[0], c[1]; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestExactBytesTakesTheLargestUnitThatDivides(t *testing.T) {
	for n, want := range map[int64]string{0: "0B", 1025: "1025B", 2048: "2KiB", 1536 << 20: "1536MiB", 2 << 40: "2TiB"} {
		if got := ExactBytes(n); got != want {
			t.Errorf("%d: got %s, want %s", n, got, want)
		}
	}
}
