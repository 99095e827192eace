package ledger

import (
	"encoding/json"
	"iter"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Intervals holds the open interval of each device. They share one slice, because an hour ends for all
// at once and readers copy them all. Their JSON form is a map.
type Intervals struct {
	at  map[workload.DeviceID]int32
	ids []workload.DeviceID // It is only ever appended to.
	all []Interval
}

// Len returns the number of intervals.
func (o *Intervals) Len() int { return len(o.all) }

// Of returns a device's interval, or nil. The pointer is valid until another device is added.
func (o *Intervals) Of(id workload.DeviceID) *Interval {
	if i, ok := o.at[id]; ok {
		return &o.all[i]
	}
	return nil
}

// All yields the intervals in the order of their addition, which may differ between copies of the
// state.
func (o *Intervals) All() iter.Seq2[workload.DeviceID, *Interval] {
	return func(yield func(workload.DeviceID, *Interval) bool) {
		for i, id := range o.ids {
			if !yield(id, &o.all[i]) {
				return
			}
		}
	}
}

// add adds an interval for a device that has none.
func (o *Intervals) add(id workload.DeviceID) *Interval {
	if o.at == nil {
		o.at = map[workload.DeviceID]int32{}
	}
	o.at[id] = int32(len(o.all))
	o.ids, o.all = append(o.ids, id), append(o.all, Interval{})
	return &o.all[len(o.all)-1]
}

func (o *Intervals) clone() Intervals {
	return Intervals{maps.Clone(o.at), slices.Clip(o.ids), slices.Clone(o.all)}
}

// MarshalJSON implements json.Marshaler.
func (o Intervals) MarshalJSON() ([]byte, error) {
	m := make(map[workload.DeviceID]*Interval, o.Len())
	for id, iv := range o.All() {
		m[id] = iv
	}
	return json.Marshal(m)
}

// UnmarshalJSON implements json.Unmarshaler.
func (o *Intervals) UnmarshalJSON(text []byte) error {
	var m map[workload.DeviceID]Interval
	if err := json.Unmarshal(text, &m); err != nil {
		return err
	}
	*o = Intervals{}
	for _, id := range slices.Sorted(maps.Keys(m)) {
		*o.add(id) = m[id]
	}
	return nil
}
