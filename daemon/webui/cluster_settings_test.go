package webui_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// recordChanges notes the fields of each change that the pages send to the API.
func (s *stage) recordChanges(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPatch && r.Header.Get("Tus-Resumable") == "" {
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(body))
			var fields map[string]json.RawMessage
			_ = json.Unmarshal(body, &fields)
			for name := range fields {
				s.changedFields.Store(name, true)
			}
		}
		next.ServeHTTP(w, r)
	})
}

// confirm presses the button of a preview.
func (v *visitor) confirm(t *testing.T, preview shown) shown {
	t.Helper()
	preview.wants(t, `id="make-change"`)
	return v.post(preview.path, formOf(t, preview))
}

func TestThePagesCanSendEachFieldOfAChange(t *testing.T) {
	s := newStage(t, controltest.Options{})
	dates, running := s.dailyCourse(), s.reserve(controltest.Spec("render", 3))
	s.Member("studio", "ana", api.RoleMember)
	if _, err := s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: "scans", Project: "studio", Size: api.GiB}, ""); err != nil {
		t.Fatal(err)
	}
	s.Settle()
	v, date, course := s.visitor(s.token("studio")), page(dates[0]), "/courses/"+running.ID
	for _, form := range [][2]string{
		{"/courses/" + dates[0].Series + "/change", "from=09:00&until=12:00&count-compute=2&dates=following"},
		{"/courses/" + dates[0].Series + "/change", "from=09:00&until=13:00&count-compute=2"},
		{date + "/settings", "rolls=slurm,devel&packages=gfortran&cpus-frontend=2&memory-compute=1GiB&limits-compute=iops%3D500&title=Optics&zone=Europe/Berlin"},
		{date + "/settings", "limits-compute=&keeppaths=/opt&expose=443&reach=all&reachfrom=all&atend=release&grace=5m"},
		{date + "/workers", "count-compute=1&upto-compute=3"},
		{date + "/group", "name=big&count=1&cpus=1&memory=1GiB&disk=4GiB&appliance=worker"},
		{date + "/volumes", "add=scans&mount=/data"},
		{date + "/volumes", "remove=scans"},
		{page(running) + "/homes", "home=20GiB&homeQuota=1GiB"},
		{course + "/people/add?way=members", "members=ana"},
		{course + "/people/ana/remove", ""},
		{course + "/people/add?way=members", "allmembers=yes"},
		{course + "/people/alice/edit", "name=Alice"},
		{page(running) + "/sure", "do=leave&of=compute-1"},
		{page(running) + "/settings", "name=film&snapshots=1d&packages=gfortran&deadline=1h"},
	} {
		typed, _ := url.ParseQuery(form[1])
		if got := v.post(form[0], typed); got.status != http.StatusOK {
			t.Errorf("%s with %s: %d %s", form[0], form[1], got.status, got.between(`role="alert"`, "</div>"))
		}
		s.Settle()
	}
	v.post(page(running)+"/settings", url.Values{"backups": {"1d"}, "mail": {"ana@example.org"}}) // this site has neither
	for field := range reflect.TypeFor[api.Change]().Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		hasEquivalent := slices.Contains([]string{"for", "extend", "shorten", "users"}, name) // end, or addUsers and editUsers
		if _, sent := s.changedFields.Load(name); !sent && !hasEquivalent {
			t.Errorf("no form has sent the field %s of a change", name)
		}
	}
}

func TestAChangeShowsItsCostFirst(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.newcomer(t, api.RoleManager)
	c := s.reserve(controltest.Spec("render", 2))
	s.Settle()
	cluster := v.get(page(c))
	for _, form := range []string{"end", "workers", "group", "homes"} {
		for _, text := range strings.Split(cluster.text, `action="`+page(c)+"/"+form+`"`)[1:] {
			if inside, _, _ := strings.Cut(text, "</form>"); !strings.Contains(inside, `name="preview"`) {
				t.Errorf("the form %s changes at once", form)
			}
		}
	}
	end := c.End.Add(10 * time.Hour)
	preview := v.post(page(c)+"/end", url.Values{"preview": {"yes"}, "end": {end.Format(time.RFC3339)}})
	preview.wants(t, "Costs 30 core hours.", "of the project's 500 core hours")
	if r, _ := s.FSM.View().Reservation(c.ID); !r.End.Equal(c.End) {
		t.Error("the preview has changed the end")
	}
	v.confirm(t, preview).wants(t, "The slot has a new end.")

	form := formOf(t, v.get(page(c)+"/settings"))
	v.post(page(c)+"/settings", form).wants(t, "that it has already")
	form.Set("memory-compute", "plenty")
	v.post(page(c)+"/settings", form).wants(t, "Each worker of compute, Memory", `value="plenty"`)
}

func TestAClassThatOutgrowsItsFrontendIsOfferedALargerOne(t *testing.T) {
	s := newStage(t, controltest.Options{})
	dates := s.dailyCourse()
	v, course, list := s.visitor(s.token("studio")), "/courses/"+dates[0].Series, ""
	for i := range 25 {
		list += fmt.Sprintf("student%d@uni.example\n", i)
	}
	v.post(course+"/people/add", url.Values{"people": {list}, "do": {"look"}}).wants(t, "too small for 26 people")
	offer := v.post(course+"/people/add", url.Values{"people": {list}, "do": {"sure"}})
	offer.wants(t, "too small for 26 people", "should have 13 GiB")
	offer.text = v.get(course).between(`id="outgrown"`, "</form>")
	preview := v.post(page(dates[0])+"/settings", formOf(t, offer))
	preview.wants(t, "Change 4 dates?", "Costs 16 core hours.")
	v.confirm(t, preview)
	if last, _ := s.FSM.View().Reservation(dates[3].ID); last.Spec.Frontend.CPUs != 3 || v.get(course).has("too small") {
		t.Errorf("the last date has %+v", last.Spec.Frontend)
	}
}

func TestThePageOffersTheRestartThatGivesAFrontendItsNextSize(t *testing.T) {
	s := newStage(t, controltest.Options{})
	running := s.reserve(controltest.Spec("render", 1))
	s.Settle()
	v := s.visitor(s.token("studio"))
	v.post(page(running)+"/settings", url.Values{"cpus-frontend": {"2"}})
	v.get(page(running)).wants(t, "the frontend gets 2 cores and 512MiB at its next restart", "/sure?do=restart&amp;of=frontend")
	v.get(page(running)+"/sure?do=restart&of=frontend").wants(t, "Restart frontend of render?")
}
