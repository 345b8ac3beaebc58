package world

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// checkState returns an error if a state gives somebody a right that no owner has asked for.
func (h *villagers) checkState(v *fsm.View) error {
	for _, o := range h.all {
		for _, id := range o.ids {
			if err := h.checkOwnership(v, o, id); err != nil {
				return err
			}
		}
	}
	for _, b := range h.bans {
		r, _ := v.Reservation(b.booking)
		if r.Live() && slices.ContainsFunc(r.Spec.Volumes, func(m api.VolumeMount) bool { return h.ofMount(v, m) == b.volume }) {
			return fmt.Errorf("%s had not begun when its owner lost the right to mount %s, and has %v", r.Name, b.volume.name, r.Spec.Volumes)
		}
	}
	return nil
}

// checkOwnership compares one row with the wishes for it.
func (h *villagers) checkOwnership(v *fsm.View, o *possession, id string) error {
	var has wish
	if o.kind == kindVolume {
		d, known := v.DataVolume(id)
		if !known {
			return nil
		}
		if d.Project != village {
			return h.checkAdopted(o, &d)
		}
		h.lastInVillage[id] = o.wishes
		has = wish{villagersOf(cmp.Or(d.Person, d.Owner)), villagersOf(d.CoOwners...), !d.Private()}
	} else if s, ok := v.Series(id); ok {
		has = wish{owner: villagersOf(s.Owner), coOwners: villagersOf(s.CoOwners...)}
	} else if r, ok := v.Reservation(id); ok && r.Live() {
		has = wish{owner: villagersOf(r.Owner), coOwners: villagersOf(r.CoOwners...)}
	} else {
		return nil
	}
	if !slices.ContainsFunc(o.wishes, func(x wish) bool { return x.covers(has) }) {
		return fmt.Errorf("%s (%s) is %v; its people want %v", o.name, id, has, o.wishes)
	}
	return nil
}

// checkAdopted checks a volume that a restore has lost, and that the operator has adopted for another project. It
// follows no later request. It may be that project's, but no other villager's, and is shared only if its owner wanted that.
func (h *villagers) checkAdopted(o *possession, d *model.DataVolume) error {
	owner := villagersOf(cmp.Or(d.Person, d.Owner))
	fits := func(x wish) bool {
		return (owner == x.owner || owner == tokens && !o.isHome) && (x.shared || d.Private())
	}
	if wishes := slices.Concat(h.lastInVillage[d.ID], o.wishes); !slices.ContainsFunc(wishes, fits) {
		return fmt.Errorf("%s has the files of %s, belongs to %s, and is private: %t; its people want %v", d.Name, o.name, owner, d.Private(), wishes)
	}
	return nil
}

// ban says that a booking must not get a volume or one of its snapshots.
type ban struct {
	booking        string // id
	course, volume *possession
}

// ban notes that some members have lost the right to mount a volume, unless they have it for another reason.
func (h *villagers) ban(volume *possession, losers villagerSet) {
	losers &^= volume.mounters()
	for _, r := range villageClusters(h.w.log.view) {
		course := h.ofCluster(r)
		if course != nil && course.owners()&^losers == 0 && r.State == api.StateBooked && !r.Kept {
			h.bans = append(h.bans, ban{r.ID, course, volume})
		}
	}
}

// liftBans ends the bans that a new wish for a possession may contradict.
func (h *villagers) liftBans(o *possession) {
	h.bans = slices.DeleteFunc(h.bans, func(b ban) bool {
		return (b.volume == o || b.course == o) && b.volume.mounters().has(b.course.controllers())
	})
}

// checkEntry returns an error if an entry of the rogue has harmed somebody else, or has given him what nobody gave him.
func (h *villagers) checkEntry(before, v *fsm.View, e *entry) error {
	if e.by != rogueActor {
		return nil
	}
	err := cmp.Or(h.checkClusters(before, v), h.checkVolumes(before, v), h.checkRequests(before, v), h.checkGains(before, v), h.checkBills(before, v))
	if err != nil {
		return fmt.Errorf("by a request of the rogue, %w", err)
	}
	return nil
}

// isForeign reports whether the rogue has certainly no say in a possession.
func isForeign(o *possession) bool { return o != nil && !o.controllers().has(rudi) }

