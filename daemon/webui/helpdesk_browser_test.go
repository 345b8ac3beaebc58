//go:build browser && scenarios

package webui_test

import (
	"testing"

	"github.com/chromedp/chromedp"
)

func TestTheHelpdeskAnswersMailsInABrowser(t *testing.T) {
	s := newTroubledSite(t)
	b := s.browser(s.helpdesk())
	search := func(text, selector string) {
		b.Look(1280, "light")
		b.Do(chromedp.SendKeys(`[role=search] input`, text+"\r"), chromedp.WaitVisible(selector))
	}
	search("bea.kraus@example.org", ".homes")
	b.Click(".homes summary")
	b.EveryLook("helpdesk-person")
	b.Click(".homes button")
	b.Do(chromedp.WaitVisible("#resized"))
	b.Click(`a[href*="/jobs"]`)
	b.Do(chromedp.WaitVisible("#job-record"))
	search("tom@example.org", ".person")
	b.EveryLook("helpdesk-login")
	search("o", ".hits")
	b.EveryLook("helpdesk-search")
}
