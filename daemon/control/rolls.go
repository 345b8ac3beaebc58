package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/rolls"
)

// Rolls lists the rolls for everybody, and those of the projects that the caller sees.
func (c *Control) Rolls(ctx context.Context, who caller.Caller) []api.Roll {
	out := []api.Roll{}
	added := c.cfg.State.View().AddedRolls()
	var w weighing
	show := func(catalog *rolls.Catalog, r *rolls.Roll) {
		one := showRoll(who, catalog, r, added)
		if one.Added != nil {
			w.add(catalog, r, plan.SystemAmong(c.cfg.State.View(), catalog.SystemsOf(r)), len(out))
		} else {
			one.Adds = measured(r)
		}
		out = append(out, one)
	}
	for _, r := range c.planner.Catalog(who.Project).Rolls() {
		show(c.planner.Catalog(who.Project), r)
	}
	for _, a := range added {
		if a.Project == caller.Site || a.Project == who.Project || !who.Sees(a.Project) { // the first two are listed above
			continue
		}
		if r, err := c.planner.Catalog(a.Project).Get(a.ID()); err == nil {
			show(c.planner.Catalog(a.Project), r)
		}
	}
	c.weigh(ctx, w, out)
	return out
}

// Roll returns one roll of those, by name (the highest version) or name@version, with what it brings.
func (c *Control) Roll(ctx context.Context, who caller.Caller, ref string) (api.Roll, error) {
	project := who.Project
	name, _, _ := strings.Cut(ref, "@")
	for _, a := range c.cfg.State.View().AddedRolls() {
		if a.Name == name && who.Sees(a.Project) {
			project = a.Project
		}
	}
	r, err := c.planner.Catalog(project).Get(ref)
	switch {
	case errors.Is(err, rolls.ErrInvalid):
		return api.Roll{}, api.Invalid("this names no roll", []api.FieldError{{Field: "name", Value: ref, Want: "NAME or NAME@VERSION, such as slurm@1.1"}})
	case errors.Is(err, rolls.ErrMissing):
		return api.Roll{}, advise(api.CodeNotFound, reasonOf(err), wording.Run("list the rolls", "roll list"))
	case err != nil:
		return api.Roll{}, fmt.Errorf("look up roll: %w", err)
	}
	out := showRoll(who, c.planner.Catalog(project), r, c.cfg.State.View().AddedRolls())
	for _, one := range c.Rolls(ctx, who) { // what all rolls add is known after the first list
		if one.Digest == out.Digest {
			out.Adds = one.Adds
		}
	}
	for _, a := range r.Appliances() {
		apply := r.Apply[a]
		part := api.RollPart{Appliance: a, Packages: apply.Packages, PackagesOn: apply.PackagesOn, Services: apply.Enable, Masked: apply.Disable,
			Kernel: apply.Kernel, Scripts: apply.Scripts, FirstRun: apply.FirstRun, Ready: apply.Ready, Reload: apply.Reload, Keep: apply.Keep}
		for _, f := range slices.Concat(apply.Files, apply.Seed) {
			part.Files = append(part.Files, f.Path)
		}
		for _, ability := range apply.Abilities {
			part.Files = append(part.Files, ability.Path())
		}
		slices.Sort(part.Files)
		part.Files = slices.Compact(part.Files)
		out.Brings = append(out.Brings, part)
	}
	return out, nil
}

func showRoll(who caller.Caller, catalog *rolls.Catalog, r *rolls.Roll, added []model.AddedRoll) api.Roll {
	out := api.Roll{Name: r.Name, Version: r.Version, Description: r.Description, Systems: rolls.SystemNames(catalog.SystemsOf(r)),
		Requires: r.Requires, Conflicts: r.Conflicts, Appliances: r.Appliances(), Digest: r.Digest(), Apps: showApps(r.Apps), Sources: showSources(r)}
	if i := slices.IndexFunc(added, func(a model.AddedRoll) bool { return a.ID() == r.ID() }); i >= 0 {
		out.Added, out.AddedBy, out.Project = &added[i].Added, added[i].By, added[i].Project
		out.Notes, out.MayRemove = r.Notes(), rights.MayRemoveRoll(who, &added[i])
	}
	return out
}

