package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// ChangeTo returns the change that turns a reservation into the one that a valid
// specification with its defaults describes. Only sizes of the frontend and the workers' disks may be missing: such a
// size stays if it is the default for some workers. The change is empty if that is so already. The order of lists
// does not count, nor how a time, a length or a port is written. The errors name what no change can
// do, such as another data volume at /home, and new data nodes.
func (r Reservation) ChangeTo(spec Spec) (Change, []FieldError) {
	var c Change
	var k checker
	now := r.Spec.Defaults()
	if spec.Name != r.Name {
		c.Name = &spec.Name
	}
	if spec.Title != now.Title {
		c.Title = &spec.Title
	}
	r.changeSlot(&c, spec.Slot)
	if shape := spec.Frontend.or(now.Frontend.keptDefaults()).or(spec.DefaultFrontend()).unlike(now.Frontend); shape != (NodeShape{}) {
		c.Frontend = &shape
	}
	changeGroups(&c, &k, now.Workers, spec.Workers)
	changeVolumes(&c, &k, now.Volumes, spec.Volumes)
	c.Rolls = changedList(now.Rolls, spec.Rolls)
	c.Packages = changedList(now.Packages, spec.Packages)
	c.KeepPaths = changedList(now.KeepPaths, spec.KeepPaths)
	c.Expose = changedList(normalPorts(now.Expose), normalPorts(spec.Expose))
	c.Reach = changedList(normalRules(now.Reach), normalRules(spec.Reach))
	c.ReachFrom = changedList(normalRules(now.ReachFrom), normalRules(spec.ReachFrom))
	if spec.Home != now.Home {
		c.Home = &spec.Home
	}
	if spec.HomeQuota != now.HomeQuota {
		c.HomeQuota = &spec.HomeQuota
	}
	c.HomeSnapshots, c.HomeBackups = changedSchedule(now.HomeSnapshots, spec.HomeSnapshots), changedSchedule(now.HomeBackups, spec.HomeBackups)
	if spec.KeptHomes() != now.KeptHomes() || spec.Grace() != now.Grace() || spec.ParkFor() != now.ParkFor() || !slices.Equal(spec.Warnings(), now.Warnings()) {
		c.AtEnd = new(spec.end())
	}
	if notify := orZero(spec.Notify); notify != orZero(now.Notify) {
		c.Notify = &notify
	}
	if spec.AllMembers != now.AllMembers {
		c.AllMembers = &spec.AllMembers
	}
	changeUsers(&c, now.Users, spec.Users, spec.AllMembers)
	k.unchangeable(now, spec)
	return c, k.errs
}

// unchangeable names the fields in which two specifications differ, and for which a Change has none.
func (k *checker) unchangeable(now, spec Spec) {
	if spec.Project != "" && now.Project != "" && spec.Project != now.Project {
		k.bad("project", spec.Project, now.Project+", which cannot be changed")
	}
	if spec.Slot.Repeat != "" {
		k.unusable("slot.repeat", spec.Slot.Repeat, "one reservation cannot become a series")
	}
	if len(spec.Each) > 0 {
		k.unusable("each", spec.Each[0].Name, "one reservation cannot become several")
	}
	if spec.OS != "" && spec.OS != now.System() {
		k.bad("os", spec.OS, now.System()+", as when it was booked: for another system reserve a new cluster")
	}
	if spec.Image != now.Image {
		k.bad("image", spec.Image, cmp.Or(now.Image, "none")+", as when it was booked: for another image reserve a new cluster")
	}
	if spec.UserData != now.UserData {
		k.bad("userData", showUserData(spec.UserData), "the one that it was booked with: cloud-init applies it once")
	}
	if !sameRun(now.Run, spec.Run) {
		k.bad("run", spec.Run.Line(), "the one that it was booked with: for another run reserve a new cluster")
	}
	if spec.MinWorkers != now.MinWorkers {
		k.bad("minWorkers", fmt.Sprint(spec.MinWorkers), fmt.Sprint(now.MinWorkers)+", as when it was booked")
	}
	if spec.Placement != now.Placement {
		k.bad("placement", cmp.Or(spec.Placement, PlacementSpread), cmp.Or(now.Placement, PlacementSpread)+", as when it was booked")
	}
	if spec.Storage != now.Storage {
		k.bad("storage", spec.Storage, cmp.Or(now.Storage, "none")+", as when it was booked")
	}
	if spec.HomeStorage != "" && spec.HomeStorage != now.HomeStorage {
		k.bad("homeStorage", spec.HomeStorage, cmp.Or(now.HomeStorage, "none")+", as when it was booked")
	}
	if !sameSet(spec.Shares, now.Shares) {
		k.bad("shares", strings.Join(spec.ShareTexts(), " "), cmp.Or(strings.Join(now.ShareTexts(), " "), "none")+", as it has now: for other shares reserve a new cluster")
	}
	if spec.KeepAddress != now.KeepAddress {
		k.bad("keepAddress", fmt.Sprint(spec.KeepAddress), fmt.Sprint(now.KeepAddress)+", as when it was booked")
	}
}

