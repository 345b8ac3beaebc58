//go:build browser && scenarios

package webui_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/test/browser"
)

// termMails collects the mails of a site, each as "ADDRESS: TEXT".
type termMails struct {
	mu  sync.Mutex
	all []string
}

func (*termMails) Check(_, _ string) error { return nil }
func (*termMails) Pending(string) bool     { return false }

func (m *termMails) Tell(x control.Telling) error { return m.add(x.Mail, x.Text) }

func (m *termMails) add(to, text string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.all = append(m.all, to+": "+text)
	return nil
}

// await waits for a mail to an address that has a text.
func (m *termMails) await(t *testing.T, to, text string) {
	t.Helper()
	for began := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		m.mu.Lock()
		all := slices.Clone(m.all)
		m.mu.Unlock()
		if slices.ContainsFunc(all, func(mail string) bool { return strings.HasPrefix(mail, to+":") && strings.Contains(mail, text) }) {
			return
		}
		if time.Since(began) > time.Minute {
			t.Fatalf("%s gets no mail with %q:\n%s", to, text, strings.Join(all, "\n\n"))
		}
	}
}

// term is a teacher in a browser, with her course.
type term struct {
	*stage
	*browser.Page
	t     *testing.T
	mails termMails
	first time.Time // a Tuesday
	path  string    // of the course's page
}

// TestATeacherPlaysATerm ends with the same series as TestATermByCommands in cli.
func TestATeacherPlaysATerm(t *testing.T) {
	const ida, header = "ida.berg@uni.example", "Name;Mail;Student number\n"
	x := newTerm(t)
	x.fillCourseForm("Tuesday", header+"Ida Berg;ida.brg@uni.example;77\n")
	x.fill("f-daysoff", x.day(14, time.DateOnly))
	x.shows("All 5 dates fit")
	x.EveryLook("term-form")
	x.JS(`document.getElementById('reserve').requestSubmit()`)
	x.shows("Hand out the links")
	x.path = x.Text("location.pathname")
	x.wantHours("Tue 10:00-12:00, Tue 10:00-12:00, Tue 10:00-12:00, Tue 10:00-12:00, Tue 10:00-12:00")

	oldLink := x.link("ida-berg")
	x.Go(x.path + "/people/add")
	x.fill("people", header+"Ida Berg;"+ida+";77\nTom Lind;tom@uni.example;78\n")
	x.Press("#add")
	x.shows("Add 1 person and correct 1 person?", "Mail: "+ida+" instead of ida.brg@uni.example")
	x.EveryLook("term-list")
	x.Press("#add")
	x.Press("#edit-tom-lind")
	x.fill("mail", "t.lind@uni.example")
	x.EveryLook("term-person")
	x.Press("#confirm")
	x.shows("has a new link")
	x.Press(".tools button[value=mail]")
	x.mails.await(t, ida, x.link("ida-berg"))
	x.mails.await(t, "t.lind@uni.example", x.link("tom-lind"))
	x.visitor("").get(oldLink).wants(t, "This link does not work")

	x.change(2, "until", "16:00")
	x.mails.await(t, ida, "It ends on "+x.day(21, "Monday, 2 January 2006")+", 16:00")
	x.change(3, "day", x.day(30, time.DateOnly), "from", "14:00", "until", "16:00")
	x.mails.await(t, ida, "to "+x.day(30, "Monday, 2 January 2006")+", 14:00")
	x.wantHours("Tue 10:00-12:00, Tue 10:00-12:00, Tue 10:00-16:00, Thu 14:00-16:00, Tue 10:00-12:00")
	x.Go(x.path + "/change")
	x.fill("from", "10:15")
	x.Press("[name=dates][value=following]")
	x.EveryLook("term-change")
	x.Press("#confirm")
	x.shows("Change 4 dates?", "10:15 to 16:00, instead of 10:00 to 16:00", "It keeps its own hours")
	x.EveryLook("term-preview")
	x.Press("#make-change")
	x.shows("The change is made")
	x.mails.await(t, ida, "to "+x.day(35, "Monday, 2 January 2006")+", 10:15")

	second := x.courseNow("numerik").Dates[1].ID
	x.Press("#cancel-" + second)
	x.Press("#confirm")
	x.shows("It is cancelled")
	x.EveryLook("term-cancelled")
	x.mails.await(t, ida, "Cancelled: "+x.day(7, "Monday, 2 January 2006"))
	x.wantHours("Tue 10:15-12:00, Tue 10:15-16:00, Thu 14:00-16:00, Tue 10:15-12:00")
	x.Press("#restore-" + second)
	x.shows("It is booked again for")
	x.EveryLook("term-restore")
	x.Press("#confirm")
	x.shows("The date is booked")
	x.mails.await(t, ida, "Takes place: "+x.day(7, "Monday, 2 January 2006"))
	x.wantHours("Tue 10:15-12:00, Tue 10:15-12:00, Tue 10:15-16:00, Thu 14:00-16:00, Tue 10:15-12:00")
	x.wantDates(x.courseNow("numerik"), "3 3 3 3 3", accountsOfDate)

	x.bookLargeSecondGroup()
	for name, page := range map[string]string{"term-cluster": "/clusters/" + x.courseNow("numerik").Current.ID, "term-calendar": "/calendar?span=month"} {
		x.Go(page)
		x.EveryLook(name)
	}
}

