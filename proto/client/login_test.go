package client

import (
	"crypto/x509"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// laptop is a user's folder, and the CAs of two clusters that have the same name.
type laptop struct {
	t                  *testing.T
	home, ours, theirs string
}

func newLaptop(t *testing.T) laptop {
	newCA := func() string {
		dir := t.TempDir()
		_, err := identity.CreateCA(dir, "sluice", time.Now())
		expect.NoError(t, err)
		return filepath.Join(dir, "ca.pem")
	}
	return laptop{t, t.TempDir(), newCA(), newCA()}
}

func (l laptop) env(name string) string { return map[string]string{"XDG_CONFIG_HOME": l.home}[name] }

func (l laptop) accept(context, ca, token string, addresses ...string) {
	in, err := NewInvitation(addresses, ca, token)
	expect.NoError(l.t, err)
	_, err = in.Save(l.env, context)
	expect.NoError(l.t, err)
}

func (l laptop) token(s Settings) string {
	c, err := s.Resolve(l.env)
	expect.NoError(l.t, err)
	return c.Token
}

func TestALoginGoesToEveryServerOfItsClusterAndToNoOther(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	l.accept("ours", l.ours, "secret", "s1:7070", "s2:7070")
	var both []byte
	for _, file := range []string{l.ours, l.theirs} {
		text, err := os.ReadFile(file)
		expect.NoError(t, err)
		both = append(both, text...)
	}
	bundle := filepath.Join(l.home, "both.pem")
	expect.NoError(t, os.WriteFile(bundle, both, 0o600))
	expect.Equal(t, "the context", l.token(Settings{}), "secret")
	expect.Equal(t, "one server", l.token(Settings{Addr: "s2"}), "secret")
	expect.Equal(t, "a copy of the CA", l.token(Settings{Addr: "s9", CACert: l.ours}), "secret")
	expect.Equal(t, "another cluster", l.token(Settings{Addr: "x1", CACert: l.theirs}), "")
	expect.Equal(t, "a new CA at the same addresses", l.token(Settings{CACert: l.theirs}), "secret")
	expect.Equal(t, "either cluster", l.token(Settings{Addr: "x1", CACert: bundle}), "")

	l.accept("theirs", l.theirs, "other", "x1:7070")
	expect.Equal(t, "the new context", l.token(Settings{Addr: "x2"}), "other")
	expect.Equal(t, "the first cluster by its CA", l.token(Settings{Addr: "s2", CACert: l.ours}), "secret")
}

func TestALoginWithoutTheClustersCAStaysWithItsAddresses(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	l.accept("public", "", "secret", "s1:443")
	expect.Equal(t, "its address", l.token(Settings{}), "secret")
	expect.Equal(t, "another address", l.token(Settings{Addr: "s2:443"}), "")

	expect.NoError(t, os.WriteFile(serversFile(l.home, "login", "s5"), []byte("released\n"), 0o600))
	expect.Equal(t, "a released sign-on", l.token(Settings{Addr: "s5", CACert: l.ours}), "released")
	expect.Equal(t, "a released sign-on elsewhere", l.token(Settings{Addr: "s6", CACert: l.ours}), "")

	company := []*x509.Certificate{{Raw: []byte("company")}}
	expect.Equal(t, "a company's CA is a cluster's", allOfCluster(company, company), false)
}

func TestASignOnServesTheWholeClusterUntilTheLogout(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	at := func(addr string) Settings { return Settings{Addr: addr, CACert: l.ours} }
	expect.NoError(t, at("s1").SaveLogin(l.env, "yesterday"))
	expect.Equal(t, "s3", l.token(at("s3")), "yesterday")
	expect.NoError(t, at("s2").SaveLogin(l.env, "today"))
	expect.Equal(t, "s1 after a login through s2", l.token(at("s1")), "today")
	released, err := os.ReadFile(serversFile(l.home, "login", "s2"))
	expect.NoError(t, err)
	expect.Equal(t, "what a released client reads", string(released), "today\n")

	expect.NoError(t, at("s3").ForgetLogin(l.env))
	left, err := os.ReadDir(filepath.Join(l.home, "sluice"))
	expect.NoError(t, err)
	expect.Equal(t, "files after the logout", len(left), 0)
}

func TestTwoContextsOfOneClusterKeepTheirOwnLogins(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	l.accept("admin", l.ours, "admin", "s1:7070")
	l.accept("viewer", l.ours, "viewer", "s2:7070")
	expect.Equal(t, "admin at s3", l.token(Settings{Context: "admin", Addr: "s3"}), "admin")
	expect.NoError(t, Settings{}.ForgetLogin(l.env))
	expect.Equal(t, "viewer after the logout", l.token(Settings{}), "")
	expect.Equal(t, "admin after that logout", l.token(Settings{Context: "admin"}), "admin")
}

func TestANameMismatchDoesNotBlameTheCA(t *testing.T) {
	t.Parallel()
	cert := &x509.Certificate{DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv6loopback}}
	for _, host := range []string{"lb.example.org", "192.0.2.1"} {
		next := workload.NextOf(unreachable(host+":7070", errors.New(cert.VerifyHostname(host).Error())))
		if want := "sluice cluster names add " + host; !strings.HasSuffix(next, want) {
			t.Errorf("got the hint %q, want one that ends with %q", next, want)
		}
	}
}