// sameSet reports whether two lists have the same entries, in any order.
func sameSet[T comparable](a, b []T) bool {
	within := func(a, b []T) bool {
		return !slices.ContainsFunc(a, func(x T) bool { return !slices.Contains(b, x) })
	}
	return within(a, b) && within(b, a)
}

// changedList returns the wanted list if it has other entries than the present one, else nil. The
// list itself is never nil: that is null in JSON, which means no change.
func changedList(now, wanted []string) *[]string {
	if sameSet(now, wanted) {
		return nil
	}
	return new(append([]string{}, wanted...))
}

// normalPorts returns ports as they are stored.
func normalPorts(list []string) []string {
	out := make([]string, len(list))
	for i, s := range list {
		out[i], _ = newPorts(s)
	}
	return out
}

func mountsText(list []VolumeMount) string {
	if len(list) == 0 {
		return "none"
	}
	var out []string
	for _, v := range list {
		out = append(out, v.Text())
	}
	return strings.Join(out, " ")
}

// changeSlot compares the slot with what was booked. A window that the reservation is in is met. So
// is asap, unless the reservation waits for a start that was chosen.
func (r Reservation) changeSlot(c *Change, slot Slot) {
	p, _ := slot.parse()
	if slot.Zone != r.Spec.Slot.Zone {
		c.Zone = &slot.Zone
	}
	start, length := r.Start, r.End.Sub(r.Start)
	ahead := r.State == StateBooked || r.State == StateWaitlisted
	switch {
	case p.asap && ahead && r.Spec.Slot.Start != StartAsap:
		c.Start, start = new(StartAsap), time.Time{}
	case p.asap, r.Start.Equal(p.start), r.Start.After(p.start) && !r.Start.After(p.latest):
	default:
		c.Start, start = new(p.start.Format(time.RFC3339)), p.start
	}
	switch {
	case p.length > 0 && p.length != length:
		c.For = new(FormatDuration(p.length))
	case p.length == 0 && !p.end.Equal(start.Add(length)):
		c.End = new(p.end.Format(time.RFC3339))
	}
}

// unlike returns the fields of a shape that differ from those of another one.
func (n NodeShape) unlike(other NodeShape) NodeShape {
	if n.CPUs == other.CPUs {
		n.CPUs = 0
	}
	if n.Memory == other.Memory {
		n.Memory = 0
	}
	if n.Disk == other.Disk {
		n.Disk = 0
	}
	n.Limits = n.Limits.unlike(other.Limits)
	return n
}

