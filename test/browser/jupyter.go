package browser

import (
	"fmt"

	"github.com/chromedp/chromedp"
)

// InJupyter waits until JupyterHub shows the list of an account's notebooks, as it does after a click on
// "Open notebook". It returns the names in that list.
func (b *Page) InJupyter() []string {
	b.t.Helper()
	b.Until(`document.querySelector('#new-menu [id^=kernel-] a') && document.querySelector('#notebook_list .list_item')`)
	return Value(b, chromedp.Evaluate[[]string](`[...document.querySelectorAll('#notebook_list .item_name')].map(e => e.textContent).filter(n => n != '..')`))
}

// RunInNotebook makes a notebook in the list that InJupyter waits for, runs code in its first cell, and
// saves it as Untitled.ipynb. It returns the cell's output.
func (b *Page) RunInNotebook(code string) string {
	b.t.Helper()
	b.InJupyter()
	// Jupyter opens the notebook in a new tab, and a Page has only one.
	b.JS(`window.open = () => window; document.querySelector('#new-menu [id^=kernel-] a').click()`)
	b.Until(`Jupyter.notebook._fully_loaded && Jupyter.notebook.kernel.is_connected() && Jupyter.notebook.kernel.info_reply.status`)
	b.JS(fmt.Sprintf(`Jupyter.notebook.get_cell(0).set_text(%q); Jupyter.notebook.execute_cells([0])`, code))
	b.Until(`Jupyter.notebook.get_cell(0).input_prompt_number > 0 && !Jupyter.notebook.kernel_busy`)
	b.JS(`Jupyter.notebook.save_notebook().then(() => { window.saved = true })`)
	b.Until(`window.saved`)
	return Value(b, chromedp.Evaluate[string](`document.querySelector('.output').innerText`))
}
