package event

import (
	"time"

	"vcn/api"
)

var _ = register(
	SiteCreated{}, SiteFormed{}, SiteRestored{}, SiteOutage{}, FormatRaised{},
	RemovalsAllowed{}, PolicyChanged{}, PricesSet{}, PricesWithdrawn{}, KeysRotating{},
	KeysRotated{}, CARetired{}, SnapshotsSealed{},
)

// SiteCreated is the first event of a site.
type SiteCreated struct {
	Site   string
	Voters int
}

func (SiteCreated) Kind() string { return "cluster.init" }

func (e SiteCreated) Text() api.Text {
	return api.Textf("Site %s was created, and is waiting for %s.", e.Site, count(e.Voters, "voter"))
}

// SiteFormed says that all expected voters have joined.
type SiteFormed struct{ Voters int }

func (SiteFormed) Kind() string { return "cluster.formed" }

func (e SiteFormed) Text() api.Text {
	return api.Textf("The site has %s now, and accepts reservations.", count(e.Voters, "voter"))
}

// SiteRestored says that the control state was restored from a snapshot.
type SiteRestored struct{ Snapshot, Restored time.Time }

func (SiteRestored) Kind() string { return "cluster.founded" }

func (e SiteRestored) Text() api.Text {
	return api.Textf("The control state was restored as of %s. It lacks what happened between then and %s.", e.Snapshot, e.Restored)
}

// SiteOutage says that no host has led for a while.
type SiteOutage struct{ From, To time.Time }

func (SiteOutage) Kind() string { return "site.outage" }

func (e SiteOutage) Text() api.Text {
	return api.Textf("The site was out of service for %s, from %s until %s. That time is not charged.",
		e.To.Sub(e.From).Round(time.Minute), e.From, e.To)
}

// FormatRaised says that the log has a newer format.
type FormatRaised struct{ Format int }

func (FormatRaised) Kind() string { return "log.format" }

func (e FormatRaised) Text() api.Text {
	return api.Textf("All hosts run a vcnd that reads log format %d. Its new features are available.", e.Format)
}

// RemovalsAllowed says that hosts may remove what the restored state does not know.
type RemovalsAllowed struct{ By Actor }

func (RemovalsAllowed) Kind() string { return "removals.allowed" }

func (e RemovalsAllowed) Text() api.Text {
	return api.Textf("The hosts were allowed%s to remove nodes and disks that belong to no reservation.", e.By)
}

// PolicyChanged lists changes of the policy. Package sitepolicy finds the settings in the stored messages of old logs, so
// each setting must follow a colon or a comma.
type PolicyChanged struct {
	Changes   []Setting
	ByUpgrade bool
	By        Actor
}

func (PolicyChanged) Kind() string { return "policy.set" }

func (e PolicyChanged) Text() api.Text {
	var list []api.Text
	for _, c := range e.Changes {
		list = append(list, api.Textf("%s %s → %s", api.Field(c.Field), c.From, c.To))
	}
	head := api.Textf("The policy was changed%s", e.By)
	if e.ByUpgrade {
		head = api.Words("The upgrade has applied the default policy")
	}
	return api.Textf("%s.", api.JoinTexts(": ", head, api.JoinTexts(", ", list...)))
}

// PricesSet says that prices were set.
type PricesSet struct {
	From            time.Time
	Rates, Currency string
	By              Actor
}

func (PricesSet) Kind() string { return "price.set" }

func (e PricesSet) Text() api.Text {
	return api.Textf("The prices from %s were set%s: %s in %s.", e.From, e.By, e.Rates, e.Currency)
}

// PricesWithdrawn says that a planned change of prices was removed.
type PricesWithdrawn struct {
	From time.Time
	By   Actor
}

func (PricesWithdrawn) Kind() string { return "price.removed" }

func (e PricesWithdrawn) Text() api.Text {
	return api.Textf("The prices from %s were withdrawn%s.", e.From, e.By)
}

// KeysRotating says that the replacement of the keys of the site has begun.
type KeysRotating struct{ By Actor }

func (KeysRotating) Kind() string { return "ca.rotating" }

func (e KeysRotating) Text() api.Text {
	return api.Textf("The replacement of the CA and the gossip key was started%s.", e.By)
}

// KeysRotated says that the keys of the site are replaced.
type KeysRotated struct{}

func (KeysRotated) Kind() string { return "ca.rotated" }

func (KeysRotated) Text() api.Text {
	return api.Words("The CA and the gossip key are replaced. Hosts refuse the old ones.")
}

// CARetired says that clients get certificates of the new CA.
type CARetired struct{ By Actor }

func (CARetired) Kind() string { return "ca.retired" }

func (e CARetired) Text() api.Text {
	return api.Textf("The old CA, which clients knew, was retired%s.", e.By)
}

// SnapshotsSealed says that snapshots of the control state are encrypted from now on.
type SnapshotsSealed struct {
	Key string
	By  Actor
}

func (SnapshotsSealed) Kind() string { return "snapshots.sealed" }

func (e SnapshotsSealed) Text() api.Text {
	return api.Textf("Snapshots of the control state were sealed to key %.16s%s.", e.Key, e.By)
}

// Setting is a field of the policy, before and after a change.
type Setting struct{ Field, From, To string }