// signOn leaves the files of a single sign-on through an address, as made on a given day.
func (l laptop) signOn(addr, token string, day int) {
	c := connection{dir: l.home}
	ca, err := os.ReadFile(l.ours)
	expect.NoError(l.t, errors.Join(err, os.MkdirAll(filepath.Join(l.home, "sluice"), 0o700)))
	expect.NoError(l.t, errors.Join(os.WriteFile(c.issuerFile(token), ca, 0o600), os.WriteFile(c.fileOf(addr), []byte(token), 0o600)))
	expect.NoError(l.t, os.Chtimes(c.fileOf(addr), time.Time{}, time.Date(2020, 1, day, 0, 0, 0, 0, time.UTC)))
}

func TestTheLoginOfTheAddressComesFirstAndThenTheNewest(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	at := func(addr string) Settings { return Settings{Addr: addr, CACert: l.ours} }
	file := func(addr string) string {
		name, err := at(addr).LoginFile(l.env)
		expect.NoError(t, err)
		return name
	}
	expect.Equal(t, "the file before any login", file("s9"), serversFile(l.home, "login", "s9"))
	for day, addr := range []string{"s1", "s2", "s3", "s2"} {
		l.signOn(addr, "token-"+addr, day+1)
		expect.Equal(t, "the newest", l.token(at("s9")), "token-"+addr)
		expect.Equal(t, "its file", file("s9"), serversFile(l.home, "login", addr))
		expect.Equal(t, "the address's own", l.token(at("s1")), "token-s1")
	}
	l.signOn("s4", "", 10)
	l.signOn("s5", "a-backup", 11)
	expect.NoError(t, os.Rename(serversFile(l.home, "login", "s5"), serversFile(l.home, "login", "s5")+".bak"))
	expect.Equal(t, "beside an empty file and a backup", l.token(at("s9")), "token-s2")
	expect.Equal(t, "an anonymous call", l.token(Settings{Addr: "s1", Anonymous: true}), "")
}

func TestAContextLendsItsCAToItsLoginAndTakesASignOnOfItsCluster(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	l.signOn("s2", "sign-on", 1)
	contexts := "current: lab\ncontexts:\n  lab: {addr: s1, cacert: '" + l.ours + "'}\n"
	expect.NoError(t, os.WriteFile(filepath.Join(l.home, "sluice", "config.yaml"), []byte(contexts), 0o600))
	expect.Equal(t, "without a login of its own", l.token(Settings{}), "sign-on")
	expect.NoError(t, os.WriteFile(serversFile(l.home, "login", "s1"), []byte("released\n"), 0o600))
	expect.Equal(t, "its own at another server", l.token(Settings{Addr: "s3"}), "released")
}

func TestTheSameSignOnTwiceKeepsItsCluster(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	for range 2 {
		expect.NoError(t, Settings{Addr: "s1", CACert: l.ours}.SaveLogin(l.env, "token"))
	}
	expect.Equal(t, "at another server", l.token(Settings{Addr: "s2", CACert: l.ours}), "token")
}

func TestALoginThatCannotBeKeptSaysSo(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	_, err := Settings{}.LoginFile(func(string) string { return "" })
	expect.Equal[error](t, "without a home", err, errNoConfigDir)
	expect.Equal(t, "in an unknown context", workload.KindOf(Settings{Context: "none"}.SaveLogin(l.env, "token")), workload.Invalid)
	expect.NoError(t, os.MkdirAll(serversFile(l.home, "login", "s1"), 0o700))
	expect.Equal(t, "a folder in the way is an error", Settings{Addr: "s1"}.SaveLogin(l.env, "token") != nil, true)
}

func TestASignOnLeavesAnInvitationsLoginAlone(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	l.accept("ours", l.ours, "invited", "s1:7070")
	expect.NoError(t, Settings{Addr: "s2:7070"}.SaveLogin(l.env, "sign-on"))
	expect.Equal(t, "the tokens", []string{l.token(Settings{}), l.token(Settings{Addr: "s2:7070"})}, []string{"invited", "sign-on"})
}

func TestACertificateWithoutAddressesIsANameMismatch(t *testing.T) {
	t.Parallel()
	cert := &x509.Certificate{DNSNames: []string{"localhost"}}
	expect.Equal(t, "a mismatch", isNameMismatch(cert.VerifyHostname("192.0.2.1").Error()), true)
}
