package webui

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/copies"
)

// doneCookie tells the next page what a form has done. An address would say it again whenever it
// is opened.
const doneCookie = "__Host-vcn-done"

// done are the words for what a form has done.
var done = map[string]string{
	"added": "They are added. Hand out their links; all other links stay as they are.", "known": "Nobody is new. All links stay as they are.",
	"removed": "The person is removed.", "nobody": "This person is not in the course any more.", "changed": "The change is made.", "cancelled": "It is cancelled.", "date": "The date is booked.",
	"links": "The links are made.", "mailed": "The mails are on their way.", "replaced": "The new link is ready to hand out. The old one has ended.", "revoked": "The link is revoked.",
	"edited": "The person is corrected.", "readdressed": "The person is corrected, and has a new link. Hand it out: the old one has ended.",
	"corrected": "The list is applied. Whoever has another address has a new link, and the old one has ended. Hand out the new links.",
	"no-date":   "That date is no longer part of the course, or is booked again.",
	"programs":  "The programs have ended.", "job": "The job is cancelled.",

	"end": "The slot has a new end.", "workers": "The workers are being changed.", "resume": "The cluster is booked again.",
	"park": "The cluster is being parked.", "keep": "The cluster goes on.", "release": "The cluster is released.",
	"group": "The group is added.", "volumes": "The data volumes are being changed.",
	"leave": "The worker leaves.", "homes": "The homes are being changed.", "quit": "Your account is being removed. Its files stay.",
	"restart": "The node restarts.", "stop": "The node is being stopped.", "start": "The node starts.",
	"co-owners": "The co-owners are changed.",
	"renew":     "The frontend gets a new disk.",
	"patch":     "The restart has its new time.",
	"reinstall": "The worker gets a new disk when its jobs are done.", "time": "The booking has its new time.",
}

func (s *Server) clusterChangeRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /clusters/{id}/longest", s.page(s.clusterLongest))
	mux.HandleFunc("POST /clusters/{id}/end", s.clusterForm("end", changeEnd))
	mux.HandleFunc("POST /clusters/{id}/workers", s.clusterForm("workers", changeWorkers))
	mux.HandleFunc("POST /clusters/{id}/keep", s.clusterForm("keep", keepCluster))
	mux.HandleFunc("POST /clusters/{id}/patch", s.clusterForm("patch", movePatch))
	mux.HandleFunc("POST /clusters/{id}/homes", s.clusterForm("homes", changeHomes))
	mux.HandleFunc("POST /clusters/{id}/group", s.clusterForm("group", addGroup))
	mux.HandleFunc("POST /clusters/{id}/volumes", s.clusterForm("volumes", changeVolumes))
	mux.HandleFunc("POST /clusters/{id}/resume", s.clusterForm("resume", resumeCluster))
	mux.HandleFunc("POST /clusters/{id}/co-owners", s.clusterForm("co-owners", changeCourseCoOwners))
	mux.HandleFunc("POST /clusters/{id}/quit", s.clusterForm("quit", quitCluster))
	mux.HandleFunc("GET /clusters/{id}/settings", s.page(s.clusterSettings))
	mux.HandleFunc("POST /clusters/{id}/settings", s.page(s.clusterSettings))
	mux.HandleFunc("GET /clusters/{id}/sure", s.page(s.sure))
	mux.HandleFunc("POST /clusters/{id}/sure", s.page(s.doSure))
}

// clusterForm makes a handler of a form on a cluster's page. What the hosts refuse is shown at
// the form, with what was typed.
func (s *Server) clusterForm(name string, do func(context.Context, *visit, api.Reservation, url.Values) error) http.HandlerFunc {
	return s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		if err := r.ParseForm(); err != nil {
			return api.Invalid("the form cannot be read: "+err.Error(), nil)
		}
		var c api.Reservation
		err := client.Update(r.Context(), func(ctx context.Context) (err error) {
			if c, _, err = v.Reservation(ctx, r.PathValue("id"), 0, 0); err != nil {
				return err
			}
			return do(ctx, v, c, r.PostForm)
		})
		if c.ID == "" {
			return err
		} else if s.showPreview(w, r, v, err, "/clusters/"+c.ID) {
			return nil
		} else if err != nil {
			return s.showCluster(w, r, v, refusal{Form: name, Typed: r.PostForm, Problem: problemOf(err)})
		}
		leadBack(w, r, name, "/clusters/"+c.ID)
		return nil
	})
}

