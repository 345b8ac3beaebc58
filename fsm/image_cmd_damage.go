package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

// damagesMax bounds Image.Damages.
const damagesMax = 32

// ImageDamageNote records that a host has found its copy of an image damaged, and has set it aside.
type ImageDamageNote struct {
	Host, Recipe, Digest string
	File                 string
	Found                time.Time // by the host's clock; it tells two findings apart
	// Disks are the disks of nodes that may have the damage.
	Disks []string `json:",omitempty"`
}

var _ = register[ImageDamageNote](TypeImageDamageNote)

func (c ImageDamageNote) apply(t *tx) error {
	img, ok := get[model.Image](t.reader, tabImages, key(c.Recipe))
	if !ok {
		return fmt.Errorf("image %q: %w", c.Recipe, ErrNotFound)
	}
	if img.KnowsDamage(c.Host, c.Found) {
		return nil
	}
	damage := model.ImageDamage{Host: c.Host, Found: c.Found, Disks: c.Disks}
	img.Damages = append(slices.Clone(img.Damages[max(len(img.Damages)+1-damagesMax, 0):]), damage)
	t.put(tabImages, &img)
	host := t.hostName(c.Host)
	t.emit("", c.Host, event.ImageDamaged{Host: host, Digest: clip(c.Digest), File: clip(c.File)})
	for _, hit := range (&View{reader: t.reader}).NodesWithDamage(damage) {
		t.emit(hit.Reservation, c.Host, event.ImageDamageInNodes{Cluster: hit.Cluster, Host: host, Nodes: clip(hostlist.Fold(hit.Nodes))})
	}
	return nil
}

// DamagedNodes are those of one cluster whose disks may have the damage of an image.
type DamagedNodes struct {
	Reservation, Project, Cluster string
	Nodes                         []string
}

// NodesWithDamage returns the nodes that still have one of the disks of a damaged image.
func (v *View) NodesWithDamage(d model.ImageDamage) (out []DamagedNodes) {
	for _, id := range d.Disks {
		disk, ok := v.Volume(id)
		r, err := v.reservation(disk.Reservation)
		if !ok || err != nil || !r.KeepsDisks() {
			continue
		}
		if n, ok := nodeNamed(r, disk.Node); !ok || n.Volume != id {
			continue
		}
		i := slices.IndexFunc(out, func(o DamagedNodes) bool { return o.Reservation == r.ID })
		if i < 0 {
			i, out = len(out), append(out, DamagedNodes{Reservation: r.ID, Project: r.Project, Cluster: r.Name})
		}
		out[i].Nodes = append(out[i].Nodes, disk.Node)
	}
	return out
}

// DisksOfImage returns the disks of nodes that were made from an image of a recipe.
func (v *View) DisksOfImage(recipe string) []model.Volume {
	return list(scan[model.Volume](v.reader, tabVolumes, "recipe", key(recipe)))
}
