package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/warning"
	"vcn/daemon/doctor"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/limit"
)

type doctorRoutes group[doctorControl]

type doctorControl interface {
	entryChecker
	AllowRemovals(ctx context.Context, who caller.Caller) error
	CA() api.CA
	MissingBackups(ctx context.Context) (volumes []string, err error)
	Now() time.Time
	PruneFailure() error
	doctor.RecordsMeter
	FollowsExtraFor(r *model.Reservation) bool
	// Health says why what it does cannot go well on this host; nil for nothing.
	Health() error
}

const (
	// commitTimeMax is how long a change may take before its sender is told that it was not confirmed.
	commitTimeMax = 10 * time.Second
	// snapshotAgeMax is how old the newest copy of the state may be when something has
	// changed since.
	snapshotAgeMax = 2 * time.Hour
	snapshotsMin   = 2 // hosts, where there are as many
)

type findingsQuery struct {
	Passive bool `query:"passive" doc:"write no trial entry to the log; for callers that poll. A log that cannot commit is then found only when changes wait"`
	Advice  bool `query:"advice" doc:"answer with advice instead: what an operator may want to change although nothing is wrong"`
}

type statusQuery struct {
	Health bool `query:"health" doc:"also say whether the site is healthy. That may read the repository of backups, and take some seconds"`
}

func (s doctorRoutes) registerDoctor() {
	add(s, operation("getFindings", http.MethodGet, api.PathDoctor, "What is not as it should be, each with its remedy", "", 200, caller.ReadHosts),
		func(ctx context.Context, in *findingsQuery) (*listOf[api.Finding], error) {
			index := s.cfg.State.View().Index()
			if in.Advice {
				return listAt(index, s.advice(s.cfg.State.View())), nil
			}
			return listAt(index, s.findings(ctx, !in.Passive && s.stalled(ctx))), nil
		})
	add(s, repeats(always, operation("fixFindings", http.MethodPost, api.PathDoctor+"/fix", "Do what can be done about the findings that say so",
		"In a recovery, the restored state is merged with what the hosts know, without the hosts that are down; the status shows when that is done. "+
			"Otherwise hosts remove the disks of nodes that they keep and no reservation names. Data volumes and homes stay. It answers with the findings that it is about.", 202, caller.ManageHosts)), s.fix)
	add(s, operation("getStatus", http.MethodGet, api.PathStatus, "The cluster of hosts at a glance", "", 200, caller.ReadSite),
		func(ctx context.Context, in *statusQuery) (*oneOf[api.Status], error) {
			found := s.checkUp(false)
			st := s.status(found)
			if in.Health {
				st.Healthy = new(s.isHealthy(ctx, found))
			}
			st.Recovery = s.recoveryFor(callerOf(ctx))
			return &oneOf[api.Status]{at(st.Index), st}, nil
		})
}

func (s doctorRoutes) fix(ctx context.Context, _ *nothing) (*listOf[api.Finding], error) {
	found := slices.DeleteFunc(s.findings(ctx, false), func(f api.Finding) bool { return !f.Fixable })
	if len(found) > 0 {
		if err := s.control.AllowRemovals(ctx, callerOf(ctx)); err != nil {
			return nil, err
		}
	}
	return listAt(s.cfg.State.View().Index(), found), nil
}

// checkup is one examination of the site. The status and the findings both follow from it.
type checkup struct {
	v      *fsm.View
	report doctor.Report
	plain  api.Status // without the doctor's part
}

// checkUp examines the present state. stalled says that a trial entry has just failed to commit.
func (s doctorRoutes) checkUp(stalled bool) checkup {
	v := s.cfg.State.View()
	return checkup{v, s.examine(v, stalled), s.plainStatus(v)}
}

// findings returns all that is wrong. stalled says that a trial entry has just failed to commit.
func (s doctorRoutes) findings(ctx context.Context, stalled bool) []api.Finding {
	c := s.checkUp(stalled)
	return withManual(append(s.localFindings(c), s.remoteFindings(ctx, c.v)...))
}

// isHealthy reports whether there is no finding. It asks other machines only if this host knows of none, so the status
// stays quick while they are down.
func (s doctorRoutes) isHealthy(ctx context.Context, c checkup) bool {
	return len(s.localFindings(c)) == 0 && len(s.remoteFindings(ctx, c.v)) == 0
}

