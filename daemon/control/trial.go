package control

import (
	"context"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/rolls"
)

// TryImages is WantImages for a project. The images are built in its turn, and push its older trials out.
func (c *Control) TryImages(ctx context.Context, project string, req api.ImageRequest) ([]string, error) {
	if req.Fresh {
		return nil, api.Invalid("only an operator has images built anew, because other clusters get their new disks from them",
			[]api.FieldError{{Field: "fresh", Value: "true", Want: "nothing; a new version of a roll is built from the packages of today"}})
	}
	recipes, err := c.wantImages(ctx, project, req)
	if err != nil {
		return nil, err
	}
	c.applyToImages(ctx, retirements(c.cfg.State.View(), c.now(), func(img model.Image) bool {
		return img.Trial && img.Project == project && !img.Retired && !slices.Contains(recipes, img.Recipe)
	}))
	return recipes, nil
}

// CheckRoll checks the packages of a packed roll as AddRoll does, and adds nothing.
func (c *Control) CheckRoll(ctx context.Context, who caller.Caller, archive []byte) (api.Roll, error) {
	r, err := rolls.LoadArchive(archive)
	if err != nil {
		return api.Roll{}, wrongRoll(err)
	}
	owner, shared := rollOwner(who)
	if !shared && len(r.Sources) > 0 {
		return api.Roll{}, noSources(r)
	}
	catalog := c.planner.Catalog(owner)
	out := showRoll(who, catalog.With(r), r, nil)
	out.Notes = r.Notes()
	if missing := catalog.Missing(r); len(missing) > 0 {
		out.Notes = append(out.Notes, "Its packages are not checked, because it requires "+strings.Join(missing, ", ")+", which is not added yet.")
		return out, nil
	}
	notes, err := c.planner.CheckRoll(ctx, catalog, r)
	if err != nil {
		return api.Roll{}, problem(err)
	}
	out.Notes = append(out.Notes, notes...)
	return out, nil
}

// noSources refuses a project's roll that names a source of packages.
func noSources(r *rolls.Roll) error {
	return api.Invalid("a project's roll cannot have a source of its own, because hosts install packages as root",
		[]api.FieldError{api.UnusableField("roll.yaml: sources", r.Sources[0].URL, api.Words("it needs an operator: ask an operator to add a roll with this source, and name that roll under requires"))})
}

func showSources(r *rolls.Roll) (out []api.RollSource) {
	for _, source := range r.Sources {
		for _, s := range rolls.Systems() {
			if line := source.On(s); line != "" {
				out = append(out, api.RollSource{OS: s.String(), Line: line})
			}
		}
	}
	return out
}
