package fsm

import (
	"encoding/binary"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// The tables of the first snapshot format. Later ones are registered beside their rows.
const (
	tabState        table[stateRow]          = "state"
	tabMeta         table[Meta]              = "meta"
	tabHosts        table[model.Host]        = "hosts"
	tabReports      table[reportRow]         = "reports" // a host's last report without its objects
	tabObjects      table[objectRow]         = "objects"
	tabTouched      table[touchedRow]        = "touched" // versions of assignments
	tabReservations table[model.Reservation] = "reservations"
	tabVolumes      table[model.Volume]      = "volumes"
	tabLeases       table[model.Lease]       = "leases"
	tabImages       table[model.Image]       = "images"
	tabRolls        table[model.Roll]        = "rolls"
	tabTokens       table[model.Token]       = "tokens"
	tabKeys         table[keyRow]            = "keys" // idempotency keys
	tabEvents       table[model.Event]       = "events"
	tabSeries       table[model.Series]      = "series"
	tabHolds        table[model.Hold]        = "holds"
)

// stateRow is what is not about anything in particular.
type stateRow struct {
	Index  uint64
	Clock  time.Time
	Events int // rows in the table of events
	// HostsIndex is the Raft index of the last change to any host.
	HostsIndex   uint64
	MembersIndex uint64 `json:",omitempty"` // see View.MembersIndex
	// Notified: owners have been told of the events up to this index.
	Notified uint64
	Reminded time.Time `json:",omitzero"` // see NotifyDone
	// The identifiers leased last: the next search starts after them, so that
	// one just freed is not handed out again at once.
	LastVLAN   int
	LastSubnet string
	LastPublic string
	LastMAC    string
	// Outage is the last time in which the site was out of service; see OutageNote.
	Outage model.Gap `json:",omitzero"`
	// Shutdown is under way, and PlannedShutdowns are sorted by start. Both are replaced, and never changed.
	Shutdown         *model.Shutdown  `json:",omitempty"`
	PlannedShutdowns []model.Shutdown `json:",omitempty"`
	// PatchSince is PatchPace.Since. PatchPause is the last shutdown of the site under that policy.
	PatchSince time.Time `json:",omitzero"`
	PatchPause model.Gap `json:",omitzero"`
	// Reprieve is the last one of the whole site; see disk_reprieve.go.
	Reprieve model.Reprieve `json:",omitzero"`
	// PoolShortage is set while the pools are overbooked; see network_overbooked.go.
	PoolShortage string `json:",omitempty"`
	// Format is the newest format of any entry of the log; it is 0 before format 5.
	Format  byte
	Era     uint64    // see GroupFounded
	Gap     model.Gap // the last one; zero if there was none
	Allowed uint64    // Raft index of the last RemovalsAllow of this era
	// LostAccess is nil until the first restore in log format 8.
	LostAccess *lostAccess `json:",omitempty"`
	// Founded is the Raft index of the last GroupFounded. Census says that hosts have yet to report to it.
	Founded uint64 `json:",omitempty"`
	Census  bool   `json:",omitempty"`
	// Contested has the ids of the disks with Disk.Awaits.
	Contested []string `json:",omitempty"`
	// Restored is the last index of the state that was last restored. Recovery is set until that has caught up.
	Restored uint64         `json:",omitempty"`
	Recovery *recoveryState `json:",omitempty"`
}

// reportRow is HostStatus without its objects.
type reportRow struct {
	Host    string
	Applied uint64
	Time    time.Time
}

type objectRow struct {
	Host string
	model.Object
	Discard  api.DeletionCause `json:",omitempty"` // why a kept volume may go; see disk_unknown.go
	Disputed bool              `json:",omitempty"` // only an operator lets it go
}

type touchedRow struct {
	Host  string
	Index uint64
}

type keyRow struct {
	Project, Key string
	Hash         []byte
	Reservation  string
	Expires      time.Time
}

// key joins parts into a string of bytes that sorts as the parts do: strings end
// in a zero byte, numbers and times are big endian.
func key(parts ...any) string {
	b := make([]byte, 0, 128)
	for _, p := range parts {
		switch v := p.(type) {
		case string:
			b = append(append(b, v...), 0)
		case uint64:
			b = binary.BigEndian.AppendUint64(b, v)
		case int:
			b = binary.BigEndian.AppendUint64(b, uint64(v))
		case time.Time:
			b = binary.BigEndian.AppendUint64(b, uint64(v.UnixNano()))
		default:
			panic("fsm: key part of another type") // naming it would move every part to the heap
		}
	}
	return string(b)
}

var theOne = key("the one")

var _ = registerTable(tabState, schema[stateRow]{
	place: 1, since: 2, restless: true,
	id: func(*stateRow) string { return theOne },
})

var _ = registerTable(tabMeta, schema[Meta]{
	place: 2, since: 2,
	id: func(*Meta) string { return theOne },
})

var _ = registerTable(tabHosts, schema[model.Host]{
	place: 3, since: 2,
	id: func(h *model.Host) string { return key(h.ID) },
	indexes: []index[model.Host]{
		{"name", hostByName},
		{"shared", hostIfShared},
	},
	books:  maintenanceBookings,
	checks: []func(*View) error{(*View).checkReboots},
})

var _ = registerTable(tabReports, schema[reportRow]{
	place: 4, since: 2, restless: true,
	id: func(r *reportRow) string { return key(r.Host) },
})

var _ = registerTable(tabObjects, schema[objectRow]{
	place: 5, since: 2, restless: true,
	id: func(o *objectRow) string { return key(o.Host, o.Kind, o.ID) },
	indexes: []index[objectRow]{
		{"reservation", objectByReservation},
		{"image", objectByImage},
		{"kept", objectIfKeptVolume},
	},
})

var _ = registerTable(tabTouched, schema[touchedRow]{
	place: 6, since: 2, restless: true, watched: true,
	id: func(r *touchedRow) string { return key(r.Host) },
})

var _ = registerTable(tabReservations, schema[model.Reservation]{
	place: 7, since: 2, watched: true,
	id: func(r *model.Reservation) string { return key(r.ID) },
	indexes: []index[model.Reservation]{
		{"name", reservationByName},
		{"ending", reservationByEnding},
		{"placed", reservationByPlaced},
		{"borrows", reservationIfBorrows},
		{"heldNetwork", reservationIfHoldsNetwork},
		{"bind", reservationByBind},
		{"waiting", reservationByWait},
		{"series", reservationBySeries},
		{"ready", reservationByReady},
		{"hostkey", reservationByHostKey},
		{"due", reservationByDue},
		{"metered", reservationByMetered},
		{"rollout", reservationByRollout},
		{"elastic", reservationByElastic},
		{"idle", reservationByIdle},
		{"opens", reservationByOpens},
		{"open", reservationIfOpen},
		{"runFinished", reservationIfRunFinished},
		{"cancellation", reservationIfCancellation},
		{"mounting", reservationIfMounting},
	},
	books:  bookingsOf,
	checks: []func(*View) error{(*View).checkStates, (*View).checkPromises, (*View).checkCodes},
})

var _ = registerTable(tabVolumes, schema[model.Volume]{
	place: 8, since: 2,
	id: func(v *model.Volume) string { return key(v.ID) },
	indexes: []index[model.Volume]{
		{"host", func(v *model.Volume) string { return diskByHost(&v.Disk) }},
		{"movedFrom", func(v *model.Volume) string { return diskByFormerStore(&v.Disk) }},
		{"recipe", func(v *model.Volume) string { return key(v.Recipe, v.Reservation, v.ID) }},
		{"reservation", func(v *model.Volume) string { return key(v.Reservation, v.ID) }},
	},
	checks: []func(*View) error{(*View).checkDisks},
})

var _ = registerTable(tabLeases, schema[model.Lease]{
	place: 9, since: 2,
	id: func(l *model.Lease) string { return key(l.Kind, l.Value) },
	indexes: []index[model.Lease]{
		{"reservation", func(l *model.Lease) string { return key(l.Reservation, l.Kind, l.Value) }},
	},
	checks: []func(*View) error{(*View).checkLeasesHeld},
})

var _ = registerTable(tabImages, schema[model.Image]{
	place: 10, since: 2,
	id: func(i *model.Image) string { return key(i.Recipe) },
	indexes: []index[model.Image]{
		{"edition", imageByEdition},
	},
	checks: []func(*View) error{(*View).checkImagesKept, (*View).checkImports},
})

var _ = registerTable(tabRolls, schema[model.Roll]{
	place: 11, since: 2,
	id: func(r *model.Roll) string { return key(r.Name, r.Version) },
})

var _ = registerTable(tabTokens, schema[model.Token]{
	place: 12, since: 2,
	id: func(t *model.Token) string { return key(t.ID) },
	indexes: []index[model.Token]{
		{"due", func(t *model.Token) string { return key(t.Expires.Add(model.TokenGrace), t.ID) }},
		{"project", tokenByProject},
		{"maker", tokenByMaker},
		{"replaces", tokenByReplaced},
	},
})

var _ = registerTable(tabKeys, schema[keyRow]{
	place: 13, since: 2, restless: true,
	id: func(k *keyRow) string { return key(k.Project, k.Key) },
	indexes: []index[keyRow]{
		{"due", func(k *keyRow) string { return key(k.Expires, k.Project, k.Key) }},
	},
})

var _ = registerTable(tabEvents, schema[model.Event]{
	place: 14, since: 2, restless: true,
	id: func(e *model.Event) string { return key(e.Index, e.Sub) },
	indexes: []index[model.Event]{
		{"reservation", eventByReservation},
	},
})

var _ = registerTable(tabSeries, schema[model.Series]{
	place: 15, since: 2,
	id: func(s *model.Series) string { return key(s.ID) },
})

var _ = registerTable(tabHolds, schema[model.Hold]{
	place: 16, since: 2,
	id: func(h *model.Hold) string { return key(h.ID) },
	indexes: []index[model.Hold]{
		{"asked", holdByQuestion},
		{"name", holdByName},
		{"due", func(h *model.Hold) string { return key(h.Expires, h.ID) }},
	},
	books: heldBy,
})

func imageByEdition(i *model.Image) string {
	if i.First == "" {
		return ""
	}
	return key(i.First, i.Edition)
}

// hostByName leaves out forgotten hosts: their names are free.
func hostByName(h *model.Host) string {
	if h.Status == model.HostForgotten {
		return ""
	}
	return key(h.Name)
}

func objectByReservation(o *objectRow) string {
	if o.Reservation == "" {
		return ""
	}
	return key(o.Reservation, o.Host, o.Kind, o.ID)
}

func objectByImage(o *objectRow) string {
	if o.Kind != model.KindImage {
		return ""
	}
	return key(o.ID, o.Host)
}

func reservationByName(r *model.Reservation) string {
	if !r.Live() {
		return ""
	}
	return key(r.Project, r.Name)
}

func reservationByEnding(r *model.Reservation) string {
	if r.State != api.StateEnding {
		return ""
	}
	return key(r.ID)
}

func reservationByPlaced(r *model.Reservation) string {
	if !r.Placed() {
		return ""
	}
	return key(r.ID)
}

// reservationByBind orders what is promised by when it is to be provisioned.
func reservationByBind(r *model.Reservation) string {
	if r.State != api.StateBooked {
		return ""
	}
	return key(r.Provision, r.ID)
}

// reservationByWait is the order of the waitlist.
func reservationByWait(r *model.Reservation) string {
	if r.State != api.StateWaitlisted {
		return ""
	}
	return key(r.Created, r.ID)
}

// reservationByReady orders what has become ready by when, to learn lead times from.
func reservationByReady(r *model.Reservation) string {
	if r.ReadyAt.IsZero() || r.OnDemand() { // a frontend alone would shorten the lead of its dates
		return ""
	}
	return key(r.ReadyAt, r.ID)
}

func reservationBySeries(r *model.Reservation) string {
	if r.Series == "" {
		return ""
	}
	return key(r.Series, r.Start, r.ID)
}

func reservationByDue(r *model.Reservation) string {
	if at, ok := due(r); ok {
		return key(at, r.ID)
	}
	return ""
}

func holdByQuestion(h *model.Hold) string {
	if h.Key == "" {
		return ""
	}
	return key(h.Project, h.Key)
}

// holdByName orders holds by what their offers would be called. It leaves out requests for approval: a
// booking or a question of the same name does not end them.
func holdByName(h *model.Hold) string {
	if h.Approval {
		return ""
	}
	return key(h.Project, h.Offers[0].Spec.Name, h.ID)
}

func eventByReservation(e *model.Event) string {
	if e.Reservation == "" {
		return ""
	}
	return key(e.Reservation, e.Index, e.Sub)
}

func (r reader) state() stateRow {
	if s, ok := first[stateRow](r, tabState, "id", theOne); ok {
		return *s
	}
	return stateRow{}
}
