package doctor

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/report/incident"
)

// A finding stays without an incident of its own only if it is advice, or another incident is open for it.
func TestFaults(t *testing.T) {
	c := Checkup{&sluicev1.Checkup{}}
	c.OK("policy", "fine")
	c.Advise("voters", "", "two")
	c.Warn("a new check", "", "new")
	c.Warn("etcd", "", "down")
	c.Fail("etcd", "", "full")
	c.Fail("s2 disk", "", "s2")
	c.Fail("s3 disk", "", "s3")
	c.Warn("feeds", "", "stale")
	c.Warn("backups", "", "old")
	var got []string
	for _, f := range Faults(c.Checkup, []incident.Incident{{Kind: incident.DiskFull, What: "s2"}, {Kind: incident.FeedLate, What: "power"}, {Kind: incident.CheckFailing, What: "etcd"}}) {
		got = append(got, f.GetText())
	}
	if want := []string{"new", "full", "s3", "old"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDoctorNamesServersThatDiffer(t *testing.T) {
	for _, c := range []struct {
		kept  string
		flags [3]string
		want  string // These servers are named.
	}{
		{"", [3]string{"", "", ""}, ""},
		{"", [3]string{"a", "", "a"}, "s2"},
		{"", [3]string{"", "", "a"}, "s1 s2"},
		{"", [3]string{"b", "a", "a"}, "s1"},
		{"a", [3]string{"a", "", ""}, ""},
		{"a", [3]string{"", "b", "b"}, "s2 s3"},
	} {
		m := &sluicev1.GetMembersResponse{Leader: "s1", Members: []*sluicev1.Member{{Id: "old"}}}
		ids := []string{"s1", "s2", "s3"}
		for i, id := range ids {
			m.Members = append(m.Members, &sluicev1.Member{Id: id, Settings: []*sluicev1.ServerSetting{{Name: "backups", Flags: c.flags[i], Kept: c.kept}}})
		}
		checkup := Checkup{&sluicev1.Checkup{}}
		checkup.checkSettings(m)
		named := slices.DeleteFunc(append(ids, "old"), func(id string) bool { return !strings.Contains(checkup.Findings[0].GetText(), id) })
		if got := strings.Join(named, " "); got != c.want {
			t.Errorf("kept %q, flags %q: got %q named, want %q", c.kept, c.flags, got, c.want)
		}
	}
}

func TestDoctorNamesTheCommandForAMissingMember(t *testing.T) {
	c := Checkup{&sluicev1.Checkup{}}
	c.checkEtcd("s1", []*sluicev1.StoreMember{
		{Endpoint: "https://10.0.0.1:2379", Server: "s1", Version: "3.5.16"},
		{Endpoint: "https://[2001:db8::2]:2379", Server: "s2", Missing: true},
	})
	const want = "sluice cluster replace-etcd --servers s1=10.0.0.1,s2=2001:db8::2"
	if faults := Faults(c.Checkup, nil); len(faults) != 1 || !strings.Contains(faults[0].GetNext(), want) {
		t.Errorf("got %v, want one fault whose next step is %s", c.Findings, want)
	}
}
