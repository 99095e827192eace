package listeners

import (
	"crypto/tls"
	"log/slog"
	"net"
	"os"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// openPage listens for browsers and scripts. It uses TLS unless it listens on loopback, so tokens
// never travel in the clear.
func (s *Service) openPage() error {
	l, err := s.listen("HTTP", "--http", s.conf.HTTP)
	if err != nil {
		return err
	}
	s.httpListener = l
	own := s.conf.HTTPCert != "" || s.conf.HTTPKey != ""
	at, ok := l.Addr().(*net.TCPAddr)
	if ok && at.IP.IsLoopback() && !own {
		s.page = &limitedListener{Listener: l, plain: true}
		return nil
	}
	conf := identity.PageTLS(s.conf.Credential)
	if own {
		p := &certReloader{cert: s.conf.HTTPCert, key: s.conf.HTTPKey, log: s.conf.Logger}
		if err := p.load(time.Now()); err != nil {
			return err
		}
		conf.GetCertificate = p.get
	}
	s.page = tls.NewListener(redirectingListener{&limitedListener{Listener: l}}, conf)
	return nil
}

// PageURL is where the page is.
func (s *Service) PageURL() string {
	if c, plain := s.page.(*limitedListener); plain && c.plain {
		return "http://" + s.HTTPAddr()
	}
	return "https://" + Advertised(s.httpListener, s.conf.Advertise)
}

// certReloadInterval is how often the certificate's files are checked, so that a renewal needs no
// restart.
const certReloadInterval = 10 * time.Second

// certReloader serves the company's own certificate, for browsers that do not know the cluster's
// authority.
type certReloader struct {
	cert, key string
	log       *slog.Logger

	mu       sync.Mutex
	current  *tls.Certificate
	checked  time.Time
	modified [2]time.Time
}

func (p *certReloader) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now := time.Now(); now.Sub(p.checked) >= certReloadInterval {
		if err := p.load(now); err != nil {
			p.log.Error("the page's new certificate cannot be used; the one before stays", "err", err)
		}
	}
	return p.current, nil
}

// load reads the files if they have changed.
func (p *certReloader) load(now time.Time) error {
	p.checked = now
	var modified [2]time.Time
	for i, file := range []string{p.cert, p.key} {
		info, err := os.Stat(file)
		if err != nil {
			return workload.Errorf(workload.Invalid, "cannot load the dashboard's certificate: %w", err).Hint("give one file each for --http-cert and --http-key")
		}
		modified[i] = info.ModTime()
	}
	if p.current != nil && modified == p.modified {
		return nil
	}
	pair, err := tls.LoadX509KeyPair(p.cert, p.key)
	if err != nil {
		return workload.Errorf(workload.Invalid, "cannot load the dashboard's certificate in %s and %s: %w", p.cert, p.key, err)
	}
	p.current, p.modified = &pair, modified
	return nil
}
