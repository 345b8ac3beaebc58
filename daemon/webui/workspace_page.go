package webui

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"golang.org/x/crypto/ssh"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

// datesShownMax is how many dates a person's page lists before it folds the others.
const datesShownMax = 5

// filesWarning is how long before their files are out of reach people are asked to download them.
const filesWarning = 14 * daily

// workspaceBody is a person's own page.
type workspaceBody struct {
	*workspaceVisit
	Tiles  tiles
	Left   time.Duration      // of the date that can be used
	Passed int                // per cent of that date
	Next   *api.WorkspaceDate // the date that starts, or else the first, while none can be used
	// Soon and Later are the dates that the page lists, and those that it folds.
	Soon, Later []api.WorkspaceDate
	// BehindNAT says that plain ssh cannot reach the present or the next date.
	BehindNAT bool
	// Reach is the first date whose address is known. Login and Fingerprint are of that date.
	Reach              *api.WorkspaceDate
	Login, Fingerprint string
	Form               keyForm
	KeysOpen           bool
	Refused            *api.Problem // why the course was not opened
	LastDays           bool         // the files will soon be out of reach
}

func (s *Server) workspaceRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /workspaces", s.page(s.workspaces))
	s.workspacePage(mux, "GET ", func(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
		if v.Files != nil {
			http.Redirect(w, r, "/clusters/"+v.Course, http.StatusSeeOther)
			return nil
		}
		b := s.workspaceBody(v)
		b.KeysOpen = r.URL.Query().Has("keys")
		return s.showIn(w, v, http.StatusOK, "workspace", v.Heading(), b)
	})
	s.workspacePage(mux, "GET /now", func(w http.ResponseWriter, _ *http.Request, v *workspaceVisit) error {
		s.write(w, http.StatusOK, "workspace", "live", view{Who: v.Who, Zone: v.Zone, Now: s.cfg.Now(), Body: s.workspaceBody(v)})
		return nil
	})
	s.workspacePage(mux, "POST /keys", s.changeKeys)
	s.workspacePage(mux, "POST /open", s.openWorkspace)
}

// openWorkspace opens the course. A lack of room or of hours is no failure, and is told on the page itself.
func (s *Server) openWorkspace(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	opened, err := v.API.OpenWorkspace(r.Context(), v.ID)
	if err == nil && opened.ID != v.ID { // a cluster that is no course gives access to files
		http.Redirect(w, r, pathWorkspace+opened.ID, http.StatusSeeOther)
	} else if err == nil {
		http.Redirect(w, r, v.Base, http.StatusSeeOther)
	} else if p := problemOf(err); p.Status == http.StatusConflict {
		b := s.workspaceBody(v)
		b.Refused = p
		return s.showIn(w, v, p.Status, "workspace", v.Heading(), b)
	}
	return err
}

// workspaces lists the accounts of a person who has logged in.
func (s *Server) workspaces(w http.ResponseWriter, r *http.Request, v *visit) error {
	own, err := v.Workspaces(r.Context())
	if err != nil {
		return err
	}
	return s.show(w, v, "workspaces", "My accounts", "workspaces", own)
}

// leadToWorkspaces leads a person without a role to their only account, or to the list of their accounts.
// It reports whether they have any.
func leadToWorkspaces(w http.ResponseWriter, r *http.Request, v *visit) bool {
	own, err := v.Workspaces(r.Context())
	switch {
	case err != nil || len(own) == 0:
		return false
	case len(own) == 1:
		http.Redirect(w, r, pathWorkspace+own[0].ID, http.StatusSeeOther)
	default:
		http.Redirect(w, r, "/workspaces", http.StatusSeeOther)
	}
	return true
}

func (s *Server) workspaceBody(v *workspaceVisit) workspaceBody {
	b, now := workspaceBody{workspaceVisit: v}, s.cfg.Now()
	dates := slices.DeleteFunc(slices.Clone(v.Dates), func(d api.WorkspaceDate) bool { return d.Opening })
	shown := min(len(dates), datesShownMax)
	b.Soon, b.Later, b.LastDays = dates[:shown], dates[shown:], v.Until.Sub(now) < filesWarning || len(dates) == 0
	if d := v.Date; d != nil {
		b.Tiles, b.Left = tiles{Base: v.Base, Date: d.Reservation, Apps: d.Apps, Jobs: d.Jobs}, d.End.Sub(now)
		b.Passed = int(100 * min(max(now.Sub(d.Start).Seconds()/d.End.Sub(d.Start).Seconds(), 0), 1))
		b.Reach = d
	} else if len(v.Dates) > 0 {
		starts := slices.IndexFunc(v.Dates, func(d api.WorkspaceDate) bool { return d.State == api.StateProvisioning })
		b.Next = &v.Dates[max(starts, 0)]
		if b.Next.Address != "" {
			b.Reach = b.Next
		}
	}
	if b.BehindNAT = len(v.Dates) > 0 && cmp.Or(b.Reach, b.Next).BehindNAT; b.BehindNAT {
		b.Reach = nil
	}
	if d := b.Reach; d != nil {
		b.Login = command("ssh", v.Account+"@"+cmp.Or(d.DNSName, d.Address))
		if key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(d.HostKey)); err == nil {
			b.Fingerprint = ssh.FingerprintSHA256(key)
		}
	}
	return b
}

// changeKeys adds the keys of a form, or removes the key that it names.
func (s *Server) changeKeys(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	form, added, err := readKeyForm(r)
	if remove := r.PostFormValue("remove"); err == nil || remove != "" {
		err = client.Update(r.Context(), func(ctx context.Context) error {
			now, err := v.API.Workspace(ctx, v.ID)
			if err != nil {
				return err
			}
			keys := slices.DeleteFunc(now.Keys, func(k string) bool { return k == remove })
			for _, k := range added {
				if !slices.Contains(keys, k) {
					keys = append(keys, k)
				}
			}
			_, err = v.API.SetWorkspaceKeys(ctx, v.ID, api.KeyRequest{Keys: keys})
			return err
		})
	}
	if lacksLogin(err) {
		return err
	}
	if err != nil {
		b := s.workspaceBody(v)
		form.Problem = problemOf(err)
		b.Form, b.KeysOpen = form, true
		return s.showIn(w, v, form.Problem.Status, "workspace", v.Heading(), b)
	}
	http.Redirect(w, r, v.Base+"?keys#ssh", http.StatusSeeOther)
	return nil
}

// dateLine is a date as the page lists it.
type dateLine struct {
	api.WorkspaceDate
	Day, Hours string
	Here       bool // the page's buttons lead there
}

// Line returns a date in the visitor's zone.
func (b workspaceBody) Line(d api.WorkspaceDate, now time.Time) dateLine {
	start, end := d.Start.In(b.Zone), d.End.In(b.Zone)
	line := dateLine{WorkspaceDate: d, Day: start.Format("Monday, 2 January"), Here: b.Date != nil && b.Date.Reservation == d.Reservation,
		Hours: start.Format("15:04") + " to " + wording.Clock(end, b.Zone, start)}
	if start.Year() != now.In(b.Zone).Year() {
		line.Day += start.Format(" 2006")
	}
	if d.State == api.StateWaitlisted || d.State == api.StateParked {
		line.Day, line.Hours = d.Name, stateWord(d.State)
	}
	return line
}
