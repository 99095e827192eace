package client

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAnExplicitContextReachesNoOtherCluster(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	newCA := func(cluster string) string {
		ca, err := identity.CreateCA(t.TempDir(), cluster, time.Now())
		expect.NoError(t, err)
		return string(ca.Trust.PEM())
	}
	write := func(name, text string) string {
		path := filepath.Join(home, "sluice", name)
		expect.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		expect.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	staging, production := newCA("staging"), newCA("production")
	write("config.yaml", fmt.Sprintf("contexts:\n  staging: {addr: 'staging:7070', cacert: '%s'}\n  public: {addr: 'public:443'}\n", write("staging.pem", staging)))
	type vars = map[string]string
	for what, c := range map[string]struct {
		context string
		env     vars
		refusal string
	}{
		"production exported": {"staging", vars{"SLUICE_ADDR": "prod", "SLUICE_CACERT": write("prod.pem", production), "SLUICE_TOKEN": "t"},
			"another CA"},
		"both CAs in one file":       {"staging", vars{"SLUICE_ADDR": "prod", "SLUICE_CACERT": write("both.pem", staging+production)}, "another CA"},
		"a restored twin":            {"staging", vars{"SLUICE_CACERT": write("twin.pem", newCA("staging"))}, "another CA"},
		"a context without a CA":     {"public", vars{"SLUICE_ADDR": "prod", "SLUICE_TOKEN": "t"}, "has no CA"},
		"another address":            {"staging", vars{"SLUICE_ADDR": "s2"}, ""},
		"a copy of the CA":           {"staging", vars{"SLUICE_ADDR": "s2", "SLUICE_CACERT": write("copy.pem", staging)}, ""},
		"a CA being replaced":        {"staging", vars{"SLUICE_CACERT": write("next.pem", newCA("staging")+staging)}, ""},
		"an address without a token": {"public", vars{"SLUICE_ADDR": "prod"}, ""},
		"its own address":            {"public", vars{"SLUICE_ADDR": "public:443", "SLUICE_TOKEN": "t"}, ""},
		"a token without an address": {"public", vars{"SLUICE_TOKEN": "t"}, ""},
		"a token alone":              {"staging", vars{"SLUICE_TOKEN": "t"}, ""},
		"no explicit context":        {"", vars{"SLUICE_CONTEXT": "staging", "SLUICE_CACERT": write("prod.pem", production)}, ""},
	} {
		c.env["XDG_CONFIG_HOME"] = home
		_, err := Settings{Context: c.context}.Resolve(func(name string) string { return c.env[name] })
		if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%s: got %v, want the refusal %q", what, err, c.refusal)
		}
	}
}
