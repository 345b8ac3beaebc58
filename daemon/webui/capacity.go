package webui

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// measureField chooses the measure in an address.
const measureField = "of"

// resourceKind is one of the resources that the API's overview has a field for.
type resourceKind int

const (
	kindCores resourceKind = iota
	kindMemory
	kindStorage
	kindDevices
)

// measure is one resource of one row of an overview, such as the cores of compute hosts. A chart shows one measure.
type measure struct {
	Key, Name string // in an address, and on a tab
	Things    string // follows an amount
	quota     string // the resource of a quota that limits it
	kind      resourceKind
	row       api.OverviewRow
}

// measuresOf returns what an overview by class can show. The cores of compute hosts are first, also if there are none.
func measuresOf(o api.Overview) []measure {
	row := func(class api.Class) api.OverviewRow { return rowNamed(o, string(class)) }
	others := []measure{{"memory", "Memory", "of memory", "memory", kindMemory, row(api.ClassCompute)}}
	for _, r := range o.Rows {
		if pool, ok := strings.CutPrefix(r.Name, api.DeviceResource("")); ok {
			others = append(others, measure{r.Name, pool, "devices of " + pool, r.Name, kindDevices, r})
		}
	}
	others = append(others,
		measure{"disk", "Disk space", "of disk space", "storage", kindStorage, row(api.ClassStorage)},
		measure{"gateway", "Gateway hosts", "cores of gateway hosts", "", kindCores, row(api.ClassGateway)})
	others = slices.DeleteFunc(others, func(m measure) bool { return m.total() == 0 })
	return append([]measure{{"cores", "Cores", "cores", "cores", kindCores, row(api.ClassCompute)}}, others...)
}

// measureNamed returns the measure with a key, or else the first.
func measureNamed(o api.Overview, key string) measure {
	all := measuresOf(o)
	return all[max(slices.IndexFunc(all, func(m measure) bool { return m.Key == key }), 0)]
}

// rowNamed returns a row of an overview. It is zero if there is none.
func rowNamed(o api.Overview, name string) api.OverviewRow {
	if i := slices.IndexFunc(o.Rows, func(r api.OverviewRow) bool { return r.Name == name }); i >= 0 {
		return o.Rows[i]
	}
	return api.OverviewRow{}
}

func (m measure) pick(cores int, memory, storage int64, devices float64) float64 {
	return [...]float64{kindCores: float64(cores), kindMemory: float64(memory), kindStorage: float64(storage), kindDevices: devices}[m.kind]
}

func (m measure) total() float64 {
	return m.pick(m.row.CPUs, m.row.MemoryBytes, m.row.StorageBytes, float64(m.row.Devices))
}

// free returns what is free throughout a step.
func (m measure) free(s api.OverviewStep) float64 {
	return m.pick(s.CPUs, s.MemoryBytes, s.StorageBytes, float64(s.Devices))
}

func (m measure) freeOnAverage(s api.OverviewStep) float64 {
	return m.pick(s.CPUsMean, s.MemoryBytesMean, s.StorageBytesMean, s.DevicesMean)
}

func (m measure) held(h api.OverviewHeld) float64 {
	return m.pick(h.CPUs, h.MemoryBytes, h.StorageBytes, float64(h.Devices))
}

// freeWithin returns the least and the most that is free in the steps that meet [from, until).
func (m measure) freeWithin(from, until time.Time) (least, most float64) {
	least = m.total()
	for _, s := range stepsWithin(m.row, from, until) {
		least, most = min(least, m.free(s)), max(most, m.free(s))
	}
	return least, most
}

// usedPercent returns which part is not free.
func (m measure) usedPercent(free float64) float64 {
	return 100 * (m.total() - free) / math.Max(m.total(), 1)
}

// amount writes an amount without the name of the resource.
func (m measure) amount(x float64) string {
	if m.kind == kindMemory || m.kind == kindStorage {
		return wording.Size(api.Quantity(x))
	}
	return number(x)
}

// outOfAll writes an amount beside the total, such as 640 of 2,560 cores.
func (m measure) outOfAll(x float64) string {
	return m.amount(x) + " of " + m.amount(m.total()) + " " + m.Things
}

// stepsWithin returns the steps of a row that meet [from, until).
func stepsWithin(r api.OverviewRow, from, until time.Time) []api.OverviewStep {
	first, end := 0, 0
	for i, s := range r.Steps {
		if !s.From.After(from) {
			first = i
		}
		if s.From.Before(until) {
			end = i + 1
		}
	}
	return r.Steps[first:max(first, end)]
}

// capacityBasis says which hosts an overview counts.
type capacityBasis int

const (
	bookable  capacityBasis = iota // the hosts that take new clusters, less their maintenances
	wholeSite                      // all hosts; see api.OverviewRequest.Load
)

// overviewNow returns an overview with one step, which has what is free at this moment.
func overviewNow(ctx context.Context, v *visit, basis capacityBasis) (api.Overview, error) {
	return v.Overview(ctx, api.OverviewRequest{From: v.Now, Until: v.Now.Add(time.Second), Steps: 1, Slots: 1, Load: basis == wholeSite})
}

// overviewWithPast returns an overview by class. The calendar forgets what has ended, so if the overview begins more
// than a day ago, the steps that are over count what has run.
func overviewWithPast(ctx context.Context, v *visit, q api.OverviewRequest) (api.Overview, error) {
	o, err := v.Overview(ctx, q)
	step := q.Until.Sub(q.From) / time.Duration(q.Steps)
	over := min(int(v.Now.Sub(q.From)/step), q.Steps)
	if err != nil || over < 1 || v.Now.Sub(q.From) < daily {
		return o, err
	}
	past, err := v.Overview(ctx, api.OverviewRequest{From: q.From, Until: q.From.Add(time.Duration(over) * step), Steps: over, Slots: 1, Past: true, Load: q.Load})
	if err != nil {
		return o, err
	}
	for _, row := range o.Rows {
		copy(row.Steps, rowNamed(past, row.Name).Steps)
	}
	return o, nil
}
