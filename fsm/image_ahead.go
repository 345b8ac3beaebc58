package fsm

import "vcn/fsm/model"

// The leader asks for the catalogue's images before anybody needs them. Such a build has Image.Ahead: its host runs it
// at low priority and interrupts it for any other build, and the doctor ignores its failure. It becomes an ordinary
// build as soon as somebody else asks for the image.

// promoteBuild turns a build ahead into an ordinary one, and reports whether it has changed img. Earlier failures are
// forgotten, because a host refuses to build ahead for reasons that do not stop an ordinary build.
func (t *tx) promoteBuild(img *model.Image) bool {
	if !img.PendingAhead() {
		return false
	}
	img.Ahead, img.Lasting = false, false
	img.State, img.Message, img.Failure, img.Wanted = model.ImageWanted, "", "", t.now
	if img.Builder != "" {
		t.touch(img.Builder)
	}
	return true
}

// imageInDemand reports whether a live reservation names a recipe, or has disks of its image.
func (r reader) imageInDemand(recipe string) bool {
	for range r.naming(recipe) {
		return true
	}
	return len(r.ImageUsers(recipe)) > 0
}