// localFindings returns the findings that follow from what this host knows. They do not depend on the caller.
//
// Findings of the kind mail:
//   - "the site cannot send mail": The leader has no `notify.mailCommand`, so owners are not warned before their
//     clusters and volumes are deleted.
//
// Findings of the kind warning:
//   - Each warning of `vcnctl status` is also a finding.
func (s doctorRoutes) localFindings(c checkup) []api.Finding {
	v, out := c.v, c.report.Findings
	for _, w := range c.plain.AllWarnings() {
		out = append(out, api.Finding{Kind: api.FindingWarning, Problem: w.Message, ProblemParts: w.Parts})
	}
	if f, found := siteTokenFinding(v, time.Now()); found {
		out = append(out, f)
	}
	if s.cfg.Lacks.Mail {
		out = append(out, api.Finding{Kind: api.FindingMail, Problem: doctor.MailProblem}.
			WithRemedy("set %s and %s in vcnd.yaml on every host, and restart vcnd", api.Verbatim("notify.mailCommand"), api.Verbatim("notify.mailFrom")))
	}
	_, leftOut := s.catalogue(s.control)
	projects := slices.Clone(v.LedgerProjects())
	for _, p := range v.Projects() {
		projects = append(projects, p.Name)
	}
	slices.Sort(projects)
	return slices.Concat(out, leftOut, doctor.KeyFile(v, s.control.CA()), s.cfg.Snapshots.backupFindings(), doctor.Records(slices.Compact(projects), s.control))
}

// remoteFindings returns the findings for which the repository of backups and other hosts must be asked.
func (s doctorRoutes) remoteFindings(ctx context.Context, v *fsm.View) []api.Finding {
	defer limit.Yield(ctx)()
	return append(s.repositoryFindings(ctx, v), s.snapshotFindings(ctx, v)...)
}

// advice returns what an operator may want to change although nothing is wrong.
func (s doctorRoutes) advice(v *fsm.View) []api.Finding {
	lacks := s.cfg.Lacks
	lacks.Mail = false // that is a fault, and among the findings
	lacks.Backups = lacks.Backups && !doctor.HasRepository(v.Machines())
	return append(lacks.Advice(), withManual(doctor.Advise(v, s.control.FollowsExtraFor))...)
}

func withManual(found []api.Finding) []api.Finding {
	for i := range found {
		found[i].Manual = "docs/reference/doctor.md#" + found[i].Kind
	}
	return found
}

func (s doctorRoutes) repositoryFindings(ctx context.Context, v *fsm.View) []api.Finding {
	ctx, cancel := context.WithTimeout(ctx, commitTimeMax)
	defer cancel()
	missing, err := s.control.MissingBackups(ctx)
	return append(doctor.Repository(v, missing, err), doctor.Prune(s.control.PruneFailure())...)
}

// stalled reports whether this host leads and cannot commit an empty entry in time. An idle log does not show
// whether the voters can write.
func (s doctorRoutes) stalled(ctx context.Context) bool {
	defer limit.Yield(ctx)()
	if !s.cfg.Cluster.IsLeader() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, commitTimeMax)
	defer cancel()
	return s.cfg.Cluster.Barrier(ctx) != nil && errors.Is(ctx.Err(), context.DeadlineExceeded)
}

// examine gives the doctor what this host knows.
func (s doctorRoutes) examine(v *fsm.View, stalled bool) doctor.Report {
	in := doctor.Sight{View: v, Now: s.control.Now(), Version: s.cfg.Version, Leader: s.leader(), Leads: s.cfg.Cluster.IsLeader(),
		Stalled: stalled, ClockFault: s.control.Health(), Members: s.examined()}
	if in.Leads && s.cfg.Silence != nil {
		for _, h := range v.Machines() {
			m := in.Members[h.ID]
			m.Silent = s.cfg.Silence(&h)
			in.Members[h.ID] = m
		}
	}
	if c := s.cfg.Checker; c != nil {
		in.Checks, in.NetworkFaults = c.Checks(), c.NetworkFaults()
	}
	return doctor.Examine(in)
}

// leader returns the id of the host that leads, or "".
func (s doctorRoutes) leader() string {
	if s.cfg.Cluster.IsLeader() {
		return s.cfg.HostID
	}
	if id, _, ok := s.cfg.Cluster.Leader(); ok {
		return id
	}
	return ""
}

// examined returns the hosts as gossip sees them, in the doctor's words.
func (s doctorRoutes) examined() map[string]doctor.Member {
	out := map[string]doctor.Member{}
	for _, m := range s.cfg.Cluster.Members() {
		out[m.HostID] = doctor.Member{Away: m.Status != model.HostAlive, Blind: m.Blind, Votes: present.Votes(m.Raft), Reads: m.Reads, Version: m.Program.Version,
			ClockAhead: m.ClockAhead, Vitals: m.Vitals}
	}
	return out
}

