package breadth

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/audit"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/test/refsite"
)

// A site has these amounts, times its scale. The first project has a third of the people, and so of all that they own.
const (
	hosts    = refsite.Servers
	projects = 10
	people   = 200 // half of them have a home

	endedClusters   = 100
	runningClusters = 30
	futureClusters  = 240
	dataVolumes     = 40 // each has backups, and every fourth has a snapshot
	deletedVolumes  = 5
	smallCourses    = 3
	approvals       = 3
	tokens          = 10

	// The large course grows in both directions, so a cost for each person on each date grows a hundredfold.
	courseDates, coursePeople = 10, 100
)

const (
	pastDays      = 4
	futureDays    = 60
	ledgerMonths  = 12
	backupsOfEach = 7
	day           = 24 * time.Hour
	loginLife     = 30 * day

	mainProject = "project0"
)

// site is a generated computing centre. All that it holds has been requested from the control plane, except the
// ledger's older months.
type site struct {
	*controltest.Rig
	tb    testing.TB
	scale int
	rng   *rand.Rand
	past  time.Time // the site's clock while its past is played; zero afterwards
	trail *audit.Trail

	operator actor
	people   []actor
	backups  []api.Backup

	labID, lectureID string // see addSamples

	reported map[string]uint64 // the version of the assignment that each host has reported on
	names    int               // counts the names that were given out
}

// actor is an operator or a person, with what the API would tell the control plane about them.
type actor struct {
	caller.Caller
	ctx            context.Context
	token, account string
}

// The first people of the site are in mainProject. The member owns the objects that the steps name.
const (
	managerAt = iota
	memberAt
	colleagueAt
)

func newSite(tb testing.TB, seed uint64, scale int) *site {
	today := time.Now().UTC().Truncate(day)
	s := &site{tb: tb, scale: scale, rng: rand.New(rand.NewPCG(seed, 0)), past: today.AddDate(0, 0, -pastDays-2), reported: map[string]uint64{}}
	s.Rig = controltest.New(tb, controltest.Options{
		Hosts: hosts * scale, EditHost: referenceServer, Now: s.now, Backups: s.listBackups,
		ForgetBackups: func(context.Context, []string) error { return nil },
		CheckBackups:  func(context.Context, int, int, []string) (*model.RepositoryDamage, error) { return nil, nil },
		Pools: fsm.Pools{VLANFirst: 1, VLANLast: 4000, Subnets: "10.0.0.0/8", SubnetBits: 22,
			PublicFirst: "100.64.0.10", PublicLast: "100.64.63.254", PublicBits: 18, PublicGateway: "100.64.0.1", MACPrefix: "02:76:63"},
	})
	s.trail = s.Trail()
	s.operator = s.actorOf(s.Operator, caller.Caller{Name: "an operator", Grants: []caller.Grant{{Role: caller.Operator}}})
	s.must(s.Control.SetPrices(s.operator.ctx, s.operator.Caller, api.PriceList{Currency: "EUR",
		Rates: map[string]string{"cores": "0.012", "memory": "0.001", "storage": "0.00002"}}))
	s.KeepDeleted("3d")
	s.addProjects()
	s.playPast(today)
	s.addVolumes()
	s.addSamples(today)
	s.addBookings(today)
	s.limitProjects()
	s.addRequests(today)
	s.settle()
	return s
}

// referenceServer gives a host the hardware of the reference site. It has no API address, which vcnctl would dial.
func referenceServer(n int, h *model.Host) {
	h.API, h.FailureDomain, h.Accel = "", fmt.Sprint("rack-", n/5), "kvm"
	h.CPUs, h.MemoryBytes, h.StorageBytes = refsite.Threads, refsite.MemoryBytes, refsite.VolumeBytes
}

func (s *site) must(err error) {
	s.tb.Helper()
	if err != nil {
		s.tb.Fatalf("generate the site: %v", err)
	}
}

