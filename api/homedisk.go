package api

import (
	"cmp"
	"slices"
)

// HomeQuotaMin is the smallest share of the homes that a person can be given.
const HomeQuotaMin = MiB

// HomeSize returns the size of the disk of the homes, of a specification with its defaults.
func (s Spec) HomeSize() Quantity { return cmp.Or(s.Home, s.Frontend.Disk) }

// KeptHomes returns the name of the data volume as which the homes are kept. It is empty if they go with the cluster.
func (s Spec) KeptHomes() string {
	if s.AtEnd == nil {
		return ""
	}
	return s.AtEnd.KeepHomes
}

// Mounts returns the data volumes that a cluster uses: the one as which its homes are kept, and Volumes.
func (s Spec) Mounts() []VolumeMount {
	if name := s.KeptHomes(); name != "" {
		return append([]VolumeMount{{Name: name, Mount: HomeMount}}, s.Volumes...)
	}
	return s.Volumes
}

// HomeVolume returns the name of the data volume that has the homes. It is empty if none has.
func (s Spec) HomeVolume() string {
	mounts := s.Mounts()
	if i := slices.IndexFunc(mounts, func(m VolumeMount) bool { return m.Mount == HomeMount }); i >= 0 {
		return mounts[i].Name
	}
	return ""
}

// homeSizes checks the size of the homes and each person's share. Zero is the default of both.
func (c *checker) homeSizes(home, quota Quantity) {
	if home != 0 {
		c.quantity("home", home, HomeMin, HomeMax)
	}
	if quota != 0 {
		c.quantity("homeQuota", quota, HomeQuotaMin, HomeMax)
	}
}

// keptHomes checks that a specification has homes of its own to keep.
func (c *checker) keptHomes(s Spec) {
	const field = "atEnd.keepHomes"
	name := s.KeptHomes()
	if name == "" {
		return
	}
	if s.Slot.Repeat != "" {
		c.bad(field, name, "nothing in a series: its dates share their homes with home: {volume: NAME}")
	}
	if len(s.Each) > 0 {
		c.bad(field, name, "nothing with each: a data volume takes the homes of one cluster")
	}
	for _, v := range s.Volumes {
		if v.Mount == HomeMount {
			c.bad(field, name, "nothing: the homes stay on the data volume "+v.Name)
		} else if v.Name == name {
			c.bad(field, name, "a name that no data volume has")
		}
	}
}
