package webui

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"

	"vcn/api"
)

// personBody is the page of a person.
type personBody struct {
	api.PersonDetail
	mayInvite bool // the visitor can make a new link for the person
}

// Title is how people call the person.
func (b personBody) Title() string { return cmp.Or(b.Name, b.Mail, b.Subject, b.ID) }

// homeRow is a disk on which a person has a home directory.
type homeRow struct {
	api.PersonHome
	Own bool
}

// AllHomes returns the person's own homes, and then the others.
func (b personBody) AllHomes() (rows []homeRow) {
	for i, h := range slices.Concat(b.Homes, b.OtherHomes) {
		rows = append(rows, homeRow{h, i < len(b.Homes)})
	}
	return rows
}

// Used words how much of a home is taken.
func (h homeRow) Used() string {
	switch s := h.Space; {
	case h.Lost:
		return "Lost with its host"
	case s == nil:
		return "Known only while a cluster has the home"
	case s.Files > 0 && s.FreeFiles < s.Files/10:
		return shareOf(s.UsedBytes, s.UsedBytes+s.FreeBytes) + " used, and room for only " + count(int(s.FreeFiles), "more file")
	default:
		return shareOf(s.UsedBytes, s.UsedBytes+s.FreeBytes) + " used"
	}
}

// Larger returns the size that the form proposes, which is twice the present one.
func (h homeRow) Larger() string {
	wholeGiB := (2*h.Size + api.GiB - 1) / api.GiB
	return min(wholeGiB*api.GiB, api.VolumeSizeLimit).String()
}

func loadPerson(r *http.Request, v *visit) (personBody, error) {
	p, err := v.Person(r.Context(), r.PathValue("who"))
	return personBody{p, v.Operator()}, err
}

func resizeHome(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	size, err := api.ParseSize(typedIn(r, "size"))
	if err != nil {
		return "", api.Invalid("", []api.FieldError{{Field: "size", Value: typedIn(r, "size"), Want: "a size such as 20GiB"}})
	}
	d, err := v.ChangeVolume(r.Context(), typedIn(r, "volume"), "", api.VolumeChange{Size: &size})
	return "/people/" + url.PathEscape(r.PathValue("who")) + "?resized=" + d.ID + "#home-" + d.ID, err
}

// personRoutes serves the page of a person, and the one that asks before a removal.
func (s *Server) personRoutes(mux *http.ServeMux) {
	const pattern = "/people/{who}"
	person := formPage[personBody]{s, mux, "person", "people", personBody.Title, loadPerson}
	person.serve(pattern)
	person.form(pattern+"/resize", resizeHome)
	person.form(pattern+"/admit", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		p, err := v.AdmitPerson(r.Context(), r.PathValue("who"))
		return "/people/" + url.PathEscape(p.ID), err
	})
	mux.HandleFunc("GET "+pattern+"/remove", s.page(s.removePerson))
	mux.HandleFunc("POST "+pattern+"/remove", s.page(s.removePerson))
	mux.HandleFunc("GET /people", s.page(s.listPeople))
	mux.HandleFunc("GET /search", s.page(s.search))
}

func (s *Server) removePerson(w http.ResponseWriter, r *http.Request, v *visit) error {
	removal, err := v.RemovePerson(r.Context(), r.PathValue("who"), r.Method != http.MethodPost)
	if err != nil {
		return err
	}
	p := removal.Person
	if removal.DryRun {
		return s.show(w, v, "person-remove", "Remove "+p.Shown(), "people", removal)
	}
	report := removalReport{Heading: p.Shown() + " is removed from the site", Lead: "They cannot log in until an operator allows it again. No data is deleted.",
		Ended: removal.Ends(), Left: leftTexts(removal.Leaves), Command: command("vcnctl", "person", "remove", p.ID, "--dry-run"),
		Back: "/people/" + url.PathEscape(p.ID), BackText: "Back to the person"}
	for _, m := range p.Projects {
		report.Projects = append(report.Projects, m.Project)
	}
	return leadToRemoval(w, r, v, report)
}

// listPeople is the way to those who are in no project, such as removed people.
func (s *Server) listPeople(w http.ResponseWriter, r *http.Request, v *visit) error {
	people, err := v.People(r.Context())
	if err != nil {
		return err
	}
	projects, err := projectChoices(r, v)
	if err != nil {
		return err
	}
	list := peopleTable(projects)
	if err := list.fill(r, people); err != nil {
		return err
	}
	return s.show(w, v, "people", "People", "people", list)
}
