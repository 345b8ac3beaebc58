package control

import (
	"errors"
	"slices"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/rolls"
)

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
