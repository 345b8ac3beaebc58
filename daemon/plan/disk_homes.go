package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// homesOnFrontend are the versions of rolls with which homes get no disk of their own, and no quota.
var homesOnFrontend = []string{"home@1.0", "home@1.1", "users@1.0"}

// servesHomeDisk reports whether nodes of these rolls can have a disk of the homes.
func servesHomeDisk(rolls []string) bool {
	return slices.ContainsFunc(rolls, func(r string) bool { return strings.HasPrefix(r, "home@") }) &&
		!slices.ContainsFunc(rolls, func(r string) bool { return slices.Contains(homesOnFrontend, r) })
}

// layOut returns the nodes of a specification. With ownHomes the homes are no part of the frontend's disk.
func layOut(spec api.Spec, ownHomes bool) []model.Node {
	if ownHomes {
		return fsm.WithHomes(fsm.LayOut(spec), spec)
	}
	return fsm.LayOut(spec)
}

// homeStore returns the store of the data volume that a cluster has at /home, or "". The frontend cannot run without
// that store, so its own disk is best there too.
func homeStore(v *fsm.View, spec *api.Spec) string {
	if spec.HomeVolume() == "" {
		return ""
	}
	d, _ := v.DataVolumeByName(spec.Project, spec.HomeVolume())
	return d.Location().Server()
}

// needsHomeDisk reports whether a specification asks for something that only homes with a disk of their own can have.
func needsHomeDisk(spec api.Spec) bool {
	return spec.HomeQuota != 0 || spec.KeptHomes() != "" || spec.HomeSnapshots.Over(nil) != nil || spec.HomeBackups.Over(nil) != nil
}

// admitHomeBackups refuses a schedule that no store could keep.
func admitHomeBackups(v *fsm.View, spec api.Spec) error {
	if s := spec.HomeBackups.Over(nil); s != nil && !MakesBackups(v) {
		return invalid("", []api.FieldError{api.UnusableField("homeBackups", s.Every, api.Words("this site has no repository of backups"))})
	}
	return nil
}

// checkHomeRolls refuses what these rolls cannot do with homes and data volumes.
func checkHomeRolls(spec api.Spec, rolls []string) error {
	if slices.ContainsFunc(spec.Volumes, readOnly) && !fsm.MountReadOnly(rolls) {
		return invalid("its rolls cannot mount a data volume read-only", []api.FieldError{api.WrongField("rolls", strings.Join(rolls, " "),
			api.Textf("the roll home in version 1.3 or later; or mount a copy of the volume%s", api.Hint("vcnctl volume clone")))})
	}
	if !needsHomeDisk(spec) || servesHomeDisk(rolls) {
		return nil
	}
	return invalid("its rolls can neither keep homes nor give them a quota or a schedule", []api.FieldError{{
		Field: "rolls", Value: strings.Join(rolls, " "), Want: "the latest versions of the rolls home and users: name the rolls without versions"}})
}

// admitKeptHomes refuses homes that cannot become a new data volume of the project.
func admitKeptHomes(v *fsm.View, spec api.Spec) error {
	if spec.KeptHomes() == "" {
		return nil
	}
	if err := homesNameFree(v, spec); err != nil {
		return err
	}
	return v.DataQuota(model.DataVolume{Project: spec.Project}, int64(spec.HomeSize()))
}

func homesNameFree(v *fsm.View, spec api.Spec) error {
	name := spec.KeptHomes()
	if _, taken := v.DataVolumeByName(spec.Project, name); !taken {
		return nil
	}
	return &Refusal{Code: api.CodeConflict, Detail: fmt.Sprintf("the homes cannot be kept as %s: project %s has a data volume of that name", name, spec.Project),
		Remedies: advice{wording.Do("choose another name"), {Text: "a new cluster gets the homes of that volume with --volume " + name + ":/home",
			Action: "a new cluster can have that volume as its homes"}}}
}

