package world

// excuse is a case in which a check accepts what it would otherwise call a failure. A run prints how many worlds
// needed each. docs/design/testing.md lists the same ones.
type excuse string

const (
	lostCluster     excuse = "lost cluster"
	lostChange      excuse = "lost change of a cluster"
	lostVolume      excuse = "lost change of a volume"
	lostNetwork     excuse = "network of a lost cluster"
	lostRoom        excuse = "booking without room"
	lostMail        excuse = "lost message"
	missedWarning   excuse = "missed warning"
	lostUsage       excuse = "lost usage"
	forgottenRun    excuse = "forgotten run"
	remadeDisk      excuse = "disk made again"
	postponedExpiry excuse = "expiry beyond the quota"
	idleDenial      excuse = "revocation without effect"
	earlierStep     excuse = "removal under way"
	unknownLastUse  excuse = "sudo on a volume whose store did not tell"
)

var excuseReasons = map[excuse]string{
	lostCluster:     "it was booked after the snapshot, and no host that answered had stored it",
	lostChange:      "no host that answered had stored it",
	lostVolume:      "its store had not stored it, or did not answer",
	lostNetwork:     "a host keeps it until it gets its next assignment, and no other cluster can be heard on it",
	lostRoom:        "what the hosts brought back has its room",
	lostMail:        "its event was after the snapshot, and it was not delivered before the restore",
	missedWarning:   "the slot had room only for the warning of ten minutes, and a fault fell into them",
	lostUsage:       "the ledger goes on from the snapshot",
	forgottenRun:    "its start or its outcome was after the snapshot, and the restored state does not know of it",
	remadeDisk:      "it was made after the snapshot, and was rightly removed or lost with its host",
	postponedExpiry: "an outage postpones it, whatever the quota is",
	idleDenial:      "it changed nothing after one restore, so no trail has it for the next",
	earlierStep:     "a restore calls back no step that a host has begun",
	unknownLastUse:  "a cluster without that right may have had the volume since, and a restore widens no access",
}

// excuseIf notes that the world needs an excuse if it applies, and reports whether it does. A check asks last, when it
// would fail otherwise.
func (w *World) excuseIf(applies bool, e excuse) bool {
	if applies && !w.excused[e] {
		w.excused[e] = true
		w.note("excused: " + string(e) + ": " + excuseReasons[e])
	}
	return applies
}
