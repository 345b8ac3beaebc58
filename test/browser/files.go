package browser

import (
	"os"
	"path/filepath"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
)

// Choose puts a file with a name and a content into the file field that a selector names.
func (b *Page) Choose(selector, name, content string) {
	b.t.Helper()
	file := filepath.Join(b.t.TempDir(), name)
	if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
		b.t.Fatal(err)
	}
	b.Do(chromedp.SetUploadFiles(chromedp.CSS(selector), []string{file}))
}

// Drop drags files and folders of this machine onto the middle of the page.
func (b *Page) Drop(paths ...string) {
	b.t.Helper()
	defer b.watchdog().Stop()
	data := &input.DragData{Items: []*input.DragDataItem{}, Files: paths, DragOperationsMask: 1}
	for _, step := range []input.DispatchDragEventType{"dragEnter", "dragOver", "drop"} {
		if _, err := chromedp.Call(b.ctx, input.DispatchDragEvent, input.DispatchDragEventParams{Type: step, X: 640, Y: 400, Data: data}); err != nil {
			b.t.Fatal(err)
		}
	}
}

// ExpectBreaks lets connections break from now on, without failing the test.
func (b *Page) ExpectBreaks() { b.expectsBreaks.Store(true) }

// Download clicks what a selector names, and returns the file that the browser saves under a name.
func (b *Page) Download(selector, name string) string {
	b.t.Helper()
	defer b.watchdog().Stop()
	dir := b.t.TempDir()
	if _, err := chromedp.Call(b.ctx, cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: dir}); err != nil {
		b.t.Fatal(err)
	}
	b.Press(selector)
	for ends := time.Now().Add(patience / 2); ; time.Sleep(50 * time.Millisecond) {
		content, err := os.ReadFile(filepath.Join(dir, name)) // it gets its name when it is whole
		if err == nil {
			return string(content)
		}
		if time.Now().After(ends) {
			b.t.Fatalf("the browser saves no %s: %v", name, err)
		}
	}
}
