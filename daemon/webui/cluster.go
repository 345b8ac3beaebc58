package webui

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

// clusterEvents is how many of the latest events the page of a cluster shows.
const clusterEvents = 5

// clusterBody is the page of one cluster.
type clusterBody struct {
	clusterCard
	Waits    string // what happens next, and when
	Queue    queueNotes
	Startup  *startup
	Account  string // with which the visitor works there, if they may
	Own      bool   // it is the visitor's
	Leaves   bool   // the visitor can remove that account on this page
	Tiles    *tiles // nil unless they may work there now
	Which    whichDates
	Volumes  []api.Volume // of its project, that it could get
	Usable   bool
	SSH      string // the command, if the account has a key
	Invited  int    // people with a one-time code, and no account yet
	Longest  *reach // nil until somebody asks
	Live     bool   // it can still be released
	Parks    bool   // it has disks that can be kept
	Again    string // address of a form that reserves the same, once it is over
	Extends  bool   // its slot can change
	Key      string // so that a form that is sent twice is done once
	Load     []nodeLoad
	AllNodes bool // the table has no bound
	Charts   []loadChart
	Loaded   bool        // it is known what a node uses
	LoadNow  bool        // and not the mean since the nodes started
	Events   []api.Event // the latest first
	Refused  refusal
	Done     string // what a form has just done
	Cost     string // what it was charged, and will be if it runs to its end; empty if that is nothing

	Ownership    ownerSection
	DeletedHomes *api.Volume       // once it is over, while they can be taken back
	Restorable   []api.ClusterData // its lost data that the visitor may restore
	Unresumable  *api.Problem      // why the visitor may not resume it with the volumes that it has

	UpdateLines, AdditionLines []string
}

// refusal is a form that the hosts have refused, as it was filled in.
type refusal struct {
	Form    string
	Typed   url.Values
	Problem *api.Problem
}

// In returns what is wrong with one of the page's forms.
func (r refusal) In(form string) *api.Problem {
	if r.Form == form {
		return r.Problem
	}
	return nil
}

// Value returns what was typed into a field of a refused form, or else its usual value.
func (r refusal) Value(form, field, usual string) string {
	if r.Form == form && r.Typed.Has(field) {
		return r.Typed.Get(field)
	}
	return usual
}

func (s *Server) clusterRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /clusters/{id}", s.page(s.cluster))
	mux.HandleFunc("GET /clusters/{id}/sbom", s.page(downloadSBOM))
	mux.HandleFunc("GET /clusters/{id}/day", s.page(s.showDayOfLoad))
	mux.HandleFunc("GET /live/clusters/{id}", func(w http.ResponseWriter, r *http.Request) {
		m := &meter{of: s.clusterData}
		s.live("cluster", m.data, m.follow)(w, r)
	})
	s.clusterChangeRoutes(mux)
	s.clusterUpdateRoutes(mux)
}

func (s *Server) cluster(w http.ResponseWriter, r *http.Request, v *visit) error {
	return s.showCluster(w, r, v, refusal{})
}

// showCluster shows the page, also after one of its forms was refused.
func (s *Server) showCluster(w http.ResponseWriter, r *http.Request, v *visit, no refusal) error {
	data, err := (&meter{of: s.clusterData, hasty: r.URL.Query().Get("load") != "true"}).data(r, v)
	if err != nil {
		return err
	}
	body := data.(clusterBody)
	if body.Files != nil {
		access := fileAccessOf(r.Context(), body.Reservation, v)
		access.Problem = no.Problem
		return s.showFileAccess(w, v, access)
	}
	body.Refused, body.Done = no, takeDone(w, r)
	body.Ownership.noteHandOver(r, body.Reservation)
	status := http.StatusOK
	if no.Problem != nil {
		status = cmp.Or(no.Problem.Status, http.StatusUnprocessableEntity)
	}
	s.render(w, status, "cluster", view{Title: body.Heading(), Section: "clusters", Who: v, Zone: v.Zone, Body: body})
	return nil
}

func (s *Server) clusterData(r *http.Request, v *visit) (any, error) {
	ctx, ref := r.Context(), r.PathValue("id")
	c, _, err := v.Reservation(ctx, ref, 0, 0)
	if err != nil {
		return nil, err
	}
	body := clusterBody{clusterCard: cardOf(c, v.Now), Key: rand.Text()}
	if c.Files != nil { // it has a page of its own
		return body, nil
	}
	body.Queue = queueNotesOf(c, v)
	body.Waits, body.Startup, body.Usable, body.AllNodes = waits(c, v), startupOf(c, v), usable(c), r.URL.Query().Get("nodes") == "all"
	body.enter(v)
	switch c.State {
	case api.StateProvisioning, api.StateReady, api.StateActive:
		body.Live, body.Parks, body.Extends = true, true, true
	case api.StateBooked:
		body.Live, body.Extends = true, true
	case api.StateWaitlisted, api.StateParked:
		body.Live = true
	case api.StateFailed, api.StateEnded, api.StateCancelled:
		body.DeletedHomes = deletedHomes(ctx, v, c)
		if !c.Trimmed { // the page of its course can add a date
			body.Again = again(c)
		}
	}
	if body.Live {
		body.noteUpdates(ctx, v)
		body.Leaves = body.Own && body.canBeLeft(v)
		if err := body.loadForms(ctx, v, r.PostForm); err != nil {
			return nil, err
		}
	}
	body.Restorable, body.Cost = restorable(ctx, v, c), costOfCluster(ctx, v, c)
	if body.Ownership, err = ownerOfCourse(ctx, v, c, "/clusters/"+c.ID, body.Live); err != nil {
		return nil, err
	}
	events, err := v.FindEvents(ctx, client.EventFilter{Reservation: c.ID, Last: clusterEvents, Kind: "reservation"}) // the table says how the nodes are
	if err != nil {
		return nil, err
	}
	slices.Reverse(events.Items)
	body.Events = events.Items
	return body, nil
}

