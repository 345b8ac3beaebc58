package webui_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/test/refsite"
)

// workload is a kind of cluster that people book. Chance takes one of its counts and one of its lengths.
type workload struct {
	workers []int
	cores   int // of each worker
	hours   []int
	rolls   []string
	devices api.Devices
	ownHome bool // it has its owner's home
}

var (
	notebookRolls = []string{"slurm", "accounting", "python", "devel", "jupyter"}
	mpiRolls      = []string{"slurm", "accounting", "openmpi", "devel", "modules"}

	notebookWork = workload{workers: []int{1}, cores: 8, hours: []int{3, 4, 8}, rolls: notebookRolls, ownHome: true}
	gpuWork      = workload{workers: []int{1, 2}, cores: 32, hours: []int{8, 24, 72}, rolls: []string{"slurm", "accounting", "python", "devel", "nvidia"}, devices: "a100=2"}
	smallWork    = workload{workers: []int{2, 3, 4}, cores: 32, hours: []int{8, 12, 24, 48}, rolls: mpiRolls}
	mediumWork   = workload{workers: []int{4, 6, 8}, cores: 64, hours: []int{24, 48, 72, 120}, rolls: mpiRolls}
	largeWork    = workload{workers: []int{6, 8, 10}, cores: refsite.WorkerCPUs, hours: []int{48, 96, 168}, rolls: mpiRolls}
	renderWork   = workload{workers: []int{4, 6, 8}, cores: refsite.WorkerCPUs, hours: []int{12, 12, 60}, rolls: mpiRolls}
)

func oneOf[T any](rng *rand.Rand, among ...T) T { return among[rng.IntN(len(among))] }

// spec returns a person's cluster of a kind.
func (b *siteBuilder) spec(p *sitePerson, title string, w workload, workers int, start time.Time, hours int) api.Spec {
	name := slug(title)
	if b.names[name]++; b.names[name] > 1 {
		name = fmt.Sprintf("%s-%d", name, b.names[name])
	}
	spec := api.Spec{Name: name, Title: title, Project: p.project, Rolls: w.rolls, Users: []api.User{{Name: p.account, Admin: true}},
		Slot:     api.Slot{Start: start.In(b.Zone).Format("2006-01-02T15:04"), For: fmt.Sprint(hours, "h"), Zone: b.Zone.String()},
		Frontend: api.NodeShape{CPUs: 4, Memory: 16 * api.GiB, Disk: 20 * api.GiB},
		Workers: []api.WorkerGroup{{Count: workers, Devices: w.devices,
			NodeShape: api.NodeShape{CPUs: w.cores, Memory: api.Quantity(w.cores) * 3 * api.GiB, Disk: 40 * api.GiB}}}}
	if b.present.Sub(start) > 7*24*time.Hour { // each warning would have all of the cluster's hosts report
		spec.AtEnd = &api.AtEnd{Warn: []string{"0s"}}
	}
	if w.ownHome {
		spec.Volumes = []api.VolumeMount{{Name: p.home(), Mount: api.HomeMount}}
	}
	return spec
}

// book books a cluster, and counts its cores as busy.
func (b *siteBuilder) book(p *sitePerson, spec api.Spec) (*model.Reservation, error) {
	as := b.acting(p)
	r, err := b.Control.Reserve(as.ctx, as.Caller, spec)
	if err != nil {
		return nil, err
	}
	for hour := r.Start.Unix() / 3600; hour*3600 < r.End.Unix(); hour++ {
		for _, n := range r.Nodes {
			b.busy[hour] += n.CPUs
		}
	}
	return r, nil
}

func (b *siteBuilder) mustBook(p *sitePerson, spec api.Spec) *model.Reservation {
	b.t.Helper()
	r, err := b.book(p, spec)
	b.must(err)
	return r
}

func (b *siteBuilder) release(p *sitePerson, r *model.Reservation) {
	as := b.acting(p)
	_, err := b.Control.Release(as.ctx, as.Caller, r.ID)
	b.must(err)
}

