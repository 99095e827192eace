package settings

import (
	"context"
	"encoding/json"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/store/backup/place"
)

// bucketValue is a setting's value, with a pointer to the key within it.
type bucketValue struct {
	value   any
	address string
	access  *place.Access
}

// bucketIn is false for a value without a bucket's key.
func (f Flags[T, K]) bucketIn(data []byte) (bucketValue, bool) {
	value := new(K)
	if f.Bucket == nil || json.Unmarshal(data, value) != nil {
		return bucketValue{}, false
	}
	address, access := f.Bucket(value)
	return bucketValue{value, address, access}, *access != place.Access{}
}

// rotateKey passes a bucket's new key on to the settings that have the old one. Their flags may have gone with a
// replaced server, and a server's environment has only one key.
func (s *Service) rotateKey(ctx context.Context, changed *setting, before []byte) error {
	old, hadKey := changed.bucketIn(before)
	next, hasKey := changed.bucketIn(changed.value)
	if !hadKey || !hasKey || old.address != next.address || *old.access == *next.access {
		return nil
	}
	for _, other := range s.settings {
		kept := s.group.View().Settings[other.name]
		data, _ := s.keys.Seal().Open(sealContext(other.name), kept.Sealed) // An unreadable value has no key.
		theirs, hasKey := other.bucketIn(data)
		if other.value != nil || !hasKey || *theirs.access != *old.access {
			continue
		}
		*theirs.access = *next.access
		change := state.SettingChanged{Name: other.name, Over: kept.Index, Digest: kept.Digest}
		data, err := json.Marshal(theirs.value)
		if err == nil {
			change.Sealed, err = s.keys.Seal().Seal(sealContext(other.name), data)
		}
		if err == nil {
			err = s.propose(ctx, change)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
