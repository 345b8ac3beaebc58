package fsm

import (
	"encoding/binary"
	"time"

	"vcn/api"
)

// Tables. Rows are pointers to structs and are constants once stored: copy,
// change, write.
const (
	tabState        = "state"        // *stateRow, one
	tabMeta         = "meta"         // *Meta, one
	tabHosts        = "hosts"        // *Host
	tabReports      = "reports"      // *reportRow: a host's last report without its objects
	tabObjects      = "objects"      // *objectRow: the objects
	tabTouched      = "touched"      // *touchedRow: assignment versions
	tabReservations = "reservations" // *Reservation
	tabVolumes      = "volumes"      // *Volume
	tabLeases       = "leases"       // *Lease
	tabImages       = "images"       // *Image
	tabRolls        = "rolls"        // *Roll
	tabTokens       = "tokens"       // *Token
	tabKeys         = "keys"         // *keyRow: idempotency keys
	tabEvents       = "events"       // *Event
	tabSeries       = "series"       // *Series
	tabHolds        = "holds"        // *Hold
	tabDataVolumes  = "datavolumes"  // *DataVolume
	tabAddedRolls   = "addedrolls"   // *AddedRoll
	tabForgotten    = "forgotten"    // *Forgotten
	tabBookings     = "bookings"     // *Booking; derived, not in snapshots
	tabTimeline     = "timeline"     // *timelinePart; derived, not in snapshots
)

// stateRow is what is not about anything in particular.
type stateRow struct {
	Index  uint64
	Clock  time.Time
	Events int // rows in the table of events
	// HostsIndex is the Raft index of the last change to any host.
	HostsIndex uint64
	// Notified: owners have been told of the events up to this index.
	Notified uint64
	// The identifiers leased last: the next search starts after them, so that
	// one just freed is not handed out again at once.
	LastVLAN   int
	LastSubnet string
	LastPublic string
	LastMAC    string
	// Format is the newest format of any entry of the log; 0 is FormatUnsaid or older.
	Format  byte
	Era     uint64 // see GroupFounded
	Gap     Gap    // the last one; zero if there was none
	Allowed uint64 // Raft index of the last RemovalsAllow of this era
}

// reportRow is HostStatus without its objects.
type reportRow struct {
	Host    string
	Applied uint64
	Time    time.Time
}

