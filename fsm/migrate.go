package fsm

// A migration brings the rows of older log formats up to a rule.
type migration struct {
	rule Rule
	run  func(*tx)
}

// migrations is the one table of all migrations, in the order in which they run. An upgrade runs them in FormatRaise.
// A restore runs them in RecoveryMerge, because the merge adds rows that hosts have kept. Those rows may be newer than
// the restored state, so a migration must leave a row alone that is migrated already.
var migrations = []migration{
	{projectHistory, (*tx).rekeyEarlierRemovals},
	{personalDataErasure, (*tx).beginErasure},
	{personalHomes, (*tx).giveEarlyHomesTheirPeople},
	{projectUIDs, (*tx).beginProjectAccounts}, // it needs the people of the homes
	{fileAccess, (*tx).recordPastUse},
	{cordonOwners, (*tx).splitSingleCordons},
	// A restore by release 0.6 skipped these two, so a state of format 9 may still lack them.
	{restoreMigrations, (*tx).recordPastUse},
	{restoreMigrations, (*tx).splitSingleCordons},
	{CopyRetention, (*tx).giveEarlySnapshotsRetention},
	{onePolicy, (*tx).applyDefaultPolicy},
	{bookedUndelete, (*tx).applyUndeletePeriod},
	{Owners, (*tx).stateOwnersAndSharing},
}

// migrate runs the migrations that lie between the format of the rows and that of the entry.
func (t *tx) migrate(rows byte) {
	migrated := ruleSet{rows}
	for _, m := range migrations {
		if t.has(m.rule) && !migrated.has(m.rule) {
			m.run(t)
		}
	}
}

// rowFormat returns the log format up to which the rows are migrated. It is older than the log's only in a recovery.
func (t *tx) rowFormat() byte {
	switch r := t.state.Recovery; {
	case r == nil:
	case r.MigrateFrom != 0:
		return r.MigrateFrom
	case r.Early && !r.Merged:
		return formatFifthRelease
	}
	return t.state.logFormat()
}

// migrateAtMerge notes in the recovery that the rows have an older format.
func (t *tx) migrateAtMerge(rows byte) {
	t.state.Recovery = new(*t.state.Recovery)
	t.state.Recovery.MigrateFrom, t.state.Recovery.Early = rows, false
}
