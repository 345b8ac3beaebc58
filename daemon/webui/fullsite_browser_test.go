//go:build browser && scenarios

package webui_test

import (
	"flag"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"vcn/test/browser"
)

var (
	pagesFlag    = flag.String("pages", "", "addresses on the full site, with commas; default: all main pages")
	rolesFlag    = flag.String("as", "operator,researcher", "who visits the full site: operator, manager, researcher or newcomer, with commas")
	looksFlag    = flag.String("looks", "1280-light,1280-dark,360-light,360-dark", "widths and colours of the full site, with commas")
	picturesFlag = flag.String("pictures", "../../build/pages/site", "directory for the pictures of the full site")
)

// looks has the screens on which each page must work.
var looks = map[string]struct {
	width  int64
	scheme string
	rules  []string // of axe-core; none: all. Only colours differ in the dark.
}{
	"1280-light": {1280, "light", nil}, "1280-dark": {1280, "dark", colourRules},
	"360-light": {360, "light", nil}, "360-dark": {360, "dark", colourRules},
}

var colourRules = []string{"color-contrast", "link-in-text-block"}

// browserAtSite is stage.browser in the site's time zone.
func (s *fullSite) browserAtSite(token string) *browser.Page {
	b := s.browser(token)
	b.SetZone(s.Zone.String())
	b.JS("document.cookie = '__Host-vcn-zone=' + encodeURIComponent('" + s.Zone.String() + "') + '; path=/; secure'")
	return b
}

// TestEveryPageOfAFullSite checks each page with axe-core, and that it does not scroll sideways. It saves the pictures
// as ROLE-PAGE-LOOK.png.
func TestEveryPageOfAFullSite(t *testing.T) {
	s := newFullSite(t)
	for role := range strings.SplitSeq(*rolesFlag, ",") {
		token, known := s.tokens()[role]
		if !known {
			t.Fatalf("-as has %q; want operator, manager, researcher or newcomer", role)
		}
		pages := mainPages(role)
		if *pagesFlag != "" {
			pages = strings.Split(*pagesFlag, ",")
		}
		v, b := s.visitor(token), s.browserAtSite(token)
		for _, page := range pages {
			if got := v.get(s.address(page)); got.status != http.StatusOK {
				t.Errorf("%s answers %d to the %s", page, got.status, role)
			}
			b.Go(s.address(page))
			checkLooks(t, b, role+"-"+pageName(page))
		}
	}
}

func checkLooks(t *testing.T, b *browser.Page, page string) {
	for name := range strings.SplitSeq(*looksFlag, ",") {
		look, known := looks[name]
		if !known {
			t.Fatalf("-looks has %q; want 1280 or 360, then -light or -dark", name)
		}
		b.Look(look.width, look.scheme)
		b.SavePicture(filepath.Join(*picturesFlag, page+"-"+name+".png"))
		b.Check(page+"-"+name, look.width, look.rules...)
	}
}

// TestPicturesOfTheManual takes them; see "make pictures". Each must show what the manual says of it.
func TestPicturesOfTheManual(t *testing.T) {
	s := newFullSite(t)
	operator, researcher := s.browserAtSite(s.Operator), s.browserAtSite(s.Researcher)
	for _, p := range []struct {
		file          string
		browser       *browser.Page
		address, says string
		height        int64
	}{
		{"calendar.png", researcher, "/calendar?workers=4&cpus=64&memory=128GiB&for=1d", "RNA-seq of wheat roots", 900},
		{"notebook-form.png", researcher, "/reserve/notebook", "It fits", 900},
		{"workspace.png", operator, "{student}", "Open notebook", 1100},
	} {
		p.browser.Go(s.address(p.address))
		p.browser.Until("document.querySelector('main').textContent.includes('" + p.says + "')")
		p.browser.SaveScreen(filepath.Join(*picturesFlag, p.file), p.height)
	}
}
