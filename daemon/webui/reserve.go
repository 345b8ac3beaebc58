package webui

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"strings"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/client"
	"vcn/api/people"
)

func (s *Server) reserveRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /reserve", s.page(s.showReserve))
	mux.HandleFunc("POST /reserve", s.page(s.reserve))
	mux.HandleFunc("POST /reserve/answer", s.answerReserve)
	mux.HandleFunc("POST /reserve/list", s.page(s.readList))
}

// reserveBody is the form, with what is wrong with it, and what the hosts say of it.
type reserveBody struct {
	Form       reserveForm
	Problem    *api.Problem // why it was not booked
	Answer     *reserveAnswer
	Blueprints []blueprint.Blueprint
	Rolls      []api.Roll
	Volumes    []api.Volume
	Projects   []api.Project     // for operators, whose tokens are of none
	flaws      map[string]string // by field
	visit      *visit
}

// showReserve shows the form. Its address may have values of fields, as links from a calendar do.
func (s *Server) showReserve(w http.ResponseWriter, r *http.Request, v *visit) error {
	if !v.Books() {
		return forMembers()
	}
	f := firstForm()
	if b, ok := blueprintNamed(r.URL.Query().Get("fill")); ok {
		f.fill(b.Spec)
	}
	for name, values := range r.URL.Query() {
		f.Values[name] = values
	}
	f.Set("id", rand.Text())
	if f.text("name") == "" {
		f.Set("name", freeName(r.Context(), v))
	}
	body := reserveBody{Form: f}
	if v.Operator() {
		var err error
		if body.Projects, err = v.ListProjects(r.Context()); err != nil {
			return err
		}
		if f.text("project") == "" {
			f.Set("project", usualProject(body.Projects))
		}
	}
	return s.showReserveForm(w, r, v, body, http.StatusOK)
}

func (s *Server) showReserveForm(w http.ResponseWriter, r *http.Request, v *visit, body reserveBody, status int) error {
	body.visit = v
	if body.Answer != nil && body.flaws == nil {
		body.flaws = map[string]string{}
		for _, e := range body.Answer.Flaws {
			body.flaws[e.Field] = e.Want
		}
	}
	var err error
	if body.Blueprints, err = blueprint.All(); err != nil {
		return err
	}
	// What somebody has typed must not be lost because a list to choose from cannot be had.
	body.Rolls, _ = v.ListRolls(r.Context())
	body.Volumes, _ = v.Volumes(r.Context(), body.Form.text("project"))
	s.render(w, status, "reserve", view{Title: "Reserve a cluster", Section: "reserve", Who: v, Zone: v.Zone, Body: body})
	return nil
}

// reserve books what the form says, or shows the form again with the reason why not.
func (s *Server) reserve(w http.ResponseWriter, r *http.Request, v *visit) error {
	f, notes, err := readReserveForm(r)
	if err != nil {
		return err
	}
	body := reserveBody{Form: f}
	if b, ok := blueprintNamed(f.text("fill")); ok {
		f.fill(b.Spec)
		return s.showReserveForm(w, r, v, body, http.StatusOK)
	}
	if f.Get("do") == "check" {
		body.Answer = askReserve(r.Context(), v, f)
		body.Answer.Notes = append(notes, body.Answer.Notes...)
		return s.showReserveForm(w, r, v, body, http.StatusOK)
	}
	f.take(f.Get("take"))
	want := f.read(r.Context(), v)
	flaws := want.flaws(true)
	if len(flaws) == 0 && f.Get("do") == "ask" {
		return s.askApproval(w, r, v, f, want)
	}
	if len(flaws) == 0 {
		made, err := bookForm(r.Context(), v, f, want)
		if err == nil {
			made.Notes = append(notes, remarks(want.People)...)
			return s.showBooked(w, r, v, made)
		}
		body.Problem = problemOf(err)
		var left *people.LeftError
		if errors.Is(err, people.ErrUndone) {
			f.Set("id", rand.Text()) // the old one would be answered with what was released
			body.Problem.Next = "The codes could not be made, so the booking was released again. Nothing is booked."
		} else if errors.As(err, &left) {
			body.Problem.Next = strings.Join(left.Names, ", ") + " is booked without codes. Reserve it again to get them. It is not booked twice."
		} else if body.Problem.Status == http.StatusServiceUnavailable { // the answer may have been lost, and not the request
			body.Problem = &api.Problem{Status: http.StatusServiceUnavailable, Detail: "No host leads now, so it is not known whether the cluster is reserved.",
				Next: "Reserve it again in a few seconds. It is not booked twice."}
		}
		flaws = flawsOf(body.Problem.Errors)
	}
	status := http.StatusUnprocessableEntity
	if body.Problem != nil {
		status = body.Problem.Status
	}
	body.Answer = &reserveAnswer{Flaws: flaws}
	if body.Problem != nil && body.Problem.Code == api.CodeNoFit {
		body.Answer, body.Problem = askReserve(r.Context(), v, f), nil
	}
	return s.showReserveForm(w, r, v, body, status)
}

