package control

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// buildsEvery is the pause between two looks at image builds.
	buildsEvery = 2 * time.Second
	// buildTriesMax is how many builders one image gets in one term, before the reservations that
	// need it fail.
	buildTriesMax = 3
	// buildRetryAfter is how long a failed build rests before another host gets it. Meanwhile its
	// builder tries again, which helps against faults that pass.
	buildRetryAfter = 20 * time.Second
	// reviveAfter is how long the leader waits for an image that only dead hosts have. They come
	// back sooner than it is built, and with the same content.
	reviveAfter = 5 * time.Minute
	// buildFailAfter is how long an image stays failed, with no host left to try, before its
	// reservations fail.
	buildFailAfter = 30 * time.Second
)

// buildWatch is what the leader remembers about one unbuilt image. It begins with the term, so a
// new leader gives a failed image all its tries again.
type buildWatch struct {
	failedSince time.Time // its first failure with this builder; the builder goes on trying meanwhile
	builder     string
	tries       int
	tried       []string
	ahead       bool // the tries were those of a build ahead, and do not count for an ordinary one
}

// buildTask decides who builds images.
type buildTask struct {
	c       *Control
	watched map[string]*buildWatch
	missed  map[string]time.Time // built images that no living host has, since when
}

// look returns the commands that are needed: another builder where one is dead, gone or has
// failed, the end of builds that nobody needs, and the end of reservations whose image cannot be built.
func (g *buildTask) look(v *fsm.View, now time.Time) []fsm.Command {
	var out []fsm.Command
	load := plan.BuildLoad(v)
	live := map[string]bool{}
	for _, img := range v.Images() {
		if img.Imported != nil {
			continue
		}
		if img.State == model.ImageReady {
			out = slices.Concat(out, g.revive(v, img, load, now), keepImage(v, img))
			continue
		}
		if img.Lasting {
			out = append(out, failUsers(v, img)...)
		}
		if img.State == model.ImageFailed && img.Builder == "" {
			continue // given up; it rests until somebody wants it again
		}
		if v.ImageUnwanted(img) {
			out = append(out, fsm.ImageRetire{Recipe: img.Recipe})
			continue
		}
		live[img.Recipe] = true
		w := g.watched[img.Recipe]
		if w == nil || w.ahead != img.Ahead {
			w = &buildWatch{builder: img.Builder, tries: 1, tried: []string{img.Builder}, ahead: img.Ahead}
			g.watched[img.Recipe] = w
		}
		if img.Builder != w.builder {
			w.builder, w.failedSince = img.Builder, time.Time{}
		}
		if img.State == model.ImageFailed && w.failedSince.IsZero() {
			w.failedSince = now
		}
		out = append(out, g.judge(v, img, w, load, now)...)
	}
	for recipe := range g.watched {
		if !live[recipe] {
			delete(g.watched, recipe)
		}
	}
	return out
}

// revive has an image built again if no living host has it any more and a reservation waits for
// it.
func (g *buildTask) revive(v *fsm.View, img model.Image, load map[string]int, now time.Time) []fsm.Command {
	have := v.ImageHosts(img.Recipe)
	if slices.ContainsFunc(have, func(id string) bool { return !builderGone(v, id) }) || !needed(v, img) {
		delete(g.missed, img.Recipe)
		return nil
	}
	since, ok := g.missed[img.Recipe]
	if !ok {
		since = now
		g.missed[img.Recipe] = now
	}
	if len(have) > 0 && now.Sub(since) < reviveAfter {
		return nil
	}
	next := plan.ChooseBuilder(v, load, "")
	if next == "" {
		return nil
	}
	load[next]++
	delete(g.missed, img.Recipe)
	return []fsm.Command{fsm.ImageAssign{Recipe: img.Recipe, Builder: next}}
}

// needed reports whether anything waits for an image. After damage, that may be the new disk of a cluster that runs.
func needed(v *fsm.View, img model.Image) bool {
	unmade := func(d model.Volume) bool { return !d.Made }
	return len(waiting(v, img.Recipe)) > 0 || len(img.Damages) > 0 && slices.ContainsFunc(v.DisksOfImage(img.Recipe), unmade)
}

