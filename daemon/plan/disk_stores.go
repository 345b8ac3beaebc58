package plan

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// stores returns the storage hosts and the shared store.
func stores(v *fsm.View) (out []model.Host) {
	for h := range eachStore(v) {
		out = append(out, *h)
	}
	return out
}

// eachStore yields the same hosts without copying them. They must not be changed.
func eachStore(v *fsm.View) iter.Seq[*model.Host] {
	return func(yield func(*model.Host) bool) {
		for h := range v.EachHost() {
			isStore := h.Status != model.HostForgotten && slices.Contains(h.Classes, api.ClassStorage)
			if isStore && !yield(h) {
				return
			}
		}
	}
}

// Stores returns the places for disks, by name.
func Stores(v *fsm.View) (out []api.Store) {
	deleted, sole := deletedBytes(v), map[string]int64{}
	for _, d := range v.WithoutSecondCopy(v.Clock()) {
		sole[d.Location().Server()] += d.SizeBytes
	}
	for _, h := range stores(v) {
		size := h.Capacity()[calendar.Storage]
		free := h.Room.Bound(max(size-v.Used(h.ID)[calendar.Storage], 0))
		out = append(out, api.Store{Name: h.Name, Class: h.Class(), Driver: h.VolumeDriver, Copies: h.DiskCopies(), Instant: h.SharesBlocks,
			Size: api.Quantity(size), SizeBytes: size, Free: api.Quantity(free), FreeBytes: free, Unusable: cmp.Or(unusable(h), storeFull(h)),
			Room: h.Room.Level, LeftBytes: h.Room.FreeBytes, DeletedBytes: deleted[h.ID], SoleBytes: sole[h.ID], Warning: h.Room.Warning})
	}
	slices.SortFunc(out, func(a, b api.Store) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

// MakesBackups reports whether any store can reach a repository of backups.
func MakesBackups(v *fsm.View) bool {
	return slices.ContainsFunc(stores(v), func(h model.Host) bool { return !h.NoBackups })
}

// safestClass returns the class that keeps several copies; none if no class does. A store that is down still
// counts: a refusal is better than one copy where people expect more.
func safestClass(v *fsm.View) string {
	for h := range v.SharedStores() {
		if h.DiskCopies() > 1 && !h.IsCordoned() && h.Status != model.HostForgotten {
			return h.Class()
		}
	}
	return ""
}

// checkClass refuses a class that no store has.
func checkClass(v *fsm.View, field, class string) error {
	if class == "" {
		return nil
	}
	var classes []string
	for _, h := range stores(v) {
		classes = append(classes, h.Class())
	}
	if slices.Sort(classes); slices.Contains(classes, class) {
		return nil
	}
	return invalid("", []api.FieldError{{Field: field, Value: class, Want: "a class of storage: " + cmp.Or(strings.Join(slices.Compact(classes), ", "), "there is none")}})
}

// withStorage checks the classes of a specification, and gives its homes the safest one if it names none.
func withStorage(v *fsm.View, spec api.Spec) (api.Spec, error) {
	if err := cmp.Or(checkClass(v, "storage", spec.Storage), checkClass(v, "homeStorage", spec.HomeStorage)); err != nil {
		return spec, err
	}
	if spec.Storage == "" && spec.HomeStorage == "" {
		spec.HomeStorage = safestClass(v)
	}
	return spec, nil
}

// storeFilter says where a disk may go. Empty fields allow any.
type storeFilter struct {
	host, class, not string
	repository       bool // the store has to reach that of the backups
	exists           bool // the disk is there already, so only the calendar counts
	// largestBytes is the size of the largest volume, if the booking is not just that of one whole volume.
	largestBytes int64
	// copySpace is what the disk must leave free. copiedBytes is its size if it will get backups itself.
	copySpace   copySpace
	copiedBytes int64
}

// cannotHold returns why a store can make no volume of a size however much is free, or "".
func cannotHold(h *model.Host, sizeBytes int64) string {
	most := api.Quantity(h.LargestVolume())
	switch {
	case sizeBytes <= int64(most):
		return ""
	case h.VolumeBytesMax == 0:
		return "it makes no volume above " + most.String() + " until it and all other hosts are upgraded"
	}
	return fmt.Sprintf("its file system holds no file above %dGiB; larger volumes need LVM, Ceph or files on XFS", most/api.GiB)
}

// checkGrowth refuses a new size of a volume that its store cannot give it.
func checkGrowth(v *fsm.View, d *model.DataVolume, sizeBytes int64) error {
	h, ok := v.Host(d.Location().Server())
	why := cannotHold(&h, sizeBytes)
	if !ok || sizeBytes <= d.SizeBytes || why == "" {
		return checkCopySpace(v, d, sizeBytes)
	}
	return &Refusal{Code: api.CodeNoFit, Detail: v.DataName(d) + " cannot grow to " + api.Quantity(sizeBytes).Short() + " on its store " + h.Name,
		Causes: wording.Plain(why), Remedies: advice{wording.Do("ask for less, or ask an operator to move it to another store")}}
}

// refuses returns why a store cannot take the disk whatever room the calendar has, or "".
func (w storeFilter) refuses(h model.Host) string {
	switch {
	case unusable(h) != "" || w.exists:
		return unusable(h)
	case w.repository && h.NoBackups:
		return "its vcnd.yaml has no section backup"
	}
	return storeFull(h)
}

// roomiest returns the store that has most room during the whole time of a booking.
func roomiest(v *fsm.View, inv *placement.Inventory, b calendar.Booking, w storeFilter) (string, error) {
	best, most, snapshots := "", int64(0), siteSnapshotBytes(v)
	var tried []string
	var reasons []string
	for h := range eachStore(v) {
		if w.host != "" && h.ID != w.host || w.class != "" && h.Class() != w.class || h.ID == w.not {
			continue
		}
		if why := cmp.Or(w.refuses(*h), cannotHold(h, cmp.Or(w.largestBytes, b.Amounts[calendar.Storage]))); why != "" {
			reasons = append(reasons, h.Name+" cannot be used: "+why)
			continue
		}
		tried = append(tried, h.ID)
		free, _ := inv.Free(h.ID, b.From, b.Until)
		if !w.exists { // the site's snapshots book nothing, so their disk space counts as free
			free[calendar.Storage] = h.Room.Bound(free[calendar.Storage]-snapshots[h.ID]) + snapshots[h.ID]
		}
		space := w.copySpace.on(h.ID, w.copiedBytes)
		if best == "" { // only a refusal needs reasons
			reasons = append(reasons, fmt.Sprintf("%s has %s free in all that time, of %s%s", h.Name,
				api.Quantity(max(free[calendar.Storage], 0)).Short(), api.Quantity(h.Capacity()[calendar.Storage]).Short(), copySpaceText(space)))
		}
		if free[calendar.Storage] -= space; calendar.Fits(b.Amounts, free) && free[calendar.Storage] > most {
			best, most = h.ID, free[calendar.Storage]
		}
	}
	if best != "" {
		return best, nil
	}
	if len(reasons) > blockersMax {
		reasons = append(reasons[:blockersMax], fmt.Sprintf("and %d more", len(reasons)-blockersMax))
	}
	if len(reasons) == 0 && w.host+w.class+w.not == "" {
		reasons = []string{"there is no host of class storage"}
	} else if len(reasons) == 0 {
		reasons = []string{"there is no other store of class " + w.class}
	}
	return "", &Refusal{Code: api.CodeNoFit, Detail: "no storage host has room for a data volume of " + api.Quantity(b.Amounts[calendar.Storage]).Short(),
		Causes:   append(wording.Plain(reasons...), deletedCauses(v, b.From, tried)...),
		Remedies: advice{api.Step("ask for a smaller one, or for one that expires sooner%s: storage may be promised to others later", api.Hint("--for"))}}
}

// beside returns the store for the copy of a data volume: its own if that has the class and room, else another one.
func beside(v *fsm.View, inv *placement.Inventory, b calendar.Booking, from *model.DataVolume, w storeFilter) (string, error) {
	own, _ := v.Host(from.Location().Server())
	if w.class = cmp.Or(w.class, own.Class()); w.class == own.Class() {
		onOwn := w
		onOwn.host = own.ID
		if host, err := roomiest(v, inv, b, onOwn); err == nil {
			return host, nil
		}
	}
	return roomiest(v, inv, b, w)
}

// placeVolume returns the store for a new data volume. If its class has none, the refusal names a class that has.
// where has the copy space that the volume must leave.
func placeVolume(v *fsm.View, inv *placement.Inventory, b calendar.Booking, q api.VolumeRequest, from *model.DataVolume, where storeFilter) (host string, err error) {
	restores := q.Backup != ""
	where.repository = restores
	inClass := where
	if from.ID != "" {
		inClass.class = q.Storage
		host, err = beside(v, inv, b, from, inClass)
	} else {
		inClass.class = cmp.Or(q.Storage, safestClass(v))
		host, err = roomiest(v, inv, b, inClass)
	}
	if no, refused := errors.AsType[*Refusal](err); refused {
		if other, err := roomiest(v, inv, b, where); err == nil {
			h, _ := v.Host(other)
			no.Remedies = advice{{Kind: api.RemedyAskOther, Text: "another class of storage has room: ask with --storage " + h.Class(), Action: "the class of storage " + h.Class() + " has room"}}
		} else if restores || from.ID != "" { // it cannot be smaller
			no.Remedies = advice{wording.See("storage list", "shows what is free"), api.Step("one that expires sooner%s may fit", api.Hint("--for"))}
		} else if where.copiedBytes = 0; fitsSomeStore(v, inv, b, where) {
			no.Remedies = advice{wording.Do("ask for a smaller one"),
				api.Step("or do without backups: create it small, turn its backups off%s, and resize it", api.Hint("vcnctl volume backup %s --every never", q.Name))}
		}
	}
	return host, err
}

func fitsSomeStore(v *fsm.View, inv *placement.Inventory, b calendar.Booking, where storeFilter) bool {
	_, err := roomiest(v, inv, b, where)
	return err == nil
}

// VolumeByName returns a data volume of a project, or the homes of one of its clusters.
func VolumeByName(v *fsm.View, project, name string) (model.DataVolume, bool) {
	cluster, homes := api.HomesOf(name)
	if !homes {
		return v.DataVolumeByName(project, name)
	}
	r, ok := v.ReservationByName(project, cluster)
	if !ok {
		return model.DataVolume{}, false
	}
	return v.HomesOf(&r)
}

// transferring refuses a second transfer of a disk. One of the site's gives way.
func transferring(v *fsm.View, d *model.DataVolume) error {
	if x, ok := v.TransferOf(d); ok && x.Active() && !x.Spare {
		name := v.DataName(d)
		return &Refusal{Code: api.CodeConflict, Detail: "a " + x.Purpose() + " of " + name + " is under way", Remedies: advice{wording.Run("try again when that is done", "volume show "+name)}}
	}
	return nil
}

// underWay refuses a disk that cannot be read now.
func underWay(v *fsm.View, d *model.DataVolume) error {
	name := v.DataName(d)
	if err := transferring(v, d); err != nil {
		return err
	}
	if why := v.DataLost(*d); why != "" {
		return &Refusal{Code: api.CodeConflict, Detail: "the data volume " + name + " is lost: " + why, Remedies: advice{wording.Run("restore it from a backup", "volume backups "+name)}}
	}
	if !d.Made {
		return &Refusal{Code: api.CodeConflict, Detail: "the data volume " + name + " is not ready yet", Remedies: advice{wording.Do("try again in a moment")}}
	}
	return nil
}

// landsAs returns a transfer's booking, which is pending until the state has the transfer.
func landsAs(id string, b calendar.Booking) *pending {
	return &pending{bookings: []calendar.Booking{b}, landed: func(v *fsm.View) bool {
		_, ok := v.Transfer(id)
		return ok
	}}
}

// NewBackup asks for a backup of a data volume.
type NewBackup struct {
	Volume    string // id
	Scheduled bool
	By        string
}

func (a *NewBackup) propose(r *round) (*Proposal, error) {
	id, err := newDataID()
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.state.View()
	d, ok := v.DataVolume(a.Volume)
	if !ok || d.GoneIndex != 0 || d.Deleted != nil && !a.Scheduled {
		return nil, &Refusal{Code: api.CodeNotFound, Detail: "the data volume is deleted"}
	}
	if err := underWay(v, &d); err != nil {
		return nil, err
	}
	b := calendar.Booking{From: r.now, Until: r.now.Add(model.BackupHeld), Amounts: model.DiskNeeds(d.SizeBytes)}
	if b.Host, err = beside(v, r.inv.sync(v), b, &d, storeFilter{repository: true}); err != nil {
		if b.Host, err = roomiest(v, r.inv.sync(v), b, storeFilter{repository: true}); err != nil {
			return nil, noRoomFor("the copy of "+v.DataName(&d)+" that a backup reads", err)
		}
	}
	return r.keep(nil, landsAs(id, b)).with(fsm.VolumeBackup{ID: id, Volume: d.ID, Host: b.Host, Scheduled: a.Scheduled, By: a.By}), nil
}

// noRoomFor rewords a refusal of roomiest.
func noRoomFor(what string, err error) error {
	if p, ok := errors.AsType[*Refusal](err); ok {
		p.Detail, p.Remedies = "no store has room for "+what, advice{wording.See("storage list", "shows what is free")}
	}
	return err
}
