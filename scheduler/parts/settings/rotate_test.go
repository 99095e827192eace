package settings

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/backup/place"
	"github.com/sluice-project/sluice/test/expect"
)

func TestANewKeyReachesTheSettingsThatHadTheOld(t *testing.T) {
	type bucket struct {
		Address string
		Access  place.Access
	}
	at := func(address, key string) *bucket { return &bucket{address, place.Access{Key: key}} }
	for name, tt := range map[string]struct {
		backups, store *bucket
		want           string
	}{
		"one key for both":     {at("b", "old"), at("s", "new"), "new"},
		"a key for each":       {at("b", "own"), at("s", "new"), "own"},
		"the store moves away": {at("b", "old"), at("other", "new"), "old"},
	} {
		g := &group{state: state.New()}
		g.state.Schema = state.SchemaVersion
		start := func(dir string, backups, store *bucket) (keyOfBackups string) {
			s := New(part.Env{Dir: dir, Logger: slog.New(slog.DiscardHandler)}, g, g)
			flags := Flags[string, bucket]{Name: "backups", Kept: backups,
				Shared: func(b bucket) any { return b.Address },
				Open:   func(b bucket) (string, error) { return b.Access.Key, nil },
				Bucket: func(b *bucket) (string, *place.Access) { return b.Address, &b.Access }}
			key, err := Add(s, flags)
			expect.NoError(t, err)
			flags.Name, flags.Kept = "store", store
			_, err = Add(s, flags)
			expect.NoError(t, errors.Join(err, s.publish(t.Context())))
			return key.Get()
		}
		start(t.TempDir(), tt.backups, nil)
		successor := t.TempDir()
		start(successor, nil, at("s", "old"))
		expect.Equal(t, name, start(successor, nil, tt.store), tt.want)
	}
}
