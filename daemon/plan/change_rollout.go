package plan

import (
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls"
)

// mayRollOut reports whether other software can reach the nodes one by one. That needs a cluster that has been ready.
func (w *changePlan) mayRollOut() bool {
	wasReady := w.r.State != api.StateProvisioning || !w.r.ParkedAt.IsZero()
	return w.r.Kept || w.r.Running() && wasReady
}

// keepVersions returns d with the versions of rolls that the reservation has, where the change asks for no
// others: it changes packages alone, or its frontend could not follow.
func (w *changePlan) keepVersions(d *draft) *draft {
	if !w.mayRollOut() || w.ch.Rolls != nil && w.frontendStays(w.v, &w.r, d.rolls) == "" {
		return d
	}
	pinned := &draft{spec: d.spec}
	pinned.spec.Rolls = nil
	for _, id := range d.rolls {
		name, _, _ := strings.Cut(id, "@")
		if i := slices.IndexFunc(w.r.Rolls, named(name)); i >= 0 && !slices.Contains(d.spec.Rolls, id) {
			id = w.r.Rolls[i]
		}
		pinned.spec.Rolls = append(pinned.spec.Rolls, id)
	}
	asksForLater := sortedText(d.spec.Rolls) == sortedText(w.r.Spec.Rolls) && sortedText(d.spec.Packages) == sortedText(w.r.Spec.Packages)
	if asksForLater || pinned.resolveRolls(w.recipes) != nil {
		return d
	}
	if w.whyFrontendFirst(pinned.rolls) != "" && w.frontendStays(w.v, &w.r, pinned.rolls) != "" {
		return d // all nodes get new disks anyway, so the old versions would save nothing
	}
	pinned.spec = d.spec
	return pinned
}

// named returns a function that tells whether name@version is of a roll.
func named(roll string) func(id string) bool {
	return func(id string) bool { return strings.HasPrefix(id, roll+"@") }
}

// FrontendStays says why the frontend of a reservation can never get a new disk while the cluster goes on. It
// is empty if it can.
func (p *Planner) FrontendStays(v *fsm.View, r *model.Reservation) string {
	return p.frontendStays(v, r, r.Rolls)
}

// frontendStays does that for a new disk with the rolls next.
func (p *Planner) frontendStays(v *fsm.View, r *model.Reservation, next []string) string {
	if !r.HomesApart() {
		return "it has the homes of all users on its disk"
	}
	catalog := p.Catalog(r.Project)
	has, _ := v.Software(r, &r.Nodes[0])
	if len(has) == 0 {
		return "it has no rolls that could hand over the state of its services"
	}
	for _, ids := range [][]string{has, next} {
		recipe, err := catalog.Resolve(ids, api.FrontendName)
		if err != nil {
			return err.Error()
		}
		if !recipe.HandsOver() {
			return "the roll " + recipe.Rolls[0].ID() + " cannot hand over the state of its services"
		}
		for _, roll := range recipe.Rolls {
			stays := slices.ContainsFunc(has, named(roll.Name)) && slices.ContainsFunc(next, named(roll.Name))
			if latest, err := p.recipes.builtin.Get(roll.Name); err == nil && stays && latest.Keeps() && !roll.Keeps() && !p.added(roll) {
				return "the roll " + roll.ID() + " cannot hand over the state of its services"
			}
		}
	}
	return ""
}

// tying returns a roll for which workers with the rolls next need a frontend with the same, or "".
func (w *changePlan) tying(next []string) string {
	has, _ := w.v.Software(&w.r, &w.r.Nodes[0])
	for _, id := range slices.Concat(next, has) {
		if slices.Contains(has, id) && slices.Contains(next, id) {
			continue
		}
		if roll, err := w.Catalog(w.r.Project).Get(id); err != nil || roll.Serves() {
			return "the roll " + id
		}
	}
	return ""
}

// whyFrontendFirst says why workers with the rolls next need a new frontend. It is empty if they do not.
func (w *changePlan) whyFrontendFirst(next []string) string {
	if tie := w.tying(next); tie != "" {
		return "the workers need a new frontend for " + tie
	}
	if slices.ContainsFunc(w.r.Nodes, func(n model.Node) bool { return n.Netboot }) {
		return "workers that boot from the network need a new frontend to serve their image"
	}
	return ""
}

// rollOut plans that the software of d reaches the nodes one by one, and says how. If it cannot, the text says why.
func (w *changePlan) rollOut(d *draft) (text api.Text, ok bool) {
	after := w.r
	after.Recipes = w.cmd.Recipes
	outdated := w.v.Outdated(&after)
	plan := model.Rollout{FrontendFirst: w.tying(d.rolls) != "", FrontendStays: w.frontendStays(w.v, &w.r, d.rolls)}
	if w.ch.Deadline != nil {
		plan.Patience = max(duration(*w.ch.Deadline), time.Second) // zero would be for ever
	}
	if len(outdated) == 0 {
		w.cmd.Rollout = &plan
		return api.Words("all nodes still have this software, so their renewal ends"), true
	}
	waits := w.whyFrontendFirst(d.rolls)
	if waits != "" && plan.FrontendStays != "" {
		return api.Words(waits + ", but " + plan.FrontendStays), false
	}
	if why := w.spareScratch(&plan, d); why != "" {
		return api.Words(why), false
	}
	text = api.Words("workers are drained and get new disks, one after the other; what is on their own disks is deleted, and the homes stay")
	if w.r.Kept {
		text = api.Textf("after it is resumed, %s", text)
	}
	after.Rollout = &plan
	text = api.JoinTexts("", text, w.rolloutExceptions(&after))
	renew := api.Verbatim("vcnctl node reinstall %s %s", w.cmd.Name, api.FrontendName)
	switch {
	case plan.FrontendStays != "":
		text = api.Textf("%s. The frontend keeps its software: %s", text, plan.FrontendStays)
	case waits != "":
		text = api.Textf("%s. But %s, and wait for: %s", text, waits, renew)
	case outdated[0] == api.FrontendName:
		text = api.Textf("%s. The frontend follows with: %s", text, renew)
	}
	w.cmd.Rollout = &plan
	return text, true
}

// recipesInUse returns a recipe for each set of rolls that the disks of a reservation have beside its own.
// Nodes and accounts that come need the secrets of these, too.
func (p *Planner) recipesInUse(r *model.Reservation) (out []rolls.Recipe) {
	if r.Rollout == nil {
		return nil
	}
	v, seen := p.state.View(), map[string]bool{}
	for i := range r.Nodes {
		ids, _ := v.Software(r, &r.Nodes[i])
		if all := strings.Join(ids, " "); !seen[all] {
			seen[all] = true
			if recipe, err := p.Catalog(r.Project).Resolve(ids, api.FrontendName); err == nil { // else its nodes have no seeds either
				out = append(out, recipe)
			}
		}
	}
	return out
}

// rolloutSecrets adds to the command the secrets that new rolls want of the nodes and accounts that are there.
func (w *changePlan) rolloutSecrets() error {
	after := w.r
	after.Rolls, after.Recipes, after.Rollout, after.Users = w.cmd.Rolls, w.cmd.Recipes, w.cmd.Rollout, fsm.Accounts(w.cmd.Spec)
	all, err := w.binding(&after, w.cmd.Nodes)
	maps.DeleteFunc(all.Secrets, func(name string, _ []byte) bool { return w.r.Secrets[name] != nil })
	w.cmd.Binding.Secrets = all.Secrets
	return err
}