// loadForms loads what the forms of a live cluster need, as far as the visitor gets them.
func (b *clusterBody) loadForms(ctx context.Context, v *visit, typed url.Values) (err error) {
	if b.May.Change || b.Leaves {
		if b.Which, err = askWhichDates(ctx, v, b.Reservation, typed); err != nil {
			return err
		}
	}
	if !b.May.Change {
		return nil
	}
	codes, err := v.Codes(ctx, b.ID)
	if err != nil {
		return err
	}
	volumes, err := v.Volumes(ctx, b.Project)
	b.Invited, b.Volumes = len(codes), otherVolumes(b.Reservation, volumes)
	isClosed := func(d api.Volume) bool { return isUsedBy(d, b.Reservation) && !d.May.Mount }
	if b.State == api.StateParked && slices.ContainsFunc(volumes, isClosed) { // its owner may still mount them
		b.Unresumable = lackedRight(ctx, func(ctx context.Context) error {
			_, err := v.Resume(ctx, b.ID, api.Slot{Start: api.StartAsap, For: "1h"}, "")
			return err
		})
	}
	return err
}

// restorable returns the lost data of a cluster whose volumes the visitor may restore.
func restorable(ctx context.Context, v *visit, c api.Reservation) []api.ClusterData {
	return slices.DeleteFunc(slices.Clone(c.Data), func(data api.ClusterData) bool {
		if data.Lost == "" {
			return true
		}
		d, _ := v.Volume(ctx, data.Name, c.Project) // the page does without the button
		return !d.May.Change
	})
}

// usable reports whether people can work on a cluster now. They can in the grace after its end, too.
func usable(r api.Reservation) bool {
	return r.State != api.StateProvisioning && slices.ContainsFunc(r.Nodes, func(n api.Node) bool { return n.Role == api.RoleFrontend && n.State == "ready" })
}

// queueNotes has a line for each reason for which jobs wait, and for each warning that running jobs will be ended early.
type queueNotes struct{ Waiting, Cutoffs []string }

func queueNotesOf(r api.Reservation, v *visit) queueNotes {
	at := func(t time.Time) string { return wording.Clock(t, v.Zone, v.Now) }
	notes := queueNotes{Waiting: wording.WaitingLines(r, at)}
	for _, c := range r.Cutoffs {
		notes.Cutoffs = append(notes.Cutoffs, wording.Capital(wording.Cutoff(c, at))+".")
	}
	return notes
}

// waits says what a cluster waits for, or what became of it.
func waits(r api.Reservation, v *visit) string {
	at := func(t time.Time) string { return wording.Clock(t, v.Zone, v.Now) }
	switch r.State {
	case api.StateWaitlisted:
		if w := r.Wait; w != nil {
			return "It starts as soon as there is room, until " + at(w.Latest) + " at the latest. " + place(w.Position)
		}
	case api.StateBooked:
		return "It is booked for " + slotText(r.Start, r.End, v) + ". Its nodes are started from " + at(r.Provision) + " on."
	case api.StateReady:
		return "It can be used already. Its slot starts at " + at(r.Start) + "."
	case api.StateEnding:
		if stop := r.End.Add(r.Spec.Grace()); usable(r) && stop.After(v.Now) {
			return "Its slot is over. Its nodes stop at " + at(stop) + ": save your work."
		}
		return "Its nodes are being stopped."
	case api.StateParked:
		if r.ParkedUntil != nil {
			return "Its disks are kept until " + at(*r.ParkedUntil) + ". Nothing runs."
		}
	}
	return ""
}

func place(position int) string {
	if position <= 1 {
		return "It is the next in the waitlist."
	}
	return "Before it in the waitlist: " + count(position-1, "cluster") + "."
}

// OpensSettings reports whether nodes and settings are shown at once. While people can work, they come behind.
func (b clusterBody) OpensSettings() bool {
	if b.AllNodes || b.Refused.Problem != nil {
		return true
	}
	return !b.Usable && b.State != api.StateProvisioning
}

// LoadsJobs reports whether the page asks for jobs by itself. That is a login, which an operator's look must not be,
// and which would end the warning of an idle cluster before anybody has decided.
func (b clusterBody) LoadsJobs(v *visit) bool {
	isWarned := b.Idle != nil && !b.Idle.ParkAt.IsZero()
	return !isWarned && (b.Own || !v.Operator())
}

// Cluster is the reservation, for parts that other pages have too.
func (b clusterBody) Cluster() api.Reservation { return b.Reservation }

// OneMore is the command that adds a worker.
func (b clusterBody) OneMore() string {
	g := b.Spec.Workers[0]
	if g.UpTo > 0 {
		return command("vcnctl", "change", b.Name, "--up-to", fmt.Sprintf("%s=%d", g.Name, g.UpTo+1))
	}
	return command("vcnctl", "change", b.Name, "--workers", fmt.Sprintf("%s=%d", g.Name, g.Count+1))
}
