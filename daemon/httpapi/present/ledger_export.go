package present

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/internal/plaintext"
)

func hoursCell(hours float64) string { return strconv.FormatFloat(hours, 'f', 4, 64) }

// LedgerCSV has the same columns whatever the report is summed by, so that a sheet's formulas stay right.
// Those of devices come last.
func LedgerCSV(r api.LedgerReport) [][]string {
	head := []string{"from", "until", "project", "owner", "owner_name", "kind", "id", "name"}
	for _, sum := range []string{"booked", "ran", "refunded", "charged"} {
		head = append(head, sum+"_node_hours", sum+"_core_hours", sum+"_memory_gib_hours", sum+"_disk_gib_hours")
	}
	pools := r.Pools()
	for _, pool := range pools {
		unit := "_device_" + pool + "_hours" // a pool may be named core or node
		head = append(head, "booked"+unit, "ran"+unit, "refunded"+unit, "charged"+unit)
	}
	lines := [][]string{head}
	for _, row := range r.Rows {
		first, last := daysOfRow(r, row)
		line := []string{first.Format(time.DateOnly), last.Format(time.DateOnly), plaintext.Cell(row.Project), plaintext.Cell(row.Owner), plaintext.Cell(row.OwnerName),
			row.Kind, plaintext.Cell(row.ID), plaintext.Cell(row.Name)}
		for _, sum := range []api.LedgerSum{row.Booked, row.Ran, row.Refunded, row.Charged} {
			nodes, cores, memory, disks := sum.Hours()
			line = append(line, hoursCell(nodes), hoursCell(cores), hoursCell(memory), hoursCell(disks))
		}
		for _, pool := range pools {
			for _, sum := range []api.LedgerSum{row.Booked, row.Ran, row.Refunded, row.Charged} {
				line = append(line, hoursCell(sum.DeviceHours(pool)))
			}
		}
		lines = append(lines, line)
	}
	return lines
}

// daysOfRow returns the first and the last day that a row covers.
func daysOfRow(r api.LedgerReport, row api.LedgerRow) (first, last time.Time) {
	from, until := r.From, r.Until
	if month, err := time.Parse("2006-01", row.Month); err == nil {
		from, until = max(from, month.Format(time.DateOnly)), min(until, month.AddDate(0, 1, -1).Format(time.DateOnly))
	}
	first, _ = time.Parse(time.DateOnly, cmp.Or(row.Day, from))
	last, _ = time.Parse(time.DateOnly, cmp.Or(row.Day, until))
	return first, last
}

var focusColumns = []string{
	"BillingAccountId", "BillingAccountName", "BillingPeriodStart", "BillingPeriodEnd", "ChargePeriodStart", "ChargePeriodEnd",
	"ResourceId", "ResourceName", "ResourceType", "x_OwnerId", "x_OwnerName", "ProviderName", "PublisherName", "InvoiceIssuerName",
	"ChargeCategory", "ChargeClass", "ChargeFrequency", "BillingCurrency", "BilledCost", "ContractedCost", "EffectiveCost", "ListCost",
	"ServiceCategory", "ServiceName", "ChargeDescription", "PricingQuantity", "PricingUnit", "ConsumedQuantity", "ConsumedUnit",
	"x_BookedQuantity", "x_RefundedQuantity",
}

// focusServices are cores, memory and disks.
var focusServices = [3]struct{ category, name, description, unit string }{
	{"Compute", "Virtual clusters", "Cores", "Core-Hours"},
	{"Compute", "Virtual clusters", "Memory", "GiB-Hours"},
	{"Storage", "Disks and data volumes", "Disks", "GiB-Hours"},
}

// LedgerFOCUS has a line for each resource of each row. vcn knows no prices, so costs are 0 in XXX, which
// is the code of ISO 4217 for no currency.
func LedgerFOCUS(r api.LedgerReport, site string) [][]string {
	hours := func(s api.LedgerSum) [3]float64 {
		_, cores, memory, disks := s.Hours()
		return [3]float64{cores, memory, disks}
	}
	lines := [][]string{focusColumns}
	site = plaintext.Cell(cmp.Or(site, "vcn"))
	for _, row := range r.Rows {
		first, last := daysOfRow(r, row)
		month, project := first.AddDate(0, 0, 1-first.Day()), plaintext.Cell(row.Project)
		whose := []string{project, project, month.Format(time.RFC3339), month.AddDate(0, 1, 0).Format(time.RFC3339),
			first.Format(time.RFC3339), last.AddDate(0, 0, 1).Format(time.RFC3339),
			plaintext.Cell(row.ID), plaintext.Cell(row.Name), row.Kind, plaintext.Cell(row.Owner), plaintext.Cell(row.OwnerName), site, site, site,
			"Usage", "", "Usage-Based", "XXX", "0", "0", "0", "0"}
		booked, ran, refunded, charged := hours(row.Booked), hours(row.Ran), hours(row.Refunded), hours(row.Charged)
		for i, s := range focusServices {
			if booked[i] > 0 || ran[i] > 0 {
				lines = append(lines, slices.Concat(whose, []string{s.category, s.name, s.description,
					hoursCell(charged[i]), s.unit, hoursCell(ran[i]), s.unit, hoursCell(booked[i]), hoursCell(refunded[i])}))
			}
		}
		for _, pool := range slices.Sorted(maps.Keys(row.Booked.DeviceSeconds)) {
			const unit = "Device-Hours"
			cell := func(s api.LedgerSum) string { return hoursCell(s.DeviceHours(pool)) }
			lines = append(lines, slices.Concat(whose, []string{"Compute", "Virtual clusters", "Devices of " + pool,
				cell(row.Charged), unit, cell(row.Ran), unit, cell(row.Booked), cell(row.Refunded)}))
		}
	}
	return lines
}
