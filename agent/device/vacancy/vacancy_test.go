package vacancy

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/test/expect"
)

func process(kind, name string, mib int64, load int) Process {
	return Process{PID: 7, Name: name, Compute: kind != "G", Graphics: kind != "C", Memory: max(mib<<20, -1), Load: load}
}

func TestWhatOccupiesACardOf24GiB(t *testing.T) {
	window := process("G", "w", 2500, 0)
	for name, c := range map[string]struct {
		used      int64
		processes []Process
		working   int
		unowned   int64
	}{
		"a terminal that draws through Vulkan": {908, []Process{process("C+G", "ptyxis", 60, -1)}, 0, 0},
		"an idle browser":                      {2400, []Process{process("G", "firefox", 2100, -1)}, 0, 0},
		"a browser that plays a video":         {2000, []Process{process("C+G", "chrome", 1500, 8)}, 0, 0},
		"a busy compositor":                    {500, []Process{process("C+G", "gnome-shell", 400, 60)}, 0, 0},
		"an ignored program with a long name":  {9000, []Process{process("C", "a-very-long-nam", 9000, 90)}, 0, 0},
		"a small, idle compute process":        {230, []Process{process("C", "ffmpeg", 230, 0)}, 1, 0},
		"a small game":                         {700, []Process{process("G", "game", 600, 45)}, 1, 0},
		"a paused game":                        {6000, []Process{process("C+G", "game", 5800, 0)}, 1, 0},
		"a renderer of unknown load":           {1600, []Process{process("C+G", "blender", 1500, -1)}, 1, 0},
		"windows that fill the card":           {12500, []Process{window, window, window, window, window}, 5, 0},
		"memory without a process":             {1500, nil, 0, 1500},
		"the buffers of large displays":        {1700, []Process{process("G", "Xorg", 200, 0)}, 0, 0},
		"a leak beside a desktop":              {9200, []Process{process("G", "Xorg", 200, 0)}, 0, 9000},
		"a window of unknown size":             {9000, []Process{process("G", "Xorg", -1, 0)}, 0, 0},
	} {
		got := Rule{Ignored: []string{"", " /usr/bin/a-very-long-name"}}.Check(GPU{Total: 24 << 30, Used: c.used << 20, Processes: c.processes})
		expect.Equal(t, name, []any{len(got.Working), got.Unowned >> 20}, []any{c.working, c.unowned})
	}
}

func TestOwnedMemoryIsNoLeakAndNoProgramFreesAGPU(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g, before := GPU{Total: rapid.Int64Range(0, 140).Draw(t, "GiB") << 30}, 0
		for range 8 {
			p := process(rapid.SampledFrom([]string{"C", "G", "C+G"}).Draw(t, "type"), rapid.SampledFrom([]string{"Xorg", "p", ""}).Draw(t, "name"),
				rapid.Int64Range(0, 9000).Draw(t, "MiB"), rapid.IntRange(-1, 100).Draw(t, "load"))
			g.Processes, g.Used = append(g.Processes, p), g.Used+p.Memory
			got := Rule{}.Check(g)
			if got.Unowned != 0 || len(got.Working) < before {
				t.Fatalf("got %+v, want no unowned memory and at least %d at work", got, before)
			}
			before = len(got.Working)
		}
	})
}