// bookByChance has somebody ask for a cluster on a day, counted from today. It reports whether that was booked. People
// ask for nothing that would fill more than a share of the site, and hosts and quotas refuse some of the rest.
func (b *siteBuilder) bookByChance(day int, share float64) bool {
	p := oneOf(b.rng, b.projects...)
	person, w := oneOf(b.rng, p.people...), oneOf(b.rng, p.work...)
	if !person.works() || person == b.visitorAt(researcherAt) {
		person = p.people[managerAt]
	}
	start := b.morning(day).Add(time.Duration(1+b.rng.IntN(11)) * time.Hour)
	title, workers, hours := oneOf(b.rng, p.titles...), oneOf(b.rng, w.workers...), oneOf(b.rng, w.hours...)
	if lacksHome := w.ownHome && b.Volume == ""; lacksHome || start.Before(b.clock().Add(time.Hour)) {
		return false
	}
	for hour := range int64(hours) {
		if float64(b.busy[start.Unix()/3600+hour]+workers*w.cores) > share*fullSiteCores {
			return false
		}
	}
	_, err := b.book(person, b.spec(person, title, w, workers, start, hours))
	if refusal, ok := errors.AsType[*api.Problem](err); !ok || refusal.Code == api.CodeInvalid {
		b.must(err)
	}
	return err == nil
}

// Days of the past, counted from today.
const (
	homesMadeOn = -22 // hosts report each volume each time, so earlier homes would make the past slow to play
	plannedOn   = -21 // no cluster of chance that is booked by then lasts until the planned ones
)

// playPast plays the three months. Each morning some people book for the coming days.
func (b *siteBuilder) playPast() {
	const (
		busyDays     = 18 // the last ones, which the charts show, have more requests
		daysAheadMax = 4
		shareMax     = 0.85
	)
	for day := -fullSitePastDays; day <= 0; day++ {
		b.passTo(b.morning(day))
		switch day {
		case homesMadeOn:
			b.makeHomes()
		case plannedOn:
			b.planMaintenance()
			b.bookCourses()
			b.bookPlanned()
		}
		requests := 4
		if day > -busyDays {
			requests = 13
		}
		for range requests {
			b.bookByChance(day+b.rng.IntN(daysAheadMax), shareMax)
		}
	}
	b.passTo(b.present.Add(-10 * time.Minute)) // the last rounds must not take the clock into the future
	b.now = time.Time{}
	b.settle()
}

// bookPlanned books the clusters that are there whatever chance does.
func (b *siteBuilder) bookPlanned() {
	bea, hour := b.visitorAt(researcherAt), b.present.Truncate(time.Hour)
	running := b.spec(bea, "RNA-seq of wheat roots", mediumWork, 4, hour.Add(-20*time.Hour), 72)
	running.Rolls, running.Volumes = notebookRolls, []api.VolumeMount{{Name: "genomics-data", Mount: "/data"}}
	b.Cluster = b.mustBook(bea, running).ID
	ended := b.spec(bea, "Expression plots", notebookWork, 1, b.morning(-1).Add(2*time.Hour), 4)
	ended.Packages = []string{"samtools"}
	b.Ended = b.mustBook(bea, ended).ID
	b.mustBook(bea, b.spec(bea, "Read trimming", smallWork, 2, b.morning(-6).Add(3*time.Hour), 8))
	b.mustBook(bea, b.spec(bea, "Drought series", mediumWork, 6, b.morning(6).Add(2*time.Hour), 48))
	b.release(bea, b.mustBook(bea, b.spec(bea, "Pilot run", smallWork, 2, b.morning(2).Add(2*time.Hour), 8)))

	chemist := b.project("chemistry").people[3]
	parked := b.spec(chemist, "Enzyme dynamics", smallWork, 4, b.morning(-5).Add(2*time.Hour), 48)
	parked.AtEnd = &api.AtEnd{Action: api.EndPark}
	b.mustBook(chemist, parked)
	for i, project := range []string{"astro", "neuro", "linguistics", "data-science"} {
		p := b.project(project).people[2]
		b.mustBook(p, b.spec(p, "Notebook", notebookWork, 1, hour.Add(-time.Duration(1+i)*time.Hour), 8))
	}
	modeller := b.project("climate").people[managerAt]
	b.mustBook(modeller, b.spec(modeller, "Century run", largeWork, 8, b.morning(-3).Add(time.Hour), 14*24))
}

func (b *siteBuilder) planMaintenance() {
	op := b.operator()
	_, err := b.Control.Maintain(op.ctx, op.Caller, controltest.HostID(7), api.MaintenanceRequest{Reason: "new memory modules",
		Slot: api.Slot{Start: b.morning(9).Add(time.Hour).Format(time.RFC3339), For: "4h"}}, false)
	b.must(err)
}

