package event

import "vcn/api"

var _ = register(ImageWanted{}, ImageAssigned{}, ImageBuilding{}, ImageReady{}, ImageFailed{},
	ImageUnbuildable{}, ImageDamaged{}, ImageDamageInNodes{}, ImageDropped{}, ImageRetired{},
	ImageImported{}, ImageRemoved{}, RollAdded{}, RollRemoved{}, RollRegistered{},
	RollChanged{})

// ImageRecipe names an image that vcn builds.
type ImageRecipe struct {
	Appliance string // empty if a host has reported an image that nobody has asked for
	Recipe    string
}

// Text returns a phrase such as "image of worker (recipe 64fcdee9)".
func (i ImageRecipe) Text() api.Text {
	return api.Textf("image%s (recipe %.12s)", when(i.Appliance != "", api.Words(" of "+i.Appliance)), i.Recipe)
}

// ImageWanted says that an image was asked for the first time.
type ImageWanted struct{ Image ImageRecipe }

func (ImageWanted) Kind() string { return "image.wanted" }

func (e ImageWanted) Text() api.Text {
	return api.Textf("The %s will be built.", e.Image)
}

// ImageAssigned says that an image has got another builder, or none.
type ImageAssigned struct {
	Image   ImageRecipe
	Builder string // empty if vcn gives up
}

func (ImageAssigned) Kind() string { return "image.assigned" }

func (e ImageAssigned) Text() api.Text {
	if e.Builder == "" {
		return api.Textf("vcn has stopped trying to build the %s. It tries again when the image is next needed.", e.Image)
	}
	return api.Textf("Host %s will build the %s.", e.Builder, e.Image)
}

// ImageBuilding says that a host has begun a build.
type ImageBuilding struct {
	Image ImageRecipe
	Host  string
	Step  api.Stored
}

func (ImageBuilding) Kind() string { return "image.building" }

func (e ImageBuilding) Text() api.Text {
	return sentences(api.Textf("Host %s is building the %s.", e.Host, e.Image), labelled("Step", e.Step.Text()))
}

// ImageReady says that a host has a complete image.
type ImageReady struct {
	Image        ImageRecipe
	Host, Digest string
}

func (ImageReady) Kind() string { return "image.ready" }

func (e ImageReady) Text() api.Text {
	return api.Textf("The %s is ready on host %s. Its digest begins with %.12s.", e.Image, e.Host, e.Digest)
}

// ImageFailed says that a build has failed.
type ImageFailed struct {
	Image ImageRecipe
	Host  string
	Cause api.Stored
}

func (ImageFailed) Kind() string { return "image.failed" }

func (e ImageFailed) Text() api.Text {
	return sentences(api.Textf("Host %s could not build the %s.", e.Host, e.Image), labelled("Cause", e.Cause.Text()))
}

// ImageUnbuildable tells the owner of a booking that another try to build its image would fail too.
type ImageUnbuildable struct {
	Cluster, Appliance string
	Cause              api.Stored
}

func (ImageUnbuildable) Kind() string { return "reservation.image_failed" }

func (e ImageUnbuildable) Text() api.Text {
	return sentences(api.Textf("Cluster %s cannot start as it is booked, because the image of %s cannot be built.", e.Cluster, e.Appliance),
		labelled("Cause", e.Cause.Text()), api.Words("Change the rolls or packages before the start, or the reservation fails."))
}

// ImageDamaged says that a host has found its copy of an image damaged.
type ImageDamaged struct{ Host, Digest, File string }

func (ImageDamaged) Kind() string { return "image.damaged" }

func (e ImageDamaged) Text() api.Text {
	return api.Textf("Host %s has set its copy of image %.12s aside, because %s is damaged.", e.Host, e.Digest, e.File)
}

// ImageDamageInNodes tells a cluster's owner that disks were made from a damaged image.
type ImageDamageInNodes struct {
	Cluster, Host string
	Nodes         string // a folded list
}

func (ImageDamageInNodes) Kind() string { return "node.image_damaged" }

func (e ImageDamageInNodes) Text() api.Text {
	return api.Textf("Programs may fail on nodes of cluster %s, because their disks come from an image that host %s has found damaged. "+
		"This affects %s. Reinstall each of these nodes to give it a new disk%s.", e.Cluster, e.Host, e.Nodes, api.Hint("vcnctl node reinstall %s NODE", e.Cluster))
}

// ImageDropped says that an image is no longer needed before it is built.
type ImageDropped struct{ Image ImageRecipe }

func (ImageDropped) Kind() string { return "image.dropped" }

func (e ImageDropped) Text() api.Text {
	return api.Textf("The %s will not be built, because nobody needs it any more.", e.Image)
}

// ImageRetired says that a built image is no longer needed.
type ImageRetired struct{ Image ImageRecipe }

func (ImageRetired) Kind() string { return "image.retired" }

func (e ImageRetired) Text() api.Text {
	return api.Textf("Hosts delete the %s, because nobody needs it any more.", e.Image)
}

// ImageImported says that somebody has imported an image from a file.
type ImageImported struct {
	Name string
	By   Actor
}

func (ImageImported) Kind() string { return "image.imported" }

func (e ImageImported) Text() api.Text {
	return api.Textf("Image %s was imported%s.", e.Name, e.By)
}

// ImageRemoved says that somebody has removed an imported image.
type ImageRemoved struct {
	Name string
	By   Actor
}

func (ImageRemoved) Kind() string { return "image.removed" }

func (e ImageRemoved) Text() api.Text {
	return api.Textf("Image %s was removed%s.", e.Name, e.By)
}

// RollAdded says that an operator or a project has added a roll.
type RollAdded struct {
	Name, Version string
	By            Actor
}

func (RollAdded) Kind() string { return "roll.added" }

func (e RollAdded) Text() api.Text {
	return api.Textf("Roll %s@%s was added%s.", e.Name, e.Version, e.By)
}

// RollRemoved says that somebody has removed an added roll.
type RollRemoved struct {
	Name, Version string
	By            Actor
}

func (RollRemoved) Kind() string { return "roll.removed" }

func (e RollRemoved) Text() api.Text {
	return api.Textf("Roll %s@%s was removed%s.", e.Name, e.Version, e.By)
}

// RollRegistered says that the leader has a roll that the site did not know.
type RollRegistered struct{ Name, Version string }

func (RollRegistered) Kind() string { return "roll.registered" }

func (e RollRegistered) Text() api.Text {
	return api.Textf("Roll %s@%s is available.", e.Name, e.Version)
}

// RollChanged says that a roll's content has changed under the same version.
type RollChanged struct{ Name, Version string }

func (RollChanged) Kind() string { return "roll.changed" }

func (e RollChanged) Text() api.Text {
	return api.Textf("Roll %s@%s has new content under the same version.", e.Name, e.Version)
}
