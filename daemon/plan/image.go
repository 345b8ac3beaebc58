package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls"
)

// building reports whether one of the images is not built yet.
func building(v *fsm.View, recipes map[string]resolved) bool {
	for _, r := range recipes {
		if !built(v, r.digest) {
			return true
		}
	}
	return false
}

// built reports whether an image exists.
func built(v *fsm.View, recipe string) bool {
	img, ok := v.Image(recipe)
	return ok && img.State == model.ImageReady && !v.ImageGone(img)
}

// there reports whether an image is built, or will be, and could be built again. The record of an image
// that only a host has reported names no rolls, so no other host could build it. An image that is being built ahead
// must be asked for again, so that it gets the usual priority.
func there(v *fsm.View, recipe string) bool {
	img, ok := v.Image(recipe)
	return ok && img.State != model.ImageFailed && img.Appliance != "" && !v.ImageGone(img) && !img.PendingAhead()
}

// images lists the images that have to be built for drafts, each with a builder. The planner's
// lock is held.
func (p *Planner) images(v *fsm.View, drafts []*draft) []fsm.ImageWant {
	var out []fsm.ImageWant
	var load map[string]int
	for _, d := range drafts {
		for _, a := range d.appliances() {
			r := d.recipes[a]
			if d.spec.Image != "" || there(v, r.digest) {
				continue
			}
			if slices.ContainsFunc(out, func(w fsm.ImageWant) bool { return w.Recipe == r.digest }) {
				continue
			}
			if load == nil {
				load = p.buildLoad(v)
			}
			w := fsm.ImageWant{Recipe: r.digest, Appliance: a, OS: storedOS(r.system), Rolls: r.names, Packages: r.extra, Unchecked: d.unchecked, Project: d.spec.Project}
			w.Builder = p.pendingBuilder(r.digest)
			if w.Builder == "" {
				w.Builder = ChooseBuilder(v, load, "")
			}
			load[w.Builder]++
			out = append(out, w)
		}
	}
	return out
}

// pendingBuilder returns the host that builds a recipe for a pending plan, or "".
func (p *Planner) pendingBuilder(recipe string) string {
	best := ""
	for f := range p.inv.pending { // of several the first by id, whatever the order of the map
		for _, w := range f.images {
			if w.Recipe == recipe && (best == "" || w.Builder < best) {
				best = w.Builder
			}
		}
	}
	return best
}

// load does what buildLoad does. The lock is not held.
func (p *Planner) load(v *fsm.View) map[string]int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.buildLoad(v)
}

// buildLoad counts the images that each host is to build, pending plans included.
func (p *Planner) buildLoad(v *fsm.View) map[string]int {
	load := BuildLoad(v)
	for f := range p.inv.pending {
		for _, w := range f.images {
			load[w.Builder]++
		}
	}
	return load
}

// BuildLoad counts the images that each host is to build. Builds ahead do not count, because they delay no other build.
func BuildLoad(v *fsm.View) map[string]int {
	load := map[string]int{}
	for _, img := range v.Images() {
		if img.State != model.ImageReady && img.Builder != "" && !img.Ahead {
			load[img.Builder]++
		}
	}
	return load
}

// ChooseBuilder returns the host to build an image, or "" if all usable hosts are to be avoided.
// Hosts of class storage go first, because the image is wanted there next. Of these it returns
// the host with the fewest builds, then the first by id. A host that cannot build is chosen only
// if none can: its build then fails with the reason.
func ChooseBuilder(v *fsm.View, load map[string]int, not string, avoid ...string) string {
	best, bestScore, hosts := "", 0, v.Machines()
	someCan := slices.ContainsFunc(hosts, func(h model.Host) bool { return h.NoBuilds == "" && unusable(h) == "" })
	for _, h := range hosts {
		if unusable(h) != "" || someCan && h.NoBuilds != "" || h.ID == not || slices.Contains(avoid, h.ID) {
			continue
		}
		score := 1 + load[h.ID]
		if !slices.Contains(h.Classes, api.ClassStorage) {
			score += 1 << 20
		}
		if best == "" || score < bestScore {
			best, bestScore = h.ID, score
		}
	}
	return best
}

// Images asks that the images of some rolls and packages exist.
type Images struct {
	Project    string // that tries them; empty for an operator or the leader
	OS         string // empty: as for a new cluster
	Rolls      []string
	Packages   []string
	Appliances []string
	// Fresh asks for a later edition of images that exist, from the packages of today.
	Fresh bool
	// Ahead says that nobody waits for the images. Hosts with few nodes build them, at low priority.
	Ahead bool
	// Recipes are the digests of the images' recipes, in the order of the appliances.
	Recipes []string
}

