package ledger

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestDecodedIntervalsReplaceThePresentOnes(t *testing.T) {
	var open Intervals
	open.add("old/0")
	expect.Equal(t, "a list is refused", open.UnmarshalJSON([]byte(`[]`)) != nil, true)
	expect.NoError(t, open.UnmarshalJSON([]byte(`{"n/0": {}}`)))
	expect.Equal(t, "devices", open.ids, []workload.DeviceID{"n/0"})
}
