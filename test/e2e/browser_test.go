//go:build rooted

package e2e

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"vcn/api"
	"vcn/test/browser"
)

// keyboard has somebody work in a browser without a mouse: he reserves a cluster, watches it
// begin, makes its slot longer, gives it back, and types at the console of a node.
func (l *life) keyboard(t *testing.T) {
	link, err := bed.Vcnctl(bounded(t, askMax), "login", "--web")
	if err != nil {
		t.Fatal(err)
	}
	b := browser.Open(t, strings.TrimSpace(link))
	b.Until(`document.querySelector("nav")`)

	b.TabTo(`nav a[href="/reserve"]`)
	b.Type("\r")
	b.Until(`location.pathname === "/reserve" && document.querySelector("#full-form")`)
	b.TabTo("#full-form")
	b.Type("\r")
	b.Until(`document.querySelector("#f-name")`)
	for _, field := range [][2]string{{"name", "keys"}, {"project", "e2e"}, {"workers", "1"}, {"for", "1 hour"}} {
		b.TabTo("#f-" + field[0])
		b.Type(field[1])
	}
	b.Until(`document.querySelector("#answer .good")`)
	b.TabTo("button.go")
	b.Type("\r")
	b.Until(`document.querySelector("#cluster .steps .running")`)
	booked := must[api.Reservation](t, "show", "keys")

	b.TabTo(`#cluster form[action$="/end"] button[name=end]`)
	b.Type("\r")
	b.Until(`document.readyState === "complete" && document.querySelector("#make-change")`)
	b.TabTo("#make-change")
	b.Type("\r")
	until(t, askMax, "a longer slot", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "keys")
		return err == nil && r.End.After(booked.End), r.End.String()
	})

	b.Until(`document.querySelector('#cluster a[href*="do=release"]')`)
	b.TabTo(`a[href*="do=release"]`)
	b.Type("\r")
	b.Until(`document.querySelector("button.danger")`)
	b.TabTo("button.danger")
	b.Type("\r")
	until(t, convergeMax, "the cluster to be gone", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", booked.ID)
		return err == nil && (r.State == api.StateEnded || r.State == api.StateCancelled), string(r.State)
	})

	b.Go("/clusters/" + l.alpha.ID + "/nodes/compute-0/console")
	b.Until(`document.querySelector("#terminal .xterm-rows")`)
	b.TabTo("#terminal textarea")
	// The first key opens the shell. What is typed before the page is connected is lost.
	var typed time.Time
	until(t, convergeMax, "a shell at the console", func(context.Context) (bool, string) {
		shown := browser.Value(b, chromedp.Evaluate[string](terminalScreen))
		if strings.Contains(shown, "root@compute-0") {
			return true, ""
		}
		if time.Since(typed) > typeEvery {
			typed = time.Now()
			b.Type("\r")
		}
		return false, shown
	})
	b.Type("echo $((6*7)) at $(hostname)\r")
	b.Until(terminalScreen + `.includes("42 at compute-0")`)
	ctl(t, "release", booked.ID, "--purge") // the page leaves its homes for three days
}
