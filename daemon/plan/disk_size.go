package plan

import (
	"context"
	"fmt"

	"vcn/api"
	"vcn/api/wording"
)

// diskFor returns the smallest disk for packages of that size: they may fill three quarters of it.
// An image takes a fifth more than its files, and the rest covers what the lists do not count.
func diskFor(packagesBytes int64) api.Quantity {
	return (api.Quantity(packagesBytes)*4/3 + api.GiB - 1) / api.GiB * api.GiB
}

// checkDisks refuses disks that are too small for their packages, if this host can tell their size.
// The rolls that come with vcn fit the smallest disk.
func (p *Planner) checkDisks(ctx context.Context, d *draft) error {
	var errs []api.FieldError
	check := func(field, appliance string, disk, beside api.Quantity) {
		recipe := d.recipes[appliance].recipe
		if p.installed == nil || !p.custom(recipe) {
			return
		}
		size, _ := p.installed(ctx, recipe) // 0 if this host cannot tell
		if need := diskFor(size); disk+beside < need {
			errs = append(errs, api.FieldError{Field: field, Value: disk.String(),
				Want: fmt.Sprintf("at least %s: the packages take %s, with those of the rolls and all that they need", need, api.Quantity(size).Short())})
		}
	}
	homes := d.spec.Home
	if servesHomeDisk(d.rolls) {
		homes = 0
	}
	check("frontend.disk", api.FrontendName, d.spec.Frontend.Disk, homes)
	for i, g := range d.spec.Workers {
		check(fmt.Sprintf("workers[%d].disk", i), g.Appliance, g.Disk, 0)
	}
	if len(errs) == 0 {
		return nil
	}
	refusal := invalid("the packages do not fit the disks", errs)
	refusal.Remedies = advice{wording.Do("ask for larger disks, or for fewer packages")}
	return refusal
}
