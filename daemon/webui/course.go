package webui

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"path"
	"slices"

	"vcn/api"
)

// courseDatesShown bounds the dates on the page of a course, until the visitor asks for all.
const courseDatesShown = 20

// courseBody is the page of a course.
type courseBody struct {
	courseCard
	Shown []courseRow
	All   bool        // all dates are asked for
	Homes *api.Volume // nil if the homes end with each date
	Links handout     // zero unless Acts
	Acts  bool        // the visitor may change it
	Done  string

	Ownership ownerSection
	Problem   *api.Problem // of one of that section's forms
	Outgrown  *outgrown
}

// courseRow is one date in the visitor's words.
type courseRow struct {
	api.CourseDate
	Day, Hours string
	Restorable bool
}

func (s *Server) courseRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /courses/{id}", s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error { return s.showCourse(w, r, v, nil) }))
	mux.HandleFunc("POST /courses/{id}/co-owners", s.page(s.changeCoOwnersOfCourse))
	mux.HandleFunc("GET /live/courses/{id}", s.live("course", func(r *http.Request, v *visit) (any, error) { return courseData(r, v) }, followEvents))
	s.courseChangeRoutes(mux)
	s.coursePeopleRoutes(mux)
	s.courseOpenRoutes(mux)
}

// changeCoOwnersOfCourse takes the forms of the section Owner. The course's page shows a refusal.
func (s *Server) changeCoOwnersOfCourse(w http.ResponseWriter, r *http.Request, v *visit) error {
	if err := r.ParseForm(); err != nil {
		return api.Invalid("the form cannot be read: "+err.Error(), nil)
	}
	c, err := v.ChangeCourseCoOwners(r.Context(), r.PathValue("id"), "", typedCoOwners(r.PostForm))
	if err != nil {
		return s.showCourse(w, r, v, problemOf(err))
	}
	leadBack(w, r, "co-owners", "/courses/"+c.ID)
	return nil
}

func (s *Server) showCourse(w http.ResponseWriter, r *http.Request, v *visit, refused *api.Problem) error {
	b, err := courseData(r, v)
	if err != nil {
		return err
	}
	if b.Homes, err = homesVolume(r.Context(), v, b.Current); err != nil {
		return err
	}
	if b.Acts && b.HasPeople() {
		links, err := v.Links(r.Context(), b.ID)
		if err != nil {
			return err
		}
		b.Links = handoutOf(b.Course, links)
	}
	if b.Ownership, err = ownerOfCourse(r.Context(), v, b.Current, "/courses/"+b.ID, b.HasPeople()); err != nil {
		return err
	}
	b.Ownership.Ref = b.Name
	if !b.Each {
		b.Ownership.noteHandOver(r, b.Current)
	}
	b.Outgrown = b.checkSize(r.Context(), v, 0)
	b.Done, b.Problem = takeDone(w, r), refused
	return s.showCourseForm(w, v, "course", b.Label(), refused, b)
}

// courseData returns the part of the page that follows events.
func courseData(r *http.Request, v *visit) (courseBody, error) {
	c, err := v.Course(r.Context(), r.PathValue("id"))
	if err != nil {
		return courseBody{}, err
	}
	b := courseBody{courseCard: courseCardOf(c, v), All: r.URL.Query().Get("all") == "true", Acts: c.Current.May.Change}
	dates := c.Dates
	if !b.All && len(dates) > courseDatesShown {
		first := slices.IndexFunc(dates, func(d api.CourseDate) bool { return d.ID == c.Current.ID })
		dates = dates[min(first, len(dates)-courseDatesShown):][:courseDatesShown]
	}
	for _, d := range dates {
		restorable := c.Repeat != "" && d.State == api.StateCancelled && d.End.After(v.Now)
		b.Shown = append(b.Shown, courseRow{d, courseDay(d.Start, v.Zone, v.Now), courseHours(d, v.Zone), restorable})
	}
	return b, nil
}

// AccessAdvice says whom to ask if the visitor may not let students open the course. That can keep the volume of its homes
// for longer, so it needs the right to change that volume. It is empty if the visitor has that right.
func (b courseBody) AccessAdvice(v *visit) string {
	if b.Homes == nil || b.Homes.May.Change {
		return ""
	}
	o := ownedVolume(*b.Homes)
	return "Its homes are on the volume " + b.Homes.Name + ", which belongs to " + o.Owner() +
		". Only that volume's owners decide whether students can open the course. For that volume, " + o.whomToAsk(v, false) + "."
}