// AddRoll adds a packed roll: for everybody if an operator does it, else for the caller's project. To
// add the same again changes nothing.
func (c *Control) AddRoll(ctx context.Context, who caller.Caller, archive []byte) (api.Roll, error) {
	r, err := rolls.LoadArchive(archive)
	if err != nil {
		return api.Roll{}, wrongRoll(err)
	}
	if slices.Contains(rolls.DefaultRolls, r.Name) {
		return api.Roll{}, api.Invalid("the roll cannot be added", []api.FieldError{{Field: "roll.yaml: name", Value: r.Name,
			Want: "another name: this roll is in every cluster, and each version of vcn brings its own"}})
	}
	owner, shared := rollOwner(who)
	if !shared {
		if err := projectsRoll(owner, r); err != nil {
			return api.Roll{}, err
		}
	}
	catalog := c.planner.Catalog(owner)
	if had, err := catalog.Get(r.ID()); err == nil {
		if had.Digest() == r.Digest() {
			return c.Roll(ctx, who, r.ID())
		}
		return api.Roll{}, rollExists(had.ID())
	}
	if err := rights.CheckNewVersion(c.cfg.State.View(), who, owner, r.Name); err != nil {
		return api.Roll{}, err
	}
	if missing := catalog.Missing(r); len(missing) > 0 {
		return api.Roll{}, api.Invalid("the roll cannot be added", []api.FieldError{{Field: "roll.yaml: requires", Value: strings.Join(missing, ", "),
			Want: "known rolls: add these first"}})
	}
	if err := catalog.Try(r); err != nil {
		return api.Roll{}, wrongRoll(err)
	}
	notes, err := c.planner.CheckRoll(ctx, catalog, r)
	if err != nil {
		return api.Roll{}, problem(err)
	}
	if archive, err = rolls.Repack(archive); err != nil {
		return api.Roll{}, wrongRoll(err)
	}
	_, err = c.apply(ctx, fsm.RollAdd{Roll: model.AddedRoll{Name: r.Name, Version: r.Version, Digest: r.Digest(), Requires: r.Requires, Archive: archive, By: who.Name, Owner: who.Owner(), Project: owner}})
	switch {
	case errors.Is(err, fsm.ErrRollExists):
		return api.Roll{}, rollExists(r.ID())
	case errors.Is(err, fsm.ErrRollRoom):
		return api.Roll{}, advise(api.CodeConflict, reasonOf(err),
			api.Step("remove rolls that nobody needs%s, and put large things into Debian packages", api.Hint("vcnctl roll remove")))
	case err != nil:
		return api.Roll{}, problem(err)
	}
	c.cfg.Log.Info("roll added", "roll", r.ID(), "digest", r.Digest(), "by", who.Name)
	out, err := c.Roll(ctx, who, r.ID())
	out.Notes = append(out.Notes, notes...)
	return out, err
}

// rollOwner returns the project whose rolls a caller adds and removes. shared is true if these are the
// rolls for everybody.
func rollOwner(who caller.Caller) (project string, shared bool) {
	if who.May(caller.ManageRolls, caller.Site) {
		return caller.Site, true
	}
	return who.Project, false
}

// projectsRoll checks what hosts want of a roll whose author the provider need not trust.
func projectsRoll(project string, r *rolls.Roll) error {
	if !strings.HasPrefix(r.Name, project+"-") {
		return api.Invalid("the roll cannot be added", []api.FieldError{{Field: "roll.yaml: name", Value: r.Name,
			Want: "a name that begins with that of its project, such as " + project + "-" + r.Name}})
	}
	if len(r.Sources) > 0 {
		return noSources(r)
	}
	if err := r.Bounded(); err != nil {
		return wrongRoll(err)
	}
	return nil
}

