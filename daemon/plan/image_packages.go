package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/rolls"
)

// packagesCheckMax bounds the check of one cluster's packages. A recipe takes about a second, and a
// few milliseconds if it was checked before. Clients wait 20 seconds for an answer.
const packagesCheckMax = 15 * time.Second

// ended returns a refusal if the request has ended. Its checks were cut short, so nothing may be built on them.
func ended(request context.Context) error {
	if request.Err() == nil {
		return nil
	}
	return &Refusal{Code: api.CodeNoLeader, Detail: "the request ended before it was planned: nothing was changed", Remedies: advice{wording.Do("try again")}}
}

// Packages is what this host knows of the Debian packages that images can have.
type Packages interface {
	// Check returns what is wrong with a recipe's packages. An error means that this
	// host cannot tell, and why.
	Check(ctx context.Context, r rolls.Recipe) ([]rolls.PackageProblem, error)
}

// checkSoftware refuses rolls and packages of which no cluster can be made.
func (r *round) checkSoftware(d *draft) (unchecked string, err error) {
	if i := slices.Index(d.spec.Packages, slurmRoll); i >= 0 && !slices.ContainsFunc(d.rolls, func(id string) bool { return strings.HasPrefix(id, slurmRoll+"@") }) {
		return "", invalid("Debian's package slurm is a network monitor, and not the scheduler",
			[]api.FieldError{api.WrongField(fmt.Sprintf("packages[%d]", i), slurmRoll, wantRoll(slurmRoll))})
	}
	ctx, cancel := context.WithTimeout(r.ctx, packagesCheckMax)
	defer cancel()
	if unchecked, err = r.checkPackages(ctx, d.spec.Packages, d.recipes); err != nil {
		return "", err
	}
	for _, a := range d.appliances() {
		if img, _ := r.state.View().Image(d.recipes[a].digest); img.Lasting && !img.Retired && !img.Ahead { // nobody was told of a failure ahead
			return "", &Refusal{Code: api.CodeConflict, Detail: img.Cause() + "; so the image of " + a + " could not be built, and would fail again",
				Remedies: advice{wording.Run("correct the packages, or add a corrected version of the roll. If the cause is gone, try anew", buildCommand(d.spec, d.recipes))}}
		}
	}
	return unchecked, cmp.Or(r.checkDisks(ctx, d), ended(r.ctx))
}

// slurmRoll is also the name of a package that has nothing to do with it.
const slurmRoll = "slurm"

func wantRoll(name string) api.Text {
	return api.Textf("the roll %s instead: name it under rolls%s", name, api.Hint("--rolls %s", name))
}

// added reports whether a roll does not come with vcn.
func (p *Planner) added(r *rolls.Roll) bool {
	own, err := p.recipes.builtin.Get(r.ID())
	return err != nil || own != r
}

// custom reports whether a recipe has packages beside those of the rolls that come with vcn.
func (p *Planner) custom(r rolls.Recipe) bool {
	return len(r.Extra) > 0 || slices.ContainsFunc(r.Packages(), func(e rolls.Entry) bool { return p.added(e.Roll) })
}

// checkPackages refuses packages that no image can have. Images that exist are not looked at. The
// planner's lock is not held: it may take seconds. If this host cannot tell, the build of the images
// will, and unchecked says why.
func (p *Planner) checkPackages(ctx context.Context, asked []string, recipes map[string]resolved) (unchecked string, err error) {
	v := p.state.View()
	for _, appliance := range slices.Sorted(maps.Keys(recipes)) {
		if img, ok := v.Image(recipes[appliance].digest); ok && img.State == model.ImageReady || !p.custom(recipes[appliance].recipe) {
			continue
		}
		problems, why := p.problemsOf(ctx, recipes[appliance].recipe)
		if why != "" {
			return uncheckedText(why), nil
		}
		if len(problems) > 0 {
			return "", p.packageRefusal(asked, problems)
		}
	}
	return "", nil
}

// problemsOf returns what is wrong with the packages of a recipe, or why this host cannot tell.
func (p *Planner) problemsOf(ctx context.Context, recipe rolls.Recipe) (problems []rolls.PackageProblem, why string) {
	if p.packages == nil {
		return nil, "it does not look for packages"
	}
	if own := recipe.Sources(); len(own) > 0 {
		return nil, "only a build reads the source of the roll " + own[0].Roll.ID()
	}
	problems, err := p.packages.Check(ctx, recipe)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return nil, fmt.Sprintf("it did not finish within %s", packagesCheckMax)
	case err != nil:
		return nil, err.Error()
	}
	if i := slices.IndexFunc(problems, func(q rolls.PackageProblem) bool { return q.Roll != nil && !p.added(q.Roll) }); i >= 0 {
		return nil, "its lists do not do for the roll " + problems[i].Roll.ID() + ": " + problems[i].Detail
	}
	return problems, ""
}

func uncheckedText(why string) string {
	return "whether the packages can be installed is known once their image is built; the host that leads cannot tell: " + why
}

// buildCommand returns the arguments with which vcnctl builds the images of recipes.
func buildCommand(s api.Spec, recipes map[string]resolved) string {
	out := "image build --os " + s.System()
	if all := s.AllRolls(); len(all) > 0 {
		out += " --rolls " + strings.Join(all, ",")
	}
	if len(s.Packages) > 0 {
		out += " --packages " + strings.Join(s.Packages, ",")
	}
	return out + " --appliances " + strings.Join(slices.Sorted(maps.Keys(recipes)), ",")
}

var searchNext = advice{{Action: "look for packages", Command: "package search WORD",
	Text: "look for packages: vcnctl package search WORD, or GET " + api.PathPackages + "?search=WORD"}}

func (p *Planner) packageRefusal(asked []string, problems []rolls.PackageProblem) error {
	var errs []api.FieldError
	detail := ""
	for _, q := range problems {
		e := api.FieldError{Field: "packages", Value: sortedText(asked), Want: q.Want}
		if i := slices.Index(asked, q.Name); i >= 0 {
			e.Field, e.Value = fmt.Sprintf("packages[%d]", i), q.Name
			if _, err := p.recipes.builtin.Get(q.Name); err == nil {
				e = api.WrongField(e.Field, e.Value, api.Textf("%s, or %s", e.Want, wantRoll(q.Name)))
			}
		} else if q.Roll != nil {
			e = api.FieldError{Field: "rolls", Value: q.Roll.ID(), Want: "a corrected version; in place of its package " + q.Name + ", " + q.Want}
		}
		if detail == "" {
			detail = q.Detail
		}
		errs = append(errs, e)
	}
	r := invalid(detail, errs)
	r.Remedies = searchNext
	return r
}

// sortedText returns names as people read them, whatever their order was.
func sortedText(names []string) string {
	return strings.Join(slices.Sorted(slices.Values(names)), " ")
}
