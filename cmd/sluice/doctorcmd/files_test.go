package doctorcmd

import (
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/parts/doctor"
)

// What root put down for the packaged server, the server's account has to reach.
func TestDoctorNamesFilesThatTheAccountCannotUse(t *testing.T) {
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	// Another account than the one that owns the files: root may do everything.
	other := "nobody"
	if me.Username == other {
		t.Skip("run by nobody")
	}
	// Not below TMPDIR, which may be the tester's alone.
	dir, err := os.MkdirTemp("/tmp", "sluice-doctor")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	put := func(name string, mode fs.FileMode) string {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, mode); err != nil {
			t.Fatal(err)
		}
		return path
	}
	open, shut, below := put("open/ca.pem", 0o644), put("open/client.key", 0o600), put("shut/ca.pem", 0o644)
	if err := os.Chmod(filepath.Dir(below), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, k := range []struct{ settings, verdict, text, next string }{
		{"SLUICE_ETCD_CACERT=" + open, "ok", "the account nobody can use the 1 file", ""},
		{"SLUICE_ETCD_KEY=" + shut, "fail", "cannot read " + shut, "install -o nobody -m 400 " + shut},
		{"SLUICE_ETCD_CACERT=\"" + below + "\"", "fail", "because of the permissions of " + filepath.Dir(below), "install -o nobody -m 400 " + below},
		{"SLUICE_ETCD_CERT=" + dir + "/gone", "fail", "which is not there", "create the file"},
		{"SLUICE_DATA_DIR=" + filepath.Dir(open), "fail", "cannot write", "name a folder"},
		{"# SLUICE_ETCD_KEY=" + shut + "\nSLUICE_GRPC=0.0.0.0:7070", "", "", ""},
	} {
		file := put("server.env", 0o644)
		if err := os.WriteFile(file, []byte(k.settings+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		c := doctor.Checkup{Checkup: &sluicev1.Checkup{}}
		checkServerFiles(c, file, other)
		if k.verdict == "" {
			if len(c.Findings) > 0 {
				t.Errorf("%s: %v", k.settings, c.Findings)
			}
			continue
		}
		if len(c.Findings) != 1 || c.Findings[0].Verdict != k.verdict || !strings.Contains(c.Findings[0].Text, k.text) || !strings.Contains(c.Findings[0].Next, k.next) {
			t.Errorf("%s: %v; want %s, %q, %q", k.settings, c.Findings, k.verdict, k.text, k.next)
		}
	}
	c := doctor.Checkup{Checkup: &sluicev1.Checkup{}}
	checkServerFiles(c, filepath.Join(dir, "none"), other)
	if len(c.Findings) != 0 {
		t.Errorf("a machine without a packaged server: %v", c.Findings)
	}
	checkServerFiles(c, open, "no-such-account")
	if len(c.Findings) != 1 || !strings.Contains(c.Findings[0].Next, "sysusers") {
		t.Errorf("without the account: %v", c.Findings)
	}
}
