package plan

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/rolls"
)

// packagesCheckMax bounds the check of one recipe's packages. It takes about a second, and a
// few milliseconds if the same packages were checked before.
const packagesCheckMax = 20 * time.Second

// Packages is what this host knows of the Debian packages that images can have.
type Packages interface {
	// Check returns what is wrong with a recipe's extra packages. An error means that this
	// host cannot tell, and why.
	Check(ctx context.Context, r rolls.Recipe) ([]rolls.PackageProblem, error)
}

// checkPackages refuses packages that no image can have. Images that exist are not looked at. The
// planner's lock is not held: it may take seconds. If this host cannot tell, the build of the images
// will, and unchecked says why.
func (p *Planner) checkPackages(asked []string, recipes map[string]resolved) (unchecked string, err error) {
	if len(asked) == 0 {
		return "", nil
	}
	v := p.state.View()
	ctx, cancel := context.WithTimeout(context.Background(), packagesCheckMax)
	defer cancel()
	for _, appliance := range slices.Sorted(maps.Keys(recipes)) {
		if img, ok := v.Image(recipes[appliance].digest); ok && img.State == fsm.ImageReady {
			continue
		}
		if p.packages == nil {
			return uncheckedText("it does not look for packages"), nil
		}
		problems, err := p.packages.Check(ctx, recipes[appliance].recipe)
		switch {
		case errors.Is(err, context.DeadlineExceeded):
			return uncheckedText(fmt.Sprintf("it did not finish within %s", packagesCheckMax)), nil
		case err != nil:
			return uncheckedText(err.Error()), nil
		}
		if len(problems) > 0 {
			return "", packageRefusal(asked, problems)
		}
	}
	return "", nil
}

func uncheckedText(why string) string {
	return "whether the packages can be installed is known once their image is built; the host that leads cannot tell: " + why
}

// buildCommand is the command that builds the images of recipes.
func buildCommand(s api.Spec, recipes map[string]resolved) string {
	out := "vcnctl image build"
	if len(s.Rolls) > 0 {
		out += " --rolls " + strings.Join(s.Rolls, ",")
	}
	return out + " --packages " + strings.Join(s.Packages, ",") + " --appliances " + strings.Join(slices.Sorted(maps.Keys(recipes)), ",")
}

func packageRefusal(asked []string, problems []rolls.PackageProblem) error {
	var errs []api.FieldError
	detail := ""
	for _, q := range problems {
		e := api.FieldError{Field: "packages", Value: sortedText(asked), Want: q.Want}
		if i := slices.Index(asked, q.Name); i >= 0 {
			e.Field, e.Value = fmt.Sprintf("packages[%d]", i), q.Name
		}
		if detail == "" {
			detail = q.Detail
		}
		errs = append(errs, e)
	}
	r := invalid(detail, errs)
	r.Next = "look for packages: vcnctl package search WORD, or GET " + api.PathPackages + "?search=WORD"
	return r
}

// sortedText returns names as people read them, whatever their order was.
func sortedText(names []string) string {
	return strings.Join(slices.Sorted(slices.Values(names)), " ")
}
