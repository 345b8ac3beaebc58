package fsm

import (
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// lostAccess is what the state keeps in order to repeat the revocations that restores have undone. It is a constant.
type lostAccess struct {
	Log model.LostLog
	// Unchecked says that some living host's audit trail has not been read since the last restore.
	Unchecked bool `json:",omitempty"`
	// Repeated lists what the present recovery has taken away again.
	Repeated []api.Difference `json:",omitempty"`
	// Expelled are the hosts that a lost entry has forgotten. Their records and disks stay until they are forgotten again.
	Expelled []model.Forgotten `json:",omitempty"`
}

// lostAccess returns a copy, whose lists must not be changed in place.
func (s *stateRow) lostAccess() lostAccess {
	if s.LostAccess == nil {
		return lostAccess{}
	}
	return *s.LostAccess
}

// noteLostLog notes that the entries after an index are lost. The ranges of recent restores stay, because this
// state may have been saved before their revocations were repeated.
func (t *tx) noteLostLog(after uint64) {
	lost := t.state.lostAccess()
	recent := slices.DeleteFunc(slices.Clone(lost.Log), func(r model.LostRange) bool {
		return t.state.Gap.From.Sub(r.Gap.To) > model.LateTrailsMax
	})
	lost.Log = append(recent, model.LostRange{After: after, Before: t.index, Gap: t.state.Gap})
	lost.Unchecked = true
	t.state.LostAccess = &lost
}

// endAccessCheck drops what only a recovery needs.
func (t *tx) endAccessCheck() {
	lost := t.state.lostAccess()
	lost.Repeated, lost.Unchecked = nil, false
	t.state.LostAccess = &lost
}

// LostLog returns the parts of the log that recent restores have given up.
func (v *View) LostLog() model.LostLog { return v.st.lostAccess().Log }

// AccessUnchecked reports whether the state was restored, and may still hold tokens and roles that were revoked.
func (v *View) AccessUnchecked() bool { return v.st.lostAccess().Unchecked }

// RepeatedRevocations returns what the present recovery has taken away again.
func (v *View) RepeatedRevocations() []api.Difference {
	return slices.Clone(v.st.lostAccess().Repeated)
}

// ExpelledHosts returns the hosts that must not be admitted: the forgotten ones, and those that a lost entry has forgotten.
func (v *View) ExpelledHosts() []model.Forgotten {
	hosts := v.Forgotten()
	for _, h := range v.st.lostAccess().Expelled {
		if !v.forgotten(h.ID) {
			hosts = append(hosts, h)
		}
	}
	return hosts
}

// expelled reports whether a host is one of ExpelledHosts.
func (t *tx) expelled(host string) bool {
	return t.forgotten(host) || t.state.expelledAfterRestore(host)
}

func (s *stateRow) expelledAfterRestore(host string) bool {
	return slices.ContainsFunc(s.lostAccess().Expelled, func(h model.Forgotten) bool { return h.ID == host })
}
