package remote

import (
	"cmp"
	"context"
	"errors"
	"path"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cli/progress"
	"vcn/internal/pause"
)

// openingLead is how far ahead a cluster must be for an opening, with its start and its cleaning, to fit before it.
const openingLead = api.OpeningMin + 15*time.Minute

const (
	// copyPatience is how long a copy waits for the asker's other access to files, whose last transfer counts for two minutes.
	copyPatience = 3 * time.Minute
	// runPatience lets the results of many runs be fetched in turns.
	runPatience = 24 * time.Hour
	busyPause   = 10 * time.Second
)

// homes is a running cluster that has the homes of a reservation: itself, another date of its series, an opening,
// or access to files.
type homes struct {
	api.Reservation
	opened bool // this command has booked the opening
}

func isUsable(r api.Reservation) bool { return r.State == api.StateReady || r.State == api.StateActive }

// canOpen reports whether a reservation has no cluster now, and homes that do without one.
func canOpen(r api.Reservation) bool {
	hasCluster := isUsable(r) || r.State == api.StateProvisioning
	return !hasCluster && r.Spec.HomeVolume() != "" && r.Opens == "" && r.Files == nil
}

// reachHomes waits until somebody can log in to the homes of a reservation. Outside its slot it books an opening.
func reachHomes(ctx context.Context, a *app.App, c *client.Client, r api.Reservation, patience time.Duration) (h homes, err error) {
	h.Reservation = r
	if canOpen(r) {
		h, err = openHomes(ctx, a, c, r, patience)
		_, refused := errors.AsType[*api.Problem](err)
		beginsSoon := r.State == api.StateBooked && r.Provision.Sub(a.Now()) < openingLead
		if refused && beginsSoon {
			a.Note("no frontend fits before the slot, so the files wait for %s itself, at %s", r.Name, a.ClockTime(r.Start))
			h = homes{Reservation: r}
		} else if err != nil {
			return h, err
		}
	}
	if isUsable(h.Reservation) {
		return h, nil
	}
	ready, err := progress.WaitIn(ctx, a, c, h.Reservation, 0, progress.NewBriefView(a), progress.Settled, "ready")
	if err == nil {
		err = progress.Outcome(ready, true)
	}
	if err != nil {
		h.release(ctx, a, c)
		return h, cmp.Or(context.Cause(ctx), err)
	}
	h.Reservation = ready
	return h, nil
}

func isForbidden(err error) bool {
	p, refused := errors.AsType[*api.Problem](err)
	return refused && p.Code == api.CodeForbidden
}

// openInTurn opens a course, and waits while the asker's other access to files is at work.
func openInTurn(ctx context.Context, a *app.App, c *client.Client, id string, patience time.Duration) (api.Reservation, error) {
	note := a.NoteChanges()
	for waited := time.Duration(0); ; waited += busyPause {
		running, err := c.OpenCourse(ctx, id)
		p, refused := errors.AsType[*api.Problem](err)
		if !refused || p.Kind != api.CauseBusy || waited >= patience {
			return running, err
		}
		if note("waiting: %s", app.Printable(p.Detail)); !pause.For(ctx, busyPause) {
			return running, context.Cause(ctx)
		}
	}
}

func openHomes(ctx context.Context, a *app.App, c *client.Client, r api.Reservation, patience time.Duration) (homes, error) {
	course, err := c.Course(ctx, r.ID)
	if err != nil {
		return homes{}, err
	}
	running, err := openInTurn(ctx, a, c, r.ID, patience)
	if p, refused := errors.AsType[*api.Problem](err); refused && !app.IsUnavailable(err) && !isForbidden(err) {
		told := *p
		told.Detail = r.Name + " is " + string(r.State) + ", and its homes cannot be opened now: " + p.Detail
		if p.Kind == api.CauseClosed { // its advice is for the students of a course
			told.Next = "An opening needs room for a frontend, and the data volume. See: vcnctl volume show " + r.Spec.HomeVolume()
		}
		return homes{}, &told
	} else if err != nil {
		return homes{}, err
	}
	h := homes{running, running.Opens != "" && course.Opening == nil} // access to files has Opens only in the answer that books it
	if h.opened {
		a.Note("%s is %s, so a frontend alone starts with its homes, as %s", r.Name, r.State, running.Name)
	}
	return h, nil
}

// release ends an opening that this command has booked, also after Ctrl-C. An opening that the caller may not release
// ends when it is idle.
func (h homes) release(ctx context.Context, a *app.App, c *client.Client) {
	if !h.opened || !h.May.Release {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	if _, err := c.Release(ctx, h.ID); err != nil {
		a.Note("%s was not released, and ends when it is idle: %v", h.Name, err)
	}
}

// placeOnVolume lets relative paths lead to the volume of an access to files. Its home may be a temporary one.
func placeOnVolume(r api.Reservation, sides []side) {
	if r.Files == nil || r.Files.Directory == "" || strings.HasPrefix(r.Files.Directory, api.HomeMount+"/") {
		return
	}
	for i, s := range sides {
		if isRelative := !path.IsAbs(s.path) && !strings.HasPrefix(s.path, "~"); s.at != nil && isRelative {
			sides[i].path = r.Files.Directory + "/" + s.path
		}
	}
}

// findForCopy is findCluster, but outside a slot it opens homes that are a data volume. The opening stays for the next copy.
func findForCopy(ctx context.Context, a *app.App, t target, sides []side) (api.Reservation, error) {
	found, err := findCluster(ctx, a, t.cluster)
	r := found.Reservation
	placeOnVolume(r, sides)
	inGrace := r.State == api.StateEnding && len(r.Nodes) > 0 && r.Nodes[0].State == "ready"
	toFrontend := t.node == "" || t.node == api.FrontendName
	needsOpening := canOpen(r) && !inGrace && toFrontend
	if err != nil || !needsOpening {
		return r, err
	}
	for _, s := range sides {
		outsideHomes := path.IsAbs(s.path) && !strings.HasPrefix(path.Clean(s.path)+"/", api.HomeMount+"/")
		if s.at != nil && outsideHomes {
			return r, app.Conflict(r.Name+" is "+string(r.State)+": outside its slot it has only its homes, and not "+app.OneLine(s.path), "Name a path below /home")
		}
	}
	err = a.WithClient(ctx, func(c *client.Client) error {
		h, err := reachHomes(ctx, a, c, r, copyPatience)
		if r = h.Reservation; err == nil && h.opened && r.May.Release {
			a.Note("%[1]s ends when it is idle, or with: vcnctl release %[1]s", r.Name)
		}
		return err
	})
	return r, err
}
