package fsm

// A Rule is a behaviour that came with a log format, and its value is that format. Entries of earlier
// formats are applied without it for ever. The constants below are the table of all rules.
type Rule byte

// The rules of format 4, which lies between releases 0.1 and 0.2.
const (
	_ Rule = formatBetweenReleases

	policyEventsListChanges // the event of a new policy lists what has changed
	tokenEvents             // a new token has an event
	usagePeriods            // a reservation records when it was active
)

// The rules of format 5 (release 0.2).
const (
	_ Rule = formatSecondRelease

	mutableAccounts       // a change can add and remove accounts
	fencingMessages       // a node says which store has yet to fence its old host
	hostAbsence           // a host can announce that it is away for a while
	imageFailures         // an image keeps the reason of its last failed build
	keptHostKeys          // a frontend's SSH host key outlives its reservation
	leftWorkersNeedNoDisk // a worker that has left gets no disk
	loginNodeNotices      // notices reach login nodes too
	manyLostEvent         // the loss of many hosts at once has an event
	secretsOnChange       // each change can add secrets
	storedFormat          // the state records the log's format
)

// The rules of format 6 (release 0.3).
const (
	_ Rule = formatThirdRelease

	configTracking        // a node records that it lacks a change of its configuration
	copyByTransfer        // a data volume can be copied while in use, and to another host
	defaultLimits         // a project's first token brings the default limits
	exactEndTexts         // texts about an end count seconds, and say what happens to the disks
	farewellNotices       // users get a notice when their cluster stops
	frontendReinstall     // a frontend can get a new disk
	groupedNodeEvents     // one event names many nodes
	homeRecords           // a data volume records whose homes it has
	hostMessagesOnNodes   // a node that waits or is ready shows its host's message
	hostRelocation        // an outdated copy of a host is refused, and a new address has an event
	idleTracking          // a reservation records since when it is idle
	keptAddresses         // a public address is kept for later dates and for a resume
	lastingBuildFailures  // a build that cannot succeed is not tried again
	lossReports           // owners are told of each lost disk and data volume
	manyAccounts          // a reservation can have api.AccountsMax accounts
	oneLineFailures       // the reason of a failed build has one line
	orderedBoot           // workers start after their frontend, and a boot has a deadline
	overdueBookings       // a booking that is past its end need not fit again
	overlayDisks          // a new disk may be an overlay of its image
	parkedResize          // a parked cluster can gain and lose workers
	partialSettling       // a report settles only the nodes that its host knows of
	refusalRecords        // requests that found no room are recorded
	removedAccountRecords // a reservation records the accounts that were removed
	shutdownAfterDrain    // a drained worker is shut down before it is removed
	stoppedWorkersLeave   // a stopped worker leaves without an answer from its stopped frontend
	trialBuilds           // an image records which projects asked for it
	unwantedImagesDropped // an image that nobody needs any more is not built
	usageLedger           // usage is written to the ledger
	volumeHotplug         // data volumes come, go and grow while a cluster runs
	warningAfterChange    // a change that overtakes a warning of the end warns at once
)

// The rules of format 7 (release 0.4).
const (
	_ Rule = formatFourthRelease

	cordonCauses           // a cordon records whether an operator or a maintenance set it
	deferredDeletion       // deleted volumes and homes stay for a while, and for their copies
	deletionCauses         // each deletion of data records its cause
	diskLabels             // stores label each disk with its origin and the number of its moves
	distinctMACsPerEra     // two restores of one snapshot give out different MACs
	failedBackupFreesNode  // a backup that fails while it saves does not wait for the node
	failedCopyReports      // a failed copy is recorded, and its owners are told
	groupExpiry            // a person's groups lapse without a login
	handoverWithoutDisk    // a frontend whose disk is lost need not pack its state
	homeSchedules          // a change sets the schedules of the homes' snapshots and backups
	lateEviction           // a node leaves a drained host once its other operation is over
	leaveWithoutReport     // a worker whose store is forgotten leaves without a further report
	lostNodeWakesHost      // a living host is asked to report a node that is lost
	newDiskEndsDrain       // a new disk ends the drain of an evicted node
	newDiskOnCordonedHost  // a node that has lost its disk may stay on a cordoned host
	noticesForUsers        // a notice has the cluster's time zone, and says what happens to the homes
	ownerStopWins          // an owner's stop outlasts a drain and a rollout
	parkingEndsMoves       // a parked node forgets its move
	personalDataErasure    // personal data is erased after its time
	projectHistory         // a project keeps its name and its history until it is removed
	quietRegistration      // a host that registers again wakes no other host
	rebuiltImagesKept      // an image that is built again is no longer retired
	restartAfterEviction   // a node starts again if its eviction is cancelled
	restoreCensus          // a restored state learns from the hosts' reports what it has missed
	snapshotOrigins        // a copy names its original until a cluster may write to it
	sourcesOnlyForFetchers // only hosts that lack an image are told its sources
	stableDefaultProject   // a second role does not change a person's default project
)

