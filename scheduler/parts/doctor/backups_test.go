package doctor

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func textsOf(c Checkup, checks ...string) (texts []string) {
	for _, f := range c.Findings {
		if slices.Contains(checks, f.Check) {
			texts = append(texts, f.Check+": "+f.Text)
		}
	}
	return texts
}

func TestEachServerIsNamedWhoseBackupLocationOrMetricsPortFails(t *testing.T) {
	c := Checkup{&sluicev1.Checkup{}}
	c.CheckServers(&sluicev1.GetMembersResponse{Members: []*sluicev1.Member{healthy("s1"), healthy("s2", func(m *sluicev1.Member) {
		m.MetricsTrouble = "address in use"
		m.Backups = &sluicev1.Backups{Location: &sluicev1.BackupLocation{Condition: wire.ConditionToProto(workload.Failure(errors.New("no mount")))}}
	})}})
	expect.Equal(t, "findings", textsOf(c, locationCheck, "s1 metrics", "s2 metrics"), []string{
		"s2 metrics: Prometheus cannot read s2, because it cannot open the cluster's metrics port: address in use",
		"backup location: fails its test on s2: no mount",
	})
}

func TestTheNewestAutomaticBackupIsThatOfAnyServerWhichReportsOne(t *testing.T) {
	at := func(ms int64) *sluicev1.Member {
		return &sluicev1.Member{Backups: &sluicev1.Backups{Location: &sluicev1.BackupLocation{NewestMs: ms}}}
	}
	for want, members := range map[string][]*sluicev1.Member{"0 false": {{}}, "0 true": {{}, at(0)}, "9 true": {at(9), at(5)}} {
		expect.Equal(t, "time and whether it is known", fmt.Sprint(newestAutomaticBackup(&sluicev1.GetMembersResponse{Members: members})), want)
	}
}
