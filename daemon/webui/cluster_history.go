package webui

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

// loadChart is one measure over a loadSpan, in a box of 100 by 100.
type loadChart struct {
	Title     string
	Top, Half string   // the values at its upper edge, and in its middle
	Times     []string // at its left edge, in its middle, and at its right edge
	Lines     []loadLine
}

// loadLine is the workers or the frontend in a chart.
type loadLine struct {
	Name, Latest, Peak, Path string
}

// loadMeasures are the charts of a cluster.
var loadMeasures = []struct {
	title string
	of    func(api.LoadSample) float64
	text  func(float64) string
	top   float64 // at least, so that the noise of idle nodes stays small
}{
	{"Cores", api.LoadSample.CPUPercent, percentWords, 100},
	{"Memory", api.LoadSample.MemoryPercent, percentWords, 100},
	{"Disks", func(s api.LoadSample) float64 { return s.DiskBytes }, rateWords, 1 << 20},
	{"Network", func(s api.LoadSample) float64 { return s.NetworkBytes }, rateWords, 1 << 20},
}

func rateWords(bytes float64) string { return wording.Size(api.Quantity(bytes)) + "/s" }

// loadSpan is the time that a chart shows.
type loadSpan struct {
	step, length time.Duration
	layout       string // of the times on its axis
}

var (
	lastHalfHour = loadSpan{api.LoadStep, api.LoadKept, timeOfDay}
	lastDay      = loadSpan{api.LoadDayStep, api.LoadDayKept, "Mon " + timeOfDay}
)

type dayBody struct {
	ID, Name string
	Charts   []loadChart
}

func (s *Server) showDayOfLoad(w http.ResponseWriter, r *http.Request, v *visit) error {
	u, err := v.Usage(r.Context(), r.PathValue("id"), client.UsageQuery{Day: true})
	if err != nil {
		return err
	}
	return s.show(w, v, "cluster-day", "Load of "+u.Name, "clusters", dayBody{u.ID, u.Name, loadCharts(*orNew(&u.Day), lastDay, v.Now.In(v.Zone))})
}

// loadCharts returns no chart before the first sample.
func loadCharts(h api.LoadHistory, span loadSpan, now time.Time) []loadChart {
	end := now.Truncate(span.step) // the page changes only with a new sample
	if h = h.Within(end, span.length); len(h.Frontend)+len(h.Workers) == 0 {
		return nil
	}
	var out []loadChart
	for _, m := range loadMeasures {
		peak := func(samples []api.LoadSample) (most float64) {
			for _, s := range samples {
				most = max(most, m.of(s))
			}
			return most
		}
		top := max(m.top, peak(h.Workers), peak(h.Frontend))
		chart := loadChart{Title: m.title, Top: m.text(top), Half: m.text(top / 2)}
		for _, ago := range []time.Duration{span.length, span.length / 2, 0} {
			chart.Times = append(chart.Times, end.Add(-ago).Format(span.layout))
		}
		add := func(name string, samples []api.LoadSample) {
			if n := len(samples); n > 0 {
				path := loadPath(samples, span, end, func(s api.LoadSample) float64 { return m.of(s) / top })
				chart.Lines = append(chart.Lines, loadLine{name, m.text(m.of(samples[n-1])), m.text(peak(samples)), path})
			}
		}
		add("Workers", h.Workers)
		add("Frontend", h.Frontend)
		out = append(out, chart)
	}
	return out
}

// loadPath joins samples to a line, which is broken where some are missing.
func loadPath(samples []api.LoadSample, span loadSpan, end time.Time, share func(api.LoadSample) float64) string {
	x := func(t time.Time) float64 { return 100 - 100*float64(end.Sub(t))/float64(span.length) }
	var b strings.Builder
	for i, s := range samples {
		y := 100 - 100*share(s)
		if begin := s.Time.Add(-span.step); i == 0 || samples[i-1].Time.Before(begin) {
			fmt.Fprintf(&b, "M%.1f %.0f", x(begin), y)
		}
		fmt.Fprintf(&b, "L%.1f %.0f", x(s.Time), y)
	}
	return b.String()
}
