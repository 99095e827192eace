package scheduler

import (
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/login"
	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/scheduler/parts/record"
	"github.com/sluice-project/sluice/scheduler/store/backup/place"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
)

// A server without flags takes the cluster's backups and offers its login.
func TestAServerWithoutFlagsHasTheClustersSettings(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	dir := filepath.Join(t.TempDir(), "unmounted")
	to, err := place.Open(dir, place.Access{})
	if err != nil {
		t.Fatal(err)
	}
	g.backup = record.BackupPlan{To: to, Address: dir, Every: time.Hour, Keep: 2}
	g.login = login.Config{Issuer: "http://127.0.0.1:1", Client: "sluice", Secret: "s3cret", Life: time.Hour}
	s1 := g.start("s1")
	wait.Until(g.t, "s1 leads", s1.leads)
	g.backup, g.login = record.BackupPlan{}, login.Config{}
	s2 := g.start("s2", s1.GRPCAddr())
	wait.Until(g.t, "s2 has the settings", func() bool { return s2.announced() && s2.authority.Login() != nil })
	if got := s2.authority.Login().Secret; got != "s3cret" {
		t.Errorf("got the client secret %q, want s3cret", got)
	}
	g.elect(s2, s1)
	wait.Until(g.t, "s2 tries the backup", func() bool { return s2.described().GetBackups().GetTrouble() != "" })
	if got := s2.described().GetBackups().GetTo(); got != dir {
		t.Errorf("got backups to %q, want %q", got, dir)
	}
}

func TestNotificationsAreKeptByTheirText(t *testing.T) {
	t.Parallel()
	own, err := notify.Parse("notify.yaml", []byte("# ours\nto: [{webhook: 'https://chat.example.org/x'}]\n"))
	if err != nil {
		t.Fatal(err)
	}
	kept, err := Config{}.notifyFlags().Open(*Config{Notify: own}.notifyFlags().Kept)
	if err != nil || len(kept.Routes()) != 1 || kept.Routes()[0].Digest() != own.Routes()[0].Digest() {
		t.Errorf("got %+v and %v, want the route of %+v", kept, err, own)
	}
	if off := (Config{Off: []string{SettingNotifications}}).notifyFlags().Kept; off == nil || *off != "" {
		t.Errorf("turned off: got %v, want an empty text", off)
	}
}

func TestNotifyNoneHoldsOnEveryServer(t *testing.T) {
	t.Parallel()
	none := Config{Off: []string{SettingNotifications}}.notifyFlags()
	others, err := Config{}.notifyFlags().Open(*none.Kept)
	expect.NoError(t, err)
	expect.Equal(t, "off on its own server, on another, and without a flag",
		[]bool{none.Own.Off(), others.Off(), Config{}.notifyFlags().Own.Off()}, []bool{true, true, false})
}

// Another form would make an upgraded server's unchanged file differ from the cluster's.
func TestAFilesMeaningHasItsReleasedForm(t *testing.T) {
	t.Parallel()
	own, err := notify.Parse("notify.yaml", []byte("to: [{webhook: 'https://chat.example.org/x', about: [jobs]}]"))
	expect.NoError(t, err)
	got, err := json.Marshal(Config{Notify: own}.notifyFlags().Shared(""))
	expect.NoError(t, err)
	expect.Equal(t, "the compared form", string(got), `{"Page":"","To":[{"Webhook":"https://chat.example.org/x","As":"json","Mail":null,`+
		`"Owners":false,"Domain":"","From":"","Server":"","User":"","PasswordFile":"","OAuth":null,"Hello":"","About":["jobs"],"Every":300000000000}]}`)
}
