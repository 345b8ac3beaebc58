package browser

import (
	"fmt"

	"github.com/chromedp/chromedp"
)

const (
	lastCell      = `[...document.querySelectorAll('.jp-Notebook .jp-CodeCell')].at(-1)`
	kernelIsIdle  = `document.querySelector('#jp-main-statusbar').textContent.includes('| Idle')`
	notebookDirty = `document.querySelector('.lm-TabBar-tab.jp-mod-dirty')`
)

// InJupyter waits until JupyterLab lists these files, as it does after a click on "Open notebook".
func (b *Page) InJupyter(files ...string) {
	b.t.Helper()
	b.Until(`document.querySelector('#jupyter-config-data')`)
	b.Until(`document.querySelector('.jp-LauncherCard, .jp-Notebook') && !document.querySelector('#jupyterlab-splash')`)
	for _, name := range files {
		b.Until(fmt.Sprintf(`[...document.querySelectorAll('.jp-DirListing-itemText')].some(e => e.textContent === %q)`, name))
	}
}

// NewNotebook makes Untitled.ipynb in JupyterLab.
func (b *Page) NewNotebook() {
	b.t.Helper()
	b.Press(`.jp-LauncherCard[data-category="Notebook"]`)
	b.Until(lastCell + `.querySelector('.cm-content') && !document.querySelector('.jp-NotebookPanel .jp-Spinner')`)
	b.Do(chromedp.Click(chromedp.CSS(".jp-Notebook .cm-content"))) // the status bar follows the focus
	b.Until(kernelIsIdle)
}

// RunInNotebook runs code in the last cell of the open notebook, and saves it. It returns the cell's output.
func (b *Page) RunInNotebook(code string) string {
	b.t.Helper()
	b.JS(`window.cell = ` + lastCell + `; cell.querySelector('.cm-content').focus()`)
	b.Insert(code)
	b.Until(notebookDirty)
	b.shortcut(`key: 'Enter', keyCode: 13, shiftKey: true`)
	b.Until(`/\d/.test(cell.querySelector('.jp-InputPrompt').textContent) && ` + kernelIsIdle)
	b.shortcut(`key: 's', keyCode: 83, ctrlKey: true`)
	// At the first save JupyterLab offers to rename the file.
	b.Until(`(document.querySelector('.jp-Dialog .jp-mod-accept')?.click(), !document.querySelector('.jp-Dialog') && !` + notebookDirty + `)`)
	return Value(b, chromedp.Evaluate[string](`cell.querySelector('.jp-OutputArea').innerText`))
}

func (b *Page) shortcut(event string) {
	b.t.Helper()
	b.JS(`document.activeElement.dispatchEvent(new KeyboardEvent('keydown', {bubbles: true, cancelable: true, ` + event + `}))`)
}
