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

// lacksDevices reports whether a blueprint needs devices, and the site has none.
func lacksDevices(v *fsm.View, spec api.Spec) bool {
	return slices.ContainsFunc(spec.Workers, func(g api.WorkerGroup) bool { return g.Devices != "" }) &&
		!slices.ContainsFunc(v.Hosts(), func(h model.Host) bool { return len(h.Devices) > 0 })
}
