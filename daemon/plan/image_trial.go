package plan

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/rolls"
)

// trialBytesMax bounds the packages of an image that a project tries. No quota of disks bounds them.
const trialBytesMax = 16 * api.GiB

// checkTrial refuses images that are too large to be built without a reservation.
func (p *Planner) checkTrial(ctx context.Context, recipes map[string]resolved) error {
	for _, appliance := range slices.Sorted(maps.Keys(recipes)) {
		r := recipes[appliance]
		if p.installed == nil || !p.custom(r.recipe) || built(p.state.View(), r.digest) {
			continue
		}
		if size, _ := p.installed(ctx, r.recipe); api.Quantity(size) > trialBytesMax { // 0 if this host cannot tell
			return &Refusal{Code: api.CodeConflict, Remedies: advice{wording.Do("try fewer packages, or ask an operator. A larger image is built when a cluster is booked with it")},
				Detail: fmt.Sprintf("the packages of %s take %s, and a project tries images of at most %s", appliance, api.Quantity(size).Short(), trialBytesMax)}
		}
	}
	return nil
}

// packageFault is a package of a roll that cannot be installed on some systems.
type packageFault struct {
	api.FieldError
	detail string
	on     []rolls.System
}

// CheckRoll refuses a roll whose own packages cannot be installed on a system that it claims. The
// catalog has the rolls that it requires. The notes say what this host could not check, and what
// is no reason to refuse.
func (p *Planner) CheckRoll(request context.Context, catalog *rolls.Catalog, r *rolls.Roll) (notes []string, err error) {
	ctx, cancel := context.WithTimeout(request, packagesCheckMax)
	defer cancel()
	catalog = catalog.With(r)
	systems := catalog.SystemsOf(r)
	if i := slices.Index(systems, DefaultSystem(p.state.View())); i > 0 { // time may not last for all
		systems[0], systems[i] = systems[i], systems[0]
	}
	var faults []*packageFault
	for _, s := range systems {
		why, err := p.addFaults(ctx, &faults, catalog, r, s)
		if err != nil {
			return nil, err
		}
		if why != "" {
			notes = append(notes, "Its packages on "+s.String()+" are not checked, because the host that leads cannot tell: "+why+".")
		}
	}
	refusal := invalid("", nil)
	refusal.Detail = "" // the first fault gives it
	sourced := systemsWithSource(r, systems)
	for _, f := range faults {
		if len(sourced) > 0 { // the package is probably in that source
			f.Want = fmt.Sprintf("a package that %s has, which gets no source of the roll. If the roll is only for %s, add \"systems: [%[2]s]\"",
				strings.Join(rolls.SystemNames(f.on), " and "), strings.Join(rolls.SystemNames(sourced), ", "))
		} else if len(f.on) < len(systems) {
			f.FieldError = api.WrongField(f.Field, f.Value,
				api.Textf("%s (on %s)%s", f.Want, strings.Join(rolls.SystemNames(f.on), " and "), api.Hint("packagesOn names packages by system")))
		}
		if !r.NamesSystems() && !slices.Contains(f.on, rolls.Debian12) { // earlier releases took this roll
			notes = append(notes, fmt.Sprintf("Only clusters of %s can have it, and it lacks \"systems: [%[1]s]\". %s: %q: want %s.", rolls.Debian12, f.Field, f.Value, f.Want))
			continue
		}
		refusal.Detail, refusal.Errors = cmp.Or(refusal.Detail, "the roll cannot be added: "+f.detail), append(refusal.Errors, f.FieldError)
	}
	if len(refusal.Errors) > 0 {
		refusal.Remedies = searchNext
		return nil, refusal
	}
	return notes, ended(request)
}

// systemsWithSource returns those of some systems on which a roll names a source of its own.
func systemsWithSource(r *rolls.Roll, systems []rolls.System) []rolls.System {
	return slices.DeleteFunc(slices.Clone(systems), func(s rolls.System) bool {
		return !slices.ContainsFunc(r.Sources, func(source rolls.Source) bool { return source.On(s) != "" })
	})
}

// addFaults adds those of a roll's packages on one system, or returns why this host cannot tell.
func (p *Planner) addFaults(ctx context.Context, faults *[]*packageFault, catalog *rolls.Catalog, r *rolls.Roll, s rolls.System) (why string, err error) {
	for _, appliance := range r.Appliances() {
		fields := packageFields(r.Apply[appliance], s)
		if len(fields) == 0 {
			continue
		}
		recipe, err := catalog.Resolve([]string{r.ID()}, strings.Replace(appliance, rolls.AnyAppliance, rolls.ApplianceWorker, 1))
		if err != nil {
			return "", rollProblem("rolls", []string{r.ID()}, err)
		}
		problems, why := p.problemsOf(ctx, recipe.On(s))
		if why != "" {
			return why, nil
		}
		for _, q := range problems {
			if fields[q.Name] == "" {
				continue
			}
			field := "roll.yaml: apply." + appliance + "." + fields[q.Name]
			if i := slices.IndexFunc(*faults, func(f *packageFault) bool { return f.Field == field }); i >= 0 {
				(*faults)[i].on = append((*faults)[i].on, s)
			} else {
				*faults = append(*faults, &packageFault{api.FieldError{Field: field, Value: q.Name, Want: q.Want}, q.Detail, []rolls.System{s}})
			}
		}
	}
	return "", nil
}

// packageFields returns the field that names each package of a section on a system.
func packageFields(a rolls.Apply, s rolls.System) map[string]string {
	fields := map[string]string{}
	for i, name := range a.Packages {
		fields[name] = fmt.Sprintf("packages[%d]", i)
	}
	for i, name := range a.PackagesOn[s.String()] {
		fields[name] = fmt.Sprintf("packagesOn.%s[%d]", s, i)
	}
	if a.Kernel != "" {
		fields[a.Kernel] = "kernel"
	}
	return fields
}
