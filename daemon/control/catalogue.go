package control

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/rolls"
)

// wantCatalogueImages asks for the images of Config.BuildAhead, and returns their recipes.
func (c *Control) wantCatalogueImages(ctx context.Context, v *fsm.View) (recipes []string, failure error) {
	for _, entry := range c.cfg.BuildAhead {
		spec, err := blueprint.SpecOf(entry)
		if err == nil && !lacksDevices(v, spec) {
			spec = spec.Defaults()
			ask := &plan.Images{OS: spec.OS, Rolls: spec.Rolls, Packages: spec.Packages, Appliances: []string{rolls.ApplianceFrontend}}
			for _, g := range spec.Workers {
				if !slices.Contains(ask.Appliances, g.Appliance) {
					ask.Appliances = append(ask.Appliances, g.Appliance)
				}
			}
			_, err = c.commitAsk(ctx, request{}, ask)
			recipes = append(recipes, ask.Recipes...)
		}
		if err != nil && !errors.Is(err, plan.ErrNothingToDo) {
			failure = errors.Join(failure, fmt.Errorf("build the images of the catalogue's %s: %w", entry.Name, err))
		}
	}
	return recipes, failure
}

// CheckEntryRolls returns why the rolls of an entry make a frontend for no project, or nil.
func (c *Control) CheckEntryRolls(e api.CatalogueEntry) error {
	spec, err := blueprint.SpecOf(e)
	if err != nil {
		return err
	}
	resolve := func(project string) error {
		_, err := c.planner.Catalog(project).Resolve(spec.AllRolls(), rolls.ApplianceFrontend)
		return err
	}
	err = resolve(caller.Site)
	if err != nil && slices.ContainsFunc(c.cfg.State.View().AddedRolls(), func(a model.AddedRoll) bool { return resolve(a.Project) == nil }) {
		return nil
	}
	if cause, ok := errors.AsType[*rolls.ResolveError](err); ok {
		return cause
	}
	return err
}

// lacksDevices reports whether a blueprint needs devices, and the site has none.
func lacksDevices(v *fsm.View, spec api.Spec) bool {
	return slices.ContainsFunc(spec.Workers, func(g api.WorkerGroup) bool { return g.Devices != "" }) &&
		!slices.ContainsFunc(v.Hosts(), func(h model.Host) bool { return len(h.Devices) > 0 })
}
