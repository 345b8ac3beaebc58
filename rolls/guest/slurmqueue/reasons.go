package slurmqueue

import "strings"

// trust says what a reason of Slurm tells about the use of more workers.
type trust int

const (
	// blocks is for a reason that workers do not change.
	blocks trust = iota
	// blocksInPartition is such a reason too, but a job with several partitions can get it from any one of them.
	blocksInPartition
	// lacksWorkers is for a job that has passed the checks of its partition, and has found no workers.
	lacksWorkers
	// undecided is for a job that the scheduler has not looked at.
	undecided
	// rechecked is for a reason that this package checks itself, because Slurm can keep it after its cause has gone.
	rechecked
)

// slurmReason is the meaning of the reasons that begin with a prefix.
type slurmReason struct {
	prefix, text string
	trust
}

const (
	waitsForWorker = "it waits for a worker"
	waitsForJob    = "it waits for another job"
	waitsForTime   = "its time to begin has not come"
	arrayIsFull    = "as many tasks run as its array allows"
	isHeld         = "it is held until somebody releases it"
	exceedsQOS     = "it would exceed a limit of its QOS"
	exceedsAccount = "it would exceed a limit of its user or Slurm account"
)

var slurmReasons = []slurmReason{
	{"None", "the scheduler has not looked at it yet", undecided},
	{"SchedDefer", "the scheduler has not looked at it yet", undecided},
	{"Cleaning", "its earlier run is still ending", undecided},
	{"Resources", "no worker has room for it now", lacksWorkers},
	{"Priority", "other jobs come first", lacksWorkers},
	{"Nodes required", waitsForWorker, lacksWorkers},
	{"ReqNodeNotAvail, Reserved for maintenance", "it waits for a worker that can stay for its time limit", lacksWorkers},
	{"ReqNodeNotAvail", waitsForWorker, lacksWorkers},
	{"NodeDown", waitsForWorker, lacksWorkers},
	{"Constraints", waitsForWorker, lacksWorkers},
	{"DependencyNeverSatisfied", "it depends on a job that has failed, so it will never start", blocks},
	{"Dependency", waitsForJob, blocks},
	{"JobHeld", isHeld, blocks},
	{"BadConstraints", "it asks for more than its partition has", blocksInPartition},
	{"MaxMemPerLimit", "it asks for more memory than its partition allows", blocksInPartition},
	{"QOSMin", "it asks for less than its QOS requires", blocksInPartition},
	{"BeginTime", waitsForTime, rechecked},
	{"JobArrayTaskLimit", arrayIsFull, rechecked},
	{"Licenses", "it waits for a license", rechecked},
	{"ReservationDeleted", "its reservation has been deleted", blocks},
	{"Reservation", "it waits for its reservation", rechecked},
	{"PartitionTimeLimit", "it asks for more time than its partition allows", rechecked},
	{"PartitionNodeLimit", "its partition does not allow its number of workers", rechecked},
	{"PartitionConfig", "it asks for more than its partition has", rechecked},
	{"PartitionDown", "its partition is down", rechecked},
	{"PartitionInactive", "its partition is inactive", rechecked},
	{"QOSGrp", exceedsQOS, rechecked},
	{"QOSMax", exceedsQOS, rechecked},
	{"MaxJobsPerAccount", exceedsQOS, rechecked},
	{"MaxCpuPerAccount", exceedsQOS, rechecked},
	{"MaxMemoryPerAccount", exceedsQOS, rechecked},
	{"MaxNodePerAccount", exceedsQOS, rechecked},
	{"MaxGRESPerAccount", exceedsQOS, rechecked},
	{"MaxBillingPerAccount", exceedsQOS, rechecked},
	{"AssocGrp", exceedsAccount, rechecked},
	{"AssocMax", exceedsAccount, rechecked},
	{"Job's QOS not permitted", "its partition does not allow its QOS", rechecked},
	{"Job's account not permitted", "its partition does not allow its Slurm account", rechecked},
}

func meaningOf(reason string) slurmReason {
	for _, known := range slurmReasons {
		if strings.HasPrefix(reason, known.prefix) {
			return known
		}
	}
	return slurmReason{text: reason, trust: blocks}
}

// Translate explains a job by Slurm's reason alone. Explain knows more.
func Translate(reason string) Explanation {
	m := meaningOf(reason)
	return Explanation{Reason: m.text, LacksWorkers: m.trust == lacksWorkers || m.trust == undecided}
}
