//go:build browser

package webui_test

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestASheetIsHandedOutEditedBetweenDatesAndCollected(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1})
	course, link := s.invited()
	s.frontends.Home("mara-lind")
	s.startNow(course.Reservations[0].ID)
	b := s.browser(s.token("studio"))
	sees := func(selector string) {
		b.Until(fmt.Sprintf("document.readyState === 'complete' && document.querySelector(%q)", selector))
	}
	click := func(selectors ...string) {
		for _, selector := range selectors {
			sees(selector)
			b.JS(fmt.Sprintf("document.querySelector(%q).click()", selector))
		}
	}
	done := func(_ any, err error) {
		t.Helper()
		if s.Settle(); err != nil {
			t.Fatal(err)
		}
	}

	b.Go("/courses/" + course.ID)
	click("#access-on")
	sees("#access-off")
	click("#course-material", "#open-material")
	sees("#upload.live")
	b.Choose("#chosen", "sheet.txt", "1+1=")
	sees(`a[href*="rename=sheet.txt"]`)
	done(s.api.Release(t.Context(), course.Reservations[0].ID))
	done(s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: "deadline", Project: "studio", From: "homes"}, ""))

	b.Go(link + "/files")
	click("#open-course")
	sees("#waiting progress")
	s.Settle()
	b.Go(link + "/files")
	click("a.entry.folder")
	sees(`a[href*="copy=sheet.txt"]`)
	b.EveryLook("files-material")
	click(`a[href*="copy=sheet.txt"]`)
	sees("#copy")
	b.EveryLook("files-copy")
	click("#copy")
	sees("#done")
	b.Go(link + "/terminal")
	b.Until(`document.querySelector('.xterm-rows')?.textContent.includes('@frontend')`)
	b.Type("echo 2 >>sheet.txt; exit\r")
	b.Until(`document.getElementById('why').textContent.includes('exited')`)

	b.Go("/courses/" + course.ID)
	click("#course-material")
	sees("#open-snapshot")
	b.EveryLook("material")
	saved := b.Download("#collect", time.Now().UTC().Format("numerik-20060102.zip"))
	z, err := zip.NewReader(strings.NewReader(saved), int64(len(saved)))
	done(z, err)
	if got, err := fs.ReadFile(z, "mara-lind/sheet.txt"); string(got) != "1+1=2\n" {
		t.Errorf("the collected sheet is %q, %v", got, err)
	}
}
