package webui_test

import (
	"net/url"
	"strings"
	"testing"

	"vcn/api"
)

func TestAStudentCopiesMaterialAndRenamesIt(t *testing.T) {
	s, link, _ := lenasLink(t)
	teacher, student := s.visitor(s.Operator), s.visitor("")
	page := teacher.get("/courses/numerik").address(t, "/material")
	teacher.uploadToHome(teacher.post(page, url.Values{}).address(t, "/files/upload"), false, "sheet", "1+1").wants(t, "Everybody in the course can read")
	material := student.get(student.get(link+"/files").address(t, "path=Material"))
	if material.has("delete=") || material.has("/files/upload") {
		t.Error("a student is offered to change the material")
	}
	copying := student.get(material.address(t, "copy=sheet")).address(t, "/files/copy")
	home := student.post(copying, url.Values{"name": {"a"}})
	student.post(copying, url.Values{"name": {"a"}}).wants(t, "a is taken", "Name in your home")
	renaming := student.get(home.address(t, "rename=a")).address(t, "/files/rename")
	student.post(renaming, url.Values{"name": {"Material"}}).wants(t, "is taken", "New name")
	student.post(renaming, url.Values{"name": {"b"}}).wants(t, "It is renamed.")
	student.get(home.address(t, "/files/archive")).wants(t, "lena/b")
	student.get(link+"/files/collection").wants(t, "Only teachers")
	teacher.get(teacher.get(page).address(t, "/files/collection")+"?path=wek1").wants(t, "student has the folder", `value="wek1"`)
}

func TestATeacherOpensASnapshotForEverybody(t *testing.T) {
	s, link, _ := lenasLink(t)
	name := strings.Repeat("n", 40)
	if _, err := s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: name, Project: "studio", From: api.HomesName("numerik")}, ""); err != nil {
		t.Fatal(err)
	}
	s.Settle()
	teacher, student := s.visitor(s.Operator), s.visitor("")
	page := teacher.get("/courses/numerik").address(t, "/material")
	teacher.get(page).wants(t, `<option value="`+name)
	teacher.post(page, url.Values{"open": {name}}).wants(t, "Close snapshot", `<option value="/snapshots/`)
	s.Settle()
	student.get(link+"/files").wants(t, "Your files as they were", "%2Flena")
	teacher.post(page, url.Values{"close": {name}})
	if student.get(link + "/files").has("as they were") {
		t.Error("the snapshot is still offered")
	}
}
