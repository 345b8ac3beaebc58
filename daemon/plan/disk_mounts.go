package plan

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/rolls"
)

// scratchMount is where the roll scratch mounts its file system.
const scratchMount = "/scratch"

// checkMounts refuses data volumes and shares that would cover what the rolls put there.
func (d *draft) checkMounts() error {
	var errs []api.FieldError
	check := func(list string, i int, mount string) {
		for _, a := range d.appliances() {
			if what := covered(d.recipes[a].recipe, mount); what != "" {
				errs = append(errs, api.FieldError{Field: fmt.Sprintf("%s[%d].mount", list, i), Value: mount, Want: "another directory: " + what})
				break
			}
		}
	}
	for i, v := range d.spec.Volumes {
		check("volumes", i, v.Mount)
	}
	for i, m := range d.spec.Shares {
		check("shares", i, m.Mount)
	}
	if len(errs) > 0 {
		return invalid("a share or a data volume is mounted where its rolls have something else", errs)
	}
	return nil
}

// covered says what a recipe has at or below a mount point, or returns "". A roll may make the
// directory itself, and the roll home prepares a data volume at /home.
func covered(r rolls.Recipe, mount string) string {
	within := func(path, dir string) bool { return strings.HasPrefix(path+"/", dir+"/") }
	if within(mount, scratchMount) && slices.ContainsFunc(r.Rolls, func(r *rolls.Roll) bool { return r.Name == api.ScratchGroup }) {
		return scratchMount + " is the file system of the roll scratch"
	}
	for _, f := range r.Files() {
		if !f.Dir && mount != api.HomeMount && within(f.Path, mount) {
			return fmt.Sprintf("the volume would hide %s of the roll %s", f.Path, f.Roll.ID())
		}
	}
	return ""
}
