//go:build browser

package webui_test

import (
	"testing"

	"github.com/chromedp/chromedp"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestAFileFromASnapshotArrivesInTheHomeOfARunningNotebook(t *testing.T) {
	s := newColleagues(t)
	volume, err := s.anaAPI.CreateVolume(t.Context(), api.VolumeRequest{Name: "home-ana", Size: api.GiB, Home: true}, "")
	if err != nil {
		t.Fatal(err)
	}
	spec := controltest.Spec("notebook", 1)
	spec.Users, spec.Rolls = []api.User{{Name: "ana"}}, []string{"jupyter"}
	spec.Volumes = []api.VolumeMount{{Name: volume.Name, Mount: api.HomeMount}}
	notebook, err := s.anaAPI.Reserve(t.Context(), spec, "")
	if err != nil {
		t.Fatal(err)
	}
	s.Settle()
	home := s.frontends.OwnDisk(notebook.ID) + "/home/ana"
	o := s.openSnapshot(t, s.snapshotOf(t, volume.Name))

	b := s.browser(s.anaSession)
	b.Go("/volumes/" + volume.ID)
	b.Click("#earlier button")
	b.Until(`document.getElementById('listing')`)
	b.Click(`a[href*="copy=thesis.tex"]`)
	b.Until(`document.getElementById('new-name')`)
	b.EveryLook("files-copy-back")
	b.Do(chromedp.SendKeys("#new-name", "\r"))
	b.Until(`document.getElementById('done')?.textContent === 'Your copy is in your home.'`)
	b.Must(`location.pathname.includes('`+notebook.ID+`') && document.getElementById('listing').textContent.includes('thesis.tex')`,
		"the page does not show the file in the notebook's home")
	wantContent(t, home+"/thesis.tex", "of monday")
	o.wantEmptyHome(t)

	s.release(t, notebook.ID)
	b.Go(o.page)
	b.Until(`document.getElementById('no-copy')`)
	b.EveryLook("files-no-copy")
	if got := b.Download(`td a[href*="thesis.tex"]`, "thesis.tex"); got != "of monday" {
		t.Errorf("the download has %q", got)
	}
}