// homesRoom refuses storage for homes that a host lacks beside some more bookings. With host "" any host will do.
func homesRoom(v *fsm.View, inv *placement.Inventory, beside []calendar.Booking, host string, size int64, from, until time.Time) error {
	if size <= 0 || !from.Before(until) {
		return nil
	}
	inv = inv.Clone()
	inv.Add(beside...)
	_, err := roomiest(v, inv, calendar.Booking{From: from, Until: until, Amounts: model.DiskNeeds(size)}, storeFilter{host: host, exists: host != ""})
	if no, ok := err.(*Refusal); ok {
		less := api.Textf("ask for smaller homes%s", api.Hint("--home"))
		no.Describe(api.Textf("there is no room for %s of homes", api.Quantity(size))).Advise(api.Step("%s", less))
		if until.Equal(fsm.Forever) {
			no.Describe(api.Textf("%s that are kept without an end", no.Description()))
			no.Advise(api.Step("%s, or copy them to a data volume that expires%s", less, api.Hint("vcnctl volume create --for")))
		}
	}
	return err
}

// ownHomes reports whether the reservation has a disk of the homes after the change. One that was booked without
// it gets it only if it has not begun, and its rolls or its homes change.
func (w *changePlan) ownHomes() bool {
	old, now := w.r.Spec, w.cmd.Spec
	if w.r.Placed() || w.r.HomeVolume != "" {
		return w.r.OwnsHomes()
	}
	asked := now.Home != old.Home || needsHomeDisk(now) || !slices.Equal(w.cmd.Rolls, w.r.Rolls)
	return (asked || w.r.HomesApart()) && servesHomeDisk(w.cmd.Rolls)
}

// layOut returns the nodes of the specification after the change.
func (w *changePlan) layOut() []model.Node {
	nodes := fsm.WithFirmware(layOut(w.cmd.Spec, w.ownHomes()), w.r.NeedsUEFI())
	nodes[0].Closed = w.v.Perimeter(w.r.Project, &w.cmd.Spec) != nil
	if w.r.HomeVolume != "" { // also if they are not to be kept any more
		nodes[0].HomeBytes = 0
	}
	return nodes
}

// homes works out the size of the homes, their quota, and whether they are kept.
func (w *changePlan) homes() error {
	old, now := w.r.Spec, w.cmd.Spec
	if err := w.checkHomes(); err != nil {
		return err
	}
	w.cmd.Nodes[0].HomeBytes = w.layOut()[0].HomeBytes
	w.noteTexts("home", sizeOrNone(old.Home), sizeOrNone(now.Home), api.HowInPlace, nil)
	w.noteTexts("homeQuota", sizeOrNone(old.HomeQuota), sizeOrNone(now.HomeQuota), api.HowInPlace, api.Words("whoever has more keeps it, and can add nothing"))
	w.schedule("homeSnapshots", w.ch.HomeSnapshots, old.HomeSnapshots, w.withSchedules(old).HomeSnapshots, &w.cmd.Spec.HomeSnapshots)
	w.schedule("homeBackups", w.ch.HomeBackups, old.HomeBackups, w.withSchedules(old).HomeBackups, &w.cmd.Spec.HomeBackups)
	how, note := api.HowInPlace, "the homes are this data volume from now on, and it stays after the end"
	if now.KeptHomes() == "" {
		if note = "the data volume " + w.r.HomeVolume + " is deleted at the end, with all homes"; w.r.Placed() {
			how = api.HowLosesData
		}
	}
	w.note("atEnd.keepHomes", old.KeptHomes(), now.KeptHomes(), how, note)
	return nil
}

// withSchedules gives a specification the present values of the schedules that the change names. They may have been
// set on the disk of the homes.
func (w *changePlan) withSchedules(spec api.Spec) api.Spec {
	disk, exists := w.v.HomeDisk(&w.r)
	if exists && w.ch.HomeSnapshots != nil {
		spec.HomeSnapshots = disk.Snapshots.Spec()
	}
	if exists && w.ch.HomeBackups != nil {
		spec.HomeBackups = disk.Backups.Spec()
	}
	return spec
}

