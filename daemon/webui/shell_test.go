package webui_test

import (
	"bytes"
	"errors"
	"fmt"
	"html"
	"mime/multipart"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/test/browser"
)

// lenasLink returns a stage with a running course, and the personal link and the home of its student.
func lenasLink(t *testing.T) (s *stage, link, home string) {
	s = newStage(t, controltest.Options{Hosts: 1})
	spec := controltest.Spec("numerik", 1)
	spec.Title, spec.Users = "Numerik Übung", append(spec.Users, api.User{Name: "lena", Link: true})
	r := s.reserve(spec)
	s.Settle()
	links, err := s.api.MakeLinks(t.Context(), r.ID, api.LinksRequest{Accounts: []string{"lena"}})
	if err != nil {
		t.Fatal(err)
	}
	return s, links.Items[1].Path, s.frontends.Home("lena")
}

// address returns the first address on a page that has a text in it.
func (p shown) address(t *testing.T, part string) string {
	t.Helper()
	for _, m := range regexp.MustCompile(`(?:href|action)="([^"]*)"`).FindAllStringSubmatch(p.text, -1) {
		if to := html.UnescapeString(m[1]); strings.Contains(to, part) {
			return to
		}
	}
	t.Fatalf("%s leads to no %s:\n%s", p.path, part, p.text)
	return ""
}

// uploadToHome sends the form of the page of files, with pairs of names and contents.
func (v *visitor) uploadToHome(to string, replace bool, files ...string) shown {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	if replace {
		_ = form.WriteField("replace", "on")
	}
	for i := 0; i < len(files); i += 2 {
		part, _ := form.CreateFormFile("files", files[i])
		fmt.Fprint(part, files[i+1])
	}
	form.Close()
	return v.send(http.MethodPost, to, &body, "Content-Type", form.FormDataContentType())
}

