package httpapi_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"vcn/api"
)

func init() {
	calls["GET /v1/prices"] = []call{{by: owners, path: "/v1/prices", status: 200}}
	calls["POST /v1/prices"] = []call{{by: operators, path: "/v1/prices", body: `{"currency":"EUR","rates":{"cores":"1"}}`, status: 200}}
	calls["DELETE /v1/prices/{from}"] = []call{{by: operators, path: "/v1/prices/2001-01-01", status: 422}}
}

func TestEachHourKeepsItsPriceInReportsAndFiles(t *testing.T) {
	w, _, until := usedWorld(t, "Anna")
	head := func(format string) string {
		line, _, _ := strings.Cut(string(w.op("GET", api.PathLedgerExport+"?format="+format, nil).body), "\n")
		return line
	}
	plain := head("csv")
	if focus := head("focus"); !strings.HasSuffix(plain, ",charged_disk_gib_hours") || !strings.Contains(focus, "ResourceType,x_OwnerId,x_OwnerName,") {
		t.Errorf("without prices the columns have changed:\n%s\n%s", plain, focus)
	}
	for _, body := range []string{`{"currency":"eur","rates":{"cores":"0,10"}}`, `{"from":"2040-04-01T04:00Z","rates":{"cores":"0.2"}}`,
		`{"from":"2040-04-01T05:00Z","currency":"CHF","rates":{"cores":"1","clusters":"2"}}`} {
		decode[api.Prices](t, w.op("POST", api.PathPrices, body), 200)
	}
	if head("csv") != plain+",cost_EUR,cost_CHF" || !strings.HasSuffix(head("focus"), "ConsumedUnit,x_BookedQuantity,x_RefundedQuantity,x_OwnerId,x_OwnerName,"+
		"ListUnitPrice,ContractedUnitPrice,PricingCategory,SkuId,SkuMeter,SkuPriceId,SkuPriceDetails") {
		t.Errorf("with prices the columns are\n%s\n%s", head("csv"), head("focus"))
	}
	const query = "?from=2040-03&until=2040-04&project=studio"
	for _, now := range []string{"2040-04-01T06:00:00Z", "2040-10-01T00:00:00Z"} { // by days, and as a month's sum
		until(now)
		if got := w.export(query, "cost_EUR", "cost_CHF"); !slices.Equal(got, []string{"0.9|5"}) {
			t.Errorf("on %s the costs are %q", now, got)
		}
		got := w.export(query+"&format=focus", "ChargeDescription", "ChargePeriodStart", "ChargePeriodEnd", "BilledCost", "BillingCurrency")
		for _, want := range []string{"Cores|2040-04-01T00:00:00Z|2040-04-01T03:00:00Z|0|EUR", "Cores|2040-04-01T03:00:00Z|2040-04-01T04:00:00Z|0.3|EUR",
			"Clusters|2040-04-01T05:00:00Z|2040-05-01T00:00:00Z|2|CHF"} {
			if !slices.Contains(got, want) {
				t.Errorf("on %s FOCUS lacks %s: %q", now, want, got)
			}
		}
	}
}

func TestInFOCUSPriceTimesQuantityGivesTheCost(t *testing.T) {
	w, _, until := usedWorld(t, "Anna")
	decode[api.Prices](t, w.op("POST", api.PathPrices, `{"currency":"EUR","rates":{"cores":"120","memory":"0.003","clusters":"7"}}`), 200)
	until("2040-04-01T03:07:01Z")
	priced := map[string]float64{}
	for _, line := range w.export("?from=2040-03&until=2040-04&project=studio&format=focus", "ListUnitPrice", "PricingQuantity", "ListCost", "SkuPriceId") {
		var price, quantity, cost float64
		var id string
		if _, err := fmt.Sscanf(line, "%f|%f|%f|%s", &price, &quantity, &cost, &id); err != nil || math.Abs(price*quantity-cost) > 1e-6 {
			t.Errorf("price, quantity, cost and id are %s: %v", line, err)
		}
		if cost > 0 {
			priced[id] = price
		}
	}
	if got := fmt.Sprint(priced); got != "map[clusters:7 cores:120 memory:0.003]" {
		t.Errorf("the prices are %s", got)
	}
}
