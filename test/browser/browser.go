package browser

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
)

// patience only ends a step that hangs. A page may stay open for longer.
const patience = 15 * time.Minute

// wide is the width of a screen on which the navigation is no menu.
const wide = 1280

//go:embed axe.min.js
var axe string

// Page is the one page of a browser. It fails its test when something cannot be done.
type Page struct {
	Tab
	origin string
	ctx    context.Context
	close  context.CancelFunc
	mu     sync.Mutex
	bad    []string // what the browser's console said of scripts and of the content policy

	expectsBreaks atomic.Bool
}

// Open starts a browser and opens a link. The browser reaches nothing but the link's host, whose
// certificate it trusts, and addresses that need no name. The names below localhost lead to that host, too.
func Open(t testing.TB, link string) *Page {
	t.Helper()
	path, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatalf("%v: deploy/install-deps test installs it", err)
	}
	at, err := url.Parse(link)
	if err != nil {
		t.Fatal(err)
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.UserDataDir(t.TempDir()),
		chromedp.IgnoreCertErrors, chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true),
		chromedp.Flag("disable-dev-shm-usage", true),
		chromedp.Flag("host-resolver-rules", "MAP *.localhost "+at.Hostname()+" , MAP * ~NOTFOUND , EXCLUDE "+at.Hostname()), chromedp.Env("TZ=Europe/Berlin"))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // Chromium does not start as root with it
	}
	ctx, end := context.WithCancel(context.Background())
	t.Cleanup(end)
	ctx, cancel := chromedp.NewExecAllocator(ctx, options...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	b := &Page{origin: at.Scheme + "://" + at.Host, ctx: ctx, close: end}
	b.Tab = Tab{t, b}
	messages := chromedp.Console(ctx)
	go func() {
		for m, err := range messages {
			if err != nil {
				return
			}
			refused := strings.Contains(m.String(), "status of 4")      // the answer to a wrong form, which the page shows
			slow := strings.Contains(m.String(), "task queue exceeded") // xterm on a busy machine
			broken := b.expectsBreaks.Load() && strings.Contains(m.String(), "net::ERR_")
			if expected := refused || slow || broken; !expected && (m.IsException() || m.Type == "error" || m.Type == "warning") {
				b.mu.Lock()
				b.bad = append(b.bad, m.String())
				b.mu.Unlock()
			}
		}
	}()
	b.Look(wide, "light")
	b.load(link)
	return b
}

// load goes to a page. Chromium gives up its requests whenever an address of the machine changes, as when another test
// starts its hosts. Then it tries again, as Chromium's own page of that error does.
func (b *Page) load(link string) {
	b.t.Helper()
	defer b.watchdog().Stop()
	for {
		err := chromedp.Do(b.ctx, chromedp.Navigate(link), chromedp.WaitReady("main"))
		if err == nil {
			return
		}
		if !strings.Contains(err.Error(), "ERR_NETWORK_CHANGED") {
			b.t.Fatal(err)
		}
	}
}

// watchdog closes the browser unless it is stopped in time.
func (b *Page) watchdog() *time.Timer { return time.AfterFunc(patience, b.close) }

// Do takes steps.
func (b *Page) Do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	defer b.watchdog().Stop()
	if err := chromedp.Do(b.ctx, steps...); err != nil {
		b.t.Fatal(err)
	}
}

// Value runs an action that answers something.
func Value[T any](b *Page, a chromedp.Action[T]) T {
	b.t.Helper()
	defer b.watchdog().Stop()
	v, err := chromedp.Run(b.ctx, a)
	if err != nil {
		b.t.Fatal(err)
	}
	return v
}

// Go loads a page of the same host.
func (b *Page) Go(path string) {
	b.t.Helper()
	b.load(b.origin + path)
}

// Look sets how the page is seen: its width in pixels, and dark or light.
func (b *Page) Look(width int64, scheme string) {
	b.t.Helper()
	defer b.watchdog().Stop()
	b.Do(chromedp.EmulateViewport(width, 900))
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
	if err != nil {
		b.t.Fatal(err)
	}
}

// SetZone sets the browser's time zone, which is Europe/Berlin at first.
func (b *Page) SetZone(name string) {
	b.t.Helper()
	defer b.watchdog().Stop()
	if _, err := chromedp.Call(b.ctx, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: name}); err != nil {
		b.t.Fatal(err)
	}
}

// Picture saves the page as build/pages/NAME.png, for people who review a change.
func (b *Page) Picture(name string) {
	b.t.Helper()
	b.SavePicture(filepath.Join("..", "..", "build", "pages", name+".png"))
}

// SavePicture saves the whole page in a PNG file.
func (b *Page) SavePicture(file string) {
	b.t.Helper()
	b.save(file, Value(b, chromedp.FullScreenshot(100)))
}

