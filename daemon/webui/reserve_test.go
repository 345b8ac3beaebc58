package webui_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"html"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/xlsx/xlsxtest"
)

var (
	inputs = regexp.MustCompile(`<input[^>]* name="([^"]+)" type="[^"]+" value="([^"]*)"`)
	hidden = regexp.MustCompile(`<input type="hidden" name="([^"]+)" value="([^"]+)"`)
	chosen = regexp.MustCompile(`<input id="[^"]+" type="(?:checkbox|radio)" name="([^"]+)" value="([^"]*)" checked>`)
)

// formOf is what a browser would send of the form on a page.
func formOf(t *testing.T, page shown) url.Values {
	t.Helper()
	f := url.Values{}
	for _, m := range chosen.FindAllStringSubmatch(page.text, -1) {
		f.Add(m[1], m[2])
	}
	for _, m := range inputs.FindAllStringSubmatch(page.text, -1) {
		f.Set(m[1], m[2])
	}
	if !hidden.MatchString(page.text) {
		t.Fatalf("%s has no form:\n%s", page.path, page.text)
	}
	for _, m := range hidden.FindAllStringSubmatch(page.text, -1) {
		f.Add(m[1], html.UnescapeString(m[2]))
	}
	return f
}

func TestReserveNeedsNothing(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	form := formOf(t, v.get("/reserve/full"))
	var page shown
	for range 2 { // as of a double click
		if page = v.post("/reserve", form); !strings.HasPrefix(page.path, "/clusters") {
			t.Fatalf("the form leads to %s:\n%s", page.path, page.text)
		}
	}
	list, err := s.api.Reservations(context.Background(), "", true)
	if err != nil || len(list) != 1 {
		t.Fatalf("%d clusters are reserved, want 1: %v", len(list), err)
	}
	r := list[0]
	if u := r.Spec.Users; r.Name != form.Get("name") || r.Project != "studio" || len(r.Nodes) != 3 || len(u) != 1 || u[0].Name != "owner" || !u[0].Link || !u[0].Admin || r.End.Sub(r.Start).Hours() != 8 {
		t.Errorf("reserved is %+v", r)
	}
}

func TestReserveAnswersWhileOneTypes(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	form := formOf(t, v.get("/reserve/full"))
	v.post("/reserve/answer", form).wants(t, "It fits", "vcnctl reserve "+form.Get("name")+" --project main --workers 2 --for 8h --rolls slurm")
	form.Set("workers", "many")
	form.Set("for", "8")
	form.Set("memory", "3")
	v.post("/reserve/answer", form).wants(t, "Workers", "“many” does not work. Please give a whole number.", "“8”", "Memory of a worker")
	form.Set("workers", "40")
	form.Set("for", "8h")
	form.Set("memory", "")
	form.Set("cpus", "8")
	page := v.post("/reserve/answer", form)
	page.wants(t, "There is not enough room", " of 40 workers are free at that time.", "What would fit")
	offer := regexp.MustCompile(`name="take" value="([^"]+)"`).FindStringSubmatch(page.text)
	if offer == nil {
		t.Fatalf("there is no offer:\n%s", page.text)
	}
	form.Set("key", controltest.Key)
	form.Set("take", strings.ReplaceAll(offer[1], "&amp;", "&"))
	if page = v.post("/reserve", form); !strings.HasPrefix(page.path, "/clusters") {
		t.Fatalf("taking the offer %s leads to %s:\n%s", offer[1], page.path, page.text)
	}
	if held, err := s.api.HeldOffers(context.Background()); err != nil || len(held) > 0 {
		t.Errorf("asking holds %v: %v", held, err)
	}
}

func TestSpecificationOfTheFormIsWhatIsBooked(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	form := formOf(t, v.get("/reserve?fill=farm&start=2030-01-08T10:00"))
	form.Set("key", controltest.Key)
	form.Set("name", "course")
	form.Set("repeat", "FREQ=WEEKLY")
	form.Set("times", "3")
	page := v.post("/reserve/answer", form)
	page.wants(t, "All 3 dates fit", "--repeat &#39;FREQ=WEEKLY;COUNT=3&#39; --rolls slurm,accounting,devel,modules,openmpi")
	text := regexp.MustCompile(`(?s)<pre tabindex="0">(.*?)</pre>`).FindStringSubmatch(page.text)
	if text == nil {
		t.Fatalf("there is no specification:\n%s", page.text)
	}
	spec, err := api.ReadSpec(strings.NewReader(html.UnescapeString(text[1])))
	if err != nil {
		t.Fatalf("%v:\n%s", err, text[1])
	}
	if spec.Workers[0].Count != 4 || spec.Workers[0].CPUs != 2 || spec.Slot.Start != "2030-01-08T10:00" || spec.Users[0].Keys[0] != controltest.Key {
		t.Errorf("the specification is %+v", spec)
	}
	v.post("/reserve", form)
	series, err := s.api.Series(context.Background(), "course")
	if err != nil || len(series.Reservations) != 3 {
		t.Fatalf("booked is %+v: %v", series, err)
	}
}

