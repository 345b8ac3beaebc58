//go:build browser

package webui_test

import (
	"net/url"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/test/browser"
)

func TestPersonalPageFollowsItsDateInABrowser(t *testing.T) {
	s := newStage(t, controltest.Options{})
	course, link := s.invited()
	b := browser.Open(t, s.http.URL+link)
	b.Until(`document.querySelector("footer").textContent.includes("Europe/Berlin")`)
	b.EveryLook("workspace-before")
	s.startNow(course.Reservations[0].ID)
	b.Until(`document.querySelector("#open-jupyter")`)
	b.EveryLook("workspace")

	b.JS(`ssh.open = true; key.value = "-----BEGIN OPENSSH PRIVATE KEY-----"; key.dispatchEvent(new Event("input", {bubbles: true}))`)
	b.Until(`!key.form.checkValidity()`)
	s.visitor("").post(link+"/keys", url.Values{"key": {otherKey}})
	b.Go(link + "?keys")
	b.EveryLook("workspace-ssh")
	b.Go("/download")
	b.EveryLook("download")
}

func TestOpenPageSaysThatItsLoginHasEnded(t *testing.T) {
	s := newStage(t, controltest.Options{})
	token := s.token("studio")
	b := s.browser(token)
	b.Until(`document.querySelector("footer").textContent.includes("Europe/Berlin")`)
	text, err := api.ParseToken(token)
	if err == nil {
		err = s.api.RevokeToken(t.Context(), text.ID)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.reserve(controltest.Spec("render", 1)) // wakes the page's stream
	b.Until(`!document.querySelector("#expired").hidden`)
}

func TestCourseIsOpenedInABrowser(t *testing.T) {
	s := newStage(t, controltest.Options{})
	course, link := s.invited()
	b := s.browser(s.token("studio"))
	b.Go("/courses/" + course.ID + "/add")
	b.EveryLook("course-date")
	b.Press("#confirm")
	b.Until(`document.querySelector("#preview #cost")`)
	b.EveryLook("course-date-cost")
	b.Go("/courses/" + course.ID)
	b.Press("#access-on")
	b.Until(`document.querySelector("#access-off")`)
	b.EveryLook("course-access")
	b.Go(link)
	b.EveryLook("workspace-between")
	b.Press("#open-course")
	b.Until(`document.querySelector("#waiting progress")`)
	s.Settle()
	b.Go(link)
	b.EveryLook("workspace-open")
}

func TestOneClickLeadsToMyFilesInABrowser(t *testing.T) {
	s := newColleagues(t)
	s.benHadAnAccountAndLabHasEnded(t)
	b := s.browser(s.benSession)
	b.Go("/overview")
	b.EveryLook("my-files")
	b.Press("#open-homes-studio")
	b.Until(`document.querySelector("#waiting progress")`)
	b.EveryLook("my-files-waiting")
	s.Settle()
	b.Until(`document.querySelector("h1")?.textContent == "Files"`)
	b.Go("/clusters/homes-files")
	b.EveryLook("my-files-open")
}

func TestARefusedCoOwnerStaysOnThePageInABrowser(t *testing.T) {
	s := newColleagues(t)
	b := s.browser(s.anaSession)
	b.Go("/courses/lab/hand-over")
	b.EveryLook("hand-over")
	b.Go("/clusters/" + s.lab.ID)
	b.Press("#ownership summary")
	b.JS(`document.querySelector("#co-owner").add(new Option("Somebody who has left", "nobody", true, true))`)
	b.Press("#add-co-owner")
	const refusal = `document.querySelector("#no-owner")?.textContent.includes("nobody")`
	b.Until(refusal)
	if _, err := s.anaAPI.Change(t.Context(), s.lab.ID, api.Change{Users: []api.User{{Name: "newcomer", Link: true}}}, ""); err != nil {
		t.Fatal(err)
	}
	s.Settle()
	b.Until(`document.querySelector("#cluster").textContent.includes("newcomer")`)
	b.Until(refusal)
}

func TestThePagesOfPeopleInABrowser(t *testing.T) {
	s := newColleagues(t)
	b := s.browser(s.Operator)
	b.Go("/people")
	b.EveryLook("people")
	b.Go("/people/ana")
	b.Until(`document.querySelector("main").textContent.includes("lab")`)
	b.EveryLook("person")
	b.Go("/people/ana/remove")
	b.EveryLook("person-remove")
}
