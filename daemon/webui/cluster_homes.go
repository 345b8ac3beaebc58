package webui

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"vcn/api"
)

// HomesChange reports whether the page has the form that changes the homes.
func (b clusterBody) HomesChange() bool {
	return b.Live && (b.HomeDisk > 0 || b.Spec.HomeVolume() != "")
}

// HomesKeepable reports whether that form offers to keep the homes.
func (b clusterBody) HomesKeepable() bool { return b.HomeDisk > 0 && b.Spec.KeptHomes() == "" }

// HomeFields returns what that form is filled with.
func (b clusterBody) HomeFields() url.Values { return homeFields(b.Reservation) }

func homeFields(c api.Reservation) url.Values {
	return url.Values{"home": {strings.TrimPrefix(c.HomeDisk.String(), "0")}, "homeQuota": {strings.TrimPrefix(c.Spec.HomeQuota.String(), "0")}}
}

// changeHomes gives the homes the size and the quota that were typed, and keeps them if they got a name.
func changeHomes(ctx context.Context, v *visit, c api.Reservation, f url.Values) error {
	if err := keepUntouched(f, homeFields(c)); err != nil {
		return err
	}
	var errs []api.FieldError
	changed := func(field string, was api.Quantity) *api.Quantity {
		text := strings.TrimSpace(f.Get(field))
		q, err := api.ParseSize(text)
		if err != nil {
			errs = append(errs, api.FieldError{Field: field, Value: text, Want: "a size, such as 20 GB"})
		}
		if !f.Has(field) || q == was {
			return nil
		}
		return &q
	}
	ch := api.Change{Home: changed("home", c.HomeDisk), HomeQuota: changed("homeQuota", c.Spec.HomeQuota)}
	if name := strings.TrimSpace(f.Get("keepHomes")); name != "" {
		endField(&ch, "keepHomes").KeepHomes = name
	}
	switch {
	case len(errs) > 0:
		return api.Invalid("", errs)
	case ch.Home == nil && ch.HomeQuota == nil && ch.AtEnd == nil:
		return &api.Problem{Status: http.StatusUnprocessableEntity, Detail: "The homes are like this already."}
	case ch.AtEnd != nil && f.Get(datesField) == datesFollowing:
		return api.Invalid("A new volume can keep the homes of one date only.", nil)
	}
	return changeDates(ctx, v, c, f, ch)
}

// deletedHomes returns the homes of a cluster that is over, if the visitor can take them back. The page does without them if
// the list cannot be had.
func deletedHomes(ctx context.Context, v *visit, c api.Reservation) *api.Volume {
	if len(c.Periods) == 0 || c.Periods[len(c.Periods)-1].End == nil {
		return nil
	}
	end := *c.Periods[len(c.Periods)-1].End
	all, _ := v.DeletedVolumes(ctx, c.Project)
	for _, d := range all { // clusters of one name follow each other, so the time tells their homes apart
		if d.Name == api.HomesName(c.Name) && !d.Created.Before(c.Created) && !d.Created.After(end) {
			if !d.May.Change {
				return nil
			}
			return &d
		}
	}
	return nil
}
