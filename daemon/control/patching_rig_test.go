package control_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	patchKernel = "linux-image-cloud-amd64"
	// patchDay stands for a day, since all times scale with the policy, and each real day costs a test 0.2 seconds.
	patchDay    = 3 * time.Hour
	patchNotice = 14 * patchDay / 4
	realDay     = 24 * time.Hour
)

// patchSite is a site with a mirror, whose hosts report as real ones would: of builds, jobs, drains and inventories.
// Nodes are named CLUSTER/NODE.
type patchSite struct {
	*controltest.Rig
	t    *testing.T
	mail *mailbox
	ids  map[string]string // of clusters, by name

	mu     sync.Mutex
	mirror map[string]string
	images map[string]map[string]string // by digest

	jobLength time.Duration                              // of the jobs that always wait; 0: none does
	jobs      map[string]time.Time                       // their ends, by node
	says      map[string]model.Inventory                 // by disk
	mute      map[string]bool                            // disks whose nodes do not answer
	badKernel string                                     // does not boot
	broken    func(*model.Reservation, *model.Node) bool // does not boot
	packFails bool                                       // frontends cannot hand over
	disks     map[string]string                          // by node
	renewals  map[string][]time.Time                     // by node
	leastWork int                                        // the fewest workers of lab that were ready at a time
	inPlace   bool                                       // nodes with logins install all but kernels
}

// yearLong returns a cluster of a year whose owner wants mail.
func yearLong(name string, workers int) api.Spec {
	spec := wantsMail(name)
	spec.Slot.For, spec.Slot.Zone, spec.Workers[0].Count = "300d", "Asia/Tokyo", workers
	return spec
}

// patched runs a test on clusters that run under a policy of 14 patchDays.
func patched(t *testing.T, specs []api.Spec, test func(*testing.T, *patchSite)) {
	unpatched(t, specs, func(t *testing.T, s *patchSite) {
		s.policy(14 * patchDay)
		s.pass(time.Minute)
		test(t, s)
	})
}

func unpatched(t *testing.T, specs []api.Spec, test func(*testing.T, *patchSite)) {
	t.Parallel()
	s := &patchSite{mail: newMailbox(), ids: map[string]string{}, mirror: map[string]string{patchKernel: "1", "openssh-server": "1"},
		images: map[string]map[string]string{}, jobs: map[string]time.Time{}, says: map[string]model.Inventory{}, mute: map[string]bool{},
		disks: map[string]string{}, renewals: map[string][]time.Time{}, broken: func(*model.Reservation, *model.Node) bool { return false }}
	lead(t, controltest.Options{Notifier: s.mail, ImagePackages: s.list}, func(t *testing.T, r *controltest.Rig) {
		s.Rig, s.t = r, t
		for _, spec := range specs {
			s.ids[spec.Name] = reserve(t, r, spec).ID
		}
		s.pass(10 * time.Minute)
		s.leastWork = model.NodesMax
		test(t, s)
		if err := fsm.CheckInvariants(r.FSM.View()); err != nil {
			t.Error(err)
		}
	})
}

func (s *patchSite) list(_ context.Context, digest string, _ []string) (api.ImagePackages, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return api.ImagePackages{Digest: digest, Packages: s.images[digest]}, nil
}

func (s *patchSite) policy(within time.Duration) {
	p := s.Control.Policy()
	p.PatchWithin = api.FormatDuration(within)
	if err := s.Control.SetPolicy(s.t.Context(), caller.Caller{Name: "op"}, p); err != nil {
		s.t.Fatal(err)
	}
}

// publish gives the mirror a version of some packages.
func (s *patchSite) publish(version string, packages ...string) {
	for _, name := range packages {
		s.mirror[name] = version
	}
}

func (s *patchSite) cluster(name string) *model.Reservation { return new(get(s.t, s.Rig, s.ids[name])) }

func (s *patchSite) node(name string) *model.Node {
	cluster, node, _ := strings.Cut(name, "/")
	r := s.cluster(cluster)
	i := slices.IndexFunc(r.Nodes, func(n model.Node) bool { return n.Name == node })
	if i < 0 {
		s.t.Fatalf("there is no node %s", name)
	}
	return &r.Nodes[i]
}

// version returns that of a package in the image of a node's disk.
func (s *patchSite) version(n *model.Node, name string) string {
	disk, _ := s.FSM.View().Volume(n.Volume)
	return s.images[disk.ImageDigest][name]
}

