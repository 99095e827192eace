//go:build !nobrowser

package e2e

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
)

// pageUser is somebody at the page of a demo, with a mouse and a keyboard.
type pageUser struct {
	*page
	d      *demo
	clicks int // since the last visit
}

// step runs one errand as a test of its own.
func (u *pageUser) step(t *testing.T, name string, f func(*testing.T)) {
	u.d.step(t, name, func(step *testing.T) {
		u.t = step
		defer func() { u.t = t }()
		f(step)
	})
}

// visit opens an address as the demo's administrator.
func (u *pageUser) visit(path string) { u.t.Helper(); u.visitAs(u.d.ready.Env["SLUICE_TOKEN"], path) }

func (u *pageUser) visitAs(token, path string) {
	u.t.Helper()
	u.open("about:blank")
	u.open(u.d.ready.HTTP + path + "#token=" + token)
	u.until(path+" is drawn", "document.querySelector('main h1')")
	u.clicks = 0
}

// withText is the expression for the last element of a kind with a text: dialogs come last.
func withText(css, text string) string {
	return fmt.Sprintf("[...document.querySelectorAll(%q)].findLast((e) => !e.closest('[hidden]') && e.textContent.trim().startsWith(%q))", css, text)
}

// point waits until the mouse can reach an element, and clicks it. A click that misses, as the
// page has moved meanwhile, reaches nothing and is tried again.
func (u *pageUser) point(element string) {
	u.t.Helper()
	poll(u.t, 20*time.Second, "the mouse reaches "+element, func() (bool, string) {
		var at *struct{ X, Y float64 }
		u.eval(`(() => { const e = `+element+`; if (!e || e.disabled) return null;
			e.scrollIntoView({ block: 'center' });
			const r = e.getBoundingClientRect(), X = r.x + r.width / 2, Y = r.y + r.height / 2;
			if (!e.contains(document.elementFromPoint(X, Y))) return null;
			window.landed = false;
			window.aim = new AbortController();
			addEventListener('click', (c) => { if (!(window.landed = e.contains(c.target))) { c.stopPropagation(); c.preventDefault(); } }, { capture: true, once: true, signal: aim.signal });
			return { X, Y }; })()`, &at)
		if at != nil {
			u.click(at.X, at.Y)
			if u.text("(aim.abort(), landed)") == "true" {
				return true, ""
			}
		}
		return false, tail(u.text("document.body.innerText"), 600)
	})
	u.clicks++
}

// hit clicks a button, a link or a label by the beginning of its text.
func (u *pageUser) hit(text string) { u.t.Helper(); u.point(withText("button, a, label", text)) }

func (u *pageUser) goTo(entries ...string) {
	u.t.Helper()
	for _, entry := range entries {
		u.point(withText(".nav a", entry))
	}
}

// details shows or hides the codes and sources of all cards.
func (u *pageUser) details(verb string) {
	u.t.Helper()
	u.until("the page stands still", "!document.querySelector('.loading, .asking')")
	u.point("document.querySelector('.menu > button')")
	u.hit(verb + " codes and sources")
}

// choose picks an option of a list by its text.
func (u *pageUser) choose(list, option string) {
	u.t.Helper()
	find := fmt.Sprintf("[...document.querySelectorAll('select[aria-label=%q] option')].find((o) => o.text === %q)", list, option)
	u.until(list+" offers "+option, find)
	u.eval(`(() => { const o = `+find+`; o.selected = true; o.parentNode.dispatchEvent(new Event('change', { bubbles: true })); })()`, nil)
	u.clicks++
}

// write types into the field with a label. It clicks the field first, unless that has the focus.
func (u *pageUser) write(label, text string) {
	u.t.Helper()
	field := "document.getElementById(" + withText("label", label) + "?.htmlFor)"
	u.until("the form has the focus", field+" && document.activeElement.closest('form')")
	if u.text("document.activeElement === "+field) != "true" {
		u.point(field)
	}
	u.eval(field+".select()", nil)
	u.insert(text)
}

// noted waits for the note of an action, and keeps it from leaving by giving it the focus.
func (u *pageUser) noted(parts ...string) {
	u.t.Helper()
	u.reads(".result", parts...)
	u.until("the dialog is closed", "!document.querySelector('[role=dialog]')")
	u.until("the note has the focus", "document.activeElement.closest('.result') || document.querySelector('.result button').focus()")
}