// leadBack leads to a page, which says once what was done.
func leadBack(w http.ResponseWriter, r *http.Request, what, path string) {
	http.SetCookie(w, &http.Cookie{Name: doneCookie, Value: what, Path: "/", MaxAge: 60, Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	http.Redirect(w, r, path, http.StatusSeeOther)
}

// takeDone returns what a form has just done.
func takeDone(w http.ResponseWriter, r *http.Request) string {
	c, err := r.Cookie(doneCookie)
	if err != nil {
		return ""
	}
	http.SetCookie(w, &http.Cookie{Name: doneCookie, Path: "/", MaxAge: -1, Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	return done[c.Value]
}

// WorkerFields returns what the form of the workers is filled with.
func (b clusterBody) WorkerFields() url.Values { return workerFields(b.Spec) }

func workerFields(spec api.Spec) url.Values {
	fields := url.Values{}
	for _, g := range spec.Workers {
		fields.Set("count-"+g.Name, strconv.Itoa(g.Count))
		fields.Set("upto-"+g.Name, strings.TrimPrefix(strconv.Itoa(g.UpTo), "0"))
	}
	return fields
}

// changeWorkers gives each group the number of workers that was typed.
func changeWorkers(ctx context.Context, v *visit, c api.Reservation, f url.Values) error {
	if err := keepUntouched(f, workerFields(c.Spec)); err != nil {
		return err
	}
	ch := api.Change{Workers: map[string]int{}, UpTo: map[string]int{}}
	var errs []api.FieldError
	read := func(group, text string, has int, into map[string]int) {
		n, err := strconv.Atoi(text)
		if err != nil || n < 0 || n > api.WorkersMax {
			errs = append(errs, api.FieldError{Field: group, Value: text, Want: fmt.Sprintf("a number from 0 to %d", api.WorkersMax)})
		} else if n != has {
			into[group] = n
		}
	}
	for _, g := range c.Spec.Workers {
		read(g.Name, strings.TrimSpace(f.Get("count-"+g.Name)), g.Count, ch.Workers)
		if f.Has("upto-" + g.Name) {
			read(g.Name, cmp.Or(strings.TrimSpace(f.Get("upto-"+g.Name)), "0"), g.UpTo, ch.UpTo)
		}
	}
	if len(errs) > 0 {
		return api.Invalid("", errs)
	}
	if len(ch.Workers)+len(ch.UpTo) == 0 {
		return &api.Problem{Status: http.StatusUnprocessableEntity, Detail: "These are the numbers that it has already."}
	}
	return changeDates(ctx, v, c, f, ch)
}

// canBeLeft reports whether a member gets the form that removes their own account. Those who may change the cluster
// do that on the page of its people. If all members have accounts, a removed one would come back.
func (b clusterBody) canBeLeft(v *visit) bool {
	if b.May.Change || b.Spec.AllMembers || b.Opens != "" {
		return false
	}
	return v.Acts(b.Project)
}

// quitCluster removes the visitor's own accounts.
func quitCluster(ctx context.Context, v *visit, c api.Reservation, f url.Values) error {
	var own []string
	for _, u := range c.Spec.Users {
		if u.Member != "" && u.Member == v.person().ID {
			own = append(own, u.Name)
		}
	}
	if len(own) == 0 {
		return api.Invalid("You have no account on this cluster.", nil)
	}
	return changeDates(ctx, v, c, f, api.Change{RemoveUsers: own})
}

func keepCluster(ctx context.Context, v *visit, c api.Reservation, _ url.Values) error {
	_, err := v.Keep(ctx, c.ID)
	return err
}

// resumeCluster brings a parked cluster back, at once or at the time that was typed.
func resumeCluster(ctx context.Context, v *visit, c api.Reservation, f url.Values) error {
	slot := api.Slot{Start: api.StartAsap, For: strings.TrimSpace(f.Get("for"))}
	if start := f.Get("start"); start != "" {
		slot.Start, slot.Zone = start, v.Zone.String()
	}
	if f.Has(previewField) {
		plan, err := v.PlanResume(ctx, c.ID, slot)
		if err != nil {
			return err
		}
		runs := api.FieldChange{Field: "slot", To: slotText(plan.Start, plan.End, v)}
		return &changePreview{ChangePlan: api.ChangePlan{Name: c.Name, Fields: []api.FieldChange{runs}, Cost: plan.Cost}}
	}
	_, err := v.Resume(ctx, c.ID, slot, f.Get("key"))
	return err
}

// parkAtFirst is how long the form proposes to keep the disks, unless the cluster is parked at its end anyway.
const parkAtFirst = 30 * daily

// sureBody asks before something that cannot be taken back.
type sureBody struct {
	Cluster api.Reservation
	Do      string
	Of      string // a node
	Title   string
	Lost    []string // what happens, a sentence each
	Button  string
	Command string
	Keep    string     // how long parked disks are kept; only for do=park
	Which   whichDates // only for do=release
	Purges  bool       // the homes stay, unless a box is ticked; only for do=release
	Problem *api.Problem
	Refused bool // the action would be refused whatever the form says, so the page has no form
}

// AsksForName reports whether the action was refused until somebody confirms a loss of data.
func (b sureBody) AsksForName() bool { return b.Problem != nil && b.Problem.Code == api.CodeDataLoss }

// canMend reports whether an answer in the form can lift the refusal: the cluster's name, or a shorter time for parking.
func (b sureBody) canMend() bool {
	isOfState := slices.Contains([]api.Code{api.CodeConflict, api.CodeForbidden, api.CodeNotFound}, b.Problem.Code) && b.Problem.Limit == ""
	return b.AsksForName() || b.Do == "park" && !isOfState
}

// allows reports whether some rights cover the action of a question.
func allows(may api.ClusterRights, do string) bool {
	switch do {
	case "release", "park":
		return may.Release
	case "leave":
		return may.Change
	}
	return may.Power
}

func (s *Server) sure(w http.ResponseWriter, r *http.Request, v *visit) error {
	c, _, err := v.Reservation(r.Context(), r.PathValue("id"), 0, 0)
	if err != nil {
		return err
	}
	q := r.URL.Query()
	if !allows(c.May, q.Get("do")) {
		return ownedCluster(c).refusal(v)
	}
	body, err := sureOf(r.Context(), c, v, q.Get("do"), q.Get("of"))
	if err != nil {
		return err
	}
	body.Problem = refusalOf(r.Context(), func(ctx context.Context) error { return body.act(ctx, v, nil) })
	if body.Refused = body.Problem != nil && !body.canMend(); body.Refused {
		return s.show(w, v, "cluster-sure", body.Title, "clusters", body)
	}
	if body.Do == "reinstall" {
		body.Lost = append(body.Lost, droppedByNewDisk(r.Context(), v, c, body.Of)...)
	}
	if body.Do == "release" {
		if body.Which, err = askWhichDates(r.Context(), v, c, nil); err != nil {
			return err
		}
	}
	return s.show(w, v, "cluster-sure", body.Title, "clusters", body)
}

// sureOf says what an action does to a cluster.
func sureOf(ctx context.Context, c api.Reservation, v *visit, do, of string) (sureBody, error) {
	b := sureBody{Cluster: c, Do: do, Of: of}
	isNode := slices.ContainsFunc(c.Nodes, func(n api.Node) bool { return n.Name == of })
	switch {
	case do == "release":
		keep, err := homesStay(ctx, v, c)
		if err != nil {
			return b, err
		}
		b.Title, b.Button, b.Lost, b.Purges = "Release "+c.Name+"?", "Release cluster", lostByRelease(c, v, keep), keep > 0
		b.Command = command("vcnctl", "release", c.Name)
	case do == "park":
		b.Title, b.Button, b.Keep = "Park "+c.Name+"?", "Park cluster", api.FormatDuration(cmp.Or(c.Spec.ParkFor(), parkAtFirst))
		b.Lost = []string{"Its nodes are stopped now. Whoever is logged in is cut off, and jobs that run are lost.",
			"Its disks are kept with all that is on them. Its cores and memory are given back: to resume it, there has to be room."}
		b.Command = command("vcnctl", "park", c.Name, "--for", b.Keep)
	case do == "leave" && isNode:
		b.Title, b.Button = "Remove "+of+" from "+c.Name+"?", "Remove the worker"
		b.Lost = []string{"It gets no new jobs, and leaves when those that run there are done. Its disk is deleted then."}
		b.Command = command("vcnctl", "shrink", c.Name, "--remove", of)
	case do == "reinstall" && of == api.FrontendName:
		b.Title, b.Button = "Renew the frontend of "+c.Name+"?", "Renew frontend"
		b.Lost = []string{"Whoever is logged in is cut off. Jobs on workers go on, and wait for their files until the frontend is back.",
			"It starts with a new disk of the latest image. What people installed or changed on the old one is not on it.",
			"If the site keeps deleted volumes, the old disk is listed among them as " + c.Name + "." + of + ", and can be taken back."}
		if slices.ContainsFunc(c.Nodes, api.Node.MissesHandover) {
			b.Lost = append(b.Lost, "It is not ready, so it loses the queue, the accounting and the kept paths. The homes and the host key stay.")
			b.Command = command("vcnctl", "node", do, c.Name, of, "--allow-data-loss", c.Name)
		} else {
			b.Lost = append(b.Lost, "The homes, the queue, the accounting and the host key stay.")
			b.Command = command("vcnctl", "node", do, c.Name, of)
		}
	case do == "reinstall" && isNode:
		b.Title, b.Button = "Reinstall "+of+" of "+c.Name+"?", "Reinstall "+of
		b.Lost = []string{"It gets no new jobs. When those that run there are done, its disk is deleted, and it starts with a new one.", "The homes stay.",
			"The old disk of a login node, or of a worker with kept disks, can be taken back like a deleted volume."}
		b.Command = command("vcnctl", "node", do, c.Name, of)
	case do == api.PowerStart && isNode:
		b.Title, b.Button = "Start "+of+" of "+c.Name+"?", "Start "+of
		b.Lost = []string{"It starts with its disk as it is."}
		b.Command = command("vcnctl", "node", do, c.Name, of)
	case (do == api.PowerRestart || do == api.PowerStop) && isNode:
		verb := strings.ToUpper(do[:1]) + do[1:]
		b.Title, b.Button = verb+" "+of+" of "+c.Name+"?", verb+" "+of
		b.Lost = []string{"Jobs that run on " + of + " are lost. Its disk stays."}
		if of == api.FrontendName {
			b.Lost = []string{"Whoever is logged in is cut off. The cluster has no way in, no homes and no scheduler until the frontend is back. Its disk stays."}
		}
		if do == api.PowerStop {
			b.Lost = append(b.Lost, "It stays off until somebody starts it. Its cores and memory stay booked.")
		}
		b.Command = command("vcnctl", "node", do, c.Name, of)
	default:
		return b, &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: "there is no such action"}
	}
	return b, nil
}

// homesStay returns how long the homes of a cluster can be taken back after its release.
func homesStay(ctx context.Context, v *visit, c api.Reservation) (time.Duration, error) {
	if !copies.LeavesHomes(c) {
		return 0, nil
	}
	return copies.KeepDeleted(ctx, v.Client)
}

// lostByRelease says what ends with a release.
func lostByRelease(c api.Reservation, v *visit, keep time.Duration) []string {
	var out []string
	switch c.State {
	case api.StateWaitlisted:
		return []string{"It loses its place in the waitlist."}
	case api.StateBooked:
		out = []string{"It is booked for " + slotText(c.Start, c.End, v) + ". Others may take that time."}
	case api.StateReady, api.StateActive:
		out = []string{"Whoever is logged in is cut off, and jobs that run are lost."}
	}
	homes := c.Spec.HomeVolume()
	if hasDisks := c.State != api.StateBooked || c.ParkedUntil != nil; hasDisks && homes == "" {
		out = append(out, "The disks of its nodes are deleted with all that is on them, also the homes.")
	} else if hasDisks {
		out = append(out, "The disks of its nodes are deleted with all that is on them.")
	}
	for _, m := range c.Spec.Mounts() {
		if m.Name == homes {
			out = append(out, "The homes stay, on the data volume "+m.Name+".")
		} else {
			out = append(out, "The data volume "+m.Name+" stays.")
		}
	}
	if c.Series != "" && c.State == api.StateBooked && c.ParkedUntil == nil {
		return out // the course's page may restore it
	}
	return append(out, lastWord(keep))
}

// releaseDates releases a cluster, and the dates that follow it if it is asked to. It begins with the last,
// so that the question can be asked again after a failure.
func releaseDates(ctx context.Context, v *visit, c api.Reservation, following, purge bool) error {
	release := v.Release
	if purge {
		release = v.ReleaseAndPurge
	}
	if following && c.Series != "" {
		course, err := v.Course(ctx, c.ID)
		if err != nil {
			return err
		}
		for _, d := range slices.Backward(course.Dates) {
			if d.Left() && d.ID != c.ID && !d.Start.Before(c.Start) {
				if _, err := release(ctx, d.ID); err != nil {
					return err
				}
			}
		}
	}
	_, err := release(ctx, c.ID)
	return err
}

// act does the action of a question, with the answers in its form.
func (b sureBody) act(ctx context.Context, v *visit, form url.Values) (err error) {
	id, lossOf := b.Cluster.ID, strings.TrimSpace(form.Get(dataLossField))
	switch b.Do {
	case "release":
		err = releaseDates(ctx, v, b.Cluster, form.Get(datesField) == datesFollowing, form.Get("purge") != "")
	case "park":
		_, err = v.Park(ctx, id, api.ParkRequest{For: b.Keep})
	case "reinstall":
		_, err = v.Reinstall(ctx, id, api.ReinstallRequest{Nodes: []string{b.Of}, AllowDataLoss: lossOf}, "")
	case "leave":
		_, err = v.Change(ctx, id, api.Change{Remove: []string{b.Of}}, lossOf)
	default:
		_, err = v.Power(ctx, id, api.PowerRequest{Action: b.Do, Nodes: []string{b.Of}}, "")
	}
	return err
}

// doSure does what somebody is sure of.
func (s *Server) doSure(w http.ResponseWriter, r *http.Request, v *visit) error {
	ctx, do, of := r.Context(), r.PostFormValue("do"), r.PostFormValue("of")
	c, _, err := v.Reservation(ctx, r.PathValue("id"), 0, 0)
	if err != nil {
		return err
	}
	body, err := sureOf(ctx, c, v, do, of)
	if err != nil {
		return err
	}
	if do == "park" {
		body.Keep = strings.TrimSpace(r.PostFormValue("for"))
	}
	if err := body.act(ctx, v, r.PostForm); err != nil {
		if body.Problem = problemOf(err); do == "release" {
			body.Which, _ = askWhichDates(ctx, v, c, r.PostForm) // the refusal says enough if this fails, too
		}
		s.render(w, body.Problem.Status, "cluster-sure", view{Title: body.Title, Section: "clusters", Who: v, Zone: v.Zone, Body: body})
		return nil
	}
	if do == "reinstall" && of == api.FrontendName {
		do = "renew"
	}
	leadBack(w, r, do, "/clusters/"+c.ID)
	return nil
}