// bookCourses books three weekly courses. One has a date that runs now.
func (b *siteBuilder) bookCourses() {
	b.Course = b.bookCourse("numerics", "Numerical Methods", b.present.Add(-20*time.Minute).Truncate(time.Hour).In(b.Zone).AddDate(0, 0, -14))
	tuesday := int(time.Tuesday-b.present.In(b.Zone).Weekday()) - 14
	b.bookCourse("data-science", "Machine Learning", b.morning(tuesday+1).Add(7*time.Hour))
	b.bookCourse("data-science", "Statistics Lab", b.morning(tuesday+3).Add(3*time.Hour))

	teacher := b.acting(b.project("numerics").people[managerAt])
	b.must(b.Control.MakeLinks(teacher.ctx, teacher.Caller, b.Course, api.LinksRequest{}))
	links := b.Control.Links(b.Course).Items
	b.StudentPage = links[slices.IndexFunc(links, func(l api.Link) bool { return !l.Admin })].Path
}

func (b *siteBuilder) bookCourse(project, title string, first time.Time) (id string) {
	people := b.project(project).people
	spec, teacher := b.spec(people[managerAt], title, workload{cores: 32, rolls: notebookRolls}, 2, first, 3), b.acting(people[managerAt])
	spec.Slot.Repeat, spec.Volumes = "FREQ=WEEKLY;COUNT=12", []api.VolumeMount{{Name: spec.Name, Mount: api.HomeMount}}
	for _, p := range people[managerAt+1:] {
		if p.role == api.RoleMember {
			spec.Users = append(spec.Users, api.User{Name: p.account, Link: true, Person: api.Identity{Name: p.name, Mail: p.subject() + "@example.org"}})
		}
	}
	_, err := b.Control.CreateVolume(teacher.ctx, teacher.Caller, api.VolumeRequest{Name: spec.Name, Size: 200 * api.GiB, For: "180d"})
	b.must(err)
	_, series, err := b.Control.ReserveSeries(teacher.ctx, teacher.Caller, spec, false, false)
	b.must(err)
	return series.ID
}

// openBookings counts those that addOpenMatters leaves.
const openBookings = 2

// bookAhead fills the next two months. The farther a day is, the more of it is free.
func (b *siteBuilder) bookAhead() {
	const days, triesMax = 60, 100 * fullSiteBookings
	missing := fullSiteBookings - openBookings
	for r := range b.FSM.View().EachReservation() {
		if r.Live() {
			missing--
		}
	}
	for try := 0; missing > 0; try++ {
		if try == triesMax {
			b.t.Fatalf("the full site has no room for %d of its bookings", missing)
		}
		if day := min(b.rng.IntN(days), b.rng.IntN(days)); b.bookByChance(day, 0.9-0.6*float64(day)/days) {
			missing--
		}
	}
	b.settle()
}

// addOpenMatters adds what an operator finds on an ordinary day: requests for approval, a cluster that waits for room,
// one that has failed, and one that starts.
func (b *siteBuilder) addOpenMatters() {
	for _, wish := range []struct{ project, title, reason string }{
		{"neuro", "Whole cohort", "The reviewers want all subjects analysed again."},
		{"linguistics", "Parliament corpus", "The conference's deadline is a week later."},
	} {
		p := b.project(wish.project).people[4]
		as := b.acting(p)
		_, err := b.Control.AskApproval(as.ctx, as.Caller, api.ApprovalRequest{Reason: wish.reason, Spec: b.spec(p, wish.title, largeWork, 9, b.morning(70).Add(time.Hour), 48)})
		b.must(err)
	}
	asap := func(p *sitePerson, title string, w workload, workers int) api.Spec {
		spec := b.spec(p, title, w, workers, b.present, 4)
		spec.Slot.Start = api.StartAsap
		return spec
	}
	student, small := b.project("data-science").people[5], workload{cores: 4, rolls: mpiRolls}
	b.Apply(fsm.ReservationFail{ID: b.mustBook(student, asap(student, "Text mining", small, 1)).ID, Message: "compute-0 did not boot in time"})
	modeller := b.project("climate").people[5] // the project's quota has no room for this beside the century run
	as, whole := b.acting(modeller), asap(modeller, "Storm ensemble", workload{cores: 250, rolls: mpiRolls}, 9)
	_, err := b.Control.ReserveWait(as.ctx, as.Caller, whole, "2d")
	b.must(err)
	b.settle()
	b.mustBook(student, asap(student, "Time series", small, 1))
	_, err = b.Control.Step(b.t.Context())
	b.must(err)
}