// serveHealth says whether this host can serve: it can write, it knows a leader, it follows that leader and
// reports to it, and nothing else is wrong with it.
func (s doctorRoutes) serveHealth(w http.ResponseWriter, _ *http.Request) {
	leader := s.leader()
	faults, warnings := doctor.Health(s.cfg.HostID, leader, s.examined())
	for _, check := range []func() error{s.control.Health, s.cfg.Health} {
		if check == nil {
			continue
		}
		if err := check(); err != nil {
			faults = append(faults, err.Error())
		}
	}
	switch {
	case len(faults) > 0:
		writeProblem(w, newProblem(http.StatusServiceUnavailable, api.CodeInternal, strings.Join(faults, ". "), ""))
		return
	case leader == "":
		writeProblem(w, noLeader("no host leads now"))
		return
	case s.cfg.Warnings != nil:
		warnings = append(warnings, s.cfg.Warnings()...)
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	fmt.Fprintln(w, "ok")
	for _, text := range warnings {
		fmt.Fprintln(w, "warning:", text)
	}
}

// snapshotFindings finds snapshots of the control state that are too few, too old or not sealed.
//
// Findings of the kind snapshot:
//   - "hosts have a copy of the control state": Fewer than two hosts have a snapshot that is current or younger than
//     two hours. A site with one Raft peer must seal its snapshots to get a second copy.
//   - "it is not known whether hosts have copies": The snapshots on the hosts could not be listed.
func (s doctorRoutes) snapshotFindings(ctx context.Context, v *fsm.View) []api.Finding {
	remedy := api.Textf("%s makes one now; the log of the host that leads says why hosts have none", api.Verbatim("vcnctl snapshot save FILE"))
	bad := func(format string, a ...any) []api.Finding {
		return []api.Finding{api.Finding{Kind: api.FindingSnapshot, Problem: fmt.Sprintf(format, a...)}.WithRemedy("%s", remedy)}
	}
	m, _ := v.Meta()
	if v.InRecovery() || v.Clock().Sub(m.Created) < snapshotAgeMax {
		return nil
	}
	list, err := s.cfg.Snapshots.List(ctx)
	if err != nil {
		return bad("it is not known whether hosts have copies of the control state: %v", err)
	}
	peers := s.raftPeerNames(v)
	out := sealFindings(m.SnapshotKey, list, peers)
	if m.SnapshotKey == "" && len(peers) < snapshotsMin {
		remedy = api.Textf("the site has only one Raft peer, and other hosts get only sealed copies: %s", api.Verbatim("vcnctl snapshot seal KEYFILE"))
	}
	hosts := map[string]bool{}
	for _, c := range list {
		if c.Current || v.Clock().Sub(c.Time) < snapshotAgeMax {
			hosts[c.Host] = true
		}
	}
	if want := min(snapshotsMin, len(v.Machines())); len(hosts) < want {
		return append(bad("%d hosts have a copy of the control state that is younger than %s; want %d or more", len(hosts), api.FormatDuration(snapshotAgeMax), want), out...)
	}
	return out
}

// raftPeerNames returns the names of the voters and spares.
func (s doctorRoutes) raftPeerNames(v *fsm.View) (names []string) {
	for _, m := range s.cfg.Cluster.Members() {
		if h, ok := v.Host(m.HostID); ok && m.Raft != "follower" {
			names = append(names, h.Name)
		}
	}
	return names
}

// status returns the cluster of hosts at a glance. The doctor's warnings come first.
func (s doctorRoutes) status(c checkup) api.Status {
	out, found := c.plain, c.report
	found.Warn(out.AllWarnings()...)
	out.Trouble, out.WarningList = found.Trouble, found.WarningList
	if f, found := siteTokenFinding(c.v, time.Now()); found {
		out.Warn(warning.Finding(f))
	}
	out.Rotation = s.control.CA().Progress()
	return out
}

// plainStatus returns the status without the doctor's part.
func (s doctorRoutes) plainStatus(v *fsm.View) api.Status {
	show := s.presenter(v)
	out := show.Status(s.cfg.Cluster.Members())
	out.Host, out.Version, out.Leader = s.cfg.HostName, s.cfg.Version, show.HostName(s.leader())
	if s.cfg.Cluster.IsLeader() {
		out.Leader = s.cfg.HostName
	}
	return out
}

// recoveryFor returns what a caller may know of a recovery, or nil outside one. The differences name other projects.
func (s doctorRoutes) recoveryFor(who caller.Caller) *api.Recovery {
	r, ok := doctor.Recovery(s.cfg.State.View(), s.examined())
	switch {
	case !ok:
		return nil
	case who.May(caller.ReadHosts, ""):
		return &r
	}
	return &api.Recovery{From: r.From, Since: r.Since}
}
