package audit

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestASettingShowsItsDigestAndTheClustersNamesShowThemselves(t *testing.T) {
	w := world{t, state.New()}
	receiver := state.ReceiverSetting("pager")
	for _, c := range []struct{ name, value, digest, want string }{
		{"backups", "s3cret", "d1", "set setting/backups [digest:  -> d1]"},
		{"backups", "s3cret", "d2", "set setting/backups [digest: d1 -> d2]"},
		{"backups", "", "", "deleted setting/backups"},
		{receiver, "s3cret", "d3", "set receiver/pager [digest:  -> d3]"},
		{receiver, "", "", "deleted receiver/pager"},
		{state.NamesSetting, "x", "a.example b.example", "added name/a.example\nadded name/b.example"},
		{state.NamesSetting, "x", "b.example c.example", "added name/c.example\nremoved name/a.example"},
		{state.NamesSetting, "y", "b.example c.example", ""},
	} {
		change := state.SettingChanged{Name: c.name, Sealed: []byte(c.value), Digest: c.digest, Over: w.s.Settings[c.name].Index}
		got := w.do(state.Command{Setting: &change})
		expect.Equal(t, c.name+" with the digest "+c.digest, strings.ReplaceAll(got, "ann@192.0.2.7/cli ", ""), c.want)
	}
}
