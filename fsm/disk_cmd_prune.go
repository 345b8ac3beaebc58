package fsm

import "vcn/fsm/model"

const tabPrunes table[model.PendingPrune] = "prunes"

var _ = registerTable(tabPrunes, schema[model.PendingPrune]{
	place: 46, since: 9,
	id: func(p *model.PendingPrune) string { return pruneKey(p.Volume) },
})

func pruneKey(volume string) string { return key("of", volume) }

// PendingPrunes returns the prunes that the repository of backups still needs.
func (v *View) PendingPrunes() []model.PendingPrune { return list(scan(v.reader, tabPrunes, "id", "")) }

// PendingPrune returns the prune for an erased volume. With "" it returns the one for expired backups.
func (v *View) PendingPrune(volume string) (model.PendingPrune, bool) {
	return get(v.reader, tabPrunes, pruneKey(volume))
}

// PruneAsk records that the repository needs a prune. The leader commits it before it forgets backups, so that the
// next leader knows of the prune whenever this one stops. The fields are those of model.PendingPrune.
type PruneAsk struct {
	Volume, Name, Project string `json:",omitempty"`
	Forgets               string `json:",omitempty"`
}

var _ = register[PruneAsk](TypePruneAsk)

func (c PruneAsk) apply(t *tx) error {
	t.put(tabPrunes, &model.PendingPrune{Volume: clip(c.Volume), Name: clip(c.Name), Project: clip(c.Project), Forgets: clip(c.Forgets), Asked: t.now, Index: t.index})
	return nil
}

// PruneDone ends the pending prunes of some volumes, unless they were asked for after the prune began.
type PruneDone struct {
	Volumes []string
	Began   uint64 // Raft index
}

var _ = register[PruneDone](TypePruneDone)

func (c PruneDone) apply(t *tx) error {
	for _, id := range c.Volumes {
		if p, ok := first(t.reader, tabPrunes, "id", pruneKey(id)); ok && p.Index <= c.Began {
			t.del(tabPrunes, p)
		}
	}
	return nil
}