func TestFilesWorkWithoutScripts(t *testing.T) {
	s, link, home := lenasLink(t)
	v, long := s.visitor(""), strings.Repeat("x", 3<<20) // more than other forms may have
	made := v.post(v.get(link+"/files").address(t, "/files/folder"), url.Values{"name": {"<b> & 100%"}})
	made.wants(t, "The folder is made.", "&lt;b&gt; &amp; 100%")
	to := v.get(made.address(t, "path=%3Cb")).address(t, "/files/upload")
	v.uploadToHome(to, false, "a.txt", long, "b.txt", "b").wants(t, "You have uploaded 2 files.", "3 MiB")
	v.uploadToHome(to, false, "c.txt", "c", "b.txt", "new").wants(t, "stopped after 1 file", "b.txt already")
	v.uploadToHome(to, false).wants(t, "No file was chosen.")
	folder := v.uploadToHome(to, true, "b.txt", "new")
	for name, want := range map[string]string{"a.txt": long, "b.txt": "new"} {
		got := v.get(folder.address(t, "%2F"+name))
		if got.text != want || !strings.HasPrefix(got.header.Get("Content-Security-Policy"), "sandbox") || !strings.HasPrefix(got.header.Get("Content-Disposition"), "attachment") {
			t.Errorf("%s has %d bytes and the headers %v", name, len(got.text), got.header)
		}
	}
	v.get(link+"/files/content?path=gone").wants(t, "does not find gone", "Back to your page")
	if p := v.do(http.MethodPut, link+"/files/content?path=x", nil, "Sec-Fetch-Site", "same-site"); p.status != http.StatusForbidden {
		t.Errorf("a page of an application uploads: %d", p.status)
	}

	if err := os.WriteFile(filepath.Join(home, "\xe4\u202e\n.exe"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, asks := range map[string]string{"%3Cb": "with everything in it", "%E4": "\uFFFD\uFFFD\uFFFD.exe"} {
		sure := v.get(v.get(link+"/files").address(t, "delete="+name))
		sure.wants(t, asks)
		v.post(sure.address(t, "/files/delete"), url.Values{"recursive": {"true"}}).wants(t, "It is deleted.")
	}
	if left, err := os.ReadDir(home); len(left) > 0 || err != nil {
		t.Errorf("the home still has %v, %v", left, err)
	}
}

func TestALargeFolderComesInPages_NoRace(t *testing.T) {
	s, link, home := lenasLink(t)
	frame := func(i int) string { return filepath.Join(home, fmt.Sprintf("frame-%04d.png", i)) }
	err := os.WriteFile(frame(0), nil, 0o600)
	for i := 1; i < 10_000 && err == nil; i++ {
		err = os.Link(frame(0), frame(i)) // cheaper than a new file
	}
	if err != nil {
		t.Fatal(err)
	}
	v := s.visitor("")
	v.get(v.get(link+"/files").address(t, "page=2")).wants(t, "201 to 400 of 10000", "frame-0200.png")
	if found := v.get(link + "/files?find=E-987&page=7"); strings.Count(found.text, `class="entry"`) != 10 {
		t.Errorf("want the ten files that match:\n%s", found.text)
	}
}

func TestAPersonUsesTerminalAndFilesInABrowser(t *testing.T) {
	s, link, home := lenasLink(t)
	if err := errors.Join(os.MkdirAll(filepath.Join(home, "Blatt 1", "plots"), 0o700), os.WriteFile(filepath.Join(home, ".profile"), nil, 0o600),
		os.WriteFile(filepath.Join(home, "newton.py"), make([]byte, 5632), 0o600), os.WriteFile(filepath.Join(home, "Messwerte des Versuchs vom Dienstag (korrigiert).csv"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	b := browser.Open(t, s.http.URL+link+"/terminal")
	shows := func(text string) {
		b.Until(fmt.Sprintf(`document.querySelector('.xterm-rows').textContent.includes(%q)`, text))
	}
	shows("lena@frontend")
	b.Type("echo Key$((1+1))")
	b.Insert("ä✓")
	b.Type("x\r")
	shows("Key2ä✓x")
	b.Look(360, "light")
	b.Until(`document.querySelector('.xterm-screen').offsetWidth < 340`)
	b.Type("clear; until [ $(stty size | cut -d' ' -f2) -lt 50 ]; do :; done; echo narrow$((1+1)); cat\r")
	shows("narrow2")
	b.Do(chromedp.Click(`[data-key=A]`), chromedp.Click(`[data-key=Control]`))
	shows("^[[A")
	b.Type("c")
	shows("^[[A^C")
	b.Type("ls; echo done$((1+1))\r")
	shows("done2")
	b.EveryLook("terminal")
	b.Type("exit 3\r")
	b.Until(`document.getElementById('why').textContent === 'The shell has exited with status 3.'`)
	b.EveryLook("terminal-ended")
	b.Do(chromedp.Click("#again"))
	b.Until(`document.getElementById('connection').textContent === 'Connected'`)

	b.Go(link + "/files")
	b.Until(`document.querySelector('#upload.live')`)
	b.JS(`const dropped = new DataTransfer();
		for (const name of ['newton.py', 'a "b" #1?.txt']) dropped.items.add(new File(['new'], name));
		document.body.dispatchEvent(new DragEvent('drop', {dataTransfer: dropped, bubbles: true}))`)
	b.Until(`document.querySelector('#uploads .warn') && document.getElementById('listing').textContent.includes('a "b" #1?.txt')`)
	b.EveryLook("files")
	b.Do(chromedp.Click("#uploads .warn .again"))
	b.Until(`!document.getElementById('listing').textContent.includes('5.5 KiB')`)
	if got := b.Download(`a[href$="path=newton.py"]`, "newton.py"); got != "new" {
		t.Errorf("the replaced file has %d bytes", len(got))
	}
	b.Go(link + "/files?delete=Blatt+1")
	b.EveryLook("files-delete")

	b.Go(link + "/terminal")
	shows("lena@frontend")
	if _, err := s.api.MakeLinks(t.Context(), "numerik", api.LinksRequest{Accounts: []string{"lena"}, Replace: true}); err != nil {
		t.Fatal(err)
	}
	b.Until(`document.getElementById('why').textContent.startsWith('The link was replaced')`)
}
