package control

import (
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/vitals"
)

// imageDamages returns the commands that record what hosts gossip of their damaged images.
func imageDamages(v *fsm.View, members []Member) (out []fsm.Command) {
	for _, m := range members {
		for _, d := range m.DamagedImages {
			if img, ok := v.Image(d.Recipe); ok && !img.KnowsDamage(m.HostID, d.Found) {
				out = append(out, fsm.ImageDamageNote{Host: m.HostID, Recipe: d.Recipe, Digest: d.Digest, File: d.File, Found: d.Found, Disks: suspectDisks(v, m.HostID, d)})
			}
		}
	}
	return out
}

// suspectDisks returns the disks that a host may have made from its damaged image. Their age does not clear them: an
// overlay reads the image for as long as it lives, and a store clones its first copy of the image.
func suspectDisks(v *fsm.View, host string, d vitals.DamagedImage) (ids []string) {
	if !d.HitsDisks() {
		return nil
	}
	for _, disk := range v.DisksOfImage(d.Recipe) {
		if madeOn(&disk.Disk, host) && disk.ImageDigest == d.Digest {
			ids = append(ids, disk.ID)
		}
	}
	return ids
}

func madeOn(d *model.Disk, host string) bool { return d.Location().On(host) || d.MovedFrom == host }
