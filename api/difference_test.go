package api

import (
	"strings"
	"testing"
	"time"
)

// booked is a reservation of a specification, from 09:00 to 17:00 UTC.
func booked(s Spec) Reservation {
	start := time.Date(2030, 12, 1, 9, 0, 0, 0, time.UTC)
	return Reservation{Name: s.Name, Start: start, End: start.Add(8 * time.Hour), Spec: s}
}

func TestChangeToIsTheDifference(t *testing.T) {
	base := good(t)
	base.Slot = Slot{Start: "2030-12-01T09:00Z", For: "8h"}
	for name, c := range map[string]struct {
		edit        func(*Spec)
		want, fault string
	}{
		"nothing":                    {func(*Spec) {}, `{}`, ""},
		"as soon as possible is met": {func(s *Spec) { s.Slot.Start = "asap" }, `{}`, ""},
		"a window is met":            {func(s *Spec) { s.Slot.Start, s.Slot.Latest = "2030-12-01T08:00Z", "2030-12-01T09:00Z" }, `{}`, ""},
		"the same times in another form": {func(s *Spec) {
			s.Slot = Slot{Start: "2030-12-01T10:00+01:00", End: "2030-12-01T18:00+01:00"}
		}, `{}`, ""},
		"the same times in another zone": {func(s *Spec) {
			s.Slot = Slot{Start: "2030-12-01T10:00", End: "2030-12-01T18:00", Zone: "Europe/Berlin"}
		}, `{"zone":"Europe/Berlin"}`, ""},
		"no rolls":                        {func(s *Spec) { s.Rolls = nil }, `{"rolls":[]}`, ""},
		"defaults that are written":       {func(s *Spec) { s.AtEnd = &AtEnd{Action: EndRelease, Grace: "0s"} }, `{}`, ""},
		"another start":                   {func(s *Spec) { s.Slot.Start = "2030-12-01T10:00Z" }, `{"start":"2030-12-01T10:00:00Z"}`, ""},
		"another length":                  {func(s *Spec) { s.Slot.For = "9h" }, `{"for":"9h"}`, ""},
		"another end":                     {func(s *Spec) { s.Slot = Slot{Start: "asap", End: "2030-12-01T18:00Z"} }, `{"end":"2030-12-01T18:00:00Z"}`, ""},
		"a later start with the same end": {func(s *Spec) { s.Slot = Slot{Start: "2030-12-01T10:00Z", End: "2030-12-01T17:00Z"} }, `{"start":"2030-12-01T10:00:00Z","end":"2030-12-01T17:00:00Z"}`, ""},
		"more workers":                    {func(s *Spec) { s.Workers[0].Count = 120 }, `{"workers":{"compute":120}}`, ""},
		"larger workers":                  {func(s *Spec) { s.Workers[0].CPUs = 8 }, `{"shapes":{"compute":{"cpus":8}}}`, ""},
		"without a group":                 {func(s *Spec) { s.Workers = s.Workers[:1] }, `{"workers":{"bigmem":0}}`, ""},
		"a larger frontend":               {func(s *Spec) { s.Frontend.Memory = 8 * GiB }, `{"frontend":{"memory":"8GiB"}}`, ""},
		"other packages":                  {func(s *Spec) { s.Packages = []string{"gfortran"} }, `{"packages":["gfortran"]}`, ""},
		"other rolls":                     {func(s *Spec) { s.Rolls = []string{"slurm"} }, `{"rolls":["slurm"]}`, ""},
		"parked at its end":               {func(s *Spec) { s.AtEnd = &AtEnd{Action: EndPark} }, `{"atEnd":{"action":"park","grace":"0s","parkFor":"30d","warn":["1d","1h","10m"]}}`, ""},
		"somebody who is told":            {func(s *Spec) { s.Notify = &Notify{Mail: "a@b.example"} }, `{"notify":{"mail":"a@b.example"}}`, ""},
		"another user": {func(s *Spec) { s.Users = []User{{Name: "bob", Keys: s.Users[0].Keys, Admin: true}} },
			`{"users":[{"name":"bob","keys":["` + testKey + `"],"admin":true}],"removeUsers":["alice"]}`, ""},
		"another home":      {func(s *Spec) { s.Home = 300 * GiB }, `{"home":"300GiB"}`, ""},
		"a new group":       {func(s *Spec) { s.Workers[1].Name = "gpu" }, `{"workers":{"bigmem":0},"addGroups":[{"name":"gpu","count":2,"cpus":8,"memory":"64GiB","disk":"40GiB","appliance":"compute"}]}`, ""},
		"another appliance": {func(s *Spec) { s.Workers[0].Appliance = "compute" }, `{}`, "workers[0].appliance"},
	} {
		t.Run(name, func(t *testing.T) {
			r, spec := booked(base), good(t)
			spec.Slot = base.Slot
			c.edit(&spec)
			spec = spec.Defaults()
			if errs := spec.Validate(); errs != nil {
				t.Fatal(errs)
			}
			ch, errs := r.ChangeTo(spec)
			if got := jsonOf(t, ch); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
			if (c.fault == "") != (errs == nil) || errs != nil && !strings.HasPrefix(errs[0].Field, c.fault) {
				t.Errorf("got %v, want an error about %q", errs, c.fault)
			}
			if c.fault != "" {
				return
			}
			after, errs := ch.Apply(r.Spec)
			if errs != nil {
				t.Fatal(errs)
			}
			r.Spec = after
			r.Start, r.End, _, _ = ch.ResolveSlot(r.Start.Add(-time.Hour), r.Start, r.End, time.UTC)
			if again, _ := r.ChangeTo(spec); jsonOf(t, again) != "{}" {
				t.Errorf("once changed, there is more to change: %s", jsonOf(t, again))
			}
		})
	}
}