// SaveScreen saves what a wide screen of some height shows, in a PNG file.
func (b *Page) SaveScreen(file string, height int64) {
	b.t.Helper()
	b.Do(chromedp.EmulateViewport(wide, height))
	b.save(file, Value(b, chromedp.CaptureScreenshot()))
}

func (b *Page) save(file string, png []byte) {
	b.t.Helper()
	err := os.MkdirAll(filepath.Dir(file), 0o755)
	if err == nil {
		err = os.WriteFile(file, png, 0o644)
	}
	if err != nil {
		b.t.Fatal(err)
	}
}

// accessible fails the test for each thing on the page that rules of axe-core find wrong; all
// rules if none is named.
func (b *Page) accessible(where string, rules ...string) {
	b.t.Helper()
	if !Value(b, chromedp.Evaluate[bool]("!!window.axe")) {
		b.Do(chromedp.Evaluate[chromedp.Void](axe))
	}
	options := map[string]any{"resultTypes": []string{"violations"}}
	if len(rules) > 0 {
		options["runOnly"] = rules
	}
	text, err := json.Marshal(options)
	if err != nil {
		b.t.Fatal(err)
	}
	found := Value(b, chromedp.Evaluate[string](`axe.run(document, `+string(text)+`)
		.then(r => JSON.stringify(r.violations.map(v => ({id: v.id, help: v.help, nodes: v.nodes.map(n => n.html + ' ' + n.failureSummary)}))))`,
		chromedp.EvalAwaitPromise))
	var violations []struct {
		ID, Help string
		Nodes    []string
	}
	if err := json.Unmarshal([]byte(found), &violations); err != nil {
		b.t.Fatalf("axe-core says %.200s: %v", found, err)
	}
	for _, v := range violations {
		b.t.Errorf("%s: %s (%s):\n%s", where, v.Help, v.ID, strings.Join(v.Nodes, "\n"))
	}
}

// EveryLook takes pictures of a page as it is now, light, dark and narrow, and checks each. Afterwards the page is light and wide.
func (b *Page) EveryLook(name string) {
	b.t.Helper()
	for _, look := range []struct {
		suffix, scheme string
		width          int64
		rules          []string // those that can find something new
	}{{"", "light", wide, nil}, {"-dark", "dark", wide, []string{"color-contrast"}},
		{"-narrow", "light", 360, []string{"color-contrast", "scrollable-region-focusable", "target-size"}}} {
		b.Look(look.width, look.scheme)
		b.Picture(name + look.suffix)
		b.Check(name+look.suffix, look.width, look.rules...)
	}
	b.Look(wide, "light")
}

// Check fails the test if axe-core finds something by some of its rules, or by all if none is named. It also fails
// it if the page is wider than the screen, and if the console has complained.
func (b *Page) Check(name string, screenWidth int64, rules ...string) {
	b.t.Helper()
	b.accessible(name, rules...)
	if width := Value(b, chromedp.Evaluate[int64]("document.documentElement.scrollWidth")); width > screenWidth {
		b.t.Errorf("%s is %d pixels wide on a screen of %d", name, width, screenWidth)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.bad) > 0 {
		b.t.Errorf("%s: the browser's console says:\n%s", name, strings.Join(b.bad, "\n"))
		b.bad = nil
	}
}

func (b *Page) evaluate(script string) (string, error) {
	defer b.watchdog().Stop()
	return chromedp.Run(b.ctx, chromedp.Evaluate[string](script))
}

// Click clicks with the mouse into the middle of what a selector names.
func (b *Page) Click(selector string) {
	b.t.Helper()
	b.Do(chromedp.Click(chromedp.CSS(selector)))
}

// Must fails the test unless a condition holds on the page now.
func (b *Page) Must(condition, otherwise string) {
	b.t.Helper()
	if !Value(b, chromedp.Evaluate[bool]("!!("+condition+")")) {
		b.t.Error(otherwise)
	}
}

// tabsMax is more than any page has places to go to.
const tabsMax = 500

// TabTo presses Tab until what a selector names has the focus. A text field is selected then.
func (b *Page) TabTo(selector string) {
	b.t.Helper()
	at := fmt.Sprintf("!!document.activeElement?.matches(%q)", selector)
	for range tabsMax {
		if Value(b, chromedp.Evaluate[bool](at)) {
			return
		}
		b.Do(chromedp.KeyEvent("\t"))
	}
	b.t.Fatalf("nobody comes to %s by keyboard:\n%s", selector, Value(b, chromedp.Evaluate[string]("document.body.innerHTML")))
}

// Insert inserts text without key events, as on-screen keyboards do.
func (b *Page) Insert(text string) {
	b.t.Helper()
	defer b.watchdog().Stop()
	if _, err := chromedp.Call(b.ctx, input.InsertText, input.InsertTextParams{Text: text}); err != nil {
		b.t.Fatal(err)
	}
}

// Type presses keys, wherever the focus is.
func (b *Page) Type(keys string) {
	b.t.Helper()
	b.Do(chromedp.KeyEvent(keys))
}
