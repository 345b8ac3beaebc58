package api

import (
	"fmt"
	"slices"
	"strings"
)

// This file has the parts of a Change that bring worker groups and data volumes, and take data volumes away.

const (
	wantNoHomeVolume = "the homes stay where they were booked: a data volume at /home can neither come nor go"
	wantNoDataNodes  = "another appliance: data nodes cannot be added later"
)

// newGroups returns AddGroups with their defaults.
func (c Change) newGroups() []WorkerGroup { return Spec{Workers: c.AddGroups}.Defaults().Workers }

// groupsToAdd checks the groups that come.
func (c Change) groupsToAdd(k *checker) {
	if len(c.AddGroups) > WorkerGroupsMax {
		k.bad("addGroups", fmt.Sprintf("%d groups", len(c.AddGroups)), fmt.Sprintf("at most %d groups", WorkerGroupsMax))
		return
	}
	seen := map[string]bool{}
	for i, g := range c.newGroups() {
		at := fmt.Sprintf("addGroups[%d]", i)
		k.group(at, g, seen, false)
		if g.Appliance == DataAppliance {
			k.bad(at+".appliance", g.Appliance, wantNoDataNodes)
		}
		if g.Boot != "" && !g.Netboot() {
			k.bad(at+".boot", g.Boot, BootClone+" or "+BootNetwork)
		}
	}
}

// withNewGroups appends the groups that come.
func (c Change) withNewGroups(k *checker, groups []WorkerGroup) []WorkerGroup {
	for i, g := range c.newGroups() {
		if slices.ContainsFunc(groups, func(had WorkerGroup) bool { return had.Name == g.Name }) {
			k.bad(fmt.Sprintf("addGroups[%d].name", i), g.Name, "a name that none of its groups has")
		}
		groups = append(groups, g)
	}
	return groups
}

// volumesToChange checks the data volumes that come and go.
func (c Change) volumesToChange(k *checker) {
	var added checker
	added.volumes(Spec{Volumes: c.AddVolumes})
	for _, e := range added.errs {
		k.add(e.At("addVolumes" + strings.TrimPrefix(e.Field, "volumes")))
	}
	if i := slices.IndexFunc(c.AddVolumes, atHome); i >= 0 {
		k.bad(fmt.Sprintf("addVolumes[%d].mount", i), HomeMount, "another directory; "+wantNoHomeVolume)
	}
	if len(c.RemoveVolumes) > VolumesMax {
		k.bad("removeVolumes", fmt.Sprintf("%d volumes", len(c.RemoveVolumes)), fmt.Sprintf("at most %d", VolumesMax))
	}
}

func atHome(m VolumeMount) bool { return m.Mount == HomeMount }

// applyVolumes returns the data volumes after the change. New ones come last.
func (c Change) applyVolumes(k *checker, volumes []VolumeMount) []VolumeMount {
	if len(c.AddVolumes)+len(c.RemoveVolumes) == 0 {
		return volumes
	}
	left := slices.Clone(volumes)
	for i, name := range c.RemoveVolumes {
		at := fmt.Sprintf("removeVolumes[%d]", i)
		switch j := slices.IndexFunc(left, func(m VolumeMount) bool { return m.Name == name }); {
		case j < 0:
			k.bad(at, name, "one of its data volumes, each once; it has "+mountsText(volumes))
		case atHome(left[j]):
			k.bad(at, name, "another data volume; "+wantNoHomeVolume)
		default:
			left = slices.Delete(left, j, j+1)
		}
	}
	return slices.Concat(left, c.AddVolumes)
}

// changeVolumes compares data volumes with their mount points. One that gets another mount point goes and comes.
func changeVolumes(c *Change, k *checker, now, wanted []VolumeMount) {
	without := func(a, b []VolumeMount) []VolumeMount {
		return slices.DeleteFunc(slices.Clone(a), func(m VolumeMount) bool { return slices.Contains(b, m) })
	}
	come, gone := without(wanted, now), without(now, wanted)
	if slices.ContainsFunc(slices.Concat(come, gone), atHome) {
		k.bad("volumes", mountsText(wanted), mountsText(now)+"; "+wantNoHomeVolume)
		return
	}
	c.AddVolumes = append(c.AddVolumes, come...)
	for _, m := range gone {
		c.RemoveVolumes = append(c.RemoveVolumes, m.Name)
	}
}
