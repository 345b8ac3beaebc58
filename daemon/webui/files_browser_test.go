//go:build browser

package webui_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"vcn/api"
	"vcn/daemon/httpapi/frontendtest"
	"vcn/test/browser"
)

// twoPassingFaults answers the page's next two requests for uploads as an overloaded frontend and a failing host do.
const twoPassingFaults = `(() => {
  const faults = [[409, { kind: 'interrupted' }], [500, {}]], send = XMLHttpRequest.prototype.send;
  XMLHttpRequest.prototype.send = function (body) {
    if (!this.upload.onprogress || faults.length === 0) return send.call(this, body);
    const [status, response] = faults.shift();
    Object.defineProperties(this, { status: { value: status }, response: { value: response } }).onloadend();
  };
  return true;
})()`

func TestUploadsGoOnAfterBreaksAndAReload(t *testing.T) {
	s, page, home := thesisFiles(t)
	here, content := t.TempDir(), make([]byte, 24<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content) // it never fails
	if err := errors.Join(os.WriteFile(here+"/reads.bin", content, 0o600), os.MkdirAll(here+"/run 1/plots", 0o700),
		os.WriteFile(here+"/run 1/plots/a.svg", []byte("a"), 0o600), os.WriteFile(here+"/run 1/empty", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	line := frontendtest.NewLine(t, s.http.Listener.Addr().String())
	b := browser.Open(t, "https://"+line.Address+"/login")
	b.ExpectBreaks()
	b.Do(chromedp.SendKeys("#token", s.Operator+"\r"))
	b.Until(`location.pathname !== '/login'`)
	choose := func(field, name string) {
		b.Until(`document.querySelector('#upload.live')`)
		b.Do(chromedp.SetUploadFiles(chromedp.CSS(field), []string{filepath.Join(here, name)}))
	}
	b.Go(page)
	b.Must(twoPassingFaults, "the faults are not planted")
	choose("#chosen-folder", "run 1")
	b.Until(`document.querySelector('#uploads .good')?.textContent.includes('Uploaded 2 files') && document.querySelector('#listing .folder')`)

	if err := errors.Join(os.MkdirAll(here+"/run 1/no/files", 0o700), os.WriteFile(here+"/run 1/plots/a.svg", []byte("edited"), 0o600)); err != nil {
		t.Fatal(err)
	}
	b.Drop(here + "/run 1")
	b.Until(`document.querySelector('#uploads .warn')?.textContent.includes('Uploaded 1 of 2 files')`)
	b.Click("#uploads .again")
	b.Until(`document.querySelector('#uploads .good')`)
	if got, _ := os.ReadFile(home + "/run 1/plots/a.svg"); string(got) != "edited" {
		t.Errorf("the replaced file has %q", got)
	}

	line.BytesPerSecond.Store(512 << 10)
	choose("#chosen", "reads.bin")
	b.Until(`/of 24 MiB, .*\/s, .* left/.test(document.querySelector('#uploads .figures').textContent)`)
	b.EveryLook("files-sending")
	b.Click("#uploads .cancel")
	line.BytesPerSecond.Store(0)
	b.Until(`/reads.bin [1-9].* of 24 MiB/.test(document.getElementById('unfinished').textContent)`)

	parts, _ := filepath.Glob(filepath.Join(home, api.PartPrefix+"*"))
	part, err := os.Open(parts[0]) // no other file gets its inode
	if err != nil {
		t.Fatal(err)
	}
	defer part.Close()

	b.Go(page + "?versions=true")
	b.EveryLook("files-unfinished")
	line.BreakAfter(2<<20, 4<<20)
	choose("#chosen", "reads.bin")
	b.Until(`document.querySelector('#uploads .good') && document.getElementById('listing').textContent.includes('24 MiB')`)
	b.Must(`!document.querySelector('#unfinished li')`, "the upload is still called unfinished")
	if info, err := part.Stat(); err != nil || info.Size() != 24<<20 || line.Breaks.Load() != 2 {
		t.Errorf("the first part was not continued over %d breaks: %v, %v", line.Breaks.Load(), info, err)
	}

	b.Click(`[name=chosen][value="reads.bin"]`)
	b.EveryLook("files-move")
	b.Do(chromedp.SendKeys("#move-to", "run 1/plots\r"))
	b.Until(`document.getElementById('done')`)
	b.Go(page + "?versions=true")
	b.Click("#schedule")
	b.Until(`document.getElementById('snapshots').closest('details').open`)
	b.Go(page + "?path=run+1/plots")
	before := line.Carried.Load()
	line.BreakAfter(8<<20, 16<<20)
	if got := b.Download(`a[href$="reads.bin"].entry`, "reads.bin"); !bytes.Equal([]byte(got), content) || line.Carried.Load()-before > 32<<20 {
		t.Errorf("%d bytes have come back, for which %d were carried", len(got), line.Carried.Load()-before)
	}
	if _, err := os.Stat(home + "/run 1/no/files"); err != nil {
		t.Error(err)
	}
}
