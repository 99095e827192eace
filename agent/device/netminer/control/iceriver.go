package control

import (
	"bytes"
	"context"
	"net/http"
	"net/url"

	"github.com/sluice-project/sluice/workload"
)

// iceRiverFormPrefix begins every form that an IceRiver's pages post.
const iceRiverFormPrefix = "post="

// readIceRiverPanel reads an IceRiver, which has no API, by posting the form of its web panel. Newer
// firmware requires a login cookie.
func (m *Miner) readIceRiverPanel(ctx context.Context) ([]byte, error) {
	panel := func() ([]byte, bool, error) {
		a, err := m.web.do(ctx, http.MethodPost, "/user/userpanel?"+iceRiverFormPrefix+"4", []byte(iceRiverFormPrefix+"4"))
		return a.body, err != nil || (a.status == http.StatusOK && bytes.Contains(a.body, []byte(`"rtpow"`))), err
	}
	if body, done, err := panel(); done {
		return body, err
	}
	if m.Login.Password != "" {
		form := iceRiverFormPrefix + "6&" + url.Values{"user": {m.Login.User}, "pwd": {m.Login.Password}}.Encode()
		a, err := m.web.do(ctx, http.MethodPost, "/user/loginpost", []byte(form))
		if err != nil {
			return nil, err
		}
		m.web.cookies = (&http.Response{Header: a.header}).Cookies()
		if body, done, err := panel(); done {
			return body, err
		}
	}
	return nil, workload.Errorf(workload.Denied, "%s is an IceRiver that reports statistics only after a login", m.Host).Hint("give its web login with --miner-logins")
}
