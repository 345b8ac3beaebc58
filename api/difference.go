package api

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
)

// ChangeTo returns the change that turns a reservation into the one that a valid
// specification with its defaults describes. It is empty if that is so already. A start
// that says asap, or a window that the reservation is in, is met. The errors name
// what no change can do: the home's size, other data volumes, and new worker groups.
func (r Reservation) ChangeTo(spec Spec) (Change, []FieldError) {
	var c Change
	var k checker
	now := r.Spec.Defaults()
	r.changeSlot(&c, spec.Slot)
	if spec.Frontend != now.Frontend {
		c.Frontend = new(spec.Frontend.unlike(now.Frontend))
	}
	changeGroups(&c, &k, now.Workers, spec.Workers)
	if !slices.Equal(spec.Rolls, now.Rolls) {
		c.Rolls = new(slices.Clone(spec.Rolls))
	}
	if !slices.Equal(slices.Sorted(slices.Values(spec.Packages)), slices.Sorted(slices.Values(now.Packages))) {
		c.Packages = new(slices.Clone(spec.Packages))
	}
	if !slices.Equal(spec.Expose, now.Expose) {
		c.Expose = new(slices.Clone(spec.Expose))
	}
	if end := spec.end(); !reflect.DeepEqual(end, now.end()) {
		c.AtEnd = &end
	}
	if notify := orZero(spec.Notify); notify != orZero(now.Notify) {
		c.Notify = &notify
	}
	if spec.Home != now.Home {
		has := now.Home.String()
		if now.Home == 0 {
			has = "nothing here, as when it was booked"
		}
		k.bad("home", spec.Home.String(), has+": its size cannot be changed")
	}
	if !slices.Equal(spec.Volumes, now.Volumes) {
		k.bad("volumes", mountsText(spec.Volumes), mountsText(now.Volumes)+": the data volumes of a reservation cannot be changed")
	}
	changeUsers(&c, now.Users, spec.Users)
	return c, k.errs
}

func mountsText(list []VolumeMount) string {
	if len(list) == 0 {
		return "none"
	}
	var out []string
	for _, v := range list {
		out = append(out, v.Name+":"+v.Mount)
	}
	return strings.Join(out, " ")
}

// changeSlot compares the slot with what was booked.
func (r Reservation) changeSlot(c *Change, slot Slot) {
	p, _ := slot.parse()
	start := r.Start
	if inWindow := !r.Start.Before(p.start) && !r.Start.After(p.latest); !p.asap && !inWindow {
		start = p.start
	}
	length := r.End.Sub(r.Start)
	if !start.Equal(r.Start) {
		c.Start = new(start.Format(time.RFC3339))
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
	return n
}

// changeGroups compares worker groups by their names.
func changeGroups(c *Change, k *checker, now, wanted []WorkerGroup) {
	c.Workers, c.Shapes = map[string]int{}, map[string]NodeShape{}
	named := func(groups []WorkerGroup, name string) int {
		return slices.IndexFunc(groups, func(g WorkerGroup) bool { return g.Name == name })
	}
	for _, g := range now {
		if named(wanted, g.Name) < 0 {
			c.Workers[g.Name] = 0
		}
	}
	for i, g := range wanted {
		j := named(now, g.Name)
		if j < 0 && g.Name == ScratchGroup && g.Appliance == DataAppliance {
			k.bad("scratch", Spec{Workers: wanted}.ScratchSpace().String(), "nothing here, as when it was booked: data nodes cannot be added later")
			continue
		}
		if j < 0 {
			k.bad(fmt.Sprintf("workers[%d].name", i), g.Name, "a group that it has: none can be added")
			continue
		}
		if g.Appliance != now[j].Appliance {
			k.bad(fmt.Sprintf("workers[%d].appliance", i), g.Appliance, now[j].Appliance+", which cannot be changed")
		}
		if g.Boot != now[j].Boot {
			k.bad(fmt.Sprintf("workers[%d].boot", i), cmp.Or(g.Boot, BootClone), cmp.Or(now[j].Boot, BootClone)+", which cannot be changed")
		}
		if g.Count != now[j].Count {
			c.Workers[g.Name] = g.Count
		}
		if shape := g.NodeShape.unlike(now[j].NodeShape); shape != (NodeShape{}) {
			c.Shapes[g.Name] = shape
		}
	}
	if len(c.Workers) == 0 {
		c.Workers = nil
	}
	if len(c.Shapes) == 0 {
		c.Shapes = nil
	}
}

func orZero(n *Notify) Notify {
	if n == nil {
		return Notify{}
	}
	return *n
}

// sameUser reports whether two accounts are alike. Keys that were stored before they were made alike
// may have other white space.
func sameUser(x, y User) bool {
	return x.Name == y.Name && x.Admin == y.Admin && slices.EqualFunc(x.Keys, y.Keys, func(k, l string) bool {
		normal, want := readKey(l)
		return k == l || want == "" && k == normal
	})
}

// changeUsers compares accounts by their names. Their order does not count.
func changeUsers(c *Change, now, wanted []User) {
	for _, u := range wanted {
		if !slices.ContainsFunc(now, func(had User) bool { return sameUser(u, had) }) {
			c.Users = append(c.Users, u)
		}
	}
	for _, had := range now {
		if !slices.ContainsFunc(wanted, func(u User) bool { return u.Name == had.Name }) {
			c.RemoveUsers = append(c.RemoveUsers, had.Name)
		}
	}
}
