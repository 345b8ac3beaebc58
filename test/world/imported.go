package world

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/caller"
)

// importFor has the leader's host import an image for a cluster, and tries to remove the one before.
func (p *people) importFor(ctx context.Context, c *control.Control, who caller.Caller, spec *api.Spec) {
	host := p.w.leader
	disk := append([]byte("loader"), make([]byte, hostops.SectorBytes-len("loader"))...)
	disk[510], disk[511] = 0x55, 0xaa
	im, err := host.machine.Images().TakeDisk(ctx, hostops.DiskSpec{ID: fmt.Sprintf("%064d", p.made), Content: bytes.NewReader(disk),
		FileBytesMax: hostops.SectorBytes, DiskBytesMax: hostops.SectorBytes, DataBytesMax: hostops.SectorBytes})
	if err != nil {
		return
	}
	spec.Image = fmt.Sprintf("image%d", p.made)
	p.hears("import "+spec.Image, nil, c.ImportImage(ctx, who, fsm.ImageImport{Recipe: im.Recipe, Digest: im.Digest, Host: host.id,
		Name: spec.Image, Project: spec.Project, DiskBytes: im.DiskBytes, SizeBytes: im.SizeBytes}))
	if p.made > importEvery {
		before := fmt.Sprintf("image%d", p.made-importEvery)
		p.hears("remove "+before, nil, c.RemoveImage(ctx, who, spec.Project, before))
	}
}

// importLost reports whether a reservation's imported image went with its host, before a second host had
// fetched it. vcn must know that, or it could not tell the owner.
func (w *World) importLost(v *fsm.View, r *model.Reservation) bool {
	img, ok := v.ImportedImage(r.Project, r.Spec.Image)
	return ok && !v.ImageLives(img, time.Now()) && !slices.ContainsFunc(w.hosts, func(h *host) bool {
		im, err := h.machine.Images().Get(context.Background(), img.Digest)
		return !h.gone && err == nil && im.Root != ""
	})
}

// importEvery says of how many clusters one has an imported image.
const importEvery = 4