type objectRow struct {
	Host string
	Object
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

// idx makes an index of rows of one type.
func idx[T any](name string, of func(*T) string) index {
	return index{name, func(row any) string { return of(row.(*T)) }}
}

var theOne = key("the one")

// schema says by what the rows of each table are found.
func schema() map[string][]index {
	return map[string][]index{
		tabState: {idx("id", func(*stateRow) string { return theOne })},
		tabMeta:  {idx("id", func(*Meta) string { return theOne })},
		tabHosts: {
			idx("id", func(h *Host) string { return key(h.ID) }),
			idx("name", hostByName)},
		tabForgotten: {idx("id", func(h *Forgotten) string { return key(h.ID) })},
		tabReports:   {idx("id", func(r *reportRow) string { return key(r.Host) })},
		tabObjects: {
			idx("id", func(o *objectRow) string { return key(o.Host, o.Kind, o.ID) }),
			idx("reservation", objectByReservation),
			idx("image", objectByImage)},
		tabTouched: {idx("id", func(r *touchedRow) string { return key(r.Host) })},
		tabReservations: {
			idx("id", func(r *Reservation) string { return key(r.ID) }),
			idx("name", reservationByName),
			idx("ending", reservationByEnding),
			idx("placed", reservationByPlaced),
			idx("bind", reservationByBind),
			idx("waiting", reservationByWait),
			idx("series", reservationBySeries),
			idx("ready", reservationByReady),
			idx("hostkey", reservationByHostKey),
			idx("due", reservationByDue)},
		tabVolumes: {
			idx("id", func(v *Volume) string { return key(v.ID) }),
			idx("host", func(v *Volume) string { return diskByHost(&v.Disk) }),
			idx("recipe", func(v *Volume) string { return key(v.Recipe, v.Reservation, v.ID) }),
			idx("reservation", func(v *Volume) string { return key(v.Reservation, v.ID) })},
		tabLeases: {
			idx("id", func(l *Lease) string { return key(l.Kind, l.Value) }),
			idx("reservation", func(l *Lease) string { return key(l.Reservation, l.Kind, l.Value) })},
		tabImages: {
			idx("id", func(i *Image) string { return key(i.Recipe) }),
			idx("edition", func(i *Image) string {
				if i.First == "" {
					return ""
				}
				return key(i.First, i.Edition)
			})},
		tabRolls: {idx("id", func(r *Roll) string { return key(r.Name, r.Version) })},
		tabTokens: {
			idx("id", func(t *Token) string { return key(t.ID) }),
			idx("due", func(t *Token) string { return key(t.Expires.Add(TokenGrace), t.ID) })},
		tabKeys: {
			idx("id", func(k *keyRow) string { return key(k.Project, k.Key) }),
			idx("due", func(k *keyRow) string { return key(k.Expires, k.Project, k.Key) })},
		tabEvents: {
			idx("id", func(e *Event) string { return key(e.Index, e.Sub) }),
			idx("reservation", eventByReservation)},
		tabBookings: {
			idx("id", func(b *Booking) string { return key(b.Owner, b.Host, b.From, b.Until) }),
			idx("host", func(b *Booking) string { return key(b.Host, b.Until, b.From, b.Owner) })},
		tabTimeline: {idx("id", func(p *timelinePart) string { return key(p.Host, int(p.at())) })},
		tabSeries:   {idx("id", func(s *Series) string { return key(s.ID) })},
		tabHolds: {
			idx("id", func(h *Hold) string { return key(h.ID) }),
			idx("asked", holdByQuestion),
			idx("name", holdByName),
			idx("due", func(h *Hold) string { return key(h.Expires, h.ID) })},
		tabDataVolumes: {
			idx("id", func(v *DataVolume) string { return key(v.ID) }),
			idx("name", dataVolumeByName),
			idx("host", func(v *DataVolume) string { return diskByHost(&v.Disk) }),
			idx("reservation", dataVolumeByReservation),
			idx("due", dataVolumeByDue)},
		tabAddedRolls: {idx("id", func(r *AddedRoll) string { return key(r.Name, r.Version) })},
	}
}

// hostByName leaves out forgotten hosts: their names are free.
func hostByName(h *Host) string {
	if h.Status == HostForgotten {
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
	if o.Kind != KindImage {
		return ""
	}
	return key(o.ID, o.Host)
}

func reservationByName(r *Reservation) string {
	if !r.Live() {
		return ""
	}
	return key(r.Project, r.Name)
}

func reservationByEnding(r *Reservation) string {
	if r.State != api.StateEnding {
		return ""
	}
	return key(r.ID)
}

func reservationByPlaced(r *Reservation) string {
	if !r.Placed() {
		return ""
	}
	return key(r.ID)
}

// reservationByBind orders what is promised by when it is to be provisioned.
func reservationByBind(r *Reservation) string {
	if r.State != api.StateBooked {
		return ""
	}
	return key(r.Provision, r.ID)
}

// reservationByWait is the order of the waitlist.
func reservationByWait(r *Reservation) string {
	if r.State != api.StateWaitlisted {
		return ""
	}
	return key(r.Created, r.ID)
}

// reservationByReady orders what has become ready by when, to learn lead times from.
func reservationByReady(r *Reservation) string {
	if r.ReadyAt.IsZero() {
		return ""
	}
	return key(r.ReadyAt, r.ID)
}

func reservationBySeries(r *Reservation) string {
	if r.Series == "" {
		return ""
	}
	return key(r.Series, r.Start, r.ID)
}

func reservationByDue(r *Reservation) string {
	if at, ok := due(r); ok {
		return key(at, r.ID)
	}
	return ""
}

func holdByQuestion(h *Hold) string {
	if h.Key == "" {
		return ""
	}
	return key(h.Project, h.Key)
}

// holdByName orders holds by what their offers would be called.
func holdByName(h *Hold) string { return key(h.Project, h.Offers[0].Spec.Name, h.ID) }

func eventByReservation(e *Event) string {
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
