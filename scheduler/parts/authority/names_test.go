package authority

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/login"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhichOfAServersNamesTheClusterKeeps(t *testing.T) {
	t.Parallel()
	for what, c := range map[string]struct {
		conf Config
		want []string
	}{
		"a name":              {Config{ID: "s1", Advertise: "S1.example.org", Hostname: "s1"}, []string{"s1", "s1.example.org"}},
		"a fixed address":     {Config{ID: "s1", Advertise: "192.0.2.1", Listen: []string{":7070", "192.0.2.2:7080"}}, []string{"192.0.2.1", "192.0.2.2"}},
		"an address by DHCP":  {Config{ID: "s1", Advertise: "192.0.2.1", Dynamic: true, Hostname: "box.example.org"}, []string{"box.example.org"}},
		"a container's names": {Config{ID: "s1", Advertise: "sluice", Hostname: "0123abcd", Listen: []string{"127.0.0.1:7080"}}, []string{"sluice"}},
	} {
		expect.Equal(t, what, (&Keys{conf: c.conf}).ownNames(), c.want)
	}
}

func TestAReleasedServerHasTheNameThatItAnnounces(t *testing.T) {
	t.Parallel()
	v := &state.View{}
	v.Servers = map[string]state.ServerAnnounced{"s1": {GRPC: "s1.example.org:7070"}, "s2": {GRPC: "192.0.2.2:7070"}}
	expect.Equal(t, "s1", namesOf(v).ownNames(v, "s1"), []string{"s1.example.org"})
	expect.Equal(t, "s2", namesOf(v).ownNames(v, "s2"), nil)
}

func TestAServerRecordsItsNamesOnceItHasStartedAndAsksDNSUntilItAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newLoneLog(t, &login.Provider{URL: "https://login.example"})
		former, err := nameRecord{Names: []string{"gone.example"}, Own: map[string][]string{"gone": {"gone.example"}}}.command()
		expect.NoError(t, errors.Join(err, g.state.Apply(2, former).Err()))
		var lookups atomic.Int32
		g.service.keys.conf.FullName = func(context.Context) string { return map[int32]string{2: "full.example"}[lookups.Add(1)] }
		certified := func() []string { return validNames(namesIn(g.service.keys.cred.Leaf())) }
		g.starting.Store(true)
		g.run(t)
		expect.Equal(t, "certificate while it starts", certified(), []string{"s1.example"})
		expect.Equal(t, "record while it starts", namesOf(g.View()).Names, []string{"gone.example"})

		g.starting.Store(false)
		time.Sleep(lookupEvery / 2)
		expect.Equal(t, "certificate", certified(), []string{"gone.example", "login.example", "s1.example", "s2.example"})
		time.Sleep(2 * lookupEvery)
		expect.Equal(t, "own names", namesOf(g.View()).Own, map[string][]string{"s1": {"full.example", "login.example", "s1.example"}})
		expect.Equal(t, "lookups", lookups.Load(), 2)
		expect.Equal(t, "writes", g.View().Index-2, 2)
	})
}

func TestARestartKeepsTheClustersNamesUntilTheLogIsRead(t *testing.T) {
	conf := Config{ID: "s1", Dir: t.TempDir(), Bootstrap: true, Advertise: "former.example"}
	_, err := OpenKeys(conf)
	expect.NoError(t, err)
	conf.Advertise = "new.example"
	keys, err := OpenKeys(conf)
	expect.NoError(t, err)
	expect.Equal(t, "names", validNames(keys.hosts()), []string{"former.example", "new.example"})
}

func TestAHostNameIsKeptEvenIfItsAddressComesFromDHCP(t *testing.T) {
	expect.Equal(t, "the names", (&Keys{conf: Config{Advertise: "s1.example", Dynamic: true}}).ownNames(), []string{"s1.example"})
}

func TestARecordOfNamesThatIsHalfReadableCountsAsEmpty(t *testing.T) {
	v := &state.View{}
	v.Settings = map[string]state.Setting{state.NamesSetting: {Sealed: []byte(`{"names": ["a"], "own": 1}`)}}
	expect.Equal(t, "the record", namesOf(v), nameRecord{Own: map[string][]string{}})
}

func TestABrowserEntersTheLogOnlyOnceEveryServerKnowsUsers(t *testing.T) {
	ctx := identity.WithCaller(t.Context(), identity.Caller{Browser: "Firefox"})
	for schema, want := range map[int]string{int(state.FeatureUsers) - 1: "", int(state.FeatureUsers): "Firefox"} {
		s := state.New()
		s.Schema = schema
		expect.Equal(t, fmt.Sprint("the browser in format ", schema), browserOf(ctx, s.View()), want)
	}
}

func TestRemovedUsersAreListedInOrder(t *testing.T) {
	s := state.New()
	s.Users = map[string]state.User{"active": {ID: "active", State: state.UserActive}}
	want := []workload.UserID{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"}
	for _, id := range want {
		s.Users[string(id)] = state.User{ID: id, State: state.UserGone}
	}
	expect.Equal(t, "the removed users", admittedBy(s.View()).RemovedUsers, want)
}
