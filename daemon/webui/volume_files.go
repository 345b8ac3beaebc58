package webui

import (
	"context"
	"net/http"
	"net/url"
	"slices"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/copies"
)

// latestSnapshots returns the latest snapshots of a volume, the newest first, and how many more there are.
func latestSnapshots(ctx context.Context, v *visit, of api.Volume) (latest []api.Volume, more int, err error) {
	all, err := v.Volumes(ctx, of.Project)
	all = slices.DeleteFunc(all, func(d api.Volume) bool { return !copies.IsSnapshot(d, of) })
	slices.SortFunc(all, func(a, b api.Volume) int { return b.Created.Compare(a.Created) })
	shown := min(len(all), versionsShownMax)
	return all[:shown], len(all) - shown, err
}

// volumeSpace is how full a volume is.
type volumeSpace struct{ api.FileSystem }

// Words returns the use as Files words it.
func (s volumeSpace) Words() string { return shareOf(s.UsedBytes, s.SizeBytes()) }

// SizeBytes returns the room for files.
func (s volumeSpace) SizeBytes() int64 { return s.UsedBytes + s.FreeBytes }

// spaceOf returns how full a volume is. Only a frontend that has mounted it knows that; without one it returns nil.
func spaceOf(ctx context.Context, v *visit, d api.Volume) *volumeSpace {
	if d.Reservation == "" {
		return nil
	}
	i := slices.IndexFunc(d.Uses, func(u api.VolumeUse) bool { return u.Name == d.Reservation })
	if i < 0 {
		return nil
	}
	c, _, err := v.Reservation(ctx, d.Uses[i].ID, 0, 0)
	i = slices.IndexFunc(c.Data, func(data api.ClusterData) bool { return data.Name == d.Name })
	if err != nil || i < 0 || !usable(c) {
		return nil
	}
	usage, _ := v.Usage(ctx, c.ID, client.UsageQuery{}) // the page does without it
	for _, f := range usage.FileSystems {
		if f.Node == api.FrontendName && f.Path == c.Data[i].Mount {
			return &volumeSpace{f}
		}
	}
	return nil
}

// Booking returns the address of the form that books a cluster with the volume.
func (b volumeBody) Booking() string {
	mount := b.Name + ":/data"
	if b.IsReadOnly() {
		mount += ":ro"
	}
	return "/reserve/full?" + url.Values{"project": {b.Project}, "volumes": {mount}}.Encode()
}

// OpensEarlier reports whether the visitor may open one of the snapshots that the page lists.
func (b volumeBody) OpensEarlier() bool {
	return slices.ContainsFunc(b.Earlier, func(d api.Volume) bool { return d.May.Open })
}

// loadVolumePage is loadVolume with what only the volume's own page shows.
func loadVolumePage(r *http.Request, v *visit) (volumeBody, error) {
	b, err := loadVolume(r, v)
	if err != nil {
		return b, err
	}
	b.Space = spaceOf(r.Context(), v, b.Volume)
	if b.May.Delete {
		b.Undeletable = refusalOf(r.Context(), func(ctx context.Context) error {
			_, err := v.DeleteVolume(ctx, b.ID, "")
			return err
		})
	}
	if b.May.Mount && !b.May.Change {
		b.Uncopyable = lackedRight(r.Context(), func(ctx context.Context) error {
			_, err := v.CreateVolume(ctx, api.VolumeRequest{Name: api.SnapshotName(b.Name, v.Now), Project: b.Project, From: b.Name}, "")
			return err
		})
	}
	if b.Ownership, err = ownerOfVolume(r.Context(), v, b); err != nil {
		return b, err
	}
	if b.SnapshotOf == nil {
		b.Earlier, b.MoreEarlier, err = latestSnapshots(r.Context(), v, b.Volume)
	}
	return b, err
}
