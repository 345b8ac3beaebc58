package world

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// This file is the village's own record of whose everything is. It is made of requests and their answers, and uses
// neither package rights nor the state's functions about ownership.

// villagerSet is a set of the village's members. Each constant is the set of one member.
type villagerSet uint8

const (
	anna   villagerSet = 1 << iota
	cleo               // has a personal budget
	rudi               // the rogue
	tokens             // the project's token; as an owner, the project itself

	everybody = anna | cleo | rudi | tokens
)

var villagerNames = map[villagerSet]string{anna: "anna", cleo: "cleo", rudi: "rudi", tokens: "token"}

var villagerIDs = map[villagerSet]string{
	anna: fsm.PersonID(worldIssuer, "anna"), cleo: fsm.PersonID(worldIssuer, "cleo"), rudi: fsm.PersonID(worldIssuer, "rudi"),
}

func (s villagerSet) has(o villagerSet) bool { return s&o != 0 }

func (s villagerSet) members() []villagerSet {
	return slices.DeleteFunc([]villagerSet{anna, cleo, rudi, tokens}, func(m villagerSet) bool { return !s.has(m) })
}

func (s villagerSet) String() string {
	var names []string
	for _, m := range s.members() {
		names = append(names, villagerNames[m])
	}
	return "[" + strings.Join(names, " ") + "]"
}

// villagersOf returns the members with these ids. An id that is no villager's stands for the project.
func villagersOf(ids ...string) (s villagerSet) {
	for _, id := range ids {
		found := tokens
		for m, known := range villagerIDs {
			if id == known {
				found = m
			}
		}
		s |= found
	}
	return s
}

// wish says whose a possession shall be.
type wish struct {
	owner, coOwners villagerSet
	shared          bool
}

func (x wish) String() string {
	return fmt.Sprintf("{owner %s, co-owners %s, shared %t}", x.owner, x.coOwners, x.shared)
}

// covers reports whether y has the same owner, and gives nobody a right that x does not. A restore may lose that a
// volume was shared, or that somebody became a co-owner.
func (x wish) covers(y wish) bool {
	return x.owner == y.owner && y.coOwners&^x.coOwners == 0 && (x.shared || !y.shared)
}

type possessionKind int

const (
	kindVolume possessionKind = iota
	kindCourse                // a cluster, a run or a series
	kindOffer
	kindApproval
)

// possession is something that has an owner.
type possession struct {
	kind possessionKind
	name string
	ids  []string // its own, and then those of the snapshots that follow a volume
	// wishes has each ownership that is possible. There are several while the outcome of a request is unknown.
	wishes []wish
	isHome bool // it was made as a personal home, and the project has never had it
	// original is the volume whose sharing has allowed this copy, or nil. The copy does not depend on it.
	original *possession
	// payers are those who may have owned it since the ledger was last read.
	payers villagerSet
}

func (o *possession) id() string { return o.ids[0] }

// owners returns everybody who may be the owner.
func (o *possession) owners() (s villagerSet) {
	for _, x := range o.wishes {
		s |= x.owner
	}
	return s
}

// controllers returns everybody who may be the owner or a co-owner.
func (o *possession) controllers() (s villagerSet) {
	for _, x := range o.wishes {
		s |= x.owner | x.coOwners
	}
	return s
}

// mounters returns everybody who may have the right to mount and copy it.
func (o *possession) mounters() villagerSet {
	if slices.ContainsFunc(o.wishes, func(x wish) bool { return x.shared }) {
		return everybody
	}
	return o.controllers()
}

// isSurelyControlledBy reports whether a member is the owner or a co-owner, whatever became of open requests.
func (o *possession) isSurelyControlledBy(who villagerSet) bool {
	return !slices.ContainsFunc(o.wishes, func(x wish) bool { return !(x.owner | x.coOwners).has(who) })
}

// withChanged returns some wishes, and after them what a change makes of others.
func withChanged(kept, others []wish, change func(wish) wish) []wish {
	all := slices.Clone(kept)
	for _, x := range others {
		if next := change(x); !slices.Contains(all, next) {
			all = append(all, next)
		}
	}
	return all
}

// record adds a new possession.
func (h *villagers) record(kind possessionKind, name, id string, first wish) *possession {
	o := &possession{kind: kind, name: name, ids: []string{id}, wishes: []wish{first}, payers: first.owner}
	h.all, h.byID[id] = append(h.all, o), o
	return o
}

// ask makes a request that changes whose a possession is, and reports whether the change is settled. An answer that
// has needed no entry in the log settles nothing, because no audit trail can know of it.
func (h *villagers) ask(o *possession, change func(wish) wish, request func() error) (settled bool, err error) {
	before, state := o.wishes, h.w.log.view
	o.wishes = withChanged(before, before, change)
	o.payers |= o.owners()
	h.w.note(fmt.Sprintf("%s shall be %v", o.name, withChanged(nil, before, change)))
	h.liftBans(o)
	switch err = request(); {
	case refused(err):
		o.wishes = before
	case err == nil && h.w.log.view != state:
		o.wishes, settled = withChanged(nil, before, change), true
	}
	return settled, err
}

// noteRestore notes that a restore may have lost sharing, co-owners and a part of the ledger.
func (h *villagers) noteRestore() {
	for _, o := range h.all {
		o.wishes = withChanged(o.wishes, o.wishes, func(x wish) wish { return wish{owner: x.owner} })
	}
	h.charged = nil
}

// ofCluster returns the possession that a reservation belongs to, or nil.
func (h *villagers) ofCluster(r *model.Reservation) *possession { return h.byID[r.Course()] }

// ofVolume returns the possession that a data volume belongs to, or nil. That of a cluster's homes is the cluster.
func (h *villagers) ofVolume(v *fsm.View, d *model.DataVolume) *possession {
	if r, ok := v.Reservation(d.Of); ok {
		return h.ofCluster(&r)
	}
	return h.byID[d.ID]
}

// ofMount returns the possession that a mount names, or nil.
func (h *villagers) ofMount(v *fsm.View, m api.VolumeMount) *possession {
	d, _ := v.DataVolumeByName(village, m.Name)
	return h.byID[d.ID]
}

// villageClusters returns the live reservations of the village.
func villageClusters(v *fsm.View) (all []*model.Reservation) {
	for r := range v.EachReservation() {
		if r.Project == village && r.Live() {
			all = append(all, r)
		}
	}
	return all
}

// villageVolumes returns the data volumes of the village, with the deleted ones and the homes of its clusters.
func villageVolumes(v *fsm.View) []model.DataVolume {
	all := append(v.DataVolumes(village), v.DeletedVolumes(village)...)
	for _, r := range villageClusters(v) {
		if d, ok := v.HomeDisk(r); ok {
			all = append(all, d)
		}
	}
	return all
}
