package control

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/notice"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	// checkEvery is how often a part of the repository is read.
	checkEvery = 7 * 24 * time.Hour
	// recheckEvery is how often a failed check is repeated, and known damage is looked at again.
	recheckEvery = time.Hour
	// checkTimeMax ends a restic that hangs although the repository answers.
	checkTimeMax = 72 * time.Hour
	// partBytes is how much of the backed-up volumes makes one part. With partsMax, all is read once a year at least.
	partBytes = 256 << 30
	partsMax  = 52
)

// RepositoryChecker reads one of some parts of the repository, or none of 0, and the suspect packs. It returns nil if
// it finds no damage.
type RepositoryChecker func(ctx context.Context, part, parts int, suspects []string) (*model.RepositoryDamage, error)

// dueCheck returns the check that is due now, without its result.
func (c *Control) dueCheck(v *fsm.View) (due fsm.RepositoryCheckNote, ok bool) {
	if c.cfg.CheckBackups == nil || !c.HasRepository() {
		return due, false
	}
	last, now := v.RepositoryCheck(), c.now()
	due.Asked = last.Asked
	switch {
	case last.AskedAll:
		due.Part, due.Parts = 1, 1
	case !last.Asked.IsZero():
		due.Part, due.Parts = nextPart(v, last)
	case now.Sub(last.Tried) < recheckEvery:
		return due, false
	case now.Sub(v.RepositoryReadSince()) >= checkEvery:
		due.Part, due.Parts = nextPart(v, last)
	case last.Damage == nil && last.Failure == "":
		return due, false
	}
	return due, true
}

// nextPart returns the part to read. The number of parts changes only between two rounds, so that a round misses no pack.
func nextPart(v *fsm.View, last model.RepositoryCheck) (part, parts int) {
	if last.Part < last.Parts {
		return last.Part + 1, last.Parts
	}
	var size int64
	for _, d := range v.BackedUp() {
		size += d.SizeBytes
	}
	return 1, int(min(max((size+partBytes-1)/partBytes, 1), partsMax))
}

// check does a check and records its result. The next leader repeats one that the end of the term cuts short.
func (t *backupTask) check(ctx context.Context, v *fsm.View, note fsm.RepositoryCheckNote) error {
	limited, cancel := context.WithTimeout(ctx, checkTimeMax)
	defer cancel()
	damage, err := t.c.cfg.CheckBackups(limited, note.Part, note.Parts, v.RepositoryCheck().Damage.DamagedPacks())
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		note.Failure = err.Error()
	} else {
		note.Damage = damage
	}
	if _, err := t.c.apply(ctx, note); err != nil {
		return fmt.Errorf("note the check of the repository: %w", err)
	}
	t.audited = time.Time{} // volumes fall back to their latest sound backups at once
	return nil
}

// CheckRepository asks for a check of the repository of backups now, unless one is asked for.
func (c *Control) CheckRepository(ctx context.Context, who caller.Caller, req api.BackupCheckRequest) error {
	if !c.HasRepository() {
		return noRepository()
	}
	_, err := c.apply(ctx, fsm.RepositoryCheckAsk{All: req.All, By: who.Name})
	return problem(err)
}

// operatorAdvice has the kinds of events of which operators get a mail, each with the end of that mail.
var operatorAdvice = map[string]string{
	fsm.EventRepositoryDamaged:     "A new backup fails if it would need the damaged data. To repair the repository, see docs/howto/backups.md#repair-the-repository.",
	fsm.EventRepositoryCheckFailed: "vcn tries again each hour. vcnctl doctor says whether it still fails.",
	fsm.EventRepositoryRepaired:    "vcn repeats no restore that has failed on the damage. vcnctl doctor lists the volumes that are still lost.",
	fsm.EventPatchStopped:          "The new image may be at fault. If it fails in a second project too, all clusters wait until a node is ready on it. See docs/howto/update-images.md.",
	fsm.EventPatchOverdue:          "The policy patchWithin is not met for this cluster. vcnctl show says what vcn waits for. See docs/howto/update-images.md.",
	notice.KindNotReady:            "A host or an image may be at fault. See docs/howto/monitor.md#notice-clusters-that-do-not-boot.",
	fsm.EventBackupUnreadable: "vcn now checks the whole repository; vcnctl storage check --last has the result. " +
		"Repair it as docs/howto/backups.md#repair-the-repository says, and run vcnctl host forget HOST --restore again.",
}

// operatorMessages returns the mails to operators about an event.
func (c *Control) operatorMessages(v *fsm.View, e model.Event) (out []Telling) {
	advice, ok := operatorAdvice[e.Kind]
	if !ok {
		return nil
	}
	for i, to := range c.operatorAddresses(v) {
		out = append(out, Telling{ID: fmt.Sprintf("%s-%d", messageID(e), i), Kind: e.Kind, Time: e.Time, Text: mailText(e.Text(), "") + "\n\n" + advice, Mail: to})
	}
	return out
}

// operatorAddresses returns where operators get mail.
func (c *Control) operatorAddresses(v *fsm.View) []string {
	return addressesOf(v.Operators(), c.cfg.OperatorMail)
}

// addressesOf returns the addresses of some people and some more, sorted and each once.
func addressesOf(people []model.Person, more ...string) []string {
	for i := range people {
		more = append(more, notice.Address(&people[i]))
	}
	slices.Sort(more)
	return slices.DeleteFunc(slices.Compact(more), func(to string) bool { return to == "" })
}