// clusterTerms is what only its owners may change of a reservation.
type clusterTerms struct {
	Name, Owner             string
	CoOwners                []string
	Live, Ends, Purge       bool
	Start, End, ParkedUntil time.Time
	Spec                    api.Spec
	Codes                   []model.Code
	Access                  model.Access
	Nodes                   []nodeTerms
}

type nodeTerms struct {
	Name  string
	Power model.Power
}

// termsOf leaves out what the rogue may take out of any cluster: his volumes, and his account if he has left.
func (h *villagers) termsOf(v *fsm.View, r *model.Reservation, hasLeft bool) clusterTerms {
	t := clusterTerms{r.Name, r.Owner, r.CoOwners, r.Live(), r.State == api.StateEnding, r.Purge, r.Start, r.End, r.ParkedUntil, r.Spec, r.Codes, r.Access, nil}
	t.Spec.Users, t.Spec.Volumes = nil, nil
	for _, u := range r.Spec.Users {
		if !hasLeft || u.Name != rudisAccount {
			t.Spec.Users = append(t.Spec.Users, u)
		}
	}
	for _, m := range r.Spec.Volumes {
		if isForeign(h.ofMount(v, m)) {
			t.Spec.Volumes = append(t.Spec.Volumes, m)
		}
	}
	for _, n := range r.Nodes {
		t.Nodes = append(t.Nodes, nodeTerms{n.Name, n.Power})
	}
	return t
}

func (h *villagers) checkClusters(before, v *fsm.View) error {
	for _, old := range villageClusters(before) {
		if !isForeign(h.ofCluster(old)) {
			continue
		}
		r, _ := v.Reservation(old.ID)
		hasLeft := !r.HasAccount(rudisAccount)
		if was, is := h.termsOf(before, old, hasLeft), h.termsOf(before, &r, hasLeft); !reflect.DeepEqual(was, is) {
			return fmt.Errorf("%s has changed from %+v to %+v", old.Name, was, is)
		}
	}
	return nil
}

// volumeTerms is what only its owners may change of a data volume.
type volumeTerms struct {
	Name, Owner              string
	CoOwners                 []string
	Private, Present, Listed bool
	SizeBytes                int64
	Expires                  time.Time
	Snapshots, Backups       model.Schedule
}

func termsOfVolume(d *model.DataVolume) volumeTerms {
	return volumeTerms{d.Name, d.Owner, d.CoOwners, d.Private(), d.GoneIndex == 0, d.Deleted == nil, d.SizeBytes, d.Expires, d.Snapshots, d.Backups}
}

func (h *villagers) checkVolumes(before, v *fsm.View) error {
	for _, old := range villageVolumes(before) {
		d, _ := v.DataVolume(old.ID)
		if was, is := termsOfVolume(&old), termsOfVolume(&d); isForeign(h.ofVolume(before, &old)) && !reflect.DeepEqual(was, is) {
			return fmt.Errorf("%s has changed from %+v to %+v", before.DataName(&old), was, is)
		}
	}
	return nil
}

// checkRequests returns an error if somebody else's offer or request for approval has ended before its time.
func (h *villagers) checkRequests(before, v *fsm.View) error {
	for _, o := range h.all {
		if isForeign(o) && isPending(before, o, v.Clock()) && !isPending(v, o, v.Clock()) {
			return fmt.Errorf("%s has lost the offer or the request for %s", o.owners(), o.name)
		}
	}
	return nil
}

// isPending reports whether a possession is an offer that is held, or a request that waits for a decision.
func isPending(v *fsm.View, o *possession, now time.Time) bool {
	if a, ok := v.Approval(o.id()); ok {
		return a.State == api.ApprovalPending && a.Expires.After(now)
	}
	hold, _, ok := v.OfferByID(o.id())
	return ok && hold.Expires.After(now)
}

