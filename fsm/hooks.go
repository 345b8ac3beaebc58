package fsm

// A hook is a step that runs after every command, in the command's transaction. Hooks keep the rules that many
// different commands could break, so that no command has to remember them. A hook that returns an error refuses the
// command, and everything that the command and the earlier hooks have written is undone.
type hook func(t *tx, cmd Command) error

// A hookStage is a group of hooks that run under the same condition. FSM.apply runs the stages in this order.
type hookStage int

const (
	stageMembers hookStage = iota
	stageResources
	stageChecks
	stageAccepted
	stageAudited
)

// hooks lists all hooks in the order in which they run.
//
// Most hooks find their work in t.writes, the rows that the transaction has written so far. Each hook runs only once,
// so it sees the writes of the command and of the hooks above it, but not those of the hooks below it. A new hook
// therefore goes below every hook whose writes it must react to.
//
// The order also decides the order of events, and an old log entry must always have the same result. So do not
// reorder hooks, and guard a new hook with a rule from log_rules.go.
var hooks = [...][]hook{
	// These hooks handle people who have lost their role in a project. They come first because they cancel
	// reservations, and the later stages must see those cancellations.
	stageMembers: {
		withCommand((*tx).dropFormerCoOwners), // removes these people from the lists of co-owners
		plain((*tx).reconcileLeavers),         // cancels their runs, or notifies the managers
	},

	// These hooks hand out and free disks and addresses. They are skipped during a recovery, because a restored state
	// does not know yet what the hosts still use.
	stageResources: {
		// Decides what happens to the volumes that hosts have and that the state has not assigned to them.
		plain((*tx).reconcileKept),
		// Advances the moves, backups and restores of disks.
		plain((*tx).reconcileTransfers),
		// Drops deleted volumes whose time is over. A volume stays while it is being copied, so this follows the transfers.
		plain((*tx).reconcileDeleted),
		// Keeps or frees the public addresses of the changed reservations. It refuses the command if an address is
		// not available for the time that the command has added.
		refusing((*tx).reconcileAddresses),
		// Drops the retiring ranges of pools that are now unused. It follows the addresses, which may have freed one.
		plain((*tx).reconcileRetiring),
	},

	// These hooks decide whether the command is accepted. They judge the writes of the command together with those of
	// the hooks above. No hook of a later stage may refuse the command, or add to what a project uses.
	stageChecks: {
		// Refuses a change of a reservation's state that nextStates does not allow. This error has priority over a limit.
		refusing(func(t *tx) error { return t.illegal }),
		// Updates what each project uses, and refuses a request that exceeds a quota or a budget.
		refusing((*tx).enforce),
	},

	// These hooks update the rows that depend on what an accepted command has changed.
	stageAccepted: {
		// Updates the hosts' NAT filters. It follows reconcileRetiring, which changes the pools.
		plain((*tx).reconcileOffLimits),
		// Revokes the tokens and invitations of people who have lost the role that these need.
		plain((*tx).reconcileRoles),
		// Updates the ceiling of each changed series. It needs whole occurrences, so it precedes the trimming.
		plain((*tx).updateCeilings),
		// Decides which ended occurrence of a course still gives access to the homes.
		plain((*tx).reconcileLingering),
		// Deletes a project's oldest cancelled reservations if the project has too many.
		plain((*tx).forgetOldCancellations),
		// Deletes the personal links that have lost their account. A link works while its occurrence lingers, so this
		// follows reconcileLingering.
		plain((*tx).reconcileLinks),
		// Records how each volume was last used, which decides who may open its files later.
		plain((*tx).reconcileLastUse),
		// Postpones the erasure of people who have logged in, or whose role has changed.
		plain((*tx).reconcileReviews),
		// Deletes the job records of deleted reservations and accounts. It follows forgetOldCancellations, which
		// deletes reservations.
		plain((*tx).reconcileJobRecords),
		// The next two mark hosts as overbooked, and clear that mark. They follow all hooks that change bookings.
		plain((*tx).flagReclaimed),
		plain((*tx).ease),
		// Notifies the hosts that keep copies of the changed rows for a recovery. It is last, so it sees all these rows.
		withCommand((*tx).refreshRecords),
	},

	// These hooks save space by removing the accounts and workers from cancelled reservations. They run after the
	// witness has recorded the command, because the witness would mistake the removed accounts for revoked access.
	// FSM.apply has already copied t.state by then, so they may only write rows, and must not emit events.
	stageAudited: {
		plain((*tx).trimCancelledOccurrences), // the occurrences of series
		plain((*tx).trimLargeCancellations),   // any reservation that is still too large after that
	},
}

// runHooks runs the hooks of a stage, and stops at the first one that refuses the command.
func (t *tx) runHooks(s hookStage, cmd Command) error {
	for _, h := range hooks[s] {
		if err := h(t, cmd); err != nil {
			return err
		}
	}
	return nil
}

// plain returns a hook that never refuses a command.
func plain(f func(*tx)) hook {
	return func(t *tx, _ Command) error { f(t); return nil }
}

// withCommand returns a hook that needs the command, and never refuses it.
func withCommand(f func(*tx, Command)) hook {
	return func(t *tx, cmd Command) error { f(t, cmd); return nil }
}

// refusing returns a hook that may refuse a command.
func refusing(f func(*tx) error) hook {
	return func(t *tx, _ Command) error { return f(t) }
}