// homesVolume returns the data volume with a cluster's homes. It is nil if there is none, or none any more.
func homesVolume(ctx context.Context, v *visit, c api.Reservation) (*api.Volume, error) {
	i := slices.IndexFunc(c.Spec.Volumes, func(m api.VolumeMount) bool { return m.Mount == api.HomeMount })
	if i < 0 {
		return nil, nil
	}
	volume, err := v.Volume(ctx, c.Spec.Volumes[i].Name, c.Project)
	if err != nil && problemOf(err).Code == api.CodeNotFound {
		return nil, nil
	}
	return &volume, err
}

// courseAt is a course, and the date at which a form's changes begin.
type courseAt struct {
	courseCard
	Cluster api.Reservation // that date
	Chosen  bool            // the address names the date; else it is the current one
	Day     string          // of that date
	Which   whichDates
	// Outgrown checks the sizes for some more people. Only the pages about people need it.
	Outgrown func(more int) *outgrown
}

// coursePage makes a handler of a page below a course that is for those who may change or cancel it. The parameter "date" of its
// address chooses the date.
func (s *Server) coursePage(h func(http.ResponseWriter, *http.Request, *visit, courseAt) error) http.HandlerFunc {
	return s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		c, err := v.Course(r.Context(), r.PathValue("id"))
		if err != nil {
			return err
		}
		allowed := c.Current.May.Change
		if path.Base(r.Pattern) == "cancel" {
			allowed = c.Current.May.Release
		}
		if !allowed {
			return ownedCluster(c.Current).refusal(v)
		}
		at := courseAt{courseCard: courseCardOf(c, v), Cluster: c.Current}
		if id := r.URL.Query().Get("date"); id != "" {
			if dateIn(c, id).ID == "" { // such as a cancelled date that is booked again
				leadBack(w, r, "no-date", "/courses/"+c.ID)
				return nil
			}
			at.Chosen = at.Several()
			if at.Cluster, _, err = v.Reservation(r.Context(), id, 0, 0); err != nil {
				return err
			}
		}
		at.Day, at.Which = courseDay(at.Cluster.Start, v.Zone, v.Now), whichDatesOf(c, at.Cluster.ID, v)
		at.Outgrown = func(more int) *outgrown { return at.checkSize(r.Context(), v, more) }
		return h(w, r, v, at)
	})
}

// Below returns the address of a page below the course, for the same date. query has names and values in turn.
func (c courseAt) Below(path string, query ...string) string {
	q := url.Values{}
	if c.Chosen {
		q.Set("date", c.Cluster.ID)
	}
	for pair := range slices.Chunk(query, 2) {
		if pair[1] != "" {
			q.Set(pair[0], pair[1])
		}
	}
	return (&url.URL{Path: "/courses/" + c.ID + path, RawQuery: q.Encode()}).String()
}

// showCourseForm shows a page with a form, also after the form was refused.
func (s *Server) showCourseForm(w http.ResponseWriter, v *visit, page, title string, refused *api.Problem, body any) error {
	status := http.StatusOK
	if refused != nil {
		status = cmp.Or(refused.Status, http.StatusUnprocessableEntity)
	}
	s.render(w, status, page, view{Title: title, Section: "clusters", Who: v, Zone: v.Zone, Body: body})
	return nil
}

// courseQuestion asks before an action. Its form is sent to the page's own address.
type courseQuestion struct {
	Title    string
	Follows  []string // what happens, a sentence each
	Which    whichDates
	Begun    *begunChoice
	Wider    string // address of the same question for the whole course
	Cost     *api.Cost
	Button   string
	Harmless bool // the action loses nothing
	Back     string
	Command  string
	Problem  *api.Problem
	Refused  bool // the action would be refused, so the page does not ask

	onlyThis func(context.Context) error // the action for one date, if the visitor may choose it instead of all that follow
}

// askOrDo shows a question, or the refusal that its action would get. When its form is sent, it acts and leads back,
// where done says so. act must make its calls with the context that it gets, because that may be a dry run.
// The dry run comes before the form is sent, so act must then make the choices with which the form begins.
func (s *Server) askOrDo(w http.ResponseWriter, r *http.Request, v *visit, q courseQuestion, done string, act func(context.Context) error) error {
	if r.Method == http.MethodPost {
		err := act(r.Context())
		if err == nil {
			leadBack(w, r, done, q.Back)
			return nil
		}
		q.Problem, q.Which.Following = problemOf(err), r.PostFormValue(datesField) == datesFollowing
	} else if q.Problem = refusalOf(r.Context(), act); q.Problem != nil {
		q.Refused = q.onlyThis == nil || refusalOf(r.Context(), q.onlyThis) != nil
		q.Which.Following = false // if the page still asks, it offers the answer that is accepted
	}
	return s.showCourseForm(w, v, "course-sure", q.Title, q.Problem, q)
}
