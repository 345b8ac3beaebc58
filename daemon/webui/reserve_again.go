package webui

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// againField has the id of a cluster that is reserved again. The form shows what it has fields for, and all
// else of the specification comes from that cluster.
const againField = "again"

// blueprintField does the same for an entry of the catalogue.
const blueprintField = "blueprint"

// again returns the address of the form that reserves the same cluster, to start at once.
func again(r api.Reservation) string { return "/reserve?" + url.Values{againField: {r.ID}}.Encode() }

// specAgain returns the specification of a cluster as its owner would write it.
func specAgain(r api.Reservation) api.Spec {
	s := r.Spec
	if s.KeptHomes() != "" { // they are there now
		s.Volumes, s.Home, s.AtEnd = s.Mounts(), 0, new(*s.AtEnd)
		s.AtEnd.KeepHomes = ""
	}
	if s.Scratch = s.ScratchSpace(); s.Scratch != nil {
		s.Workers = slices.DeleteFunc(slices.Clone(s.Workers), func(g api.WorkerGroup) bool { return g.Name == api.ScratchGroup })
	}
	if s.AllMembers { // those of today get their accounts
		s.Users = slices.DeleteFunc(slices.Clone(s.Users), func(u api.User) bool { return u.Member != "" && !u.Admin })
	}
	return s
}

// formOfSpec fills each field that can show a part of a specification.
func formOfSpec(s api.Spec) reserveForm {
	f := reserveForm{url.Values{}}
	for _, field := range formFields {
		if field.values != nil {
			f.Values[field.name] = field.values(s)
		}
	}
	return f
}

// formAgain returns the form that reserves a cluster again.
func formAgain(r api.Reservation) reserveForm {
	s := specAgain(r)
	f := formOfSpec(s)
	if s.Slot.For == "" {
		end, err := api.ParseTime(s.Slot.End)
		if err != nil {
			end = r.End
		}
		f.Set("for", api.FormatDuration(max(end.Sub(r.Start).Round(time.Minute), api.SlotLengthMin)))
	}
	if f.Set("name", s.Name); r.Series != "" {
		f.Set("name", wording.WithoutDate(s.Name))
	}
	f.Set(againField, r.ID)
	f.Set("samepeople", "yes")
	return f
}

// again adds what the cluster that is reserved again has beyond the fields of the form.
func (r *formReader) again(ctx context.Context, v *visit, w *wanted) {
	if !r.Any(againField) {
		return
	}
	c, _, err := v.Reservation(ctx, r.text(againField), 0, 0)
	if err != nil {
		r.bad(againField, "", fmt.Errorf("another try: the earlier cluster cannot be read (%s)", problemOf(err).Detail))
		return
	}
	was := specAgain(c)
	w.addBeyondForm(was)
	if r.Any("samepeople") {
		w.Users = slices.Clone(was.Users)
	}
}

// addBlueprint adds what the form's entry of the catalogue has beyond its fields.
func (r *formReader) addBlueprint(ctx context.Context, v *visit, w *wanted) {
	if !r.Any(blueprintField) {
		return
	}
	entry, err := shortFormNamed(ctx, v, r.text(blueprintField))
	if err != nil {
		r.bad(blueprintField, "", fmt.Errorf("another try: the catalogue cannot be read (%s)", problemOf(err).Detail))
		return
	}
	w.addBeyondForm(entry.spec)
}

func (w *wanted) addBeyondForm(was api.Spec) {
	first := &w.Workers[0]
	first.Name, first.Appliance, first.Boot = was.Workers[0].Name, was.Workers[0].Appliance, was.Workers[0].Boot
	w.Workers, w.Notify = append(w.Workers, was.Workers[1:]...), was.Notify
	if was.AtEnd != nil {
		if orNew(&w.AtEnd).Warn = was.AtEnd.Warn; w.AtEnd.Action == api.EndPark {
			w.AtEnd.ParkFor = was.AtEnd.ParkFor
		}
	}
}
