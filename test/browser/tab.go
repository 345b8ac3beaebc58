package browser

import (
	"fmt"
	"testing"
	"time"
)

// Tab has what tests can do in Chromium and in Firefox alike. It fails its test when something cannot be done.
type Tab struct {
	t testing.TB
	driver
}

type driver interface {
	// evaluate runs a script whose value is a text.
	evaluate(script string) (string, error)
	// Click clicks with the mouse into the middle of what a selector names.
	Click(selector string)
	// Insert inserts text without key events, as on-screen keyboards do.
	Insert(text string)
	// Type presses keys, wherever the focus is.
	Type(keys string)
}

// Text returns the value of a script.
func (b Tab) Text(script string) string {
	b.t.Helper()
	text, err := b.evaluate(script)
	if err != nil {
		b.t.Fatalf("%s: %v", script, err)
	}
	return text
}

// JS runs a statement on the page.
func (b Tab) JS(statement string) {
	b.t.Helper()
	b.Text("{" + statement + "}; 'done'")
}

// Press activates what a selector names, once it is there. A click of the mouse goes to a point, and is
// lost if the page is not painted yet, or has moved meanwhile.
func (b Tab) Press(selector string) {
	b.t.Helper()
	element := fmt.Sprintf("document.querySelector(%q)", selector)
	b.Until(element)
	b.JS(element + ".click()")
}

// Follow opens a link in this tab, also if it asks for a new one.
func (b Tab) Follow(selector string) {
	b.t.Helper()
	element := fmt.Sprintf("document.querySelector(%q)", selector)
	b.Until(element)
	b.JS(element + ".removeAttribute('target');" + element + ".click()")
}

// Until waits for a condition on the page. If it does not come, the test shows the page.
func (b Tab) Until(condition string) {
	b.t.Helper()
	for began := time.Now(); ; time.Sleep(50*time.Millisecond + min(time.Since(began)/50, time.Second)) {
		// The question fails if the browser leaves the page meanwhile. The next one goes to the new page.
		holds, err := b.evaluate("(() => { try { return String(!!(" + condition + ")) } catch { return 'false' } })()")
		if holds == "true" {
			return
		}
		if time.Since(began) > patience/2 {
			b.t.Fatalf("%s does not come (%v):\n%s", condition, err, b.Text("document.body.innerHTML"))
		}
	}
}