// checkGains returns an error if a cluster has a new mount, or a volume a new copy, that the rogue has no right to.
func (h *villagers) checkGains(before, v *fsm.View) error {
	isClosed := func(o *possession) bool { return o != nil && !o.mounters().has(rudi) }
	for _, r := range villageClusters(v) {
		old, _ := before.Reservation(r.ID)
		for _, m := range r.Spec.Volumes {
			if isClosed(h.ofMount(v, m)) && !slices.Contains(old.Spec.Volumes, m) {
				return fmt.Errorf("%s has got the private volume %s", r.Name, m.Name)
			}
		}
	}
	for _, d := range v.DataVolumes(village) {
		original, _ := v.DataVolume(sourceOf(v, &d))
		if _, had := before.DataVolume(d.ID); !had && isClosed(h.ofVolume(v, &original)) {
			return fmt.Errorf("%s is a new copy of the private volume %s", d.Name, v.DataName(&original))
		}
	}
	return nil
}

// sourceOf returns the id of the volume that a new one is being copied from, or "".
func sourceOf(v *fsm.View, d *model.DataVolume) string {
	if x, ok := v.TransferOf(d); ok && x.Into == d.ID {
		return x.Volume
	}
	return d.From
}

// bill is what somebody has yet to pay for.
type bill struct{ coreSeconds, bytes int64 }

// billOf sums what a member owns from a time on. It leaves out what the rogue may add to: that of which she has made him
// a co-owner, and, if she has no budget, that which he may hand over to her.
func (h *villagers) billOf(v *fsm.View, who villagerSet, from time.Time) (b bill) {
	counts := func(owner string, o *possession) bool {
		if villagersOf(owner) != who {
			return false
		}
		if o == nil || isForeign(o) {
			return true
		}
		return who == cleo && !slices.ContainsFunc(o.wishes, func(x wish) bool { return x.owner == cleo && x.coOwners.has(rudi) })
	}
	for _, r := range villageClusters(v) {
		if !counts(r.Owner, h.ofCluster(r)) {
			continue
		}
		for _, n := range r.Nodes {
			b.coreSeconds += int64(n.CPUs) * max(r.End.Unix()-max(r.Start.Unix(), from.Unix()), 0)
		}
	}
	for _, d := range v.DataVolumes(village) {
		original, _ := v.DataVolume(d.Original.ID) // it may be the homes of a cluster
		if counts(d.Owner, cmp.Or(h.byID[d.ID], h.byID[d.Original.ID], h.ofVolume(v, &original))) {
			b.bytes += d.SizeBytes
		}
	}
	return b
}

func (h *villagers) checkBills(before, v *fsm.View) error {
	for _, who := range (everybody &^ rudi).members() {
		if was, is := h.billOf(before, who, v.Clock()), h.billOf(v, who, v.Clock()); is.coreSeconds > was.coreSeconds || is.bytes > was.bytes {
			return fmt.Errorf("the bill of %s has grown from %+v to %+v", who, was, is)
		}
	}
	return nil
}

// charge names the part of the ledger that one payer has for one reservation or volume.
type charge struct {
	id    string
	payer villagerSet
}

// checkLedger returns an error if, since its last call, the ledger has charged somebody who was not the owner, or has taken
// a charge back. It is called before and after each request, so a hand-over must move the bill at once, and only from then on.
func (h *villagers) checkLedger() (err error) {
	if h.w.recovery != nil {
		return nil
	}
	v, now := h.w.log.view, map[charge]fsm.Sum{}
	for a, s := range v.Ledger(village, time.Time{}, fsm.Forever, v.Clock()) {
		key := charge{a.ID, villagersOf(a.Owner)}
		now[key] = fsm.Tally{Booked: now[key]}.Plus(s.Tally).Booked
	}
	both := maps.Clone(now)
	maps.Copy(both, h.charged)
	for key := range both {
		o := h.byID[key.id]
		if r, ok := v.Reservation(key.id); ok {
			o = h.ofCluster(&r)
		}
		was, is := h.charged[key], now[key]
		shrinks := is[fsm.SumCores] < was[fsm.SumCores] || is[fsm.SumStorage] < was[fsm.SumStorage]
		if h.charged != nil && o != nil && (shrinks || is != was && !o.payers.has(key.payer)) {
			err = least(err, fmt.Errorf("%s belongs to %s, and the ledger has %v instead of %v for it under %s", o.name, o.payers, is, was, key.payer))
		}
	}
	h.charged = now
	for _, o := range h.all {
		o.payers = o.owners()
	}
	return err
}