// saves clicks a button, and returns the file that the page saves.
func (u *pageUser) saves(button string) string {
	u.t.Helper()
	u.eval("window.saved = null; URL.createObjectURL = (blob) => { blob.text().then((text) => { window.saved = text; }); return ''; }; HTMLAnchorElement.prototype.click = () => {}; 0", nil)
	u.hit(button)
	u.until("the file is saved", "window.saved !== null")
	return u.text("window.saved")
}

// textIn is the expression for the text of an element, with plain spaces.
func textIn(css string) string {
	return fmt.Sprintf(`([...document.querySelectorAll(%q)].at(-1)?.innerText ?? '').replace(/\s+/g, ' ')`, css)
}

// reads waits until the last element of a kind has all these texts, and returns its own.
func (u *pageUser) reads(css string, parts ...string) (text string) {
	u.t.Helper()
	poll(u.t, 30*time.Second, fmt.Sprintf("%s says %q", css, parts), func() (bool, string) {
		text = u.text(textIn(css))
		for _, part := range parts {
			if !strings.Contains(text, part) {
				return false, text
			}
		}
		return true, ""
	})
	return text
}

// lacks fails where a text has one of the parts.
func (u *pageUser) lacks(text string, parts ...string) {
	u.t.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			u.t.Errorf("%q stands in: %s", part, text)
		}
	}
}

// back is the browser's Back; the address is then the given one.
func (u *pageUser) back(to string) {
	u.t.Helper()
	u.eval("history.back()", nil)
	u.at(to)
}

func (u *pageUser) at(address string) {
	u.t.Helper()
	poll(u.t, 20*time.Second, "the address is "+address, func() (bool, string) {
		now := u.text("location.pathname + location.search")
		return now == address, now
	})
}

// retype replaces the text of the page's editor.
func (p *page) retype(text string) {
	p.t.Helper()
	const editor = "document.querySelector('textarea, .cm-content')"
	p.until("the editor", editor)
	p.eval(editor+".focus()", nil)
	// A text box has select, and CodeMirror has a key binding.
	p.eval(`((e) => e.select ? e.select() : e.dispatchEvent(new KeyboardEvent('keydown', { key: 'a', ctrlKey: true })))(`+editor+`)`, nil)
	p.insert(text)
}

// drag pulls the mouse across the middle of an element.
func (u *pageUser) drag(css string) {
	u.t.Helper()
	u.until(css+" is drawn", "document.querySelector("+strconv.Quote(css)+")")
	var r struct{ X, Y, Width float64 }
	u.eval("(() => { const e = document.querySelector("+strconv.Quote(css)+"); e.scrollIntoView({ block: 'center' }); const r = e.getBoundingClientRect(); return { X: r.x, Y: r.y + Math.min(40, r.height / 2), Width: r.width }; })()", &r)
	left := func(p *input.DispatchMouseEventParams) { p.Button, p.Buttons, p.ClickCount = "left", 1, 1 }
	act(u.page, chromedp.MouseEvent(chromedp.MouseMoved, r.X+r.Width*0.2, r.Y))
	act(u.page, chromedp.MouseEvent(chromedp.MousePressed, r.X+r.Width*0.3, r.Y, left))
	for _, part := range []float64{0.5, 0.7} {
		act(u.page, chromedp.MouseEvent(chromedp.MouseMoved, r.X+r.Width*part, r.Y, left))
	}
	act(u.page, chromedp.MouseEvent(chromedp.MouseReleased, r.X+r.Width*0.7, r.Y, left))
}

// zooms drags across a chart that has a zoom of its own, and zooms out again.
func (u *pageUser) zooms(css string) {
	u.t.Helper()
	labels := fmt.Sprintf("[...document.querySelector(%q).querySelectorAll('text, .ax span')].map((e) => e.textContent).join()", css)
	u.until(css+" is drawn", fmt.Sprintf("document.querySelector(%q) && !document.querySelector('main').innerText.includes('Asking the server')", css))
	whole := u.text(labels)
	u.drag(css)
	u.until("dragging zooms "+css, fmt.Sprintf("document.querySelector('.unzoom') && %s !== %q", labels, whole))
	u.shot("zoomed" + strings.Map(func(r rune) rune {
		if r < 'a' || r > 'z' {
			return -1
		}
		return r
	}, css))
	u.hit("Zoom out")
	u.until(css+" is whole again", "!document.querySelector('.unzoom')")
}

// stall leaves the page's questions open whose address has a part, until the next visit.
func (u *pageUser) stall(part string) {
	u.t.Helper()
	u.eval("(() => { const real = fetch; window.fetch = (url, init) => (String(url).includes("+strconv.Quote(part)+") ? new Promise(() => {}) : real(url, init)); })()", nil)
}
