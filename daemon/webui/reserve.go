package webui

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"strings"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/client"
)

func (s *Server) reserveRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /reserve", s.page(s.showReserve))
	mux.HandleFunc("GET "+coursePath, s.page(s.showReserve))
	mux.HandleFunc("POST /reserve", s.sendReserve)
	mux.HandleFunc("POST "+coursePath, s.sendReserve)
	mux.HandleFunc("GET /reserve/full", s.page(s.showReserve))
	mux.HandleFunc("GET /reserve/{entry}", s.page(s.showReserve))
	mux.HandleFunc("POST /reserve/{entry}", s.sendReserve)
	mux.HandleFunc("POST /reserve/answer", s.answerReserve)
	mux.HandleFunc("POST /reserve/list", s.page(s.readList))
	mux.HandleFunc("GET /packages/complete", s.page(s.completePackage))
}

// reserveBody is the form, with what is wrong with it, and what the hosts say of it.
type reserveBody struct {
	Form     reserveForm
	Problem  *api.Problem // why it was not booked, unless Answer says so
	Answer   *reserveAnswer
	Sent     bool      // the form was sent and has booked nothing, so the browser goes to the answer
	Entry    shortForm // of a short form
	Hardware hardware
	Members  []api.ProjectMember
	Rolls    []api.Roll
	Volumes  []api.Volume
	Projects []api.Project // for operators, whose tokens are of none
	visit    *visit
}

// showReserve shows the catalogue or a form. The address of a form may have values of fields, as links
// from a calendar do.
func (s *Server) showReserve(w http.ResponseWriter, r *http.Request, v *visit) error {
	if !v.Books() {
		return v.forMembers(v.Token.Project)
	}
	f, query := firstForm(), r.URL.Query()
	if r.URL.Path == "/reserve" && len(query) == 0 {
		return s.show(w, v, "reserve-catalogue", "Reserve", "reserve", grouped(offeredForms(r.Context(), v)))
	}
	if r.URL.Path == coursePath {
		f = firstCourseForm()
	} else if name := r.PathValue("entry"); name != "" {
		entry, err := shortFormNamed(r.Context(), v, name)
		if err != nil {
			return err
		}
		f = entry.newForm()
	} else if b, ok := blueprintNamed(query.Get("fill")); ok {
		f.fill(b.Spec)
	} else if query.Has(againField) {
		was, _, err := v.Reservation(r.Context(), query.Get(againField), 0, 0)
		if err != nil {
			return err
		}
		f = formAgain(was)
	}
	for name, values := range query {
		f.Values[name] = values
	}
	f.Set("id", rand.Text())
	if !f.Any("name", "kind") {
		f.Set("name", freeName(r.Context(), v))
	}
	body := reserveBody{Form: f}
	if v.Operator() {
		var err error
		if body.Projects, err = v.ListProjects(r.Context()); err != nil {
			return err
		}
		f.Set("project", cmp.Or(f.text("project"), usualProject(body.Projects)))
	}
	return s.showReserveForm(w, r, v, body, http.StatusOK)
}

func (s *Server) showReserveForm(w http.ResponseWriter, r *http.Request, v *visit, body reserveBody, status int) error {
	body.visit = v
	// What somebody has typed must not be lost because a list to choose from cannot be had.
	body.Rolls, _ = v.ListRolls(r.Context())
	body.Volumes, _ = v.Volumes(r.Context(), body.Form.text("project"))
	body.Hardware = hardwareOf(r.Context(), v)
	if !v.Operator() {
		body.Members, _ = v.Members(r.Context(), cmp.Or(body.Form.text("project"), v.Token.Project))
	} else if body.Projects == nil {
		body.Projects, _ = v.ListProjects(r.Context())
	}
	page, title := "reserve", "Reserve"
	if form := body.Form.Short(); form != nil {
		body.Entry = *form
		if entry, err := shortFormNamed(r.Context(), v, form.Name); err == nil {
			body.Entry = entry
		} else if r.Method != http.MethodPost {
			return err
		}
		page, title = "reserve-short", body.Entry.Title
		if r.Method != http.MethodPost {
			if err := body.suggest(r.Context()); err != nil {
				return err
			}
		}
	}
	if body.Form.Course() {
		page, title = "reserve-course", "Book a course"
	}
	s.render(w, status, page, view{Title: title, Section: "reserve", Who: v, Zone: v.Zone, Body: body})
	return nil
}

// sendReserve takes a form. If the login has ended, the next one leads back to the form.
func (s *Server) sendReserve(w http.ResponseWriter, r *http.Request) {
	v, err := s.visitOf(r)
	if lacksLogin(err) {
		http.Redirect(w, r, reserveForm{firstFields(r)}.loginAddress(), http.StatusSeeOther)
		return
	}
	if err == nil {
		err = s.admit(r, v.share(), func(r *http.Request) error { return s.reserve(w, r, v) })
	}
	if err != nil {
		s.showError(w, r, v, err)
	}
}

// loginAddress leads through the login back to the form. With "resume" its script fills in what was typed.
func (f reserveForm) loginAddress() string {
	page, query := "/reserve", url.Values{"resume": {"yes"}}
	if f.Course() || f.Short() != nil {
		page += "/" + url.PathEscape(f.Get("kind"))
	}
	if f.Any(againField) {
		query.Set(againField, f.text(againField))
	}
	return "/login?" + url.Values{"next": {page + "?" + query.Encode()}}.Encode()
}

