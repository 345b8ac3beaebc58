package present

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/plaintext"
)

func hoursCell(hours float64) string { return strconv.FormatFloat(hours, 'f', 4, 64) }

// LedgerCSV yields the lines of a report, the head first. Each column has the same place whatever the report is summed
// by, so that a sheet's formulas stay right. Those of devices and of costs come last. A report by person adds the part.
func LedgerCSV(r api.LedgerReport) iter.Seq[[]string] {
	head := []string{"from", "until", "project", "owner", "owner_name", "kind", "id", "name"}
	for _, sum := range []string{"booked", "ran", "refunded", "charged"} {
		head = append(head, sum+"_node_hours", sum+"_core_hours", sum+"_memory_gib_hours", sum+"_disk_gib_hours")
	}
	pools := r.Pools()
	for _, pool := range pools {
		unit := "_device_" + pool + "_hours" // a pool may be named core or node
		head = append(head, "booked"+unit, "ran"+unit, "refunded"+unit, "charged"+unit)
	}
	for _, currency := range r.Currencies {
		head = append(head, "cost_"+currency)
	}
	divided := slices.Contains(r.By, api.LedgerByPerson)
	if divided {
		head = append(head, "part")
	}
	return func(yield func([]string) bool) {
		if !yield(head) {
			return
		}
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
			for _, currency := range r.Currencies {
				line = append(line, cmp.Or(row.Cost[currency], "0"))
			}
			if divided {
				line = append(line, string(row.Part))
			}
			if !yield(line) {
				return
			}
		}
	}
}

// daysOfRow returns the first and the last day that a row covers.
func daysOfRow(r api.LedgerReport, row api.LedgerRow) (first, last time.Time) {
	from, until := r.From, r.Until
	if month, err := time.Parse("2006-01", row.Month); err == nil {
		from, until = max(from, month.Format(time.DateOnly)), min(until, month.AddDate(0, 1, -1).Format(time.DateOnly))
	}
	if monday, err := time.Parse(time.DateOnly, row.Week); err == nil {
		from, until = max(from, row.Week), min(until, monday.AddDate(0, 0, 6).Format(time.DateOnly))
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

// focusPriceColumns follow all others on a site with prices, so that no released column changes its place.
var focusPriceColumns = []string{"ListUnitPrice", "ContractedUnitPrice", "PricingCategory", "SkuId", "SkuMeter", "SkuPriceId", "SkuPriceDetails"}

// focusPrice returns the cells of focusPriceColumns. A resource has one price at a time, so both have one id.
func focusPrice(s focusService, l api.PriceList) []string {
	rate := l.Rate(s.resource)
	return []string{rate, rate, "Standard", s.resource, s.unit, s.resource, ""}
}

// pricedHoursCell has enough places that the unit price times the cell gives the six places of the cost.
func pricedHoursCell(hours float64) string { return strconv.FormatFloat(hours, 'f', 10, 64) }

// focusService is a resource as FOCUS names it.
type focusService struct {
	resource, category, name, description, unit string
	hour                                        float64 // in the unit of seconds
	seconds                                     func(api.LedgerSum) int64
}

// focusServices returns the resources of which a row has lines.
func focusServices(row api.LedgerRow, l api.PriceList) []focusService {
	const compute, clusters = "Compute", "Virtual clusters"
	all := []focusService{
		{api.BudgetCores, compute, clusters, "Cores", "Core-Hours", 3600, func(s api.LedgerSum) int64 { return s.CPUSeconds }},
		{api.BudgetMemory, compute, clusters, "Memory", "GiB-Hours", 3600 << 10, func(s api.LedgerSum) int64 { return s.MemoryMiBSeconds }},
		{api.BudgetStorage, "Storage", "Disks and data volumes", "Disks", "GiB-Hours", 3600 << 10, func(s api.LedgerSum) int64 { return s.DiskMiBSeconds }},
	}
	if l.Rate(api.BudgetClusters) != "0" {
		all = append(all, focusService{api.BudgetClusters, compute, clusters, "Clusters", "Cluster-Hours", 3600, func(s api.LedgerSum) int64 { return s.ClusterSeconds }})
	}
	all = slices.DeleteFunc(all, func(s focusService) bool { return s.seconds(row.Booked) == 0 && s.seconds(row.Ran) == 0 })
	for _, pool := range slices.Sorted(maps.Keys(row.Booked.DeviceSeconds)) {
		all = append(all, focusService{api.DeviceResource(pool), compute, clusters, "Devices of " + pool, "Device-Hours", 3600,
			func(s api.LedgerSum) int64 { return s.DeviceSeconds[pool] }})
	}
	return all
}

// LedgerFOCUS yields the head, and a line for each resource of each row. No row may span a change of prices. On a site
// without prices costs are 0 in XXX, which is the code of ISO 4217 for no currency, and the columns keep their released order.
func LedgerFOCUS(r api.LedgerReport, site string, prices fsm.Prices) iter.Seq[[]string] {
	site = plaintext.Cell(cmp.Or(site, "vcn"))
	return func(yield func([]string) bool) {
		if !yield(focusLine(prices, focusColumns, focusPriceColumns)) {
			return
		}
		for _, row := range r.Rows {
			for _, line := range focusLines(r, row, site, prices) {
				if !yield(line) {
					return
				}
			}
		}
	}
}

// focusLines returns a line for each resource of a row.
func focusLines(r api.LedgerReport, row api.LedgerRow, site string, prices fsm.Prices) (lines [][]string) {
	first, last := daysOfRow(r, row)
	month, project := first.AddDate(0, 0, 1-first.Day()), plaintext.Cell(row.Project)
	l, end := prices.At(row.PricesFrom), last.AddDate(0, 0, 1)
	if l.From.After(first) {
		first = l.From
	}
	if next := prices.After(row.PricesFrom); len(next) > 0 {
		l.Currency, end = cmp.Or(l.Currency, next[0].Currency), model.Earliest(end, next[0].From)
	}
	whose := []string{project, project, month.Format(time.RFC3339), month.AddDate(0, 1, 0).Format(time.RFC3339),
		first.Format(time.RFC3339), end.Format(time.RFC3339),
		plaintext.Cell(row.ID), plaintext.Cell(row.Name), row.Kind, plaintext.Cell(row.Owner), plaintext.Cell(row.OwnerName), site, site, site,
		"Usage", "", "Usage-Based", cmp.Or(l.Currency, "XXX")}
	for _, s := range focusServices(row, l) {
		cell := func(sum api.LedgerSum) string { return hoursCell(float64(s.seconds(sum)) / s.hour) }
		cost, charged := "0", cell(row.Charged)
		if l.Rate(s.resource) != "0" {
			cost = api.FormatAmount(l.Amount(s.resource, s.seconds(row.Charged)))
			charged = pricedHoursCell(float64(s.seconds(row.Charged)) / s.hour)
		}
		cells := slices.Concat(whose, []string{cost, cost, cost, cost, s.category, s.name, s.description,
			charged, s.unit, cell(row.Ran), s.unit, cell(row.Booked), cell(row.Refunded)})
		lines = append(lines, focusLine(prices, cells, focusPrice(s, l)))
	}
	return lines
}

// focusLine joins the cells of focusColumns and focusPriceColumns. A site without prices has only the former.
func focusLine(prices fsm.Prices, cells, priceCells []string) []string {
	if len(prices) == 0 {
		return cells
	}
	owner := slices.Index(focusColumns, "x_OwnerId") // FOCUS advises custom columns last
	return slices.Concat(cells[:owner], cells[owner+2:], cells[owner:owner+2], priceCells)
}