// The rules of format 8 (release 0.5).
const (
	_ Rule = formatFifthRelease

	defaultLimitsAfterHistory // a name that has only a history gets the default limits with its first token
	expiryOutlastsDeletion    // a deleted volume remembers its expiry
	recoveryMode              // hosts keep records, and a restored state is merged with them before it commands anything
	homesInEndTexts           // texts about an end know that homes can expire, or be taken back
	workersOwedWithFrontend   // workers are refunded while their frontend is
)

// The rules of format 9 (release 0.6).
const (
	_ Rule = formatSixthRelease

	cordonOwners       // the operator, each maintenance and each reboot have their own cordon of a host
	degradedUntilBoot  // a degraded cluster stays so until the workers with new disks are ready
	fenceBeforeRemoval // a node on a lost host is fenced when it leaves, or its cluster is parked
	evictionCaveats    // owners are told that a node which is to migrate may restart
	fileAccess         // a data volume records its last cluster, which bounds access to files; only a course has openings
	halfCopies         // a copy that may be unfinished does not replace the disk of a forgotten host
	homeMembers        // a home records whose account it is, and a member's account is named after that home
	lastLogins         // a person's record has the time of the last login
	lossesNameBackups  // the owners of a volume that its store misses are told of its backup
	pastInvitations    // a person's record has the links that they have used, and expired invitations stay
	personalHomes      // a home records its person, and those of earlier releases get theirs
	plainReasons       // the reason of a maintenance reaches owners as it was typed, and their disks count as well as their nodes
	plannedAbsences    // a host that is off for a reboot or a maintenance is not called dead
	projectUIDs        // an account has one uid in its project
	schedulerWork      // a frontend's host is told of downtimes, and drains no worker that is to migrate
	startCauses        // a degraded cluster says that a node starts after the restart or the loss of its host
	stopEndsDrain      // a leaving worker can be stopped, and a stopped one leaves without the scheduler's word
)

// The rules of format 10 (release 0.7).
const (
	_ Rule = formatSeventhRelease

	trimmedOccurrences    // an occurrence that is cancelled before it is provisioned loses its accounts and workers
	boundedCancellations  // a project keeps only its latest cancellations
	CopyRetention         // scheduled copies have a guaranteed retention, and the state records the volumes that are gone
	forgetSettlesReported // to forget a host settles each reservation that its last report names
	bookedUndelete        // capacity is booked for the time in which deleted data can be taken back
	accessCeilings        // a series keeps the access of a last occurrence that was cancelled or moved
	ReplacedDisks         // the old disk of a node can become a deleted volume
	scratchHandover       // a worker keeps its disk while other nodes cannot take its files of /scratch
	restoreMigrations     // a restore runs the same migrations as an upgrade, and the format can be raised during a recovery
	onePolicy             // an upgraded site gets the default policy wherever its operator has chosen nothing
	leaversRuns           // the runs of a person who loses their role are cancelled, and managers are told of what stays
	ProviderLapses        // the roles of invited people lapse only if the policy says so
	EventFacts            // an event is stored as data, and records who asked for it and whose data volume it is about
	Owners                // each data volume has an owner and is private until shared, and a course's owner pays for all of it
	formerEnds            // a cluster that is parked before the end of its slot records that end
	hostOffEvents         // a host that is off for a reboot, a maintenance or a shutdown has its own kind of event

	// These decide what a leader writes or a host is told. Apply does not ask for them.

	BuildsAhead    // the leader asks for images that nobody waits for, and hosts build them at low priority
	ScalingNotes   // a cluster records why each kind of job waits, which jobs are cut off, and which workers have failed
	sharedAccounts // a snapshot has equal accounts of one course once
)

// in reports whether a log format has the rule.
func (r Rule) in(format byte) bool { return format >= byte(r) }

// Uses reports whether the log's present format has the rule. All living hosts can then follow it. Only rules of the
// newest format need this question, because a leader writes no format before FormatPrevious.
func (v *View) Uses(r Rule) bool { return r.in(v.Format()) }

// ruleSet is the set of rules by which an entry is applied.
type ruleSet struct{ format byte }

// rules returns the set by which the next entry will be applied.
func (v *View) rules() ruleSet { return ruleSet{v.Format()} }

// has reports whether a rule applies. Code that Apply reaches asks in no other way.
func (s ruleSet) has(r Rule) bool {
	if switchRule != nil {
		return switchRule(r.in(s.format))
	}
	return r.in(s.format)
}

// switchRule is nil except in the test that reverses each answer of has in turn.
var switchRule func(applies bool) bool
