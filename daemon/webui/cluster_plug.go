package webui

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/api/copies"
)

// Grows reports whether the cluster's workers and data volumes can change.
func (b clusterBody) Grows() bool { return b.Extends || b.State == api.StateParked }

// FirstGroup returns the group whose shape the form for a new one begins with.
func (b clusterBody) FirstGroup() (g api.WorkerGroup) {
	if len(b.Spec.Workers) > 0 {
		g = b.Spec.Workers[0]
	}
	return g
}

// otherVolumes returns the data volumes of a cluster's project that the cluster does not name, and that the visitor may mount.
func otherVolumes(c api.Reservation, list []api.Volume) []api.Volume {
	return slices.DeleteFunc(mountable(list), func(d api.Volume) bool {
		return d.Lost || d.State == api.VolumeDeleting || isUsedBy(d, c)
	})
}

func isUsedBy(d api.Volume, c api.Reservation) bool {
	return slices.ContainsFunc(d.Uses, func(u api.VolumeUse) bool { return u.ID == c.ID })
}

// addGroup gives a cluster the group of workers that was typed.
func addGroup(ctx context.Context, v *visit, c api.Reservation, f url.Values) error {
	var errs []api.FieldError
	typed := func(field string) string { return strings.TrimSpace(f.Get(field)) }
	number := func(field string) int {
		n, err := strconv.Atoi(typed(field))
		if err != nil || n < 1 {
			errs = append(errs, api.FieldError{Field: field, Value: typed(field), Want: "a number from 1 on"})
		}
		return n
	}
	size := func(field string) api.Quantity {
		q, err := api.ParseSize(typed(field))
		if err != nil || q == 0 {
			errs = append(errs, api.FieldError{Field: field, Value: typed(field), Want: "a size, such as 8GiB"})
		}
		return q
	}
	devices, err := api.ParseDevices(typed("devices"))
	if wrong, ok := errors.AsType[api.FieldError](err); ok {
		errs = append(errs, wrong.At("devices"))
	}
	g := api.WorkerGroup{Name: typed("name"), Count: number("count"), Appliance: typed("appliance"), Disks: typed("disks"),
		Devices: devices, Needs: api.ParseLabels(typed("needs")), Dedicated: typed("dedicated") != "",
		NodeShape: api.NodeShape{CPUs: number("cpus"), Memory: size("memory"), Disk: size("disk")}}
	ch := api.Change{AddGroups: []api.WorkerGroup{g}}
	if len(errs) == 0 {
		errs = withoutList(ch.Validate())
	}
	if len(errs) > 0 {
		return api.Invalid("", errs)
	}
	return changeDates(ctx, v, c, f, ch)
}

// changeVolumes gives a cluster a data volume, or takes one from it.
func changeVolumes(ctx context.Context, v *visit, c api.Reservation, f url.Values) error {
	ch := api.Change{RemoveVolumes: f["remove"]}
	if !f.Has("remove") {
		m := api.VolumeMount{Name: f.Get("add"), Mount: strings.TrimSpace(f.Get("mount")), ReadOnly: f.Get("mode") == "ro"}
		if f.Get("mode") == "" {
			d, _, err := copies.Find(ctx, v.Client, m.Name, c.Project)
			if err != nil {
				return err
			}
			m.ReadOnly = d.IsReadOnly()
		}
		ch.AddVolumes = []api.VolumeMount{m}
	}
	if errs := withoutList(ch.Validate()); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	return changeDates(ctx, v, c, f, ch)
}

// withoutList names fields as a form does that has one entry of a list.
func withoutList(errs []api.FieldError) []api.FieldError {
	for i, e := range errs {
		errs[i].Field = e.Field[strings.LastIndexByte(e.Field, '.')+1:]
	}
	return errs
}
