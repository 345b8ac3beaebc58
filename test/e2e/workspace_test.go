//go:build rooted

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"vcn/api"
	"vcn/api/client"
	"vcn/test/browser"
	"vcn/test/testbed"
)

// terminalEndMax is how long a removed person's terminal may stay open.
const terminalEndMax = 10 * time.Second

// terminalScreen is the text that a page's terminal shows.
const terminalScreen = `document.querySelector("#terminal .xterm-rows").textContent`

// personalLink has a person without a key work in a browser, at a host that does not carry the frontend.
func (l *life) personalLink(t *testing.T) {
	carrier := nodeOf(t, must[api.Reservation](t, "show", "alpha"), api.FrontendName).Host
	site := "https://" + bed.Hosts[slices.IndexFunc(bed.Hosts, func(h *testbed.Host) bool { return h.Name != carrier })].API()
	ca, token := saved(t)
	owner, err := client.New(client.Config{Hosts: []string{site}, CA: ca, Token: token})
	if err != nil {
		t.Fatal(err)
	}
	defer owner.Close()
	change := func(ch api.Change) {
		if _, err := owner.Change(bounded(t, askMax), l.alpha.ID, ch, ""); err != nil {
			t.Fatal(err)
		}
	}
	caughtUp := func() {
		until(t, convergeMax, "all nodes to have the change", func(ctx context.Context) (bool, string) {
			r, err := query[api.Reservation](ctx, "show", "alpha")
			return err == nil && !slices.ContainsFunc(r.Nodes, api.Node.Behind), fmt.Sprint(err, r.Nodes)
		})
	}
	change(api.Change{Users: []api.User{{Name: "lena", Link: true}}})
	links, err := owner.MakeLinks(bounded(t, askMax), l.alpha.ID, api.LinksRequest{Accounts: []string{"lena"}})
	if err != nil {
		t.Fatal(err)
	}
	link := links.Items[slices.IndexFunc(links.Items, func(l api.Link) bool { return l.Account == "lena" })].Path
	b := browser.Open(t, site+link)
	caughtUp()

	b.Press("#files-tile")
	b.Until(`document.querySelector("#upload.live")`)
	const name = "Übung 1.txt"
	content := strings.Repeat("0123456789", 150_000)
	b.Choose("#chosen", name, content)
	b.Until(`document.querySelector("#uploads .good") && document.querySelector("#listing a.entry")`)
	if got := b.Download("#listing a.entry", name); got != content {
		t.Errorf("the download has %d other bytes", len(got))
	}

	b.Go(link)
	b.Press("#terminal-tile")
	b.Until(terminalScreen + `.includes("lena@frontend")`)
	b.Type("echo $(id -un) at $(hostname) has $(cat *.txt | wc -c)\r")
	b.Until(terminalScreen + `.includes("lena at frontend has 1500000")`)

	endsSoon(t, b, func() { change(api.Change{RemoveUsers: []string{"lena"}}) })
	caughtUp()
}

// endsSoon checks that an open terminal ends in time after remove has returned, and says why.
func endsSoon(t *testing.T, b *browser.Page, remove func()) {
	t.Helper()
	b.JS(`new MutationObserver(() => { window.endedAt ??= Date.now() }).observe(document.getElementById("ended"), {attributeFilter: ["hidden"]})`)
	remove()
	removed := time.Now()
	b.Until(`window.endedAt && document.getElementById("why").textContent.includes("link")`)
	took := time.UnixMilli(browser.Value(b, chromedp.Evaluate[int64]("window.endedAt"))).Sub(removed)
	if t.Logf("the terminal ends %v after its person was removed", took.Round(time.Millisecond)); took > terminalEndMax {
		t.Errorf("want at most %v", terminalEndMax)
	}
}