func rollExists(id string) error {
	return refuse(api.CodeConflict, "there is a roll "+id+" with another content", "raise the version in roll.yaml: clusters keep the version that they were made with")
}

// wrongRoll tells what is wrong with a roll.
func wrongRoll(err error) error {
	var errs []api.FieldError
	for _, f := range rolls.Faults(err) {
		errs = append(errs, api.FieldError{Field: f.Place(), Value: f.Value, Want: f.Want})
	}
	detail := "invalid roll"
	if len(errs) == 0 {
		detail += ": " + err.Error()
	}
	p := api.Invalid(detail, errs)
	p.Advise(wording.Run("check a roll before you send it", "roll check DIR"))
	if errors.Is(err, rolls.ErrTooLarge) {
		p.Advise(wording.Do("put large things into a Debian package, and name it under packages"))
	}
	return p
}

// RemoveRoll removes an added roll, by name@version.
func (c *Control) RemoveRoll(ctx context.Context, who caller.Caller, ref string) error {
	name, version, ok := strings.Cut(ref, "@")
	if !ok {
		return api.Invalid("one version of a roll is removed at a time", []api.FieldError{{Field: "name", Value: ref, Want: "NAME@VERSION, such as render@1.2"}})
	}
	owner, shared := rollOwner(who)
	if r, err := c.planner.Catalog(owner).Get(ref); err == nil {
		version = r.Version // 1 and 1.0 are the same
		if showRoll(who, c.planner.Catalog(owner), r, c.cfg.State.View().AddedRolls()).Added == nil {
			return refuse(api.CodeConflict, "roll "+r.ID()+" comes with vcn", "only added rolls can be removed")
		}
	}
	missing := advise(api.CodeNotFound, "there is no roll "+ref, wording.Run("list the rolls", "roll list"))
	// The state accepts a second removal from anybody, and so would tell which rolls others have had.
	if !shared && !strings.HasPrefix(name, owner+"-") {
		return missing
	}
	if err := rights.CheckRollRemoval(c.cfg.State.View(), who, owner, name+"@"+version); err != nil {
		return err
	}
	_, err := c.apply(ctx, fsm.RollRemove{Name: name, Version: version, By: who.Name, Project: owner})
	switch {
	case errors.Is(err, fsm.ErrNotFound):
		return missing
	case errors.Is(err, fsm.ErrRollUsed):
		return refuse(api.CodeConflict, reasonOf(err), "it can be removed when nobody needs it")
	case err != nil:
		return problem(err)
	}
	c.cfg.Log.Info("roll removed", "roll", ref, "by", who.Name)
	return nil
}

// registerRolls records the rolls that come with this leader and that the state does not know. One that
// an operator added before vcn brought the same version stays as it is.
func (c *Control) registerRolls(ctx context.Context) {
	known := map[string]string{}
	v := c.cfg.State.View()
	for _, r := range v.Rolls() {
		known[r.Name+"@"+r.Version] = r.Digest
	}
	for _, r := range v.AddedRolls() {
		if builtin, err := c.cfg.Catalog.Get(r.ID()); err == nil {
			c.cfg.Log.Warn("an added roll hides one that comes with vcn", "roll", r.ID())
			known[builtin.ID()] = builtin.Digest()
		}
	}
	var cmd fsm.RollsRegister
	for _, r := range c.cfg.Catalog.Rolls() {
		if d := r.Digest(); known[r.ID()] != d {
			cmd.Rolls = append(cmd.Rolls, model.Roll{Name: r.Name, Version: r.Version, Digest: d})
		}
	}
	if len(cmd.Rolls) == 0 {
		return
	}
	if _, err := c.apply(ctx, cmd); err != nil {
		c.cfg.Log.Warn("cannot register rolls", "err", err)
	}
}
