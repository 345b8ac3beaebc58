package doctor

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/warning"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/vitals"
)

// Sight is what the host that answers knows.
type Sight struct {
	View    *fsm.View
	Now     time.Time
	Version string // of vcnd on this host
	// Leader is the id of the host that leads; empty if none does. Leads says that it is this host, and
	// that it serves requests. Another host answers only after it has waited for the leader in vain.
	Leader string
	Leads  bool
	// Stalled says that this host has just tried to commit an entry, and that no majority took it.
	Stalled bool
	// ClockFault says what is wrong with the clock of this host.
	ClockFault error
	Members    map[string]Member // by host id
	// Checks has the last check of each host, and NetworkFaults the findings of the probes of clusters' networks.
	Checks        []api.HostCheck
	NetworkFaults []api.Finding
}

// Member is a host as gossip and the leader see it.
type Member struct {
	Away  bool // gossip has lost it
	Blind bool // it cannot see which nodes and disks it runs
	Votes bool
	// Version is that of its running program, or empty. The state has that of its last registration.
	Version string
	Reads   byte // the newest log format that its program reads; 0 if unknown
	// ClockAhead is how far its wall clock is before that of this host.
	ClockAhead time.Duration
	// Silent is how long the leader has had no report from it that keeps up with its assignment.
	Silent time.Duration
	Vitals vitals.Vitals
}

// Report is the result of an examination.
type Report struct {
	// Findings is empty only if the site is healthy.
	Findings []api.Finding
	// The warnings are for the status. Every project may read them, so they name no reservation and no roll.
	api.WarningList
	// Trouble is api.Status.Trouble.
	Trouble string
}

// The values of Report.Trouble.
const (
	troubleChanges = "nothing can be changed"
	troubleWork    = "some work stands still"
)

// exam is one examination under way.
type exam struct {
	Sight
	Report
	hosts []model.Host // without forgotten ones
}

// Examine returns all that is wrong, the worst first.
func Examine(s Sight) Report {
	e := &exam{Sight: s, hosts: slices.DeleteFunc(s.View.Machines(), func(h model.Host) bool { return h.Status == model.HostForgotten })}
	slices.SortFunc(e.hosts, func(a, b model.Host) int { return cmp.Compare(a.Name, b.Name) })
	e.leader()
	recovery, inRecovery := Recovery(s.View, s.Members)
	if inRecovery {
		e.recovery(recovery)
	}
	shutdown := s.View.Shutdown()
	if shutdown != nil {
		e.findShutdown(shutdown)
	}
	e.findDivergence()
	e.paths()
	e.checks()
	for i := range e.hosts {
		e.host(&e.hosts[i])
	}
	e.copies()
	e.findDifferentACR()
	e.findPeerBars()
	e.findMissingVoters()
	e.findUnformedSite()
	e.stores()
	if inRecovery { // what the state says of the hosts' work is out of date
		return e.Report
	}
	if shutdown != nil { // no work is to go on
		return e.Report
	}
	e.findOccupiedMaintenances()
	e.findLostVolumes()
	e.findFailedRestores()
	e.findRepositoryFaults()
	e.backups()
	e.findSoleCopies()
	e.images()
	e.findNodesOfDamagedImages()
	e.findSourceFaults()
	e.findUnconfinedBuilds()
	e.findUncheckedImages()
	e.findUnpatchedNodes()
	e.findExposedKernels()
	e.objects()
	e.unknownVolumes()
	e.reservations()
	e.stranded()
	e.bookings()
	e.findRunsWithoutPerson()
	e.behind()
	e.findNodesWithoutJobs()
	e.findFailedReboot()
	e.findRebootsBehindJobs()
	e.findPendingUpdates()
	e.findStatesBeforeRestore()
	return e.Report
}

// find adds a finding that only the doctor shows.
func (e *exam) find(f api.Finding) { e.Findings = append(e.Findings, f) }

// warn adds a finding that the status shows, too.
func (e *exam) warn(f api.Finding) {
	e.find(f)
	e.Warn(warning.Finding(f))
}

// alarm adds a finding that keeps work from going on.
func (e *exam) alarm(f api.Finding) {
	e.warn(f)
	e.Trouble = cmp.Or(e.Trouble, troubleWork)
}

// summarize tells the status of findings whose details are for operators.
func (e *exam) summarize(text string) { e.Warn(warning.Summary(text)) }

// name returns the name of a host, or its id if the state does not know the host.
func (e *exam) name(id string) string {
	if h, ok := e.View.Host(id); ok {
		return h.Name
	}
	f, _ := e.View.ForgottenHost(id)
	return cmp.Or(f.Name, id)
}

// vitals returns what a host says of itself. The last words of a host that is away count for nothing.
func (e *exam) vitals(id string) vitals.Vitals {
	if m := e.Members[id]; !m.Away {
		return m.Vitals
	}
	return vitals.Vitals{}
}

// sortTexts sorts texts by their plain messages, and removes duplicates.
func sortTexts(texts []api.Text) []api.Text {
	slices.SortFunc(texts, func(a, b api.Text) int { return cmp.Compare(a.String(), b.String()) })
	return slices.CompactFunc(texts, slices.Equal)
}

func utc(t time.Time) string { return t.UTC().Format(time.RFC3339) }