// schedule notes the change of a schedule. To end one that only the disk has, the specification has to say never.
// So it has to keep the site's away.
func (w *changePlan) schedule(field string, asked, specified, present *api.Schedule, wanted **api.Schedule) {
	m, _ := w.v.Meta()
	declines := asked.Declines() && (m.Policy.HasSchedules() || specified.Declines())
	if declines || specified == nil && present != nil && *wanted == nil {
		*wanted = &api.Schedule{Every: api.ScheduleNever}
	}
	was := fsm.ScheduleOf(present).String()
	if declines && specified == nil && present == nil {
		was = "as the site says"
	}
	w.note(field, was, fsm.ScheduleOf(*wanted).String(), api.HowInPlace, "")
}

func sizeOrNone(q api.Quantity) api.Text {
	if q == 0 {
		return nil
	}
	return api.ExactSize(q)
}

// checkHomes refuses what cannot be done with the homes that the reservation has.
func (w *changePlan) checkHomes() error {
	old, now := w.r.Spec, w.cmd.Spec
	disk, exists := w.v.HomeDisk(&w.r)
	switch {
	case w.r.Placed() && !w.r.HomesApart() && (now.Home != old.Home || needsHomeDisk(now)):
		return w.conflict("its homes are on the disk of its frontend", wording.Do("copy them to a new cluster, whose homes have a disk of their own"))
	case exists && !servesHomeDisk(w.cmd.Rolls):
		return w.conflict("its homes have a disk of their own, which these rolls do not serve", wording.Do("leave the versions of the rolls home and users out"))
	case exists && now.Home != old.Home && int64(now.HomeSize()) < disk.SizeBytes:
		return invalid("homes cannot shrink", []api.FieldError{{Field: "home", Value: sizeOrNone(now.Home).String(), Want: "at least " + api.Quantity(disk.SizeBytes).String()}})
	}
	if exists && now.Home != old.Home {
		if err := checkGrowth(w.v, &disk, int64(now.HomeSize())); err != nil {
			return err
		}
	}
	if err := checkHomeRolls(now, w.cmd.Rolls); err != nil {
		return err
	}
	if err := admitHomeBackups(w.v, now); err != nil && old.HomeBackups == nil {
		return err
	}
	if name := now.KeptHomes(); name != "" && name != w.r.HomeVolume {
		if err := homesNameFree(w.v, now); err != nil {
			return err
		}
	}
	if w.r.HomeVolume == "" {
		return admitKeptHomes(w.v, now)
	}
	for _, o := range w.v.DataUsers(disk) {
		if o.ID != w.r.ID && now.KeptHomes() != old.KeptHomes() {
			return w.conflict("reservation "+o.Name+" uses the data volume "+disk.Name, wording.Do("release "+o.Name+" first"))
		}
	}
	return w.v.DataQuota(disk, int64(now.HomeSize()))
}

// homesFit refuses storage for the homes that is not there. It leaves out the slot of homes that the frontend books.
func (w *changePlan) homesFit(load siteLoader) error {
	size, kept := int64(w.cmd.Spec.HomeSize()), w.cmd.Spec.KeptHomes() != ""
	disk, exists := w.v.HomeDisk(&w.r)
	room := func(size int64, from, until time.Time) error {
		if size <= 0 {
			return nil
		}
		s, err := load()
		if err != nil {
			return err
		}
		return homesRoom(s.v, s.inv, s.held, disk.Location().Server(), size, from, until)
	}
	switch {
	case w.r.HomeVolume != "":
		return room(size-disk.SizeBytes, w.now, disk.BookedUntil())
	case !exists && kept:
		return room(size, w.now, fsm.Forever)
	case !exists:
		return nil
	}
	end := w.r.DiskBookedUntil(&w.r.Nodes[0])
	if kept {
		if err := room(size, end, fsm.Forever); err != nil {
			return err
		}
	}
	return room(size-disk.SizeBytes, w.now, end)
}
