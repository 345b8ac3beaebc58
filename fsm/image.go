package fsm

import (
	"cmp"
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// whole says whether the object is a complete image with that digest.
func (o *objectRow) whole(digest string) bool {
	return o != nil && o.Kind == model.KindImage && o.State == model.ObjReady && !o.BootOnly && o.Digest != "" &&
		(digest == "" || o.Digest == digest)
}

// hasWhole reports whether a host has all of an image that is built.
func (r reader) hasWhole(host string, img *model.Image) bool {
	o, _ := r.object(host, model.KindImage, img.Recipe)
	return o.whole(img.Digest)
}

// learnImage brings the record up to what the host now says of its image, and
// says whether anything changed that assignments depend on.
func (t *tx) learnImage(host, recipe string) bool {
	o, _ := t.object(host, model.KindImage, recipe)
	old, had := first[model.Image](t.reader, tabImages, "id", key(recipe))
	img := model.Image{Recipe: recipe, State: model.ImageWanted, Wanted: t.now}
	if had {
		img = *old
	}
	switch {
	case img.Digest != "":
		return false
	case o.whole(""):
		img.Digest, img.SizeBytes, img.Output = o.Digest, o.SizeBytes, o.Output
		img.State, img.Message, img.Failure, img.Builder, img.Lasting = model.ImageReady, "", "", "", false
		img.Unless = model.Edition{}
		if had && old.Builder != "" {
			t.touch(old.Builder)
		}
	case !had || o == nil || img.Builder != host:
		return false
	case o.Unchanged && img.IsCheck():
		t.dropNeedlessEdition(old)
		return false
	case o.State == model.ObjFailed:
		img.State, img.Message, img.Output = model.ImageFailed, o.Message, o.Output
		if t.has(imageFailures) {
			img.Failure = clip("on " + t.hostName(host) + ": " + o.Message)
		}
		if t.has(oneLineFailures) {
			img.Failure, _, _ = strings.Cut(img.Failure, "\n")
		}
		img.Lasting = o.Lasting
		if img.Lasting {
			img.Builder = ""
			t.touch(host)
			t.tellUnbuildable(&img)
		}
	case o.State == model.ObjWorking:
		img.State, img.Message = model.ImageBuilding, o.Message
	default:
		return false
	}
	moved := !had || img.State != old.State || img.Lasting
	if !moved && img.Message == old.Message {
		return false
	}
	t.put(tabImages, &img)
	if quiet := img.IsCheck() && img.State == model.ImageBuilding; moved && !quiet {
		t.emit("", host, imageStateEvent(&img, t.hostName(host)))
	}
	return moved
}

func imageRecipe(img *model.Image) event.ImageRecipe {
	return event.ImageRecipe{Appliance: img.Appliance, Recipe: img.Recipe}
}

// imageStateEvent returns the event for an image that a host has reported as ready, failed or building.
func imageStateEvent(img *model.Image, host string) event.Event {
	switch img.State {
	case model.ImageReady:
		return event.ImageReady{Image: imageRecipe(img), Host: host, Digest: img.Digest}
	case model.ImageFailed:
		return event.ImageFailed{Image: imageRecipe(img), Host: host, Cause: api.Stored(img.Message)}
	}
	return event.ImageBuilding{Image: imageRecipe(img), Host: host, Step: api.Stored(img.Message)}
}

// tellUnbuildable tells the reservations that have not begun of a lasting failure. They keep their slots.
func (t *tx) tellUnbuildable(img *model.Image) {
	for _, r := range all(t.naming(img.Recipe)) {
		if !r.Placed() {
			t.emit(r.ID, "", event.ImageUnbuildable{Cluster: r.Name, Appliance: img.Appliance, Cause: api.Stored(img.Cause())})
			t.save(clone(r)) // for those who watch it
		}
	}
}

// naming yields the live reservations that name a recipe.
func (r reader) naming(recipe string) func(func(*model.Reservation) bool) {
	return func(yield func(*model.Reservation) bool) {
		for b := range scan[model.Reservation](r, tabReservations, "name", "") {
			for _, named := range b.Recipes {
				if named == recipe && !yield(b) {
					return
				}
			}
		}
	}
}

// unwanted says that an image is still to be built, and that all who asked for it are gone.
func (r reader) unwanted(img *model.Image) bool {
	if !img.Booked || img.Digest != "" || img.GivenUp() || len(r.ImageUsers(img.Recipe)) > 0 {
		return false
	}
	for range scan[model.Image](r, tabImages, "edition", key(img.Recipe)) {
		return false // later editions name the first one
	}
	for range r.naming(img.Recipe) {
		return false
	}
	return true
}

// ImageUnwanted says whether ImageRetire would drop the build of an image. It may look at all live reservations.
func (v *View) ImageUnwanted(i model.Image) bool { return v.unwanted(&i) }

// findImage takes a whole image that the host has for one whose record has
// none, and says whether it did.
func (t *tx) findImage(host, recipe string) bool {
	img, ok := first[model.Image](t.reader, tabImages, "id", key(recipe))
	if !ok || img.Digest != "" {
		return false
	}
	if o, ok := t.object(host, model.KindImage, recipe); !ok || !o.whole("") || !t.learnImage(host, recipe) {
		return false
	}
	t.touchUsers(recipe)
	return true
}

// LatestImage returns the recipe of the latest edition of an image that is built. It is the recipe itself
// if there is no other.
func (r reader) LatestImage(recipe string) string {
	img, ok := first[model.Image](r, tabImages, "id", key(recipe))
	if !ok {
		return recipe
	}
	best := recipe
	for e := range scan[model.Image](r, tabImages, "edition", key(cmp.Or(img.First, recipe))) {
		if e.Digest != "" && !e.Retired && e.Edition > img.Edition {
			best = e.Recipe // later ones come later
		}
	}
	return best
}

// ImageHosts returns the ids of the hosts that report the whole image of a recipe, dead ones too.
func (r reader) ImageHosts(recipe string) []string {
	var out []string
	for o := range scan[objectRow](r, tabObjects, "image", key(recipe)) {
		if o.State == model.ObjReady && !o.BootOnly {
			out = append(out, o.Host)
		}
	}
	return out
}

// ImagesOn returns the sorted digests of the whole images that a host has reported.
func (v *View) ImagesOn(host string) []string {
	var out []string
	for o := range scan[objectRow](v.reader, tabObjects, "id", key(host, model.KindImage)) {
		if o.State == model.ObjReady && !o.BootOnly {
			out = append(out, o.Digest)
		}
	}
	slices.Sort(out)
	return out
}

// useless says that no disk was cloned from an image, and that none will be: it has a later edition, or
// it is not young and no reservation of the last ClosedLife names it.
func (r reader) useless(recipe string, now time.Time) bool {
	img, ok := first[model.Image](r, tabImages, "id", key(recipe))
	switch {
	case !ok || len(r.ImageUsers(recipe)) > 0:
		return false
	case img.Imported != nil:
		return img.Retired // only ImageRemove retires it
	case r.LatestImage(recipe) != recipe:
		return true
	case r.young(img, now):
		return false
	}
	named := cmp.Or(img.First, recipe)
	for b := range scan[model.Reservation](r, tabReservations, "id", "") {
		for _, a := range b.Recipes {
			if a == named {
				return false
			}
		}
	}
	return true
}

// retires says whether ImageRetire would do anything.
func (r reader) retires(img *model.Image, now time.Time) bool {
	if img.Retired {
		if len(r.ImageHosts(img.Recipe)) > 0 {
			return false
		}
		for range scan[model.Image](r, tabImages, "edition", key(img.Recipe)) {
			return false // later editions name the first one
		}
	}
	return r.useless(img.Recipe, now)
}

// keepImage has hosts keep an image from which a disk is to be cloned.
func (t *tx) keepImage(recipe string) {
	if old, ok := first[model.Image](t.reader, tabImages, "id", key(recipe)); ok && old.Retired {
		img := *old
		img.Retired = false
		t.put(tabImages, &img)
		t.touchHosts()
	}
}

// imageChanged touches and settles every reservation that uses the recipe.
func (t *tx) imageChanged(recipe string) {
	t.touchImageKeepers(recipe)
	for _, r := range t.ImageUsers(recipe) {
		t.touchAll(r)
		t.settle(r)
	}
	for _, r := range t.awaiting(recipe) {
		t.settle(r)
	}
}

// ImageUsers returns the reservations with volumes of the recipe, by id. Volumes
// count, and not what the reservation says: rolls may have been changed since. A frontend that serves
// the image for a rollout counts, too. Until the image is built, so does a cluster whose extra workers would be made of it.
func (r reader) ImageUsers(recipe string) []string {
	var out []string
	for v := range scan[model.Volume](r, tabVolumes, "recipe", key(recipe)) {
		if len(out) == 0 || out[len(out)-1] != v.Reservation {
			out = append(out, v.Reservation)
		}
	}
	for res := range scan[model.Reservation](r, tabReservations, "rollout", "") {
		if slices.Contains(slices.Collect(maps.Values(res.Rollout.Served)), recipe) && !slices.Contains(out, res.ID) {
			out = append(out, res.ID)
		}
	}
	if img, _ := first[model.Image](r, tabImages, "id", key(recipe)); img == nil || img.Digest != "" {
		return out
	}
	for res := range scan[model.Reservation](r, tabReservations, "elastic", "") {
		if res.Placed() && res.GrowsFrom(recipe) && !slices.Contains(out, res.ID) {
			out = append(out, res.ID)
		}
	}
	return out
}

// sources returns up to n living hosts, other than host, that have the image
// whole. The list begins at a place that depends on the host, so that a
// thousand hosts do not all ask the first one.
func (r reader) sources(img *model.Image, host string, n int) []string {
	var have []string
	for o := range scan[objectRow](r, tabObjects, "image", key(img.Recipe)) {
		if o.Host == host || !o.whole(img.Digest) {
			continue
		}
		if h, err := r.host(o.Host); err == nil && h.Status == model.HostAlive {
			have = append(have, o.Host)
		}
	}
	if len(have) <= n {
		return have
	}
	sum := fnv.New32a()
	sum.Write([]byte(host))
	start := int(sum.Sum32() % uint32(len(have)))
	out := make([]string, 0, n)
	for i := range n {
		out = append(out, have[(start+i)%len(have)])
	}
	return out
}

// Images returns all images by recipe.
func (v *View) Images() []model.Image { return list(scan[model.Image](v.reader, tabImages, "id", "")) }

// Image returns one by recipe.
func (v *View) Image(recipe string) (model.Image, bool) {
	return get[model.Image](v.reader, tabImages, key(recipe))
}

// Editions returns the later editions of a recipe's image, built or not, the latest last.
func (v *View) Editions(recipe string) []model.Image {
	return list(scan[model.Image](v.reader, tabImages, "edition", key(recipe)))
}

// ImageRetires says whether ImageRetire would do anything. It may look at all reservations.
func (v *View) ImageRetires(i model.Image, now time.Time) bool { return v.retires(&i, now) }

// ImageGone says that an image was retired, and that no later edition takes its place: whoever needs it
// has to want it again.
func (v *View) ImageGone(i model.Image) bool { return i.Retired && v.LatestImage(i.Recipe) == i.Recipe }

// Rolls returns all registered rolls by name and version.
func (v *View) Rolls() []model.Roll { return list(scan[model.Roll](v.reader, tabRolls, "id", "")) }
