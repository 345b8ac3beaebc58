//go:build browser

package webui_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/test/browser"
)

func TestCalendarInABrowser(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 12})
	dates := s.dailyCourse()
	s.busyWeek()
	berlin, err := api.LoadZone("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	const drop = "window.dispatchEvent(new PointerEvent('pointerup'))"
	typed := func(t time.Time) string { return t.In(berlin).Format("2006-01-02T15:04") }
	b := s.browser(s.token("studio"))
	b.Go("/calendar")
	b.EveryLook("calendar")
	b.JS(drag(".timetable .bar", "Numerik", 0, 42))
	b.Must("document.querySelector('.dragged:not([hidden])').textContent.includes('"+dates[0].Start.Add(time.Hour).In(berlin).Format("15:04")+"')", "a drag does not show its time")
	b.JS(drop)
	b.Until("document.querySelector('dialog[open] .notice.good')")
	b.EveryLook("calendar-move")
	want := dates[0].Start.Add(4 * time.Hour)
	b.JS("const start = document.getElementById('start'); start.value = '" + typed(want) + "'; start.dispatchEvent(new Event('input', {bubbles: true}))")
	b.Until("document.querySelector('#preview .good').textContent.includes('" + want.In(berlin).Format("15:04") + " to ')")
	b.JS("document.querySelector('#move .actions button').click()")
	b.Until("document.querySelector('main > .notice.good')")
	if now := s.now(dates[0].ID); !now.Start.Equal(want) || now.End.Sub(now.Start) != 2*time.Hour {
		t.Errorf("the form said %s for two hours, and it is from %s to %s", want, now.Start, now.End)
	}

	link, _, err := s.api.LoginLink(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	b.Do(chromedp.Navigate(link))
	b.Until("document.querySelector('a[href=\"/hosts\"]')")
	b.Go("/calendar")
	b.EveryLook("calendar-week")
	b.JS(drag(".layers a", "genome-7", 1, 0) + drop)
	b.Until("document.querySelector('dialog[open]')")
	genome := s.now("genome-7").Start.In(berlin)
	if start := browser.Value(b, chromedp.Evaluate[string]("document.getElementById('start').value")); start != typed(genome.AddDate(0, 0, 1)) {
		t.Errorf("dragged by a day it would start at %s, and is at %s", start, genome)
	}
	b.Go("/calendar?span=week&workers=8&cpus=4&for=8h&project=studio")
	b.Look(360, "light")
	b.Must("document.querySelector('.capacity .plot').getBoundingClientRect().bottom < innerHeight", "the free room is not on a phone's first screen")
	b.TabTo(".periods li:last-child a")
	b.Type("\r")
	b.Until("document.getElementById('f-workers').value == 8 && document.getElementById('f-start').value != ''")
	b.Go("/calendar?span=month&by=host")
	b.JS("document.getElementById('as-table').open = true")
	b.EveryLook("calendar-hosts")
}

// drag is a script that takes the first booking with a title that a selector finds, moves it right by some days and
// down by some pixels, and holds it there.
func drag(selector, title string, days, down int) string {
	return fmt.Sprintf(`const bar = [...document.querySelectorAll(%q)].find(b => b.textContent.includes(%q)), box = bar.querySelector('div, path');
		const at = box.getBoundingClientRect(), day = bar.closest('.timetable, .plot').clientWidth / 7;
		const event = (type, x, y) => box.dispatchEvent(new PointerEvent(type, {bubbles: true, clientX: at.x + 3 + x, clientY: at.y + 5 + y, pointerType: 'mouse'}));
		event('pointerdown', 0, 0); event('pointermove', %d * day, %d);`, selector, title, days, down)
}
