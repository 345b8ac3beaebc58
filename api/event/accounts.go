package event

import (
	"vcn/api"
)

var _ = register(
	CodesCreated{}, CodesRevoked{}, AccountKeysSet{}, AccountsChanged{}, AccountsSynced{}, AccountsOfLeaverRemoved{},
	LinksChanged{}, PeopleEdited{}, ShareWithdrawn{}, OwnerLeft{},
)

// CodesCreated says that accounts have got one-time codes.
type CodesCreated struct {
	Cluster  string
	Accounts Names
	By       Actor
}

func (CodesCreated) Kind() string { return "codes.created" }

func (e CodesCreated) Text() api.Text {
	return api.Textf("One-time codes for cluster %s were created%s, for %s.", e.Cluster, e.By, e.Accounts)
}

// CodesRevoked says that one-time codes no longer work.
type CodesRevoked struct {
	Cluster  string
	Accounts Names
	By       Actor
}

func (CodesRevoked) Kind() string { return "codes.revoked" }

func (e CodesRevoked) Text() api.Text {
	return api.Textf("One-time codes for cluster %s were revoked%s, for %s.", e.Cluster, e.By, e.Accounts)
}

// AccountKeysSet says that an account has other SSH keys.
type AccountKeysSet struct {
	Cluster, Account string
	By               Actor
}

func (AccountKeysSet) Kind() string { return "accounts.changed" }

func (e AccountKeysSet) Text() api.Text {
	return api.Textf("In cluster %s, the keys of %s were set%s.", e.Cluster, e.Account, e.By)
}

// PeopleEdited says that the names, addresses or numbers of some people of a course were corrected.
type PeopleEdited struct {
	Cluster  string
	Accounts Names
	By       Actor
}

func (PeopleEdited) Kind() string { return "accounts.changed" }

func (e PeopleEdited) Text() api.Text {
	return api.Textf("In the course of cluster %s, the personal details of %s were corrected%s.", e.Cluster, e.Accounts, e.By)
}

// AccountsChanged says that somebody has changed the accounts of an on-demand cluster.
type AccountsChanged struct {
	Cluster string
	Changes AccountChanges
	By      Actor
}

func (AccountsChanged) Kind() string { return "accounts.changed" }

func (e AccountsChanged) Text() api.Text {
	return sentences(api.Textf("The accounts of cluster %s were changed%s.", e.Cluster, e.By), e.Changes.Text())
}

// AccountsSynced says that vcn has adapted the accounts of a cluster to its project or its course.
type AccountsSynced struct {
	Cluster  string
	ToCourse bool
	Changes  AccountChanges
}

func (AccountsSynced) Kind() string { return "accounts.changed" }

func (e AccountsSynced) Text() api.Text {
	source := "the members of its project"
	if e.ToCourse {
		source = "its course"
	}
	return sentences(api.Textf("The accounts of cluster %s were updated to match %s.", e.Cluster, source), e.Changes.Text())
}

// AccountsOfLeaverRemoved says that a cluster has lost the accounts of a person who was removed from the site.
type AccountsOfLeaverRemoved struct {
	Cluster string
	Changes AccountChanges
}

func (AccountsOfLeaverRemoved) Kind() string { return "accounts.changed" }

func (e AccountsOfLeaverRemoved) Text() api.Text {
	return sentences(api.Textf("The accounts of cluster %s were changed, because a person has left the site.", e.Cluster), e.Changes.Text())
}

// LinksChanged is about the personal links of some accounts.
type LinksChanged struct {
	Cluster  string
	Change   LinksChange
	Accounts Names
	By       Actor
}

func (e LinksChanged) Kind() string {
	return "links." + string(e.Change)
}

func (e LinksChanged) Text() api.Text {
	if e.Change == LinksMailing {
		return api.Textf("Mails with personal links to cluster %s were requested%s, for %s.", e.Cluster, e.By, e.Accounts)
	}
	return api.Textf("Personal links to cluster %s were %s%s, for %s.", e.Cluster, e.Change, e.By, e.Accounts)
}

// ShareWithdrawn says that a booking has lost a share.
type ShareWithdrawn struct{ Cluster, Share string }

func (ShareWithdrawn) Kind() string { return "reservation.changed" }

func (e ShareWithdrawn) Text() api.Text {
	return api.Textf("Cluster %s has lost the share %s, because its project may no longer use that share.", e.Cluster, e.Share)
}

// OwnerLeft says that a cluster or a series stays booked without its person. Viewers see it, so it names nobody.
type OwnerLeft struct {
	Name, Project string
	Series        bool
	Lapsed        bool // the person was not removed, but has lost all roles
	Orphaned      bool // the person owns it
}

func (OwnerLeft) Kind() string { return "reservation.person_left" }

func (e OwnerLeft) Text() api.Text {
	what, command, why := "Cluster", "release", "has left the site"
	if e.Series {
		what, command = "Series", "series cancel"
	}
	if e.Lapsed {
		why = "has not logged in for too long"
	} else if e.Orphaned {
		why = "is no longer a member of the project"
	}
	if e.Orphaned {
		return api.Textf("%s %s stays booked, but its owner %s. A manager can hand it over%s or end it%s. It is listed with all that former members own%s.",
			what, e.Name, why, api.Hint("vcnctl hand-over %s --to PERSON --project %s", e.Name, e.Project),
			api.Hint("vcnctl %s %s --project %s", command, e.Name, e.Project), api.Hint("vcnctl member orphans"))
	}
	return api.Textf("%s %s stays booked, but the person who booked or runs it %s. If nobody needs it, end it%s.",
		what, e.Name, why, api.Hint("vcnctl %s %s --project %s", command, e.Name, e.Project))
}

// LinksChange says what was done to personal links.
type LinksChange string

// The changes of links.
const (
	LinksCreated  LinksChange = "created"
	LinksReplaced LinksChange = "replaced"
	LinksRevoked  LinksChange = "revoked"
	LinksMailing  LinksChange = "mailing"
)

// AccountChanges names the accounts that a cluster has lost and gained, and those with other keys.
type AccountChanges struct{ Removed, Added, Rekeyed Names }

// Text returns a sentence for each list that has names.
func (c AccountChanges) Text() api.Text {
	return sentences(labelled("Removed", c.Removed.Text()), labelled("Added", c.Added.Text()), labelled("Changed SSH keys", c.Rekeyed.Text()))
}
