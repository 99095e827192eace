package control

import (
	"errors"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAMemoryKeepsAValueOnlyIfItHasADirectory(t *testing.T) {
	t.Parallel()
	for memory, want := range map[Memory]string{Memory(t.TempDir()): "saved", "": "default"} {
		got := "default"
		expect.NoError(t, memory.Load("value.json", &got))
		expect.Equal(t, "before a save", got, "default")
		expect.NoError(t, errors.Join(memory.Save("value.json", "saved"), memory.Load("value.json", &got)))
		expect.Equal(t, "after it", got, want)
		expect.Equal(t, "miners", memory.UUIDs(), nil)
	}
}