func (s *site) now() time.Time {
	if s.past.IsZero() {
		return time.Now()
	}
	return s.past
}

func (s *site) newName(prefix string) string {
	s.names++
	return fmt.Sprint(prefix, s.names)
}

func (s *site) actorOf(token string, who caller.Caller) actor {
	parsed, err := api.ParseToken(token)
	s.must(err)
	who.Token = parsed.ID
	origin := caller.Origin{Who: who.Name, Person: who.Person, Token: who.Token, From: "198.51.100.23"}
	return actor{Caller: who, token: token, ctx: caller.WithTrace(s.tb.Context(), &caller.Trace{Origin: origin})}
}

func (s *site) anybody() actor { return oneOf(s.rng, s.people...) }

func oneOf[T any](rng *rand.Rand, among ...T) T { return among[rng.IntN(len(among))] }

func (s *site) addProjects() {
	var names []string
	for i := range projects * s.scale {
		names = append(names, fmt.Sprint("project", i))
		s.must(s.Control.ApplyProject(s.operator.ctx, s.operator.Caller, api.ProjectSpec{Name: names[i]}, true))
	}
	for i := range people * s.scale {
		project := mainProject
		if i >= people*s.scale/3 {
			project = oneOf(s.rng, names[1:]...)
		}
		s.people = append(s.people, s.addPerson(fmt.Sprint("person", i), project, i%20 == managerAt))
	}
	s.FillUsage(names, ledgerMonths)
}

func (s *site) logIn(account string) string {
	token, err := s.Control.People().LogIn(s.tb.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: account, Name: "Dr " + account,
		Mail: account + "@uni.example", MailVerified: true}, loginLife)
	s.must(err)
	return token
}

func (s *site) addPerson(account, project string, manages bool) actor {
	role, grant := api.RoleMember, caller.Member
	if manages {
		role, grant = api.RoleManager, caller.Manager
	}
	p := s.actorOf(s.logIn(account), caller.Caller{Person: fsm.PersonID(controltest.Issuer, account), Name: account,
		Project: project, Action: caller.Book, Grants: []caller.Grant{{Role: caller.Person}, {Role: grant, Project: project}}})
	p.account = account
	s.Apply(fsm.ProfileSet{Person: p.Person, Account: account, Keys: []string{controltest.Key}})
	s.Apply(fsm.MemberSet{Member: model.Member{Project: project, Person: p.Person, Role: role}})
	return p
}

// settle lets the leader do what is due and the hosts report, until no host has news. It then writes the audit trail.
func (s *site) settle() {
	defer func() {
		_, err := s.trail.Read(api.AuditQuery{Limit: 1}, func(string) bool { return true })
		s.must(err)
	}()
	for hasNews := true; hasNews; {
		_, err := s.Control.Step(s.tb.Context())
		s.must(err)
		hasNews = false
		for n := range hosts * s.scale {
			id := controltest.HostID(n)
			if version := s.FSM.View().AssignmentVersion(id); version != s.reported[id] {
				s.reported[id], hasNews = version, true
				s.Report(id)
			}
		}
	}
}

// spec returns a cluster of a person with up to so many workers and cores in each.
func (s *site) spec(p actor, workersMax, coresMax int, start time.Time, length time.Duration) api.Spec {
	cores := coresMax >> s.rng.IntN(4)
	return api.Spec{Name: s.newName("cluster"), Project: p.Project, Users: []api.User{{Name: p.account, Admin: true}},
		Rolls:    oneOf(s.rng, []string{"slurm"}, []string{"slurm", "python", "jupyter"}, []string{"slurm", "openmpi", "devel"}),
		Slot:     api.Slot{Start: start.UTC().Format("2006-01-02T15:04"), For: fmt.Sprint(int(length.Hours()), "h"), Zone: "UTC"},
		Frontend: api.NodeShape{CPUs: 2, Memory: 4 * api.GiB, Disk: 20 * api.GiB},
		Workers:  []api.WorkerGroup{{Count: 1 + s.rng.IntN(workersMax), CPUs: cores, Memory: api.Quantity(cores) * 2 * api.GiB, Disk: 20 * api.GiB}}}
}

