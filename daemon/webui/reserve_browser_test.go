//go:build browser

package webui_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"vcn/daemon/control/controltest"
)

func TestReserveFormsInABrowser(t *testing.T) {
	s := newStage(t, controltest.Options{})
	b := s.browser(s.token("studio"))
	b.Go("/reserve/full")
	b.Until("document.querySelector('#answer .notice.good')")
	b.EveryLook("reserve")

	// The answer follows what somebody types, who keeps the focus. Enter books nothing.
	b.JS("document.getElementById('f-workers').select()")
	b.Do(chromedp.SendKeys("#f-workers", "60"), chromedp.SendKeys("#f-title", "Sixty\r"))
	b.Until("document.querySelector('#answer .offers button')")
	b.Must("document.activeElement.id === 'f-title'", "the focus has left the field")
	b.JS("document.querySelectorAll('details').forEach(d => { d.open = true })")
	b.TabTo("#f-packages")
	b.Type("git fortran")
	b.Until("document.querySelector('#completions button')")
	b.EveryLook("reserve-open")
	b.Click("#completions button")
	b.Until("document.getElementById('f-packages').value === 'git gfortran '")

	// Back keeps the form.
	b.Do(chromedp.Click("#catalogue"))
	b.Until("document.getElementById('blueprint-course') && document.readyState === 'complete'")
	b.EveryLook("reserve-catalogue")
	b.JS("history.back()")
	b.Until("document.getElementById('f-title').value === 'Sixty' && document.getElementById('f-workers').value === '60'")

	export := filepath.Join(t.TempDir(), "export.csv")
	if err := os.WriteFile(export, []byte(namesakesExport), 0o600); err != nil {
		t.Fatal(err)
	}
	b.Go("/reserve/course")
	b.Do(chromedp.SendKeys("#f-title", "Numerik Übung"))
	b.TabTo("#f-weekday")
	b.Type("Tu")
	b.Do(chromedp.SetUploadFiles("#f-peoplefile", []string{export}))
	b.Until("document.querySelector('#answer .good') && document.querySelector('#listed details')")
	b.Do(chromedp.Click("#correct-columns summary"))
	b.TabTo("#column-C")
	b.Type("u")
	const corrected = "document.querySelector('#column-C [selected]') && document.getElementById('column-C').value === 'C=unused'"
	b.Until(corrected)
	b.Must("document.activeElement.id === 'column-C'", "the focus has left the column")
	b.Go("/reserve/course?resume=yes")
	b.Until(corrected + " && document.querySelector('#answer .good') && !document.querySelector('#listed [type=hidden]')")
	b.JS("document.querySelector('#listed details').open = true")
	b.EveryLook("reserve-course")
	b.Do(chromedp.Click("#book"))
	b.Until("location.pathname.startsWith('/courses/')")
	s.wantVolumes("numerik-uebung 2GiB")
}
