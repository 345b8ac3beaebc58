package api

import "testing"

func TestQuotaIsValidated(t *testing.T) {
	march := QuotaPeriod{Name: "march", From: "2027-03-01", Until: "2027-04-01", Cores: new(256)}
	with := func(edit func(*QuotaPeriod)) Quota {
		p := QuotaPeriod{Name: "april", From: "2027-04-01T02:00:00+02:00", Until: "2027-05-01", Clusters: new(0)}
		edit(&p)
		return Quota{Cores: new(0), Longest: "30d", Ahead: "180d", Periods: []QuotaPeriod{march, p}}
	}
	for _, c := range []struct {
		field string
		quota Quota
	}{
		{"", with(func(*QuotaPeriod) {})},
		{"quota.cores", Quota{Cores: new(-1)}},
		{"quota.clusters", Quota{Clusters: new(-1)}},
		{"quota.memory", Quota{Memory: new(Quantity(-1))}},
		{"quota.longest", Quota{Longest: "a month"}},
		{"quota.ahead", Quota{Ahead: "0s"}},
		{"quota.periods", Quota{Periods: make([]QuotaPeriod, QuotaPeriodsMax+1)}},
		{"quota.periods[1].name", with(func(p *QuotaPeriod) { p.Name = "march" })},
		{"quota.periods[1].from", with(func(p *QuotaPeriod) { p.From = "April" })},
		{"quota.periods[1].until", with(func(p *QuotaPeriod) { p.Until = "2027-04-01" })},
		{"quota.periods[1].until", with(func(p *QuotaPeriod) { p.Until = "9999-01-01" })},
		{"quota.periods[1]", with(func(p *QuotaPeriod) { p.From = "2027-03-31" })},
		{"quota.periods[1]", with(func(p *QuotaPeriod) { p.Clusters = nil })},
	} {
		errs := ProjectSpec{Name: "physics", Quota: &c.quota}.Validate()
		if c.field == "" && len(errs) > 0 || c.field != "" && (len(errs) != 1 || errs[0].Field != c.field) {
			t.Errorf("%v, want an error in %q", errs, c.field)
		}
	}
}
