package stress

import (
	"fmt"
	"net/http"
	"path"
	"slices"
	"time"

	"vcn/api"
)

// Rule names a way in which a history can be wrong.
type Rule string

// The rules that Judge applies.
const (
	Missing        Rule = "an acknowledged change is missing"
	Unexpected     Rule = "a change is visible that was refused or never asked for"
	NotOnce        Rule = "a change was not applied exactly once"
	RepeatRejected Rule = "the repetition of an acknowledged change was rejected"
	OverCapacity   Rule = "capacity is exceeded"
	OverQuota      Rule = "a quota is exceeded"
	Doubled        Rule = "two clusters have the same VLAN, subnet or address"
	RevokedWorks   Rule = "a revoked token was accepted"
)

// Violation is a broken rule with its evidence.
type Violation struct {
	Rule     Rule
	Subject  string // what it is about, such as the name of a cluster
	Evidence string
}

// Judge returns the violations in a history. It reports each rule only once for each subject.
func Judge(h History, limits Limits) []Violation {
	j := judge{limits: limits, changes: map[trace]*Change{}, ofObject: map[string][]*Change{}}
	for _, c := range h.Changes {
		j.changes[traceOf(c)] = c
		j.ofObject[c.Object] = append(j.ofObject[c.Object], c)
		j.checkRepetitions(c)
	}
	for _, l := range h.Listings {
		j.checkObjects(&l, h.Changes)
		j.checkClusters(&l)
		j.checkLimits(&l)
	}
	for _, use := range h.TokenUses {
		j.checkTokenUse(use)
	}
	return j.found
}

// trace identifies a change by what it leaves in a listing.
type trace struct {
	kind         Kind
	object, part string
}

func traceOf(c *Change) trace { return trace{c.Kind, c.Object, c.Part} }

func (t trace) subject() string { return path.Join(t.object, t.part) }

type judge struct {
	limits   Limits
	changes  map[trace]*Change
	ofObject map[string][]*Change
	found    []Violation
}

func (j *judge) report(rule Rule, subject, format string, args ...any) {
	if !slices.ContainsFunc(j.found, func(v Violation) bool { return v.Rule == rule && v.Subject == subject }) {
		j.found = append(j.found, Violation{rule, subject, fmt.Sprintf(format, args...)})
	}
}

// checkRepetitions checks that a change which is sent again after its acknowledgement gets the same answer.
func (j *judge) checkRepetitions(c *Change) {
	first, ok := c.acknowledgement()
	if !ok {
		return
	}
	for _, a := range c.Attempts {
		if a.acknowledged() && a.ID != first.ID {
			j.report(NotOnce, c.Object, "answers with the ids %s and %s: %v", first.ID, a.ID, c)
		}
		if a.rejected() && a.Sent > first.Answered {
			j.report(RepeatRejected, c.Object, "%v", c)
		}
	}
}

// object is a cluster or a volume in a listing.
type object struct {
	name, id string
	removed  bool
}

func objectsIn(l *Listing) (objects []object, create, remove Kind) {
	if l.OfVolumes {
		for _, v := range l.Volumes {
			objects = append(objects, object{v.Name, v.ID, v.State == volumeDeleting})
		}
		return objects, CreateVolume, DeleteVolume
	}
	for _, r := range l.Clusters {
		objects = append(objects, object{r.Name, r.ID, !holdsSlot(r)})
	}
	return objects, Book, Release
}

// checkObjects checks which clusters or volumes a listing has.
func (j *judge) checkObjects(l *Listing, changes []*Change) {
	objects, create, remove := objectsIn(l)
	listed := map[string]object{}
	for _, o := range objects {
		if other, twice := listed[o.name]; twice {
			j.report(NotOnce, o.name, "%v has it with the ids %s and %s", l, other.id, o.id)
		}
		listed[o.name] = o
		j.checkPresent(l, trace{kind: create, object: o.name})
	}
	for _, c := range changes {
		if c.Kind != create || l.Project != "" && l.Project != c.Project {
			continue
		}
		o, isListed := listed[c.Object]
		if told, ok := c.acknowledgement(); ok && isListed && told.ID != o.id {
			j.report(NotOnce, c.Object, "%v has the id %s, and the answer had %s: %v", l, o.id, told.ID, c)
		}
		removal := j.changes[trace{kind: remove, object: c.Object}]
		mayBeRemoved := removal != nil && removal.possibleAt(l.Answered)
		switch {
		case isListed && !o.removed:
			j.checkAbsent(l, removal)
		case isListed:
			j.checkPresent(l, trace{kind: remove, object: c.Object})
		case !mayBeRemoved:
			j.checkAbsent(l, c)
		}
	}
}

// checkClusters checks the accounts, the groups of workers and the slot of each cluster in a listing.
func (j *judge) checkClusters(l *Listing) {
	for _, r := range l.Clusters {
		if !holdsSlot(r) {
			continue // a release cuts the slot short
		}
		added := map[Kind][]string{}
		for _, u := range r.Spec.Users {
			if u.Name != firstAccount {
				added[Extend] = append(added[Extend], u.Name)
			}
		}
		for _, g := range r.Spec.Workers {
			if g.Name != firstGroup {
				added[Grow] = append(added[Grow], g.Name)
			}
		}
		for _, kind := range []Kind{Extend, Grow} {
			for _, part := range added[kind] {
				j.checkPresent(l, trace{kind, r.Name, part})
			}
		}
		for _, c := range j.ofObject[r.Name] {
			if c.Part != "" && !slices.Contains(added[c.Kind], c.Part) {
				j.checkAbsent(l, c)
			}
		}
		extensions := len(added[Extend])
		if got, want := r.End.Sub(r.Start), slotLength+time.Duration(extensions)*extension; got != want {
			j.report(NotOnce, r.Name, "%v has %d extensions and a slot of %v, want %v", l, extensions, got, want)
		}
	}
}

// checkPresent checks that a listing may show a change.
func (j *judge) checkPresent(l *Listing, t trace) {
	switch c := j.changes[t]; {
	case c == nil:
		j.report(Unexpected, t.subject(), "%v shows %q, and nobody asked for it", l, t.kind)
	case !c.possibleAt(l.Answered):
		j.report(Unexpected, t.subject(), "%v shows %v", l, c)
	}
}

// checkAbsent checks that a listing may lack a change. c may be nil.
func (j *judge) checkAbsent(l *Listing, c *Change) {
	if c != nil && !l.Stale && c.certainAt(l.Sent) {
		j.report(Missing, traceOf(c).subject(), "%v lacks %v", l, c)
	}
}

// checkTokenUse checks that a token is not accepted after its revocation was acknowledged. Any rejection
// other than 401 shows that it was. Only a read that is marked as stale may still succeed.
func (j *judge) checkTokenUse(use TokenUse) {
	revocation := j.changes[trace{kind: Revoke, object: use.Token}]
	if revocation == nil || !revocation.certainAt(use.Sent) {
		return
	}
	if use.Purpose == ToRead && use.Stale {
		return
	}
	if use.acknowledged() || use.rejected() && use.Status != http.StatusUnauthorized {
		j.report(RevokedWorks, use.Token+" to "+string(use.Purpose), "[%v] after %v", use.Attempt, revocation)
	}
}

// holdsSlot reports whether a reservation is booked or runs.
func holdsSlot(r api.Reservation) bool {
	return slices.Contains([]api.State{api.StateBooked, api.StateProvisioning, api.StateReady, api.StateActive}, r.State)
}