// bookSome books n clusters of random people. It draws again when the site has no capacity for one.
func (s *site) bookSome(n int, draw func(actor) api.Spec) {
	for booked, tries := 0, 0; booked < n; tries++ {
		p := s.anybody()
		_, err := s.Control.Reserve(p.ctx, p.Caller, draw(p))
		if refusal, ok := errors.AsType[*api.Problem](err); !ok || refusal.Code == api.CodeInvalid || tries > 10*n {
			s.must(err)
		}
		if err == nil {
			booked++
		}
	}
}

// playPast runs a batch of clusters on each of the last days.
func (s *site) playPast(today time.Time) {
	for back := pastDays; back > 0; back-- {
		start := today.AddDate(0, 0, -back)
		s.bookSome(endedClusters*s.scale/pastDays, func(p actor) api.Spec {
			spec := s.spec(p, 3, 16, start, time.Duration(1+s.rng.IntN(12))*time.Hour)
			spec.AtEnd = &api.AtEnd{Warn: []string{"0s"}}
			return spec
		})
		for _, s.past = range []time.Time{start, start.Add(13 * time.Hour), start.Add(14 * time.Hour)} {
			s.settle()
		}
	}
	s.past = time.Time{}
}

func (s *site) addVolume(p actor, request api.VolumeRequest) model.DataVolume {
	if request.From == "" {
		request.Size = oneOf[api.Quantity](s.rng, 10, 20, 50, 100) * api.GiB
	}
	d, err := s.Control.CreateVolume(p.ctx, p.Caller, request)
	s.must(err)
	return d
}

func (s *site) addVolumes() {
	for i := memberAt; i < len(s.people); i += 2 {
		s.addVolume(s.people[i], api.VolumeRequest{Name: "home-" + s.people[i].account, Home: true})
	}
	var afterwards []func()
	for i := range (dataVolumes + deletedVolumes) * s.scale {
		p, name := s.anybody(), s.newName("data")
		if i == 0 {
			p, name = s.people[memberAt], "results"
		}
		d := s.addVolume(p, api.VolumeRequest{Name: name})
		for back := range backupsOfEach {
			s.backups = append(s.backups, api.Backup{ID: fmt.Sprintf("%016x", s.rng.Uint64()), Site: "cluster-1", Project: p.Project,
				Volume: name, VolumeID: d.ID, Time: time.Now().AddDate(0, 0, -back), Size: api.GiB, Scheduled: true})
		}
		switch {
		case i >= dataVolumes*s.scale:
			afterwards = append(afterwards, func() { s.must(s.Control.DeleteVolume(p.ctx, p.Caller, d.ID)) })
		case i%4 == 0:
			afterwards = append(afterwards, func() { s.addVolume(p, api.VolumeRequest{Name: name + "-20261001-120000", From: name}) })
		}
	}
	s.settle()
	for _, do := range afterwards {
		do()
	}
}

func (s *site) listBackups(_ context.Context, project string) ([]api.Backup, error) {
	return slices.DeleteFunc(slices.Clone(s.backups), func(b api.Backup) bool { return project != "" && b.Project != project }), nil
}

// addSamples gives the member the running cluster "lab" and the large course "lecture".
func (s *site) addSamples(today time.Time) {
	member := s.people[memberAt]
	lab := s.spec(member, 1, 8, today, 3*day)
	lab.Name, lab.Slot.Start, lab.Workers[0].Count = "lab", api.StartAsap, 4
	lab.Rolls, lab.Volumes = []string{"slurm", "python", "jupyter"}, []api.VolumeMount{{Name: "results", Mount: "/data"}}
	booked, err := s.Control.Reserve(member.ctx, member.Caller, lab)
	s.must(err)
	s.labID = booked.ID
	s.lectureID = s.addCourse(member, "lecture", today.Add(2*day+9*time.Hour), "DAILY", courseDates*s.scale, coursePeople*s.scale)
}

