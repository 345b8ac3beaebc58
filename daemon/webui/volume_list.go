package webui

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// volumeRow is a data volume in the list.
type volumeRow struct {
	api.Volume
	Cost api.Money // of 30 days, at today's price; nil if it is free of charge
}

// Next returns the use that is under way or comes next, or nil.
func (d volumeRow) Next() *api.VolumeUse {
	if len(d.Uses) == 0 {
		return nil
	}
	return &d.Uses[0]
}

// OwnerText returns the owner for a cell of the table.
func (d volumeRow) OwnerText() string { return wording.Capital(ownedVolume(d.Volume).Owner()) }

func (d volumeRow) kind() string {
	switch {
	case d.SnapshotOf != nil:
		return "snapshots"
	case d.Person != "":
		return "homes"
	}
	return "data"
}

// chargedBytes returns its size, or 0 if nothing is charged for it.
func (d volumeRow) chargedBytes() int64 {
	if d.Cost == nil {
		return 0
	}
	return d.SizeBytes
}

// volumeRows gives volumes their costs. The snapshots of the site's default schedule book no capacity, and cost nothing.
func volumeRows(all []api.Volume, price api.PriceList) (rows []volumeRow) {
	const month = 30 * daily
	bySiteSchedule := map[string]bool{}
	for _, d := range all {
		bySiteSchedule[d.ID] = d.Snapshots != nil && d.Snapshots.Site
	}
	for _, d := range all {
		row := volumeRow{Volume: d}
		spare := d.SnapshotOf != nil && d.SnapshotOf.Scheduled && bySiteSchedule[d.SnapshotOf.ID]
		if !spare && price.Rate(api.BudgetStorage) != "0" {
			row.Cost = api.Money{price.Currency: api.FormatAmount(price.Amount(api.BudgetStorage, d.SizeBytes/int64(api.MiB)*int64(month.Seconds())))}
		}
		rows = append(rows, row)
	}
	return rows
}

// volumeList is the table of the volumes, and which of its columns it has.
type volumeList struct {
	*listTable[volumeRow]
	WithProject, WithCost bool
}

func loadVolumeList(r *http.Request, v *visit, all []api.Volume, projects []api.Project) (volumeList, error) {
	prices, err := v.Prices(r.Context())
	if err != nil {
		return volumeList{}, err
	}
	var price api.PriceList
	for _, l := range prices.Items {
		if !l.From.After(v.Now) {
			price = l
		}
	}
	l := volumeList{volumeTable(v, projects), v.SeesSite(), price.Rate(api.BudgetStorage) != "0"}
	l.Columns = slices.DeleteFunc(l.Columns, func(c tableColumn[volumeRow]) bool {
		return c.Key == "project" && !l.WithProject || c.Key == "cost" && !l.WithCost
	})
	return l, l.fill(r, volumeRows(all, price))
}

func volumeTable(v *visit, projects []api.Project) *listTable[volumeRow] {
	isMine := func(d volumeRow, _ string) bool {
		me := cmp.Or(v.person().ID, v.Token.ID)
		return d.Owner == me || slices.ContainsFunc(d.CoOwners, func(c api.CoOwner) bool { return c.ID == me })
	}
	never := v.Now.Add(2 * api.VolumeLifeMax) // after every expiry
	return &listTable[volumeRow]{Path: "/volumes", Noun: "volume", SearchHint: "Name, owner or project", defaultSort: "name",
		searched: func(d volumeRow) []string { return []string{d.Name, d.OwnerText(), d.Project} },
		Columns: []tableColumn[volumeRow]{
			textColumn("name", "Volume", func(d volumeRow) string { return d.Name }),
			textColumn("state", "State", func(d volumeRow) string { return d.State }),
			textColumn("owner", "Owner", volumeRow.OwnerText),
			textColumn("project", "Project", func(d volumeRow) string { return d.Project }),
			numberColumn("size", "Size", func(d volumeRow) int64 { return d.SizeBytes }),
			numberColumn("cost", "Cost a month", volumeRow.chargedBytes),
			timeColumn("expires", "Expires", func(d volumeRow) time.Time { return *cmp.Or(d.Expires, &never) }),
			timeColumn("backup", "Last backup", func(d volumeRow) time.Time { return *cmp.Or(d.Saved, &time.Time{}) }),
		},
		Filters: []tableFilter[volumeRow]{
			{Name: "whose", Label: "Whose", Choices: []choice{{"", "Anybody's"}, {"mine", "Mine"}}, passes: isMine},
			{Name: "kind", Label: "Kind", Choices: []choice{{"", "Any"}, {"homes", "Homes"}, {"data", "Data"}, {"snapshots", "Snapshots"}},
				passes: func(d volumeRow, kind string) bool { return d.kind() == kind }},
			projectFilter(projects, func(d volumeRow) []string { return []string{d.Project} }),
		}}
}
