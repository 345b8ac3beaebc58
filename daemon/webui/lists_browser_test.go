//go:build browser && scenarios

package webui_test

import (
	"net/url"
	"os"
	"testing"
	"testing/fstest"
	"time"

	"github.com/chromedp/chromedp"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// TestListsSuitEverybody looks at the pages of lists and of a host light, dark and narrow, with axe-core.
func TestListsSuitEverybody(t *testing.T) {
	s := newStage(t, controltest.Options{})
	volume, err := s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: "course", Project: "studio", Size: 20 * api.GiB, For: "180d"}, "")
	if err != nil {
		t.Fatal(err)
	}
	spec := controltest.Spec("render", 6)
	spec.Volumes = []api.VolumeMount{{Name: "course", Mount: "/home"}}
	host := "/hosts/" + s.runMetered(spec).Nodes[0].Host
	s.holdOffers("sweep")
	s.KeepDeleted("2d")
	v := s.visitor(s.Operator)
	v.post("/volumes/"+volume.ID+"/snapshot", nil)
	old := v.post("/volumes", url.Values{"name": {"last-term"}, "project": {"studio"}, "size": {"1"}})
	s.Settle()
	v.post(old.path+"/delete", url.Values{"sure": {"last-term"}})
	b := s.browser(s.Operator)
	v.post("/images", url.Values{"rolls": {"jupyter"}})
	s.failImage()
	day := time.Now().AddDate(0, 0, 3).Format(time.DateOnly)
	for _, page := range [][2]string{{"volumes", "/volumes"}, {"volume", "/volumes/" + volume.ID}, {"volume-restore", "/volumes/" + volume.ID + "/restore"},
		{"offers", "/offers"}, {"rolls", "/rolls"}, {"roll", "/rolls/slurm"},
		{"packages", "/packages?search=fortran"}, {"images", "/images"}, {"hosts-trouble", "/hosts"}, {"host", host}, {"host-drain", "/hosts/h1/drain"},
		{"reboots", "/reboots"},
		{"shutdown", "/shutdown?reason=mains&start=" + day + "T08:00&end=" + day + "T12:00"},
		{"host-maintenance", host + "/maintenance?reason=new+memory&start=" + day + "T08:00&end=" + day + "T12:00"}} {
		b.Go(page[1])
		b.EveryLook(page[0])
	}
	v.post("/hosts/h0/drain", url.Values{"reason": {"new memory"}})
	b.Go("/hosts/h0")
	b.EveryLook("host-draining")
	b.Go("/tokens")
	b.JS("note.value = 'render farm'; project.value = 'studio'; make.click()")
	b.Until("document.querySelector('#made code')")
	b.JS("document.querySelector('.sure').open = true")
	b.EveryLook("tokens")

	folder := t.TempDir()
	if err := os.CopyFS(folder, fstest.MapFS{"roll.yaml": {Data: []byte(greetingRoll)}, "texts/greeting": {Data: []byte("Hello")}}); err != nil {
		t.Fatal(err)
	}
	b.Go("/rolls")
	b.Do(chromedp.SetUploadFiles("#folder", []string{folder}))
	b.Until("folder.files.length == 2")
	b.JS("add.click()")
	b.Until("document.querySelector('main').innerText.includes('/etc/greeting')")
}