// bookLargeSecondGroup books a course of the same title with more students than the quota allows.
func (x *term) bookLargeSecondGroup() {
	project, _ := x.FSM.View().Project("studio")
	x.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio", Quota: api.Quota{Cores: new(6)}}, Was: project.Modified})
	var list strings.Builder
	for i := range 30 {
		fmt.Fprintf(&list, "student%d@uni.example\n", i)
	}
	x.fillCourseForm("Wednesday", list.String())
	x.Until(`document.getElementById('namesake')`)
	x.EveryLook("term-namesake")
	x.Press("#other-name")
	x.fill("f-reason", "a second group")
	x.EveryLook("term-quota")
	x.Press("#ask")
	x.shows("numerik-2 of project studio", "each of 6 dates")

	operator := x.browser(x.Operator)
	operator.Go("/approvals")
	operator.EveryLook("term-approval")
	operator.Press("[value=approve]")
	operator.Until(`document.body.innerText.includes('approved by')`)
	operator.Go("/audit")
	operator.EveryLook("term-audit")
	x.Go("/approvals")
	x.Press(`a[href^="/courses/"]`)
	x.shows("6 dates", "0 of 31 links opened")
}

func newTerm(t *testing.T) *term {
	x := &term{t: t, first: time.Now().UTC().AddDate(0, 0, 2)}
	for x.first.Weekday() != time.Tuesday {
		x.first = x.first.AddDate(0, 0, 1)
	}
	x.stage = newStage(t, controltest.Options{Notifier: &x.mails, MailLink: func(_ context.Context, m control.LinkMail) error { return x.mails.add(m.To, m.URL) }})
	var leader sync.WaitGroup
	leader.Go(func() { x.Control.RunLeader(t.Context()) })
	t.Cleanup(leader.Wait)
	x.Page = x.browser(x.token("studio"))
	x.SetZone("UTC")
	return x
}

func (x *term) day(days int, layout string) string { return x.first.AddDate(0, 0, days).Format(layout) }

// fill sets fields by their ids, each followed by its value.
func (x *term) fill(idsAndValues ...string) {
	x.t.Helper()
	for pair := range slices.Chunk(idsAndValues, 2) {
		x.Until(fmt.Sprintf("document.getElementById(%q)", pair[0]))
		x.JS(fmt.Sprintf(`const e = document.getElementById(%q); e.closest('details')?.setAttribute('open', ''); e.value = %q;
			e.dispatchEvent(new Event('input', {bubbles: true}))`, pair[0], pair[1]))
	}
}

func (x *term) shows(texts ...string) {
	x.t.Helper()
	for _, text := range texts {
		x.Until(fmt.Sprintf("document.body.innerText.includes(%q)", text))
	}
}

func (x *term) fillCourseForm(weekday, people string) {
	x.Go("/reserve/course")
	x.fill("f-title", "Numerik", "f-weekday", weekday, "f-first", x.day(0, time.DateOnly), "f-last", x.day(38, time.DateOnly), "f-people", people)
}

// change sets fields of one date, and confirms.
func (x *term) change(date int, idsAndValues ...string) {
	x.t.Helper()
	x.Go(x.path)
	x.Press(fmt.Sprintf(`a[href$="/change?date=%s"]`, x.courseNow("numerik").Dates[date].ID))
	x.fill(idsAndValues...)
	x.Press("#confirm")
	x.Press("#make-change")
	x.shows("The change is made")
}

// link returns the path of an account's personal page.
func (x *term) link(account string) string {
	l, _ := x.FSM.View().Link(x.courseNow("numerik").ID, account)
	return api.PathPersonal + l.Code
}

// wantHours checks the booked dates, and that a student's page has just these and the cancelled ones.
func (x *term) wantHours(want string) {
	x.t.Helper()
	page := x.visitor("").get(x.link("ida-berg"))
	var got []string
	anyCancelled := false
	for _, d := range x.courseNow("numerik").Dates {
		if anyCancelled = anyCancelled || !d.Left(); d.Left() {
			start, end := d.Start.UTC(), d.End.UTC()
			got = append(got, start.Format("Mon 15:04-")+end.Format("15:04"))
			page.wants(x.t, start.Format("2 January</strong> 15:04 to ")+end.Format("15:04"))
		}
	}
	if strings.Join(got, ", ") != want {
		x.t.Fatalf("the dates are %q, want %s", got, want)
	}
	if strings.Count(page.text, "<li><time>") != len(got) || page.has("Cancelled: ") != anyCancelled {
		x.t.Fatalf("the student's page does not agree with %s:\n%s", want, page.text)
	}
}