func TestPeopleOfAListGetAccountsAndLinks(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	form := formOf(t, v.get("/reserve/full"))
	form.Set("key", controltest.Key)
	form.Set("people", "name;mail\nAnna Müller;anna@school.example\nBo Chen;bo@school.example\n")
	v.post("/reserve/answer", form).wants(t, "2 people", "anna-mueller", "--users people.csv --links")
	s.wantLinks(v.post("/reserve", form), "anna-mueller", "bo-chen")
	form.Set("name", "lab")
	form.Set("workers", "1")
	form.Set("each", "yes")
	v.post("/reserve/answer", form).wants(t, "All 2 clusters fit", "--each people.csv --links")
	s.wantLinks(v.post("/reserve", form), "anna-mueller", "bo-chen")
	form.Del("each")

	var page shown
	form.Set("people", "Anna; Muster\n?;\n")
	form.Set("name", "other")
	if page = v.post("/reserve", form); page.status != http.StatusUnprocessableEntity {
		t.Errorf("a list that nobody can read is answered with %d", page.status)
	}
	page.wants(t, "Anna; Muster", "line 2")
}

// manyPeople returns a list of people without keys.
func manyPeople(n int) (list string) {
	for i := range n {
		list += fmt.Sprintf("student%d\n", i)
	}
	return list
}

func TestTheFormTellsAllOfAList(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	form := formOf(t, v.get("/reserve/full"))
	form.Set("key", controltest.Key)
	form.Set("people", manyPeople(api.AccountsMax))
	v.post("/reserve/answer", form).wants(t, "at most 1100 together")
	v.post("/reserve", form).wants(t, "at most 1100 together")
	if booked, err := s.api.Reservations(t.Context(), "", true); err != nil || len(booked) > 0 {
		t.Errorf("too long a list has booked %d clusters: %v", len(booked), err)
	}
	book := xlsxtest.Workbook(t, xlsxtest.Parts{}, xlsxtest.Sheet{XML: xlsxtest.Row(1, "Name", "Key") + xlsxtest.Row(2, "Group A") + xlsxtest.Row(4, "Bo Chen", otherKey)})
	var file struct{ Text string }
	if err := json.Unmarshal([]byte(v.send(http.MethodPost, "/reserve/list", bytes.NewReader(book)).text), &file); err != nil {
		t.Fatal(err)
	}
	form.Set("people", file.Text)
	v.post("/reserve/answer", form).wants(t, "bo-chen", "Line 2", "is skipped")
}

func TestFilesOfAnyEncodingAreRead(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	const list = "name;mail\nAnna M\xfcller;anna@school.example\n" // Windows-1252
	form := formOf(t, v.get("/reserve/full"))
	var body bytes.Buffer
	m := multipart.NewWriter(&body)
	for name, values := range form {
		for _, value := range values {
			m.WriteField(name, value)
		}
	}
	for field, text := range map[string]string{"keyfile": controltest.Key + "\n", "peoplefile": list} {
		w, err := m.CreateFormFile(field, field)
		if err != nil {
			t.Fatal(err)
		}
		w.Write([]byte(text))
	}
	m.WriteField("do", "check")
	m.Close()
	page := v.send(http.MethodPost, "/reserve", &body, "Content-Type", m.FormDataContentType())
	page.wants(t, "Anna Müller", "anna-mueller", "alice@studio", "Windows-1252", "It fits")
	page = v.send(http.MethodPost, "/reserve/list", strings.NewReader(list))
	page.wants(t, "Anna Müller", "Windows-1252")
	v.send(http.MethodPost, "/reserve/list", strings.NewReader("PK\x03\x04")).wants(t, "spreadsheet")
}

func TestReserveWaitsForRoom(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	form := formOf(t, v.get("/reserve/full"))
	form.Set("key", controltest.Key)
	form.Set("workers", "40")
	form.Set("for", "20 days")
	v.post("/reserve", form)
	form = formOf(t, v.get("/reserve/full"))
	form.Set("key", controltest.Key)
	form.Set("workers", "30")
	v.post("/reserve/answer", form).wants(t, "workers are free until", `name="wait" value="7d"`, "also at night")
	form.Set("start", time.Now().AddDate(0, 0, 15).UTC().Format(time.RFC3339))
	if page := v.post("/reserve/answer", form); page.has(`name="wait"`) || !page.has("Reserve from") {
		t.Errorf("to wait would book the offer at once, so only the offer must be there:\n%s", page.text)
	}
	form.Del("start")
	form.Set("wait", "7d")
	form.Set("workers", "100")
	v.post("/reserve", form).wants(t, "It would wait in vain")
	form.Set("workers", "30")
	page := v.post("/reserve", form)
	if !strings.HasPrefix(page.path, "/clusters/") {
		t.Errorf("it leads to %s", page.path)
	}
}

func TestScratchOfTheFormIsOnTheClustersPage(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	form := formOf(t, v.get("/reserve/full"))
	form.Set("key", controltest.Key)
	form.Set("scratch", "200GiB")
	form.Set("over", "3")
	v.post("/reserve/answer", form).wants(t, "Data nodes for scratch", "at most 2, the number of storage hosts")
	form.Set("over", "2")
	v.post("/reserve/answer", form).wants(t, "--scratch 200GiB --scratch-over 2")
	v.post("/reserve", form).wants(t, "/scratch has 200GiB over 2 data nodes")
}
