//go:build !nobrowser

package e2e

import "testing"

// A page that is open goes on by itself after its server was started again, though that
// knows no token for a moment.
func TestBrowserOutlivesARestart(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	c := lone(h)
	s := c.servers[0]
	p := openChromium(t, h)
	p.open("http://" + s.http + "/#token=" + c.token)
	const live = "document.querySelector('.fresh') && document.querySelector('.fresh').title.endsWith('live')"
	p.until("the page hears the server", live)
	for range 2 {
		s.kill(t)
		p.until("the page misses it", "document.querySelector('.fresh').innerText.includes('not reached')")
		s.start(h)
		p.until("the page hears it again", live+" && !document.querySelector('.fresh').innerText.includes('not reached')")
	}
	// So does the preview of a document that somebody is writing.
	p.eval("[...document.querySelectorAll('nav a')].find((a) => a.textContent === 'Settings').click()", nil)
	const policyLink = "[...document.querySelectorAll('nav a')].find((a) => a.textContent === 'Policy')"
	p.until("the link to the documents", policyLink)
	p.eval(policyLink+".click()", nil)
	p.until("the editor", "document.querySelector('.cm-content')")
	s.kill(t)
	p.retype("kind: Tenant\nname: research\n")
	const preview = "document.querySelector('[aria-label=Preview]').innerText"
	p.until("no preview while the server is away", preview+".includes('does not answer')")
	s.start(h)
	p.until("the preview comes by itself", preview+".includes('Tenant/research')")
}
