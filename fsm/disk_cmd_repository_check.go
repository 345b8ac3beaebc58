package fsm

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// The events about the repository of backups of which operators get a mail.
const (
	EventRepositoryDamaged     = "repository.damaged"
	EventRepositoryCheckFailed = "repository.check_failed"
	EventRepositoryRepaired    = "repository.repaired"
)

// RepositoryCheckAsk has the leader check the repository of backups now.
type RepositoryCheckAsk struct {
	All bool `json:",omitempty"`
	By  string
}

var _ = register[RepositoryCheckAsk](TypeRepositoryCheckAsk)

func (c RepositoryCheckAsk) apply(t *tx) error {
	t.askForCheck(c.All, c.By)
	return nil
}

// askForCheck has the leader check the repository, unless such a check is asked for already.
func (t *tx) askForCheck(all bool, who string) {
	check := t.RepositoryCheck()
	if !check.Asked.IsZero() && (check.AskedAll || !all) {
		return
	}
	check.Asked, check.AskedAll = t.now, all
	t.putRepositoryCheck(check)
	t.emit("", "", event.RepositoryCheckAsked{By: actorOf(who)})
}

// RepositoryCheckNote records the end of a check of the repository of backups.
type RepositoryCheckNote struct {
	// Asked names the request that it answers, if any.
	Asked time.Time `json:",omitzero"`
	// Part of Parts was read. Parts is 0 if the check has only looked at known damage again.
	Part, Parts int                     `json:",omitzero"`
	Damage      *model.RepositoryDamage `json:",omitempty"`
	// Failure says why it came to no result. What is known of damage then stays.
	Failure string `json:",omitempty"`
}

var _ = register[RepositoryCheckNote](TypeRepositoryCheckNote)

func (c RepositoryCheckNote) apply(t *tx) error {
	if c.Part < min(c.Parts, 1) || c.Part > c.Parts || c.Parts < 0 {
		return invalid("part %d of %d: want one of them", c.Part, c.Parts)
	}
	old := t.RepositoryCheck()
	check := old
	check.Tried, check.Failure = t.now, clip(c.Failure)
	if c.Asked.Equal(old.Asked) {
		check.Asked, check.AskedAll = time.Time{}, false
	}
	if c.Failure != "" {
		t.putRepositoryCheck(check)
		if old.Failure == "" {
			t.emit("", "", event.RepositoryCheckFailed{Cause: api.Stored(check.Failure)})
		}
		return nil
	}
	if c.Parts > 0 {
		check.Read, check.Part, check.Parts = t.now, c.Part, c.Parts
	}
	check.Damage = c.Damage
	t.putRepositoryCheck(check)
	t.followDamage(old.Damage, c.Damage)
	if c.Damage == nil && c.Parts > 0 {
		t.emit("", "", event.RepositoryChecked{Part: c.Part, Parts: c.Parts})
	}
	return nil
}

// damagedVolumesNamed is how many volumes an event about damage names at most.
const damagedVolumesNamed = 10

// followDamage tells operators, saving hosts and data volumes what has changed about the damage.
func (t *tx) followDamage(old, now *model.RepositoryDamage) {
	switch {
	case now == nil && old != nil:
		t.emit("", "", event.RepositoryRepaired{})
	case now != nil && (old == nil || hasMore(now.Packs, old.Packs) || hasMore(now.Volumes, old.Volumes)):
		named := min(len(now.Volumes), damagedVolumesNamed)
		volumes := event.Names{First: now.Volumes[:named], More: len(now.Volumes) - named}
		t.emit("", "", event.RepositoryDamaged{Volumes: volumes, States: now.States, Partial: now.Partial})
	}
	if !slices.Equal(old.DamagedPacks(), now.DamagedPacks()) {
		for _, x := range all(scan[model.Transfer](t.reader, tabTransfers, "id", "")) {
			t.touchTransfer(x)
		}
	}
	for _, d := range (&View{reader: t.reader}).BackedUp() {
		if old.Hits(d.BackupMissing) && !now.Hits(d.BackupMissing) {
			d.BackupMissing = ""
			t.putData(d)
		}
	}
}

func hasMore(now, old []string) bool {
	return slices.ContainsFunc(now, func(s string) bool { return !slices.Contains(old, s) })
}

func (t *tx) putRepositoryCheck(check model.RepositoryCheck) {
	m, _ := get(t.reader, tabMeta, theOne)
	m.Repository = &check
	t.put(tabMeta, &m)
}

// RepositoryCheck returns what is known of the repository of backups.
func (r reader) RepositoryCheck() model.RepositoryCheck {
	if m, ok := first[Meta](r, tabMeta, "id", theOne); ok && m.Repository != nil {
		return *m.Repository
	}
	return model.RepositoryCheck{}
}

// RepositoryReadSince returns when a part of the repository was last read, or else when the site was made.
func (v *View) RepositoryReadSince() time.Time {
	if read := v.RepositoryCheck().Read; !read.IsZero() {
		return read
	}
	m, _ := v.Meta()
	return m.Created
}

// BackupFault says why a backup does not count, for one that a data volume has lost.
func (r reader) BackupFault(id string) string {
	if r.RepositoryCheck().Damage.Hits(id) {
		return "needs damaged data of the repository"
	}
	return "is not in the repository any more"
}