func (a *Images) propose(r *round) (*Proposal, error) {
	a.Recipes = nil
	p, v := &Proposal{}, r.state.View()
	load := r.load(v)
	if a.Ahead {
		countNodes(v, load)
	}
	found := map[string]resolved{}
	project := cmp.Or(a.Project, projectOf(v, a.Rolls))
	system := systemOf(r.chooseOS(a.OS, project, a.Rolls))
	var wants []fsm.ImageWant
	for i, name := range a.Appliances {
		rec, err := r.recipes.resolve(project, system, a.Rolls, a.Packages, name)
		var unknown *rolls.ApplianceError
		switch {
		case errors.As(err, &unknown):
			return nil, noAppliance(fmt.Sprintf("appliances[%d]", i), unknown, "")
		case err != nil:
			return nil, rollProblem("rolls", a.Rolls, err)
		}
		if err := checkSystem(rec.recipe); err != nil {
			return nil, err
		}
		want := fsm.ImageWant{Recipe: rec.digest, Appliance: name, OS: storedOS(system), Rolls: rec.names, Packages: rec.extra, Project: a.Project, Ahead: a.Ahead}
		if a.Fresh && there(v, rec.digest) && built(v, rec.digest) {
			r.edition(v, rec, &want)
		}
		a.Recipes, found[name] = append(a.Recipes, want.Recipe), rec
		if img, _ := v.Image(want.Recipe); there(v, want.Recipe) && (!img.Booked || img.Digest != "") && img.Asked(a.Project) { // else it is to outlast its bookings
			continue
		}
		builder := ChooseBuilder(v, load, "")
		if builder == "" {
			return nil, noBuilder()
		}
		load[builder]++
		want.Builder = builder
		wants = append(wants, want)
	}
	ctx, cancel := context.WithTimeout(r.ctx, packagesCheckMax)
	defer cancel()
	unchecked, err := r.checkPackages(ctx, a.Packages, found)
	if err == nil && a.Project != "" {
		err = r.checkTrial(ctx, found)
	}
	if err = cmp.Or(err, ended(r.ctx)); err != nil {
		return nil, err
	}
	if len(wants) == 0 {
		return nil, ErrNothingToDo
	}
	for _, w := range wants {
		w.Unchecked = unchecked
		p.Steps = append(p.Steps, Step{Command: w})
	}
	return p, nil
}

// countNodes adds the nodes of each host to its load.
func countNodes(v *fsm.View, load map[string]int) {
	for _, r := range v.Reservations(fsm.ReservationFilter{Placed: true}) {
		for i := range r.Nodes {
			load[r.Nodes[i].Host]++
		}
	}
}

// RecipesOf returns the digests of the first editions that an operator's ask names, in the order of its appliances.
func (p *Planner) RecipesOf(a Images) (digests []string, err error) {
	project := projectOf(p.state.View(), a.Rolls)
	system := systemOf(p.chooseOS(a.OS, project, a.Rolls))
	for _, appliance := range a.Appliances {
		rec, err := p.recipes.resolve(project, system, a.Rolls, a.Packages, appliance)
		if err != nil {
			return nil, err
		}
		digests = append(digests, rec.digest)
	}
	return digests, nil
}

// projectOf returns the project that has one of some rolls for itself, or "".
func projectOf(v *fsm.View, names []string) string {
	for _, a := range v.AddedRolls() {
		if a.Project != "" && (slices.Contains(names, a.Name) || slices.Contains(names, a.ID())) {
			return a.Project
		}
	}
	return ""
}

// edition changes want, so that it asks for a later edition of an image: for the one that is being
// built, or for a new one.
func (r *round) edition(v *fsm.View, rec resolved, want *fsm.ImageWant) {
	rec.recipe.Edition = r.now.UTC().Format(time.RFC3339)
	if all := v.Editions(rec.digest); len(all) > 0 {
		last := all[len(all)-1]
		underWay := last.State != model.ImageReady && last.Builder != ""
		if last.IsCheck() { // it may vanish
			rec.recipe.Edition = r.now.UTC().Add(time.Second).Format(time.RFC3339)
		} else if underWay || last.Edition >= rec.recipe.Edition {
			rec.recipe.Edition = last.Edition
		}
	}
	want.Recipe, want.First, want.Edition = rec.recipe.Digest(), rec.digest, rec.recipe.Edition
}

func noBuilder() *Refusal {
	return &Refusal{Code: api.CodeNoFit, Detail: "no host can build images now",
		Causes: wording.Plain("no registered host is alive and not cordoned"), Remedies: advice{wording.Do("start vcnd on a host"), wording.See("host list", "shows all")}}
}
