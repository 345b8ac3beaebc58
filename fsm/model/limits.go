package model

import (
	"slices"
	"time"
)

// Limits and periods. Every peer must agree on them, so they are constants: a
// change is a change of the state machine and needs a new command type.
const (
	// Turnaround is kept after a slot's end for cleaning up.
	Turnaround = 5 * time.Minute
	// KeyLife is how long an idempotency key is remembered.
	KeyLife = 24 * time.Hour
	// ClosedLife is how long an ended, failed or cancelled reservation is kept.
	ClosedLife = 30 * 24 * time.Hour
	// PeopleLife is how long names and addresses stay after their last use. It spans the break between two terms.
	PeopleLife = 180 * 24 * time.Hour
	// TokenGrace is how long an expired token stays listed.
	TokenGrace = 30 * 24 * time.Hour
	// EventsMax is how many events are kept; the oldest go first.
	EventsMax = 100_000
	// LeadMax bounds Start - Provision.
	LeadMax = 7 * 24 * time.Hour
	// SlotMax bounds End - Start.
	SlotMax = 10 * 366 * 24 * time.Hour
	// HorizonMax bounds End - clock.
	HorizonMax = 20 * 366 * 24 * time.Hour
	// GraceMax bounds the time after a slot's end until nodes are stopped.
	GraceMax = time.Hour
	// ParkMax bounds how long volumes are parked, HoldMax how long offers are held.
	ParkMax = 366 * 24 * time.Hour
	HoldMax = time.Hour
	// HoldsMax bounds the holds of one project, OffersMax the offers of one hold,
	// OfferPartsMax the slots of one offer.
	HoldsMax      = 100
	OffersMax     = 16
	OfferPartsMax = 2
	// SeriesMax bounds the dates of one series, WaitlistMax the waitlisted
	// reservations of one project, MovesMax the promises moved by one command.
	SeriesMax   = 400
	WaitlistMax = 1000
	MovesMax    = 1000
	// RestartMax is how long a restart may take before the node counts as lost.
	RestartMax = 10 * time.Minute
	// StallAfter is how long a boot may make no progress before vcn steps in.
	StallAfter = 5 * time.Minute
	// UpdateMax is how long a node that runs may lack a change before its cluster is degraded.
	// UpdateFailsMax is the same for a node that has failed to take it.
	UpdateMax      = 5 * time.Minute
	UpdateFailsMax = 30 * time.Second
	// RehostedMax is how often a node leaves lost hosts within RehostedWithin. After that it waits.
	RehostedMax    = 3
	RehostedWithin = time.Hour
	// AwayMax bounds how long a host whose vcnd was stopped keeps its nodes.
	AwayMax = time.Hour
	// LostWithin is the time within which hosts count as lost together.
	LostWithin = time.Minute
	// PassedMax is how often a waitlisted reservation is passed by others.
	PassedMax = 10
	// PeriodsMax bounds the periods that are kept for one reservation.
	PeriodsMax = 100
	// BootOwedMax bounds the refund for a node that runs and is not ready.
	BootOwedMax = 30 * time.Minute
	// The ledger keeps days and clusters for LedgerDayMonths before this month, each owner's months for
	// LedgerOwnerYears before this year, and each project's months for LedgerYears before this year.
	LedgerDayMonths  = 3
	LedgerOwnerYears = 1
	LedgerYears      = 10
	// NodesMax bounds the nodes of one reservation.
	NodesMax = 4096
	// ObjectsMax bounds the objects of one report.
	ObjectsMax = 65_536
	// MessageBytesMax bounds a message taken from a report; the rest is cut.
	MessageBytesMax = 512
	// MaintenancesMax bounds the maintenances that are planned for one host.
	MaintenancesMax = 100
	// NoticeBytesMax bounds the signed notice of a forgotten host.
	NoticeBytesMax = 1100
	// CPUsMax and BytesMax bound the size of one host, node or volume, so that
	// sums cannot overflow.
	CPUsMax  = 1 << 20
	BytesMax = 1 << 50
	// BuildsMax bounds the images that are still to be built for one project.
	BuildsMax = 24
	// TrialsKept is how many of the images that a project has only tried are kept, and TrialLife for how long.
	TrialsKept = 12
	TrialLife  = 7 * 24 * time.Hour
	// OutputBytesMax bounds the output of a build's scripts; its beginning is cut.
	OutputBytesMax = 8 << 10
	// SourcesMax bounds the sources named for one image in one assignment.
	SourcesMax = 8
	// RollArchiveBytesMax bounds the files of one added roll, ProjectRollsBytesMax those of one
	// project, AddedRollsBytesMax those of all.
	RollArchiveBytesMax  = 1 << 20
	ProjectRollsBytesMax = 4 << 20
	AddedRollsBytesMax   = 32 << 20
	// CommandBytesMax bounds an encoded command. Raft takes 4 MiB, and the origin is added later.
	CommandBytesMax = 4<<20 - 8<<10
)

const (
	// QuietAfter is how long a node is without use before its host calls it quiet.
	QuietAfter = 5 * time.Minute
	// IdleNoticeMax bounds the time between the warning and the parking.
	IdleNoticeMax = time.Hour
)

const (
	// FailingMax is how long hosts try a step of a transfer again.
	FailingMax = 3 * time.Minute
	// FailedKept is how long a transfer that has failed is shown. Drains and schedules try again after it.
	FailedKept = 10 * time.Minute
	// FrozenMax is how long a guest stays frozen. Then it thaws by itself, whatever has become of its host.
	FrozenMax = 20 * time.Second
	// BackupHeld is how long a backup books room for its copy. A backup that takes longer goes on without a booking.
	BackupHeld = 12 * time.Hour
)

func Earliest(list ...time.Time) time.Time { return slices.MinFunc(list, time.Time.Compare) }

// Latest returns the last of some times.
func Latest(list ...time.Time) time.Time { return slices.MaxFunc(list, time.Time.Compare) }
