package api

// PathDoctor answers what is wrong, for operators: GET List[Finding]; POST /fix: List[Finding], what was done about.
const PathDoctor = "/v1/doctor"

// PathReport answers a zip archive for a bug report, for operators: GET.
const PathReport = PathDoctor + "/report"

// ReportMissing is the only file in the directory of a host that has added nothing to that archive.
const ReportMissing = "missing.txt"

// Kinds of findings.
const (
	FindingWarning  = "warning"  // what the status warns of, too
	FindingLeader   = "leader"   // no host leads, or changes do not commit
	FindingHost     = "host"     // a host that is away, silent, full or old, or whose clock is wrong
	FindingMTU      = "mtu"      // the network loses packets of full size
	FindingCopy     = "copy"     // another machine has a copy of a host's data directory
	FindingImage    = "image"    // an image could not be built, or gets no updates
	FindingRoll     = "roll"     // clusters have a roll with a known leak
	FindingStill    = "still"    // a reservation does not go on
	FindingStranded = "stranded" // a frontend cannot leave its lost host, or has taken the room of workers
	FindingLate     = "late"     // a cluster is not ready at its start, or a node does not boot
	FindingBehind   = "behind"   // nodes have long lacked the latest change of their cluster
	FindingJobs     = "jobs"     // workers are ready, and their scheduler gives them no jobs
	FindingShutdown = "shutdown" // the whole site is shut down
	FindingRecovery = "recovery" // what a restored control state waits for, and how it differs from the hosts
	FindingKept     = "kept"     // things that the control state does not know, or no longer
	FindingFailed   = "failed"   // a host cannot do what it is to do
	FindingHeld     = "held"     // VLANs and addresses that a dead host holds back
	FindingSnapshot = "snapshot" // copies of the control state
	FindingStore    = "store"    // a store is down, nearly full or short of replicas, or a host cannot use it
	FindingBackup   = "backup"   // a schedule is not kept, or backups are missing
	FindingSole     = "sole"     // data has no second copy
	FindingLost     = "lost"     // data volumes and homes that were lost with a forgotten host
	FindingUnknown  = "unknown"  // a store has data volumes that the control state does not know
	FindingBooking  = "booking"  // a booking cannot be kept
	FindingReboot   = "reboot"   // a host needs a reboot, or its reboot has failed
	FindingCheck    = "check"    // the last check of a host has failed
	FindingNetwork  = "network"  // the network of a new cluster does not pass between its hosts
	FindingPeer     = "peer"     // a barred host that still votes, or that has lost raft.neverPeer
	FindingLeft     = "left"     // runs stay booked although their person has left
	FindingRecords  = "records"  // the records of a project are near the limit of their size
	FindingMail     = "mail"     // the site cannot send mail
	FindingAdvice   = "advice"   // nothing is wrong; only those who ask for advice get it
	FindingDiverged = "diverged" // Raft peers have different control states

	FindingMaintenance = "maintenance" // a maintenance has begun, and nodes still depend on its host
	FindingRestore     = "restore"     // the restore of a volume has failed
)

// Finding is something that is not as it should be. The site is healthy exactly if the doctor has no finding.
type Finding struct {
	Kind    string   `json:"kind"`
	Host    string   `json:"host,omitempty"`
	Problem string   `json:"problem"`
	Remedy  string   `json:"remedy,omitempty"`
	Things  []string `json:"things,omitempty" doc:"of which there are several"`
	Fixable bool     `json:"fixable,omitempty" doc:"vcnctl doctor --fix does it"`
	Manual  string   `json:"manual,omitempty" doc:"the section of the manual that says what to do"`

	Reservation string `json:"reservation,omitempty" doc:"id of the cluster that it is about"`

	ProblemParts Text   `json:"problemParts,omitempty" doc:"problem in typed parts; absent if it has only words and times"`
	RemedyParts  Text   `json:"remedyParts,omitempty" doc:"the same for remedy"`
	ThingParts   []Text `json:"thingParts,omitempty" doc:"the same for each of things"`
}

// WithProblem returns the finding with a problem that is formatted by Textf.
func (f Finding) WithProblem(format string, args ...any) Finding {
	f.Problem, f.ProblemParts = Textf(format, args...).Fields()
	return f
}

// WithRemedy returns the finding with a remedy that is formatted by Textf.
func (f Finding) WithRemedy(format string, args ...any) Finding {
	f.Remedy, f.RemedyParts = Textf(format, args...).Fields()
	return f
}

// WithThings returns the finding with these things.
func (f Finding) WithThings(things []Text) Finding {
	f.Things, f.ThingParts = nil, things
	for _, t := range things {
		f.Things = append(f.Things, t.String())
	}
	return f
}

// ProblemText returns the problem.
func (f Finding) ProblemText() Text { return TextOf(f.Problem, f.ProblemParts) }

// RemedyText returns the remedy.
func (f Finding) RemedyText() Text { return TextOf(f.Remedy, f.RemedyParts) }

// ThingTexts returns the things.
func (f Finding) ThingTexts() (things []Text) {
	for i, plain := range f.Things {
		var parts Text
		if i < len(f.ThingParts) {
			parts = f.ThingParts[i]
		}
		things = append(things, TextOf(plain, parts))
	}
	return things
}
