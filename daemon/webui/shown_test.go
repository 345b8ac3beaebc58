package webui_test

import (
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// filled returns what a browser sends of a page's form, after somebody has typed into one field.
func (p shown) filled(action, field, typed string) url.Values {
	_, form, _ := strings.Cut(p.text, `action="`+action+`"`)
	form, _, _ = strings.Cut(form, "</form>")
	values := url.Values{}
	for _, m := range regexp.MustCompile(`<input [^>]*name="([^"]+)"[^>]* value="([^"]*)"`).FindAllStringSubmatch(form, -1) {
		values.Set(m[1], html.UnescapeString(m[2]))
	}
	values.Set(field, typed)
	return values
}

func TestAnOpenFormDoesNotUndoTheChangesOfOthers(t *testing.T) {
	s := newStage(t, controltest.Options{})
	cluster := page(s.reserve(controltest.Spec("render", 2)))
	d, err := s.as(s.token("studio")).CreateVolume(t.Context(), api.VolumeRequest{Name: "data", Size: api.GiB}, "")
	if err != nil {
		t.Fatal(err)
	}
	s.Settle()
	v, volume := s.visitor(s.Operator), "/volumes/"+d.ID
	send := func(action string, form url.Values) shown {
		got := v.post(action, form)
		if got.has(`id="make-change"`) {
			return v.confirm(t, got)
		}
		return got
	}
	for _, c := range []struct{ page, action, theirs, typed, stays, own, value, other string }{
		{"/projects/studio", "/projects/studio/limits", "memory", "80 GB", "80GiB", "longest", "2 days", "90GiB"},
		{"/projects", "/project-default", "cores", "11", "11", "clusters", "3", "12"},
		{"/projects", "/project-default/access", "reach", "none", "none", "reachfrom", "192.0.2.0/24", "192.0.2.7"},
		{cluster, cluster + "/homes", "homeQuota", "1 GB", "1GiB", "home", "9 GB", "2GiB"},
		{cluster, cluster + "/workers", "upto-compute", "5", "5", "count-compute", "3", "6"},
		{volume, volume + "/schedule", "snapshots", "1 day", "1d", "snapshots-keep", "9", "2d"},
	} {
		open := v.get(c.page)
		send(c.action, open.filled(c.action, c.theirs, c.typed))
		after := send(c.action, open.filled(c.action, c.own, c.value))
		if got := after.filled(c.action, "", "").Get(c.theirs); after.status != 200 || got != c.stays {
			t.Errorf("%s answers %d, and %s is %q", c.action, after.status, c.theirs, got)
		}
		refused := send(c.action, open.filled(c.action, c.theirs, c.other))
		refused.wants(t, "has changed the same field")
		if again := send(c.action, refused.filled(c.action, c.theirs, c.other)); again.status != 200 {
			t.Errorf("%s answers %d when it is sent again", c.action, again.status)
		}
	}
	v.post("/projects/studio/limits", url.Values{"storage": {"much"}}).wants(t, "Storage at one time: “much”")
}