// booked is what a form has made.
type booked struct {
	ID    string // of one cluster; empty for several
	Name  string
	Codes []clusterCode
	Notes []string // of the list of people
}

// clusterCode is a one-time code for somebody who has no key yet.
type clusterCode struct {
	api.KeyCode
	Cluster string
	Link    string // to the page that takes the code
	Command string
}

// bookForm books a cluster or several. A form that is sent twice books once: its key is made of
// the form's own number and of what it asks for.
func bookForm(ctx context.Context, v *visit, f reserveForm, want wanted) (booked, error) {
	text, err := json.Marshal(want.Spec)
	if err != nil {
		return booked{}, err
	}
	sum := sha256.Sum256(append([]byte(f.Get("id")+f.Get("wait")), text...))
	key := hex.EncodeToString(sum[:16])
	out := booked{Name: want.Name}
	b := people.Booking{Spec: want.Spec, Codes: want.Codes, Reserve: func(ctx context.Context) ([]api.Reservation, error) {
		if want.Several() {
			result, err := v.ReserveSeries(ctx, want.Spec, f.Any("partial"), key)
			return people.Made(result), err
		}
		r, err := reserveOne(ctx, v, want.Spec, f.Get("wait"), key)
		out.ID = r.ID
		return []api.Reservation{r}, err
	}}
	if len(want.Codes) == 0 {
		_, err := b.Reserve(ctx)
		return out, err
	}
	standing, _, err := v.FindReservations(ctx, client.Find{Project: want.Project, Search: want.Name})
	if err != nil {
		return out, err
	}
	for _, r := range standing {
		b.Standing = append(b.Standing, r.ID)
	}
	codes, err := people.Book(ctx, v, b)
	for _, c := range codes {
		out.Codes = append(out.Codes, clusterCode{KeyCode: c.KeyCode, Cluster: c.Cluster})
	}
	return out, err
}

// reserveOne books a cluster, or, with waitFor, lets it wait for room.
func reserveOne(ctx context.Context, v *visit, spec api.Spec, waitFor, key string) (api.Reservation, error) {
	if waitFor != "" {
		return v.ReserveWaiting(ctx, spec, waitFor, key)
	}
	return v.Reserve(ctx, spec, key)
}

// showBooked leads to what was booked. Codes and the notes of a list are shown this once, so they have
// a page of their own.
func (s *Server) showBooked(w http.ResponseWriter, r *http.Request, v *visit, made booked) error {
	if len(made.Codes)+len(made.Notes) == 0 {
		http.Redirect(w, r, strings.TrimSuffix("/clusters/"+made.ID, "/"), http.StatusSeeOther)
		return nil
	}
	for i, c := range made.Codes {
		made.Codes[i] = codeFor(r, c.Cluster, c.KeyCode)
	}
	return s.show(w, v, "reserve-codes", made.Name+" is reserved", "reserve", made)
}

// unreadList is the field that says why the file of a list could not be read.
const unreadList = "unread"

// readReserveForm reads a form. Files take the place of the text beside them.
func readReserveForm(r *http.Request) (reserveForm, []string, error) {
	err := r.ParseMultipartForm(formBytesMax)
	if errors.Is(err, http.ErrNotMultipart) {
		err = r.ParseForm()
	}
	if err != nil {
		return reserveForm{}, nil, &api.Problem{Status: http.StatusRequestEntityTooLarge, Code: api.CodeTooLarge,
			Detail: "The form could not be read: " + err.Error(), Next: fmt.Sprintf("A form with its files has at most %s.", api.Quantity(formBytesMax))}
	}
	f := reserveForm{r.PostForm}
	var notes []string
	for _, field := range []string{"key", "people"} {
		if r.MultipartForm == nil || len(r.MultipartForm.File[field+"file"]) == 0 || r.MultipartForm.File[field+"file"][0].Size == 0 {
			continue
		}
		text, err := readAll(r.MultipartForm.File[field+"file"][0])
		if err != nil {
			return f, nil, err
		}
		plain, note, err := people.TextContext(r.Context(), text)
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
		f.Set(field, plain)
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
	if out.Text, out.Note, err = people.TextContext(r.Context(), b); err != nil {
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
