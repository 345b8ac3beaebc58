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
		c.diskSize("home", home, HomeMin, VolumeSizeLimit)
	}
	if quota != 0 {
		c.quantity("homeQuota", quota, HomeQuotaMin, VolumeSizeLimit)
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
		c.unusable(field, name, "this is a series. To share homes between its dates, put them on a data volume%s", Hint("--volume NAME:/home, or in a file home: {volume: NAME}"))
	}
	if len(s.Each) > 0 {
		c.unusable(field, name, "each person gets a cluster, and a data volume takes the homes of only one")
	}
	for _, v := range s.Volumes {
		if v.Mount == HomeMount {
			c.unusable(field, name, "the homes stay on the data volume %s", v.Name)
		} else if v.Name == name {
			c.bad(field, name, "a name that no data volume has")
		}
	}
}

// homeSchedule checks a schedule of the homes.
func (c *checker) homeSchedule(field string, s Spec, schedule *Schedule) {
	switch schedule = schedule.Over(nil); {
	case schedule == nil:
	case schedule.Every == "":
		c.bad(field+".every", "", wantEvery)
	case s.Image != "":
		c.unusable(field, schedule.Every, "the homes of an imported image have no disk of their own")
	case s.HomeVolume() != s.KeptHomes():
		c.unusable(field, schedule.Every, "the homes are on the data volume %s, which has schedules of its own", s.HomeVolume())
	default:
		c.schedule(field, schedule)
	}
}

// changedSchedule returns the change between two valid schedules, or nil. A number that is left out stays.
func changedSchedule(now, wanted *Schedule) *Schedule {
	never := &Schedule{Every: ScheduleNever}
	if now == nil && wanted.Declines() { // the site's schedule may hold
		return never
	}
	now = now.Over(nil)
	wanted = cmp.Or(wanted, never).Over(now)
	if now == wanted || now != nil && wanted != nil && now.Keep == wanted.Keep && mustDuration(now.Every) == mustDuration(wanted.Every) {
		return nil
	}
	return cmp.Or(wanted, never)
}
