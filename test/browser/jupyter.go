package browser

import "fmt"

const (
	lastCell      = `[...document.querySelectorAll('.jp-Notebook .jp-CodeCell')].at(-1)`
	kernelIsIdle  = `document.querySelector('#jp-main-statusbar').textContent.includes('| Idle')`
	notebookDirty = `document.querySelector('.lm-TabBar-tab.jp-mod-dirty')`
)

// InJupyter waits until JupyterLab lists these files, as it does after a click on "Open notebook".
func (b Tab) InJupyter(files ...string) {
	b.t.Helper()
	b.Until(`document.querySelector('#jupyter-config-data')`)
	b.Until(`document.querySelector('.jp-LauncherCard, .jp-Notebook') && !document.querySelector('#jupyterlab-splash')`)
	for _, name := range files {
		b.Until(fmt.Sprintf(`[...document.querySelectorAll('.jp-DirListing-itemText')].some(e => e.textContent === %q)`, name))
	}
}

// NewNotebook makes Untitled.ipynb in JupyterLab.
func (b Tab) NewNotebook() {
	b.t.Helper()
	b.Press(`.jp-LauncherCard[data-category="Notebook"]`)
	b.awaitNotebook()
}

// NewNotebookOf makes a notebook with the kernel whose name in the launcher begins so. It goes to a new workspace
// first, so that no other notebook is open.
func (b Tab) NewNotebookOf(kernel string) {
	b.t.Helper()
	b.JS(`window.isLeft = true; location = location.pathname.replace(/\/lab(\/.*)?$/, '/lab/workspaces/w' + Date.now())`)
	b.Until(`!window.isLeft`)
	b.InJupyter()
	card := fmt.Sprintf(`[...document.querySelectorAll('.jp-LauncherCard[data-category="Notebook"]')]
		.find(e => e.querySelector('.jp-LauncherCard-label').textContent.startsWith(%q))`, kernel)
	b.Until(card)
	b.JS(card + `.click()`)
	b.awaitNotebook()
}

// OpenNotebook opens folders, and then a notebook, in the file browser.
func (b Tab) OpenNotebook(names ...string) {
	b.t.Helper()
	for _, name := range names {
		entry := fmt.Sprintf(`[...document.querySelectorAll('.jp-DirListing-itemText')].find(e => e.textContent === %q)`, name)
		b.Until(entry)
		b.JS(entry + `.dispatchEvent(new MouseEvent('dblclick', {bubbles: true, cancelable: true}))`)
	}
	b.awaitNotebook()
}

func (b Tab) awaitNotebook() {
	b.t.Helper()
	b.Until(lastCell + `.querySelector('.cm-content') && !document.querySelector('.jp-NotebookPanel .jp-Spinner')`)
	b.Click(".jp-Notebook .cm-content") // the status bar follows the focus
	b.Until(kernelIsIdle)
}

// RunInNotebook runs code in the last cell of the open notebook, and saves it. It returns the cell's output.
func (b Tab) RunInNotebook(code string) string {
	b.t.Helper()
	b.startLastCell(code)
	b.Until(`/\d/.test(cell.querySelector('.jp-InputPrompt').textContent) && ` + kernelIsIdle)
	return b.saveAndReadCell()
}

// CrashInNotebook runs code that ends the kernel, closes the dialog about that, and saves. It returns the cell's output.
func (b Tab) CrashInNotebook(code string) string {
	b.t.Helper()
	b.startLastCell(code)
	b.Until(`document.querySelector('.jp-Dialog')?.textContent.includes('appears to have died')`)
	b.Press(".jp-Dialog .jp-mod-accept")
	b.Until(`!document.querySelector('.jp-Dialog')`)
	return b.saveAndReadCell()
}

func (b Tab) startLastCell(code string) {
	b.t.Helper()
	b.JS(`window.cell = ` + lastCell + `; cell.querySelector('.cm-content').focus()`)
	b.Insert(code)
	b.Until(notebookDirty)
	b.shortcut(`key: 'Enter', keyCode: 13, shiftKey: true`)
}

func (b Tab) saveAndReadCell() string {
	b.t.Helper()
	b.shortcut(`key: 's', keyCode: 83, ctrlKey: true`)
	// At the first save JupyterLab offers to rename the file.
	b.Until(`(document.querySelector('.jp-Dialog .jp-mod-accept')?.click(), !document.querySelector('.jp-Dialog') && !` + notebookDirty + `)`)
	return b.Text(`cell.querySelector('.jp-OutputArea').innerText`)
}

func (b Tab) shortcut(event string) {
	b.t.Helper()
	b.JS(`document.activeElement.dispatchEvent(new KeyboardEvent('keydown', {bubbles: true, cancelable: true, ` + event + `}))`)
}