func (s *site) addCourse(teacher actor, name string, first time.Time, frequency string, dates, students int) (id string) {
	spec := s.spec(teacher, 2, 32, first, 2*time.Hour)
	spec.Name, spec.Slot.Repeat = name, fmt.Sprintf("FREQ=%s;COUNT=%d", frequency, dates)
	spec.Volumes = []api.VolumeMount{{Name: s.addVolume(teacher, api.VolumeRequest{Name: name + "-homes"}).Name, Mount: api.HomeMount}}
	for i := 1; i < students; i++ {
		account := fmt.Sprint("student", i)
		spec.Users = append(spec.Users, api.User{Name: account, Link: true, Person: api.Identity{Name: "Student " + fmt.Sprint(i), Mail: account + "@uni.example"}})
	}
	_, series, err := s.Control.ReserveSeries(teacher.ctx, teacher.Caller, spec, false, false)
	s.must(err)
	s.must(s.Control.MakeLinks(teacher.ctx, teacher.Caller, series.ID, api.LinksRequest{}))
	return series.ID
}

func (s *site) addBookings(today time.Time) {
	for range smallCourses * s.scale {
		s.addCourse(s.anybody(), s.newName("course"), today.Add(day+time.Duration(s.rng.IntN(7*24))*time.Hour), "WEEKLY", 12, 10+s.rng.IntN(40))
	}
	s.bookSome(runningClusters*s.scale, func(p actor) api.Spec {
		spec := s.spec(p, 6, 32, today, time.Duration(4+s.rng.IntN(100))*time.Hour)
		spec.Slot.Start = api.StartAsap
		return spec
	})
	s.bookSome(futureClusters*s.scale, func(p actor) api.Spec {
		ahead := min(s.rng.IntN(futureDays*24), s.rng.IntN(futureDays*24)) // the nearer days are fuller
		return s.spec(p, 8, 128, today.Add(2*day+time.Duration(ahead)*time.Hour), oneOf(s.rng, 4*time.Hour, 8*time.Hour, day, 2*day, 5*day))
	})
}

// limitProjects gives each project a quota and a budget. It comes last, because bookings are cheaper without them.
func (s *site) limitProjects() {
	for _, p := range s.FSM.View().Projects() {
		s.must(s.Control.ApplyProject(s.operator.ctx, s.operator.Caller, api.ProjectSpec{Name: p.Name,
			Quota: &api.Quota{Cores: new(5000 * s.scale)}, Budgets: []api.Budget{{Hours: 2e6 * int64(s.scale), Per: api.PerMonth}}}, false))
	}
}

// addRequests adds tokens, and requests for approval that exceed their projects' quotas.
func (s *site) addRequests(today time.Time) {
	for range tokens * s.scale {
		_, err := s.Control.CreateToken(s.operator.ctx, s.operator.Caller, api.TokenRequest{Kind: api.TokenProject, Project: s.anybody().Project})
		s.must(err)
	}
	for i := range approvals * s.scale {
		project := fmt.Sprint("small", i)
		s.must(s.Control.ApplyProject(s.operator.ctx, s.operator.Caller, api.ProjectSpec{Name: project, Quota: &api.Quota{Cores: new(1)}}, true))
		p := s.addPerson(fmt.Sprint("applicant", i), project, false)
		spec := s.spec(p, 2, 8, today.AddDate(0, 0, futureDays), day)
		_, err := s.Control.AskApproval(p.ctx, p.Caller, api.ApprovalRequest{Spec: spec, Reason: "a deadline"})
		s.must(err)
	}
}
