//go:build rooted && scenarios

package e2e

import (
	"encoding/csv"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"vcn/api"
	"vcn/test/browser"
	"vcn/test/tutorial"
)

const (
	teacherClicksMax = 10
	studentClicksMax = 2
)

// asExported writes the class list as a spreadsheet on Windows does: in Windows-1252, with CRLF.
var asExported = strings.NewReplacer("ü", "\xfc", "\n", "\r\n")

// person works in a browser, and counts the clicks.
type person struct {
	*browser.Page
	clicks int
}

// click clicks what a selector names. What would open a tab opens in the page's only one.
func (p *person) click(selector string) {
	p.Until(fmt.Sprintf("document.readyState === 'complete' && document.querySelector(%q)", selector))
	p.JS(fmt.Sprintf("document.querySelector(%q).removeAttribute('target')", selector))
	p.Do(chromedp.Click(chromedp.CSS(selector)))
	p.clicks++
}

// follow opens a personal link, which is a click in a mail.
func follow(t *testing.T, link string) *person { return &person{browser.Open(t, link), 1} }

// bookCourse has a teacher book three weeks, and returns the personal links by mail address.
func bookCourse(t *testing.T, teacher *person, list string) (links map[string]string) {
	teacher.click("#blueprint-course")
	teacher.Until(`document.readyState === 'complete' && document.activeElement.id === 'f-title' && document.querySelector('#f-weekday')`)
	teacher.Type("Numerik Übung")
	teacher.TabTo("#f-weekday")
	teacher.Type(time.Now().AddDate(0, 0, 3).Weekday().String())
	teacher.click("#f-weeks")
	teacher.JS(`document.activeElement.select()`)
	teacher.Type("3")
	teacher.Choose("#f-peoplefile", "export.csv", asExported.Replace(list))
	teacher.clicks += 2 + 2 // with a mouse, the list of weekdays and the dialogue for files take two each
	teacher.Until(`document.querySelector('#answer .good') && document.querySelector('#listed details')`)
	teacher.click("#book")
	teacher.Until(`document.querySelector('#hand-out')`)
	releaseLater(t, "numerik-uebung", "--series")
	table := teacher.Download("#links-csv", "numerik-uebung-links.csv")
	teacher.clicks++

	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(table, "\ufeff"))).ReadAll()
	if err != nil {
		t.Fatalf("%v:\n%s", err, table)
	}
	links = map[string]string{}
	for _, row := range rows[1:] {
		links[row[slices.Index(rows[0], "mail")]] = row[slices.Index(rows[0], "link")]
	}
	return links
}

// opensBetweenDates has a student open the course, and find the notebook of the last date.
func opensBetweenDates(t *testing.T, teacher, student *person, course string) {
	teacher.Go("/courses/" + course)
	teacher.Press("#access-on")
	teacher.Until(`document.querySelector("#course-access") && !document.querySelector("#access-on")`)
	student.Press("#open-course")
	student.Until(`!document.querySelector("#open-course")`)
	awaitState(t, "numerik-uebung-open", api.StateActive, provisionMax)
	student.click("#files-tile")
	student.Until(`document.querySelector("main").textContent.includes("Untitled.ipynb")`)
	teacher.Go("/courses/" + course)
	teacher.Until(`document.querySelector("#limits")`)
}

// TestCourseInABrowser follows the tutorial of a weekly course. Its students have neither a terminal nor a key.
func TestCourseInABrowser(t *testing.T) {
	startHosts(t)
	token := must[api.Token](t, "token", "create", "--kind", "project", "--project", "e2e")
	teacher := &person{Page: browser.Open(t, "https://"+bed.Hosts[len(bed.Hosts)-1].API()+"/login")}
	teacher.Until(`document.querySelector('#token')`)
	teacher.Do(chromedp.SendKeys("#token", token.Secret+"\r"))
	teacher.Until(`document.querySelector('nav') && document.querySelector('footer').textContent.includes('Europe/Berlin')`)
	page, here := tutorial.Read(t, "course.md"), t.TempDir()
	links := bookCourse(t, teacher, page.Block(t, "Book the course", 0))
	if t.Logf("the teacher has booked, and has the links, after %d clicks", teacher.clicks); teacher.clicks > teacherClicksMax {
		t.Errorf("want at most %d", teacherClicksMax)
	}
	course := must[api.Series](t, "series", "show", "numerik-uebung")
	onDate := func(date int, heading string) string {
		return page.With(t, "numerik-uebung-20301008", course.Reservations[date].Name).Block(t, heading, 0)
	}
	begin := func(date int) {
		typeIn(t, imagesMax+provisionMax, here, onDate(date, "Start a date now"))
		awaitState(t, course.Reservations[date].ID, api.StateActive, provisionMax)
	}

	begin(0)
	student := follow(t, links["max.s@uni.example"])
	student.click("#open-jupyter")
	student.InJupyter()
	if t.Logf("the student is in Jupyter after %d clicks", student.clicks); student.clicks > studentClicksMax {
		t.Errorf("want at most %d", studentClicksMax)
	}
	student.NewNotebook()
	cell, want := page.Block(t, "Work as a student", 0), page.Block(t, "Work as a student", 1)
	if got := student.RunInNotebook(strings.TrimSpace(cell)); strings.TrimSpace(got) != strings.TrimSpace(want) {
		t.Errorf("the cell's output is %q", got)
	}

	handOutAndCollect(t, "numerik-uebung", "max-s")
	namesake := follow(t, links["m.schmidt@uni.example"])
	namesake.click("#terminal-tile")
	namesake.Until(terminalScreen + `.includes("m-schmidt@frontend")`)
	teacher.click("#links-table")
	oneStudentExhaustsTheFrontend(t, course.Reservations[0].Name, namesake, student, teacher)
	namesake.Do(chromedp.Navigate(links["m.schmidt@uni.example"]))
	namesake.click("#terminal-tile")
	namesake.Until(terminalScreen + `.includes("m-schmidt@frontend")`)
	teacher.click("#menu-m-schmidt")
	teacher.click("#remove-m-schmidt")
	endsSoon(t, namesake.Page, func() { teacher.click("#confirm") })
	teacher.Until(`document.querySelector("#done")`)

	student.Do(chromedp.Navigate(links["max.s@uni.example"]))
	typeIn(t, askMax, here, onDate(0, "End the date"))
	awaitState(t, course.Reservations[0].ID, api.StateEnded, provisionMax)
	opensBetweenDates(t, teacher, student, course.ID)
	begin(1)
	student = follow(t, links["max.s@uni.example"])
	student.click("#open-jupyter")
	student.InJupyter("Untitled.ipynb")
	follow(t, links["m.schmidt@uni.example"]).Until(`document.querySelector("h1").textContent === "This link does not work"`)
	typeIn(t, askMax, here, page.Block(t, "End the course", 0))
}
