package plan

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// content works out rolls and nodes.
func (w *changePlan) content() error {
	spec := w.cmd.Spec
	if errs := spec.ValidateChanged(w.r.Spec); len(errs) > 0 {
		return invalid("", errs)
	}
	if had, has := w.r.Spec.ScratchSpace(), spec.ScratchSpace(); had != nil && has != nil && has.Over > had.Over {
		if err := w.checkScratch(spec); err != nil {
			return err
		}
	}
	d, err := w.software()
	if err != nil {
		return err
	}
	if err := w.newGroups(d); err != nil {
		return err
	}
	w.cmd.Rolls, w.cmd.Recipes = d.rolls, map[string]string{}
	for a, rec := range d.recipes {
		w.cmd.Recipes[a] = rec.digest
	}
	if err := w.noteSoftware(d); err != nil {
		return err
	}
	if !w.r.Kept || w.cmd.Rollout != nil || len(w.ch.Workers)+len(w.ch.AddGroups) > 0 { // disks that exist need no image
		w.mu.Lock()
		w.cmd.Images = w.images(w.v, []*draft{d})
		w.mu.Unlock()
	}
	switch {
	case w.r.Running():
		return w.runningNodes()
	case w.r.Kept:
		return w.keptNodes()
	}
	return w.promisedNodes()
}

// software returns the rolls and recipes after the change. Unless rolls or packages change, the
// reservation keeps its own, even if there are newer versions or these are gone.
func (w *changePlan) software() (*draft, error) {
	spec := w.cmd.Spec
	if spec.Image != "" {
		return w.importedSoftware()
	}
	d := &draft{spec: spec, rolls: w.r.Rolls, recipes: map[string]resolved{}}
	groupsRollGoes := !w.r.Placed() && len(spec.AllRolls()) != len(w.r.Spec.AllRolls())
	if w.ch.Rolls != nil || groupsRollGoes || sortedText(w.r.Spec.Packages) != sortedText(spec.Packages) {
		err := d.resolveRolls(w.recipes)
		if err == nil {
			d = w.keepVersions(d)
			d.unchecked, err = w.checkSoftware(d)
		}
		if err == nil {
			err = d.checkNotebooks()
		}
		return d, err
	}
	for a, digest := range w.r.Recipes {
		d.recipes[a] = resolved{digest: digest, system: systemOf(spec.OS), names: w.r.Rolls, extra: slices.Sorted(slices.Values(spec.Packages))}
		if img, ok := w.v.Image(digest); ok {
			d.recipes[a] = resolved{digest: digest, system: systemOf(spec.OS), names: img.Rolls, extra: img.Packages}
		}
	}
	if !w.r.Placed() { // a group that goes needs no image
		maps.DeleteFunc(d.recipes, func(a string, _ resolved) bool {
			return a != api.FrontendName && !slices.ContainsFunc(spec.Workers, func(g api.WorkerGroup) bool { return g.Appliance == a })
		})
	}
	return d, w.checkNewDisks()
}

// checkNewDisks checks disks of another size against the software that the reservation keeps.
func (w *changePlan) checkNewDisks() error {
	resized := w.ch.Frontend != nil && w.ch.Frontend.Disk != 0
	for _, s := range w.ch.Shapes {
		resized = resized || s.Disk != 0
	}
	kept := &draft{spec: w.cmd.Spec}
	kept.spec.Rolls = w.r.Rolls
	if !resized || kept.resolveRolls(w.recipes) != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(w.ctx, packagesCheckMax)
	defer cancel()
	return cmp.Or(w.checkDisks(ctx, kept), ended(w.ctx))
}

// noteSoftware notes what other rolls or packages do to the disks.
func (w *changePlan) noteSoftware(d *draft) error {
	had, has := sortedText(w.r.Spec.Packages), sortedText(d.spec.Packages)
	if slices.Equal(d.rolls, w.r.Rolls) && had == has {
		w.note("rolls", sortedText(w.r.Spec.Rolls), sortedText(d.spec.Rolls), api.HowInPlace, "these are the rolls that it has, in other words")
		return nil
	}
	how, note := api.HowInPlace, api.Words("images are built before the start")
	made := slices.ContainsFunc(w.v.Volumes(w.r.ID), func(v model.Volume) bool { return v.Made })
	said, rolling := api.Text(nil), false
	if w.mayRollOut() && (made || w.r.Kept) {
		said, rolling = w.rollOut(d)
	}
	switch {
	case rolling:
		how, note = api.HowRolling, said
	case w.r.Running() && !made:
		how, note = api.HowReplace, api.Words("no node has a disk yet: provisioning begins anew")
	case w.r.Running() && d.unchecked != "" && has != "": // it would lose its disks, and might get no new ones
		return w.conflict(d.unchecked, wording.Run("build the images first, then it can be changed", buildCommand(d.spec, d.recipes)))
	case w.r.Running():
		how, note = api.HowLosesData, api.JoinTexts("; so ", said, api.Words("every node gets a new disk of the new image: "+w.lostWithDisks()))
	case w.r.Kept:
		held := "its disks are kept and hold the rolls " + strings.Join(w.r.Rolls, " ")
		if had != "" {
			held += " and the packages " + had
		}
		return w.conflict(strings.TrimSuffix(held+"; "+said.String(), "; "), wording.Do("reserve a new cluster with the other software"))
	}
	w.cmd.Reinstall = w.r.Running() && !rolling
	w.noteTexts("rolls", api.Words(strings.Join(w.r.Rolls, " ")), api.Words(strings.Join(d.rolls, " ")), how, note)
	w.noteTexts("packages", api.Words(had), api.Words(has), how, note)
	return nil
}

// lostWithDisks says what is lost when all nodes get new disks at once.
func (w *changePlan) lostWithDisks() string {
	if w.r.HomesApart() {
		return "jobs, the queue and everything else on the nodes' own disks is deleted; the homes stay"
	}
	return "homes and everything else on the disks is deleted"
}

// newerRolls returns the latest versions of the rolls that the specification names without a version,
// where the reservation has an earlier one after the change.
func (w *changePlan) newerRolls() []string {
	var out []string
	for _, name := range w.cmd.Spec.Rolls {
		if strings.Contains(name, "@") {
			continue
		}
		if latest, err := w.Catalog(w.r.Project).Get(name); err == nil && !slices.Contains(w.cmd.Rolls, latest.ID()) {
			out = append(out, latest.ID())
		}
	}
	return out
}
