package notice

import (
	"vcn/fsm"
	"vcn/fsm/model"
)

// The kinds of events that have rules of their own.
const (
	kindBooked         = "reservation.booked"
	kindChanged        = "reservation.changed"
	kindEndsSoon       = "reservation.ends_soon"
	kindEndMoved       = "reservation.end_moved"
	kindEnding         = "reservation.ending"
	kindEnded          = "reservation.ended"
	kindCancelled      = "reservation.cancelled"
	kindParked         = "reservation.parked"
	kindParkingEnds    = "reservation.parking_ends_soon"
	kindLacksResources = "reservation." + model.CondMissing
	kindHasResources   = kindLacksResources + ".cleared"
	kindOtherHosts     = "reservation." + model.CondChanged
	kindLinksCreated   = "links.created"
	kindSuspended      = "project.suspended"
	kindResumed        = "project.resumed"
	kindRunFinished    = "run.finished"
	kindDeleting       = "volume.deleting"
	kindExpiresSoon    = "volume.expires_soon"
)

// KindNotReady is the kind of the reminder that a cluster is charged although it is not ready. Operators get it too.
const KindNotReady = "reservation.not_ready"

// audience says who is told of a kind of event.
type audience uint8

const (
	// subscribers are the receivers that a reservation's notify names.
	subscribers audience = 1 << iota
	// owners are the people whom Answerable returns, and the co-owners.
	owners
	// action marks what a person can ask for. That person is not told.
	action
	// requested limits the notice for owners to events that a request caused. vcn causes these kinds, too, as routine.
	requested

	progress = subscribers
	danger   = subscribers | owners
	change   = subscribers | owners | action
	byOthers = owners | action | requested
)

// audiences has each kind of event of which somebody is told.
var audiences = map[string]audience{
	"reservation.waitlisted":        progress | action,
	"reservation.provisioning":      progress,
	"reservation.ready":             progress,
	"reservation.active":            progress,
	"reservation.shrunk":            progress,
	"reservation.degraded.cleared":  progress,
	"reservation.disk_full.cleared": progress,
	"reservation.idle.cleared":      progress,
	"reservation.rollout.waiting":   progress,
	"reservation.rollout.done":      progress,
	"node.joined":                   progress,
	"node.left":                     progress,
	"node.reinstalled":              progress,
	"node.disk_kept":                progress,
	kindOtherHosts:                  progress,
	kindEndMoved:                    progress | action, // owners read it in the notice of the change
	kindEnding:                      progress | action, // owners are told when the end is complete

	kindChanged:                  change,
	kindEnded:                    change,
	kindCancelled:                change,
	kindParked:                   change,
	"reservation.volume_removed": change,
	"reservation.restarted":      change,
	"reservation.patch.moved":    change,
	kindDeleting:                 owners | action,

	kindBooked: progress | byOthers, // owners are told only of a resume and of an addition to their series

	kindSuspended:                   byOthers,
	kindResumed:                     byOthers,
	"course.access":                 byOthers,
	"accounts.changed":              byOthers,
	"codes.created":                 byOthers,
	"node.stop":                     byOthers,
	"node.restart":                  byOthers,
	"node.reinstall":                byOthers,
	"volume.resized":                byOthers,
	"volume.kept":                   byOthers,
	"volume.handed_over":            byOthers,
	"volume.co_owners_changed":      byOthers,
	"reservation.handed_over":       byOthers,
	"reservation.co_owners_changed": byOthers,
	"volume.shared":                 byOthers,
	"volume.unshared":               byOthers,
	"volume.purged":                 byOthers,

	kindEndsSoon:                     danger,
	kindParkingEnds:                  danger,
	kindLacksResources:               danger,
	kindHasResources:                 danger,
	kindRunFinished:                  danger,
	KindNotReady:                     danger,
	"reservation.failed":             danger,
	"reservation.image_failed":       danger,
	"reservation.degraded":           danger,
	"reservation.maintenance":        danger,
	"reservation.host_shutting_down": danger,
	"reservation.disk_full":          danger,
	"reservation.address_changed":    danger,
	"reservation.jobs_cut_off":       danger,
	"reservation.idle":               danger,
	"reservation.reprieved":          danger,
	"reservation.recovered":          danger,
	"reservation.person_left":        danger,
	"reservation.rollout.failed":     danger,
	"reservation.patch.warning":      danger,
	"reservation.patch.called_off":   danger,
	fsm.EventPatchAnnounced:          danger,
	fsm.EventPatchDrops:              danger,
	fsm.EventPatchStopped:            danger,
	fsm.EventPatchOverdue:            danger,
	fsm.EventBookingLost:             danger,
	fsm.EventWritesLost:              danger,
	"node.room_lent":                 danger,
	"node.disk_replaced":             danger,
	"node.disk_lost":                 danger,
	"node.cut_off":                   danger,
	"node.reinstall_failed":          danger,
	"node.image_damaged":             danger,
	"node.resize_cancelled":          danger,
	kindExpiresSoon:                  danger,
	"volume.overdue":                 danger,
	"volume.damaged":                 danger,
	"volume.lost":                    danger,
	"volume.still_lost":              danger,
	"volume.recovered":               danger,
	"volume.backup_failed":           danger,
	"volume.backup_missing":          danger,
	"volume.snapshot_failed":         danger,
	"volume.restore_failed":          danger,
	"volume.schedule_missed":         danger,
}

func has(e model.Event, a audience) bool { return audiences[e.Kind]&a != 0 }

// MayConcern reports whether anybody is ever told of an event of this kind.
func MayConcern(e model.Event) bool { return has(e, subscribers|owners) }
