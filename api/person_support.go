package api

import (
	"cmp"
	"time"
)

// This file has the parts of PersonDetail that tell why something does not work for a person.

// Bounds of the lists of a PersonDetail.
const (
	PersonEndedClustersMax = 10
	PersonSnapshotsMax     = 5 // of each home
	PersonRefusalsMax      = 10
	PersonRefusalsFor      = 30 * 24 * time.Hour
)

// PersonLogin is a session of a browser or a program.
type PersonLogin struct {
	Client  string    `json:"client,omitempty" doc:"what the program says of itself; absent for a browser"`
	Created time.Time `json:"created"`
	Expires time.Time `json:"expires" doc:"it may have passed"`
	LastUse time.Time `json:"lastUse,omitzero" doc:"its latest request. After a change of the leader it may be up to an hour too early"`
}

// Where names the browser or the program of a login.
func (l PersonLogin) Where() string { return cmp.Or(l.Client, "a browser") }

// InvitationState says whether the link of an invitation works.
type InvitationState string

// The states of invitations.
const (
	InvitationOpen    InvitationState = "open"
	InvitationUsed    InvitationState = "used"
	InvitationExpired InvitationState = "expired"
)

// PersonInvitation is a link that was made for a person. It does not have the link itself.
type PersonInvitation struct {
	Project string          `json:"project"`
	State   InvitationState `json:"state" doc:"open, used or expired. More may come"`
	Time    time.Time       `json:"time" doc:"when it was used, or else when it expires"`
}

// PersonCluster is a cluster that a person has booked, or in which they have an account.
type PersonCluster struct {
	ID       string    `json:"id"`
	Project  string    `json:"project"`
	Name     string    `json:"name"`
	State    State     `json:"state"`
	Message  string    `json:"message,omitempty" doc:"why it has this state"`
	Warning  string    `json:"warning,omitempty" doc:"of the frontend's disks"`
	Impaired bool      `json:"impaired,omitempty" doc:"it lacks nodes, disks or hosts; its conditions say which"`
	Start    time.Time `json:"start,omitzero" doc:"when it began to run, or else of its slot"`
	End      time.Time `json:"end,omitzero" doc:"of its slot, or when it stopped running if that was earlier"`
	Booked   bool      `json:"booked,omitempty" doc:"the person has booked it"`
	Account  string    `json:"account,omitempty" doc:"the person's account in it"`
	Jobs     bool      `json:"jobs,omitempty" doc:"it has run, and its jobs can be listed"`
}

// Part says what the person is to the cluster.
func (c PersonCluster) Part() string {
	switch {
	case c.Account == "":
		return "owner"
	case c.Booked:
		return "owner, account " + c.Account
	}
	return "account " + c.Account
}

// HomeState says how full a home is, and which copies of it there are.
type HomeState struct {
	IsSnapshot    bool            `json:"isSnapshot,omitempty" doc:"it is a snapshot whose original the person no longer has"`
	Lost          bool            `json:"lost,omitempty" doc:"its files were lost with a host, and it is not restored yet"`
	Cluster       string          `json:"cluster,omitempty" doc:"id of the cluster that has it now"`
	Space         *FileSystem     `json:"space,omitempty" doc:"as that cluster's frontend says now; absent while none runs"`
	Quota         Quantity        `json:"quota,omitempty" doc:"what each account may keep there in that cluster"`
	QuotaUsed     Quantity        `json:"quotaUsed,omitempty" doc:"what the person's account keeps of that, if the frontend has said it"`
	Schedule      *VolumeSchedule `json:"schedule,omitempty" doc:"of its snapshots"`
	Snapshots     []HomeSnapshot  `json:"snapshots,omitempty" doc:"the latest five, the latest first"`
	MoreSnapshots int             `json:"moreSnapshots,omitempty" doc:"how many are left out"`
	Saved         time.Time       `json:"saved,omitzero" doc:"the instant that its latest backup shows"`
}

// DeletedHome is a home that can be taken back.
type DeletedHome struct {
	ID      string    `json:"id"`
	Project string    `json:"project"`
	Name    string    `json:"name"`
	Expires time.Time `json:"expires" doc:"when it goes for good"`
}

// HomeSnapshot is a snapshot of a home.
type HomeSnapshot struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Created time.Time `json:"created"`
}

// PersonRefusal is a request of a person that was refused.
type PersonRefusal struct {
	Time    time.Time `json:"time"`
	What    string    `json:"what" doc:"the operation, such as reserve or accept invitation"`
	Project string    `json:"project,omitempty"`
	Object  string    `json:"object,omitempty" doc:"name of what it was for"`
	Login   bool      `json:"login,omitempty" doc:"it had no valid token: a login was refused, or had ended"`
	DryRun  bool      `json:"dryRun,omitempty" doc:"the person only asked whether it fits, as the booking form does. The leader remembers the last such refusal until it changes"`
	AuditRefusal
}
