package cli

import (
	"context"
	"fmt"
	"strings"

	"vcn/api"
	"vcn/api/client"
)

// homesText says how large the homes are, and what holds for them.
func homesText(r api.Reservation) string {
	var parts []string
	if r.HomeDisk > 0 {
		parts = append(parts, r.HomeDisk.Short())
	}
	if q := r.Spec.HomeQuota; q > 0 {
		parts = append(parts, "at most "+q.Short()+" for each account")
	}
	if name := r.Spec.KeptHomes(); name != "" {
		parts = append(parts, "kept as the data volume "+name)
	}
	if s := r.Spec.HomeSnapshots.Over(nil); s != nil {
		parts = append(parts, fmt.Sprintf("a snapshot every %s (%d stay)", s.Every, s.Keep))
	}
	if s := r.Spec.HomeBackups.Over(nil); s != nil {
		parts = append(parts, fmt.Sprintf("a backup every %s (%d stay)", s.Every, s.Keep))
	}
	return strings.Join(parts, ", ")
}

// keepHomes makes the homes of a reservation a data volume, and returns the reservation's id.
func (a *app) keepHomes(ctx context.Context, ref, name string) (string, error) {
	r, err := a.reservation(ctx, ref)
	if err != nil || r.Spec.KeptHomes() == name {
		return r.ID, err
	}
	var end api.AtEnd
	if r.Spec.AtEnd != nil {
		end = *r.Spec.AtEnd
	}
	end.KeepHomes = name
	_, err = asking(ctx, a, "the change", func(c *client.Client) (api.Reservation, error) {
		return c.Change(ctx, r.ID, api.Change{AtEnd: &end}, "")
	})
	if err == nil && (r.Held || r.ParkedUntil != nil) {
		a.note("The homes of %s are the data volume %s now. A new cluster gets them with --volume %s:/home.", r.Name, name, name)
	}
	return r.ID, err
}