// reserve books what the form says, or shows the form again with the reason why not.
func (s *Server) reserve(w http.ResponseWriter, r *http.Request, v *visit) error {
	f, notes, err := readReserveForm(r)
	if err != nil {
		return err
	}
	if f.Get("do") == "full" {
		f.Del("kind")
		return s.showReserveForm(w, r, v, reserveBody{Form: f}, http.StatusOK)
	}
	f.take(cmp.Or(f.Get("set"), f.Get("take")))
	want := f.read(r.Context(), v)
	// A file that comes with the form had no preview. Its author must see what was read unexpectedly.
	unseen := r.MultipartForm != nil && len(r.MultipartForm.File["peoplefile"]) > 0 && (len(notes) > 0 || needsPreview(want.People))
	body, status := reserveBody{Form: f, Sent: true}, http.StatusUnprocessableEntity
	switch {
	case f.Get("do") == "check" || f.Any("set") || unseen:
		status = http.StatusOK
	case len(want.flaws(webReader(v.Zone, v.Now), f)) > 0:
	case f.Get("do") == "ask":
		return s.askApproval(w, r, v, f, want)
	default:
		next, err := bookForm(r.Context(), v, f, want)
		if err == nil {
			http.Redirect(w, r, next, http.StatusSeeOther)
			return nil
		}
		body.Problem = f.failed(err)
		status = body.Problem.Status
	}
	body.Answer = askReserve(r.Context(), v, f)
	body.Answer.Notes = append(notes, body.Answer.Notes...)
	if body.Problem != nil && body.Problem.Code == api.CodeNoFit && f.Any("wait") && body.Answer.Refused != nil {
		body.Problem = &api.Problem{Detail: "It would wait in vain: there is no room for it even when all others have left.", Next: "Ask for less."}
	} else if status < http.StatusInternalServerError && body.Answer.refuses() {
		body.Problem = nil
	}
	return s.showReserveForm(w, r, v, body, status)
}

// unreadList is the field that says why the file of a list could not be read.
const unreadList = "unread"

// readReserveForm reads a form that parseForm has parsed. Files take the place of the text beside them.
func readReserveForm(r *http.Request) (reserveForm, []string, error) {
	f := reserveForm{r.PostForm}
	f.expand()
	for i, names := range f.Values["packages"] { // for DESeq2 the hosts can then name Debian's package
		f.Values["packages"][i] = strings.ToLower(names)
	}
	f.joinRates("limits")
	f.joinRates("flimits")
	var notes []string
	for _, field := range []string{"key", "people"} {
		if r.MultipartForm == nil || len(r.MultipartForm.File[field+"file"]) == 0 || r.MultipartForm.File[field+"file"][0].Size == 0 {
			continue
		}
		text, err := readAll(r.MultipartForm.File[field+"file"][0])
		if err != nil {
			return f, nil, err
		}
		plain, note, err := textOfFile(r.Context(), text)
		if err != nil {
			if field == "people" {
				f.Set(unreadList, err.Error())
			}
			notes = append(notes, err.Error())
			continue
		}
		if note != "" {
			notes = append(notes, note)
		}
		if f.Set(field, plain); field == "people" { // corrections were made for another list
			f.Del("column")
			f.Del("header")
		}
	}
	return f, notes, nil
}

func readAll(h *multipart.FileHeader) ([]byte, error) {
	file, err := h.Open()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(file)
}

// readList answers with the text of a file in whatever encoding it has, for the script that puts
// files into the form.
func (s *Server) readList(w http.ResponseWriter, r *http.Request, _ *visit) error {
	b, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	var out struct{ Text, Note string }
	if out.Text, out.Note, err = textOfFile(r.Context(), b); err != nil {
		out.Note = err.Error()
	}
	w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(w).Encode(out)
}

func blueprintNamed(name string) (blueprint.Blueprint, bool) {
	all, err := blueprint.All()
	if err != nil || name == "" {
		return blueprint.Blueprint{}, false
	}
	for _, b := range all {
		if b.Name == name {
			return b, true
		}
	}
	return blueprint.Blueprint{}, false
}

// usualProject returns the project that reserves most.
func usualProject(all []api.Project) string {
	usual := api.Project{Name: "main"}
	for _, p := range all {
		if p.Reservations > usual.Reservations {
			usual = p
		}
	}
	return usual.Name
}

// names are short, easy to say and to type.
var names = []string{"amber", "aspen", "birch", "cedar", "coral", "dune", "elm", "fern", "fjord", "heron", "iris", "juniper", "kite", "lark",
	"lotus", "maple", "meadow", "moss", "oak", "olive", "otter", "pebble", "pine", "poppy", "reed", "robin", "sage", "spruce", "swift", "thyme", "tulip", "willow"}

// freeName returns a name that no live cluster of the visitor has, as far as a few questions tell.
func freeName(ctx context.Context, v *visit) string {
	start := int(rand.Text()[0])
	for i := range 5 {
		name := names[(start+i*7)%len(names)]
		_, _, err := v.Reservation(ctx, name, 0, 0)
		var p *api.Problem
		if errors.As(err, &p) && p.Code == api.CodeNotFound || errors.Is(err, client.ErrUnavailable) {
			return name
		}
	}
	return "cluster-" + v.Now.In(v.Zone).Format("0102-1504")
}