// add has somebody install a package on a node.
func (s *patchSite) add(node, name string) {
	said := s.says[s.node(node).Volume]
	said.Additions = append(said.Additions, api.Addition{Kind: api.AdditionPackage, Name: name, Version: "1"})
	s.says[s.node(node).Volume] = said
}

// pass lets time pass. Hosts report each few seconds while something happens, and otherwise seldom.
func (s *patchSite) pass(d time.Duration) { s.passUntil(d, func() bool { return false }) }

func (s *patchSite) passUntil(limit time.Duration, done func() bool) bool {
	end := time.Now().Add(limit)
	for quick := 4; time.Now().Before(end) && !done(); quick-- {
		for quiet := time.Duration(0); quiet < time.Hour && time.Now().Before(end); {
			index, step := s.FSM.View().Index(), min(time.Minute, time.Until(end))
			if quick > 0 {
				step = min(step, 15*time.Second)
			}
			time.Sleep(step)
			synctest.Wait()
			if quiet += step; s.FSM.View().Index() != index {
				quick = 4
			}
			if quick > 0 {
				break
			}
		}
		if s.report() {
			quick = 4
		}
	}
	synctest.Wait()
	return done()
}

// await lets time pass until something holds.
func (s *patchSite) await(what string, limit time.Duration, done func() bool) {
	s.t.Helper()
	if !s.passUntil(limit, done) {
		s.t.Fatalf("%s: not within %s; lab has %+v", what, limit, s.cluster("lab").Patching)
	}
}

// report lets jobs end and begin, and all hosts report. It returns true if a cluster or a job has changed.
func (s *patchSite) report() (changed bool) {
	before := s.FSM.View()
	changed = s.schedule(before)
	for _, h := range before.Hosts() {
		synctest.Wait() // or the leader could change the assignment before the rig reads it
		work := s.FSM.View().AssignmentFor(h.ID)
		s.ReportObjects(h.ID, func(o *model.Object) { s.describe(&work, o) })
	}
	for r := range s.FSM.View().EachReservation() {
		old, _ := before.Reservation(r.ID)
		changed = changed || old.Modified != r.Modified
		s.watchNodes(r)
	}
	return changed
}

func (s *patchSite) schedule(v *fsm.View) (changed bool) {
	count := len(s.jobs)
	maps.DeleteFunc(s.jobs, func(_ string, end time.Time) bool { return !end.After(time.Now()) })
	changed = len(s.jobs) < count
	for r := range v.EachReservation() {
		drains := v.AssignmentFor(r.Nodes[0].Host).Clusters[r.ID].Drain
		for _, n := range r.Nodes[1:] {
			name := r.Name + "/" + n.Name
			drained := slices.ContainsFunc(drains, func(d model.DrainWork) bool { return d.Node == n.Name })
			takes := n.State == model.NodeReady && n.Appliance == api.DefaultWorkerAppliance && !drained
			if takes && s.jobLength > 0 && s.jobs[name].IsZero() {
				s.jobs[name], changed = time.Now().Add(s.jobLength), true
			}
		}
	}
	return changed
}

func (s *patchSite) describe(work *model.Assignment, o *model.Object) {
	r, _ := s.FSM.View().Reservation(o.Reservation)
	name := r.Name + "/" + o.Node
	switch {
	case o.Kind == model.KindImage:
		s.build(work, o)
	case o.Kind == model.KindVolume:
		disk, isDisk := s.FSM.View().Volume(o.ID)
		if img, _ := s.FSM.View().Image(disk.Recipe); isDisk && img.Digest == "" {
			o.State = model.ObjWaiting
		}
	case o.Kind == model.KindDrain && o.Node == api.FrontendName && s.packFails:
		o.State, o.Message = model.ObjFailed, "no room"
	case o.Kind == model.KindDrain && !s.jobs[name].IsZero():
		o.State = model.ObjWorking
	case o.Kind == model.KindNode && o.State == model.ObjReady:
		s.describeNode(work, &r, s.node(name), o)
	}
}

func (s *patchSite) build(work *model.Assignment, o *model.Object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range work.Images {
		switch {
		case w.Recipe != o.ID || s.images[o.Digest] != nil:
		case w.Unless.Digest != "" && maps.Equal(s.images[w.Unless.Digest], s.mirror):
			*o = model.Object{Kind: o.Kind, ID: o.ID, State: model.ObjWorking, Unchanged: true}
		default:
			s.images[o.Digest] = maps.Clone(s.mirror)
		}
	}
}