// waiting lists the reservations that cannot be provisioned without the image.
func waiting(v *fsm.View, recipe string) []model.Reservation {
	users, latest := v.ImageUsers(recipe), v.LatestImage(recipe) == recipe
	var out []model.Reservation
	for _, r := range v.Reservations(fsm.ReservationFilter{}) {
		if r.State != api.StateBooked && r.State != api.StateProvisioning {
			continue
		}
		if latest && r.Rollout == nil && slices.Contains(slices.Collect(maps.Values(r.Recipes)), recipe) || slices.Contains(users, r.ID) {
			out = append(out, r)
		}
	}
	return out
}

// judge returns what to do about an image that is not built: nothing, another builder, or to give
// up.
func (g *buildTask) judge(v *fsm.View, img model.Image, w *buildWatch, load map[string]int, now time.Time) []fsm.Command {
	gone := builderGone(v, img.Builder)
	// The builder first gets time to try again by itself.
	failed := img.State == model.ImageFailed && now.Sub(w.failedSince) >= buildRetryAfter
	if !gone && !failed {
		return nil
	}
	// A builder that died costs no try: it says nothing about the image.
	if failed && !gone && w.tries >= buildTriesMax {
		return g.giveUp(v, img, w, now)
	}
	next := plan.ChooseBuilder(v, load, img.Builder, w.tried...)
	if next == "" {
		next = plan.ChooseBuilder(v, load, img.Builder) // all have tried: take any other one again
	}
	if next == "" {
		if failed {
			return g.giveUp(v, img, w, now)
		}
		return nil // nobody can build now; wait for a host
	}
	if failed && !gone {
		w.tries++
	}
	w.builder, w.failedSince = next, time.Time{}
	w.tried = append(w.tried, next)
	load[next]++
	return []fsm.Command{fsm.ImageAssign{Recipe: img.Recipe, Builder: next}}
}

// giveUp fails the reservations that wait for an image that no host could build, and lets its
// last builder rest.
func (g *buildTask) giveUp(v *fsm.View, img model.Image, w *buildWatch, now time.Time) []fsm.Command {
	if now.Sub(w.failedSince) < buildFailAfter {
		return nil
	}
	var out []fsm.Command
	for _, r := range waiting(v, img.Recipe) {
		out = append(out, failFor(img, r.ID))
	}
	return append(out, fsm.ImageAssign{Recipe: img.Recipe})
}

// failUsers fails the reservations that are being provisioned from an image whose failure lasts. Those
// that have not begun keep their slots, and may still be changed.
func failUsers(v *fsm.View, img model.Image) (out []fsm.Command) {
	for _, id := range v.ImageUsers(img.Recipe) {
		if r, ok := v.Reservation(id); ok && r.State == api.StateProvisioning {
			out = append(out, failFor(img, id))
		}
	}
	return out
}

func failFor(img model.Image, reservation string) fsm.Command {
	return fsm.ReservationFail{ID: reservation, Message: img.Cause() + "; so the image of " + img.Appliance + " could not be built"}
}

func builderGone(v *fsm.View, id string) bool {
	h, ok := v.Host(id)
	return !ok || h.Status != model.HostAlive
}

func (g *buildTask) round(ctx context.Context, v *fsm.View) (Next, error) {
	g.c.applyToImages(ctx, imageDamages(v, g.c.cfg.Members.Members()))
	g.c.applyToImages(ctx, g.look(v, g.c.cfg.Now()))
	next := Next{Rest: buildsEvery}
	if len(g.watched)+len(g.missed) > 0 {
		next.Poll = buildsEvery
	}
	return next, nil
}

// applyToImages commits commands about images, and logs what became of each.
func (c *Control) applyToImages(ctx context.Context, cmds []fsm.Command) {
	for _, cmd := range cmds {
		switch _, err := c.apply(ctx, cmd); {
		case err == nil:
			c.cfg.Log.Info("look after images", "command", fmt.Sprintf("%T %+v", cmd, cmd))
		case ctx.Err() == nil:
			c.cfg.Log.Warn("cannot look after images", "command", fmt.Sprintf("%T", cmd), "err", err)
		}
	}
}
