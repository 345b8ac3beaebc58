package webui

import (
	"cmp"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/wording"
)

// Rolls by their part in the form. All others are tools, also those that a site has added.
var (
	schedulerRolls  = []string{"slurm", "htcondor", "gridengine", "oar"}
	monitoringRolls = []string{"ganglia", "prometheus"}
	// impliedRolls are in every cluster, or come with the field that needs them.
	impliedRolls = []string{"base", "home", "users", "netboot", api.ScratchGroup}
)

// software is the rolls to choose from.
type software struct {
	Schedulers, Tools, Monitoring []rollChoice
	Scheduled                     bool // one of the schedulers is chosen
}

// rollChoice is a roll in the form. Its value has a version if the form asks for one.
type rollChoice struct {
	Name, Value, Description string
	Chosen                   bool
}

func rollName(roll string) string {
	name, _, _ := strings.Cut(roll, "@")
	return name
}

// Software returns the rolls of a form that books.
func (b reserveBody) Software() software {
	known, chosen := b.Rolls, b.Form.chosen("rolls")
	if b.Form.Course() && !slices.Contains(chosen, blueprint.NotebookRoll) { // a course has a question for it
		known = slices.DeleteFunc(slices.Clone(known), func(r api.Roll) bool { return r.Name == blueprint.NotebookRoll })
	}
	return softwareOf(known, chosen)
}

// softwareOf returns the rolls that can be chosen, and those that were chosen in any case.
func softwareOf(known []api.Roll, chosen []string) (s software) {
	var all []rollChoice
	for _, value := range chosen {
		all = append(all, rollChoice{Name: rollName(value), Value: value, Chosen: true})
	}
	for _, r := range known {
		i := slices.IndexFunc(all, func(c rollChoice) bool { return c.Name == r.Name })
		switch {
		case i >= 0:
			all[i].Description = wording.Capital(r.Description)
		case !slices.Contains(impliedRolls, r.Name):
			all = append(all, rollChoice{Name: r.Name, Value: r.Name, Description: wording.Capital(r.Description)})
		}
	}
	slices.SortFunc(all, func(x, y rollChoice) int {
		return cmp.Or(cmp.Compare(slices.Index(schedulerRolls, x.Name), slices.Index(schedulerRolls, y.Name)), cmp.Compare(x.Name, y.Name))
	})
	for _, c := range all {
		switch {
		case slices.Contains(schedulerRolls, c.Name):
			s.Schedulers, s.Scheduled = append(s.Schedulers, c), s.Scheduled || c.Chosen
		case slices.Contains(monitoringRolls, c.Name):
			s.Monitoring = append(s.Monitoring, c)
		default:
			s.Tools = append(s.Tools, c)
		}
	}
	return s
}