// changeGroups compares worker groups by their names.
func changeGroups(c *Change, k *checker, now, wanted []WorkerGroup) {
	c.Workers, c.UpTo, c.Shapes = map[string]int{}, map[string]int{}, map[string]NodeShape{}
	named := func(groups []WorkerGroup, name string) int {
		return slices.IndexFunc(groups, func(g WorkerGroup) bool { return g.Name == name })
	}
	for _, g := range now {
		if named(wanted, g.Name) < 0 {
			if c.Workers[g.Name] = 0; g.UpTo > 0 {
				c.UpTo[g.Name] = 0
			}
		}
	}
	for i, g := range wanted {
		j := named(now, g.Name)
		if j < 0 && g.Name == ScratchGroup && g.Appliance == DataAppliance {
			k.unusable("scratch", Spec{Workers: wanted}.ScratchSpace().String(), "data nodes cannot be added later")
			continue
		}
		if j < 0 && g.Appliance == DataAppliance {
			k.bad(fmt.Sprintf("workers[%d].appliance", i), g.Appliance, wantNoDataNodes)
			continue
		}
		if j < 0 {
			c.AddGroups = append(c.AddGroups, g)
			continue
		}
		if g.Appliance != now[j].Appliance {
			k.bad(fmt.Sprintf("workers[%d].appliance", i), g.Appliance, now[j].Appliance+", which cannot be changed")
		}
		if g.Boot != now[j].Boot {
			k.bad(fmt.Sprintf("workers[%d].boot", i), cmp.Or(g.Boot, BootClone), cmp.Or(now[j].Boot, BootClone)+", which cannot be changed")
		}
		if g.Disks != now[j].Disks {
			k.bad(fmt.Sprintf("workers[%d].disks", i), cmp.Or(g.Disks, DisksShared), cmp.Or(now[j].Disks, DisksShared)+", which cannot be changed")
		}
		k.sameHardware(fmt.Sprintf("workers[%d]", i), now[j], g)
		if g.Count != now[j].Count {
			c.Workers[g.Name] = g.Count
		}
		if g.UpTo != now[j].UpTo {
			c.UpTo[g.Name] = g.UpTo
		}
		g.Disk = cmp.Or(g.Disk, now[j].keptDisk())
		if shape := g.NodeShape.unlike(now[j].NodeShape); shape != (NodeShape{}) {
			c.Shapes[g.Name] = shape
		}
	}
	if len(c.Workers) == 0 {
		c.Workers = nil
	}
	if len(c.UpTo) == 0 {
		c.UpTo = nil
	}
	if len(c.Shapes) == 0 {
		c.Shapes = nil
	}
}

// sameHardware refuses a change of a group's devices, labels or dedicated cores.
func (k *checker) sameHardware(at string, now, g WorkerGroup) {
	const fixed = ", which cannot be changed: add another group"
	if g.Devices != now.Devices {
		k.bad(at+".devices", g.Devices.Text(), cmp.Or(now.Devices.Text(), "none")+fixed)
	}
	if g.Needs != now.Needs {
		k.bad(at+".needs", string(g.Needs), cmp.Or(string(now.Needs), "none")+fixed)
	}
	if g.Dedicated != now.Dedicated {
		k.bad(at+".dedicated", fmt.Sprint(g.Dedicated), fmt.Sprint(now.Dedicated)+fixed)
	}
}

func orZero[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

// sameUser reports whether an account is the wanted one. A member's account has the keys of a profile,
// which a specification need not repeat.
func sameUser(want, had User) bool {
	if want.Name != had.Name || want.Admin != had.Admin || want.Link != had.Link || want.Person != had.Person {
		return false
	}
	if had.OwnKeys || want.OwnKeys && want.Member != "" {
		return had.OwnKeys && (want.Member == "" || want.Member == had.Member) && sameSet(normalKeys(want.Keys), normalKeys(had.Keys))
	}
	if want.Member != "" {
		return want.Member == had.Member
	}
	return had.Member != "" && (len(want.Keys) == 0 || want.KeysAmong(had.Keys)) || sameSet(normalKeys(want.Keys), normalKeys(had.Keys))
}

// normalKeys returns keys as they are stored now. Earlier ones may have other white space.
func normalKeys(keys []string) []string {
	out := slices.Clone(keys)
	for i, k := range keys {
		if normal, want := readKey(k); want == "" {
			out[i] = normal
		}
	}
	return out
}

// changeUsers compares accounts by their names. Their order does not count.
func changeUsers(c *Change, now, wanted []User, allMembers bool) {
	for _, u := range wanted {
		i := slices.IndexFunc(now, func(had User) bool { return had.Name == u.Name })
		if i >= 0 && u.Link && now[i].Link && len(u.Keys) == 0 && u.Person == now[i].Person {
			u.Keys = now[i].Keys // its person has set them
		}
		if i < 0 || !sameUser(u, now[i]) {
			c.Users = append(c.Users, u)
		}
	}
	for _, had := range now {
		switch {
		case slices.ContainsFunc(wanted, func(u User) bool { return u.Name == had.Name }):
		case !allMembers || had.Member == "":
			c.RemoveUsers = append(c.RemoveUsers, had.Name)
		case had.Admin:
			c.Users = append(c.Users, User{Name: had.Name, Member: had.Member})
		}
	}
}
