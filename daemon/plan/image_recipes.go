package plan

import (
	"log/slog"
	"slices"
	"strings"
	"sync"

	"vcn/fsm/model"
	"vcn/rolls"
)

// recipesCachedMax bounds the cache of resolved recipes.
const recipesCachedMax = 1024

// recipes resolves rolls for appliances: those that come with vcn, and those that operators and projects added.
// Digests cover whole rolls, so resolved recipes are kept until a roll is added or removed.
type recipes struct {
	builtin *rolls.Catalog
	state   State
	log     *slog.Logger

	mu      sync.Mutex // of the fields below
	mark    any        // fsm.View.RollsMark of the catalog
	catalog *rolls.Catalog
	own     map[string]*rolls.Catalog // of projects that have rolls of their own
	added   map[string]*rolls.Roll    // by digest
	cache   map[string]resolved
}

// resolved is a recipe with its digest and names, which are needed again and again.
type resolved struct {
	recipe rolls.Recipe
	digest string
	system rolls.System
	names  []string // name@version, in order
	extra  []string // packages beside those of the rolls
}

func newRecipes(c *rolls.Catalog, state State, log *slog.Logger) *recipes {
	return &recipes{builtin: c, state: state, log: log, catalog: c, cache: map[string]resolved{}}
}

// now returns the catalog of all rolls that a project may use now. The lock is held.
func (r *recipes) now(project string) *rolls.Catalog {
	v := r.state.View()
	if mark := v.RollsMark(); mark != r.mark {
		r.mark = mark
		r.sync(v.AddedRolls())
	}
	if own := r.own[project]; own != nil {
		return own
	}
	return r.catalog
}

// sync makes the catalog anew. An added roll goes before one that a later release of vcn brings
// with the same name and version: clusters were made with it.
func (r *recipes) sync(rows []model.AddedRoll) {
	added, lists := map[string]*rolls.Roll{}, map[string][]*rolls.Roll{} // by project
	for _, row := range rows {
		roll := r.added[row.Digest]
		if roll == nil {
			var err error
			if roll, err = rolls.OpenArchive(row.Archive); err != nil {
				r.log.Error("an added roll cannot be read and is left out: does a later vcnd lead?", "roll", row.ID(), "err", err)
				continue
			}
		}
		roll.Project = row.Project
		added[row.Digest] = roll
		lists[row.Project] = append(lists[row.Project], roll)
	}
	r.added, r.catalog, r.cache = added, r.builtin.With(lists[""]...), map[string]resolved{}
	r.own = map[string]*rolls.Catalog{}
	for project, list := range lists {
		if project != "" {
			r.own[project] = r.catalog.With(list...)
		}
	}
}

// Catalog returns all rolls that a project may use now; without a project, those that all may use.
func (p *Planner) Catalog(project string) *rolls.Catalog {
	p.recipes.mu.Lock()
	defer p.recipes.mu.Unlock()
	return p.recipes.now(project)
}

// resolve returns the recipe of rolls and extra packages for an appliance in a project's cluster.
func (r *recipes) resolve(project string, system rolls.System, names, packages []string, appliance string) (resolved, error) {
	sorted := slices.Sorted(slices.Values(names))
	extra := slices.Sorted(slices.Values(packages))
	key := appliance + " " + system.String() + "\n" + strings.Join(sorted, "\n") + "\n\n" + strings.Join(extra, "\n")
	r.mu.Lock()
	catalog := r.now(project)
	if catalog != r.catalog {
		key = project + "\n\n" + key
	}
	res, ok := r.cache[key]
	r.mu.Unlock()
	if ok {
		return res, nil
	}
	recipe, err := catalog.Resolve(names, appliance)
	if err != nil {
		return resolved{}, err
	}
	recipe = recipe.On(system).With(packages)
	res = resolved{recipe, recipe.Digest(), system, recipe.Names(), recipe.Extra}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.now(project) != catalog {
		return res, nil
	}
	if len(r.cache) >= recipesCachedMax {
		clear(r.cache)
	}
	r.cache[key] = res
	return res, nil
}
