package fsm

import (
	"cmp"

	"vcn/fsm/model"
)

// hostKey returns the frontend's ssh host key from a reservation's secrets; nil if it is not there.
func hostKey(secrets map[string][]byte) map[string][]byte {
	var out map[string][]byte
	for _, name := range []string{model.FrontendHostKey, model.FrontendHostKey + ".pub"} {
		if b, ok := secrets[name]; ok {
			if out == nil {
				out = map[string][]byte{}
			}
			out[name] = b
		}
	}
	return out
}

// reservationByHostKey finds the host keys that ended reservations have left, by project and name.
func reservationByHostKey(r *model.Reservation) string {
	if r.Live() || len(r.Secrets) == 0 {
		return ""
	}
	return key(r.Project, r.Name, r.Closed, r.ID)
}

// inheritHostKey gives a reservation, before it has secrets, the host key that people know: that of
// another date of its series, or of the last one of its project that ended with its name. The latter
// key is moved, so that of two clusters that run only dates of one series can have the same key.
func (t *tx) inheritHostKey(r *model.Reservation) {
	if !t.has(keptHostKeys) || hostKey(r.Secrets) != nil {
		return
	}
	if o := t.otherDate(r, func(o *model.Reservation) bool { return hostKey(o.Secrets) != nil }); o != nil {
		r.Secrets = mergeSecrets(r.Secrets, hostKey(o.Secrets))
		return
	}
	var last *model.Reservation
	for o := range scan[model.Reservation](t.reader, tabReservations, "hostkey", key(r.Project, r.Name)) {
		if !t.isDate(o) { // others of its series may run with this key
			last = o
		}
	}
	if last == nil {
		return
	}
	r.Secrets = mergeSecrets(r.Secrets, last.Secrets)
	row := *last
	row.Secrets = nil
	t.put(tabReservations, &row)
}

// passHostKey gives the host key of a date that is forgotten to the next one of its series, which
// may be more than ClosedLife later.
func (t *tx) passHostKey(r *model.Reservation) {
	k := hostKey(r.Secrets)
	if k == nil {
		return
	}
	if o := t.otherDate(r, func(o *model.Reservation) bool { return o.Live() && hostKey(o.Secrets) == nil }); o != nil {
		next := clone(o)
		next.Secrets = mergeSecrets(next.Secrets, k)
		t.save(next)
	}
}

// isDate reports whether a reservation is a date or an opening of a recurring slot. A cluster for one of several
// people is none: they are not to know the host keys of each other.
func (t *tx) isDate(r *model.Reservation) bool {
	s, ok := first[model.Series](t.reader, tabSeries, "id", key(cmp.Or(r.Series, r.Opens)))
	return ok && s.Spec.Slot.Repeat != ""
}

// otherDate returns the first other date of a reservation's series that ok takes, or nil.
func (t *tx) otherDate(r *model.Reservation, ok func(*model.Reservation) bool) *model.Reservation {
	if !t.isDate(r) {
		return nil
	}
	for _, o := range append(t.datesEver(r.Course()), t.openingsEver(r.Course())...) {
		if o.ID != r.ID && ok(o) {
			return o
		}
	}
	return nil
}
