package fsm

import (
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// Meta is the one record about the whole.
type Meta struct {
	ClusterID string
	Name      string
	CACert    []byte // PEM of the CA that clients are shown and tokens name; hosts go by the Keyring
	CAKey     []byte // PEM; replicated to Raft peers only, never shown
	GossipKey []byte // until the first rotation
	Expect    int    // voters to wait for before reservations are accepted
	Formed    bool
	Pools     Pools
	Policy    Policy
	Created   time.Time
	// NewProjects are the limits that new projects get; nil until the operator sets some.
	NewProjects *api.Limits `json:",omitempty"`
	// SnapshotKey is the public key that copies of the state are sealed to; empty: they are plain.
	SnapshotKey string `json:",omitempty"`
	// SnapshotKeyCA is the fingerprint of the CA that the operator's file of that key names. Only the doctor reads it.
	SnapshotKeyCA string `json:",omitempty"`
	// Repository is nil until a check of the repository of backups is asked for, or has ended.
	Repository *model.RepositoryCheck `json:",omitempty"`
}

// Policy has the operator's settings for all projects. Read it through OrDefault, because a site
// of an early release may have stored none.
type Policy struct {
	HoldMax   time.Duration // longest hold of offers
	HoldsMax  int           // holds of one project at a time
	ParkMax   time.Duration // longest parking
	ParkBytes int64         // parked volumes of one project; 0 is unlimited
	SeriesMax int           // dates of one series
	WaitMax   int           // waitlisted reservations of one project
	DataBytes int64         // data volumes of one project; 0 is unlimited
	// FreshImages is the age at which images that clusters use are built anew; 0 is never.
	FreshImages time.Duration
	// OS is the system of new clusters that name none; empty: Debian 12.
	OS string `json:",omitempty"`
	// Limits are the rates of new nodes that name none.
	Limits api.NodeLimits `json:",omitzero"`
	// IdleAfter is how long a cluster may be idle before its owner is warned; 0 is for ever.
	IdleAfter time.Duration `json:",omitzero"`
	// KeepDeleted is how long deleted data volumes and homes can be taken back.
	KeepDeleted time.Duration `json:",omitzero"`
	// Pack puts new nodes and disks on the fullest hosts that have room.
	Pack bool `json:",omitzero"`
	// BarNewPeers bars each host that joins from the Raft group.
	BarNewPeers bool `json:",omitzero"`
	// LapseAfter is how long roles count without a login; 0 is for ever.
	LapseAfter time.Duration `json:",omitzero"`
	// LapseOfInvited says that LapseAfter also holds for people who log in by an invitation.
	LapseOfInvited bool `json:",omitzero"`
	// Snapshots and Backups are the default schedules of volumes and homes that live longer than ScheduleAfter.
	Snapshots, Backups model.Schedule `json:",omitzero"`
	ScheduleAfter      time.Duration  `json:",omitzero"`
	// ExtraFor bounds how far ahead extra workers are booked; 0 is until their slots end.
	ExtraFor time.Duration `json:",omitzero"`
	// KeepFree is the percentage of the site's cores and memory that extra workers do not take.
	KeepFree int `json:",omitzero"`
	// PatchWithin is how soon running nodes get updates; 0 leaves that to their owners.
	PatchWithin time.Duration `json:",omitzero"`
	// RecordsMax limits the bytes of one project's records; 0 is the default. See RecordsLimit.
	RecordsMax int64 `json:",omitzero"`
}

// Pools are the scarce identifiers the operator gives: one range of each kind by "vcnd init", and more later.
// When the first range of a kind is retired, the next one takes its fields.
type Pools struct {
	VLANFirst, VLANLast int    // 1-4094, inclusive
	Subnets             string // CIDR that subnets are cut from
	SubnetBits          int    // prefix length of one cluster's subnet
	PublicFirst         string // first public address, inclusive
	PublicLast          string
	PublicBits          int         // prefix length of the public network
	PublicGateway       string      // may be empty
	MACPrefix           string      // first three octets, locally administered
	Added               []PoolRange `json:",omitempty"`
	// Retiring ranges are no part of the pools any more, but clusters still have identifiers of them.
	Retiring []PoolRange `json:",omitempty"`
	// NAT is the network whose addresses are behind NAT on the gateways. It is empty if the site has none.
	NAT string `json:",omitempty"`
}

// Identifiers is the pseudo host on which every cluster books one set of identifiers. The pools of
// VLANs, subnets and public addresses bound how many clusters exist at once.
const Identifiers = calendar.IdentifiersHost