func (s *patchSite) describeNode(work *model.Assignment, r *model.Reservation, n *model.Node, o *model.Object) {
	hasBadKernel := s.badKernel != "" && s.version(n, patchKernel) == s.badKernel
	if hasBadKernel || s.broken(r, n) {
		o.State = model.ObjBooting
		return
	}
	o.Inventory = model.InventoryReport{} // the rig would answer for a mute node
	said := s.says[n.Volume]
	if s.inPlace && n.HasLogins() {
		said.Versions = map[string]string{"openssh-server": s.mirror["openssh-server"]}
	}
	for _, w := range work.Nodes {
		if w.Reservation == r.ID && w.Node == n.Name && !s.mute[n.Volume] {
			o.Inventory = said.Report(w.Inventory.Asked)
		}
	}
	if n.Role != api.RoleFrontend {
		return
	}
	for _, worker := range r.Nodes {
		if end := s.jobs[r.Name+"/"+worker.Name]; !end.IsZero() {
			o.Workers += fmt.Sprintln("until", end.Unix(), worker.Name)
			o.Queue += fmt.Sprintln("busy", worker.Name)
		}
	}
	if r.Spec.Elastic() && s.jobLength > 0 {
		o.Queue += fmt.Sprintln("jobs 99 1 0 0 0", int(s.jobLength.Seconds()))
	}
}

// watchNodes notes new disks, and fails the test if a job has lost its worker.
func (s *patchSite) watchNodes(r *model.Reservation) {
	ready := 0
	for _, n := range r.Nodes {
		name := r.Name + "/" + n.Name
		renewed := s.disks[name] != "" && s.disks[name] != n.Volume
		if s.disks[name] = n.Volume; renewed {
			s.renewals[name] = append(s.renewals[name], time.Now())
		}
		if stops := renewed || n.Power.Off || n.LeftIndex != 0; stops && !s.jobs[name].IsZero() {
			s.t.Fatalf("%s stops under its job", name)
		}
		if runs := n.State == model.NodeReady || n.State == model.NodeDraining; runs && n.Role == api.RoleWorker {
			ready++
		}
	}
	if r.Name == "lab" {
		s.leastWork = min(s.leastWork, ready)
	}
}

// mails returns the texts of the mails of a kind to an address.
func (s *patchSite) mails(to, kind string) (texts []string) {
	s.mail.mu.Lock()
	defer s.mail.mu.Unlock()
	for _, m := range s.mail.got {
		if m.Kind == "reservation.patch."+kind && strings.HasPrefix(m.Mail, to) {
			texts = append(texts, m.Text)
		}
	}
	return texts
}

// wantMails checks the number of the owner's mails of a kind, and the words of the last one.
func (s *patchSite) wantMails(kind string, count int, words ...string) {
	s.t.Helper()
	s.pass(time.Minute)
	got := s.mails("alice", kind)
	if len(got) != count {
		s.t.Fatalf("the owner has %d mails of the kind %s, want %d: %q", len(got), kind, count, got)
	}
	for _, word := range words {
		if !strings.Contains(got[count-1], word) {
			s.t.Errorf("the mail lacks %q: %s", word, got[count-1])
		}
	}
}

// wantVersion checks that all nodes of a cluster are ready, with a version of a package.
func (s *patchSite) wantVersion(cluster, name, version string) {
	s.t.Helper()
	for _, n := range s.cluster(cluster).Nodes {
		if got := s.version(&n, name); got != version || n.State != model.NodeReady {
			s.t.Errorf("%s is %s, with %s %s; want %s", n.Name, n.State, name, got, version)
		}
	}
}

// announced waits for the announcement of a restart of lab, and returns its time.
func (s *patchSite) announced() time.Time {
	s.t.Helper()
	s.await("an announcement", 2*realDay, func() bool { return s.cluster("lab").Patching.Restart.Announced() })
	return s.cluster("lab").Patching.Restart.At
}

// wantRestartAt waits until the frontend of lab has its new disk, which must be within minutes after a time.
func (s *patchSite) wantRestartAt(at time.Time) {
	s.t.Helper()
	s.pass(time.Until(at) + 15*time.Minute)
	if got := s.renewals["lab/frontend"]; len(got) != 1 || got[0].Before(at) {
		s.t.Fatalf("the frontend got new disks at %v, want one at %s; lab has %+v", got, at, s.cluster("lab").Patching)
	}
}

func (s *patchSite) move(at string) error {
	_, err := s.Control.MovePatch(s.t.Context(), caller.Caller{Name: "alice"}, s.ids["lab"], api.PatchMoveRequest{At: at})
	return err
}
