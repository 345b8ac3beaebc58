package plan

import (
	"cmp"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/rolls"
)

// systemOf returns the system of a name that was validated.
func systemOf(name string) rolls.System {
	s, _ := rolls.ParseSystem(name)
	return s
}

// storedOS returns a system as the state has it. Debian 12 has no name there, so that hosts of
// earlier releases can follow.
func storedOS(s rolls.System) string {
	if s == rolls.Debian12 {
		return ""
	}
	return s.String()
}

// DefaultSystem returns the system of new clusters that name none.
func DefaultSystem(v *fsm.View) rolls.System {
	m, _ := v.Meta()
	return systemOf(m.Policy.OS)
}

// SystemAmong returns the site's default if it is one of these systems, and else the newest of them.
func SystemAmong(v *fsm.View, possible []rolls.System) rolls.System {
	if s := DefaultSystem(v); len(possible) == 0 || slices.Contains(possible, s) {
		return s
	}
	return slices.Max(possible)
}

// chooseOS returns the system of a new cluster or image, as a specification keeps it: the one that
// was asked for, or else one on which the rolls work. So a program that names ganglia, or pins old
// versions, goes on working after the site's default has changed.
func (p *Planner) chooseOS(asked, project string, names []string) string {
	if asked != "" {
		return asked
	}
	v := p.state.View()
	var possible []rolls.System
	if res, err := p.recipes.resolve(project, rolls.Debian12, names, nil, api.FrontendName); err == nil { // else the caller meets the error
		possible = res.recipe.Systems()
	}
	s := SystemAmong(v, possible)
	if s == DefaultSystem(v) {
		return storedOS(s)
	}
	return s.String()
}

// checkSystem refuses a recipe with a roll that does not work on its system.
func checkSystem(r rolls.Recipe) error {
	unfit := r.Unfit(r.System)
	if unfit == nil {
		return nil
	}
	possible := rolls.SystemNames(r.Systems())
	refusal := invalid("the roll "+unfit.ID()+" does not work on "+r.System.String(), []api.FieldError{{Field: "os", Value: r.System.String(),
		Want: cmp.Or(strings.Join(possible, " or "), "a system on which all its rolls work, and there is none")}})
	refusal.Remedies = advice{wording.Do("choose other rolls, or another system for a new cluster"), wording.See("roll list", "says where each roll works")}
	return refusal
}
