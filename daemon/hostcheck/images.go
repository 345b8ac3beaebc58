package hostcheck

import (
	"context"
	"fmt"
	"time"

	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/internal/vitals"
)

// imagesTimeMax is enough for 100 GiB of images on a slow disk.
const imagesTimeMax = 20 * time.Minute

var callImages = call[none, verifiedImages]{"images", imagesTimeMax}

type verifiedImages struct {
	Sound   int
	Damaged []vitals.DamagedImage
}

func (s Server) verifyImages(ctx context.Context, _ none) (out verifiedImages, err error) {
	if s.VerifyImages != nil {
		out.Sound, out.Damaged, err = s.VerifyImages(ctx)
	}
	return out, err
}

// checkImages has the checked hosts compare their images with the digests.
func (r *run) checkImages(ctx context.Context, able []model.Host) {
	r.say("reading the images")
	type answer struct {
		verifiedImages
		err error
	}
	hosts := r.checked(able)
	for i, a := range each(hosts, func(h model.Host) (a answer) {
		a.verifiedImages, a.err = callImages.ask(ctx, r.Checker, h.ID, none{})
		return a
	}) {
		h := hosts[i]
		switch {
		case a.err != nil:
			r.fail(h, "its images cannot be read: "+a.err.Error(), "look at the disk of its data directory, and at dmesg on "+h.Name)
		case len(a.Damaged) == 0 && a.Sound > 0:
			r.pass(h, "%s verified", wording.Count(a.Sound, "image"))
		}
		for _, d := range a.Damaged {
			r.fail(h, fmt.Sprintf("%s of its image %.12s was damaged, and the image is set aside", d.File, d.Digest),
				"look at its disk and memory; vcnctl doctor names the nodes that need a new disk")
		}
	}
}
