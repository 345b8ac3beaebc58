package simcmd

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/simulate"
)

// reportRows returns the rows of the answer: a label, and a value of each report.
func reportRows(a *app.App, reports []simulate.Report) [][]string {
	var out [][]string
	add := func(label string, value func(*simulate.Report) string) {
		row := []string{label}
		for i := range reports {
			row = append(row, value(&reports[i]))
		}
		out = append(out, row)
	}
	type report = simulate.Report
	count := func(n int) string { return fmt.Sprint(n) }
	add("hosts", func(r *report) string {
		return fmt.Sprintf("%d: %d cores, %s, %s", r.Hosts, r.CPUs, r.Memory.Short(), r.Storage.Short())
	})
	add("policy", func(r *report) string { return string(r.Policy) })
	add("from", func(r *report) string { return a.ClockTime(r.From) })
	add("until", func(r *report) string { return a.ClockTime(r.Until) })
	add("requests", func(r *report) string { return count(r.Requests) })
	add("accepted", func(r *report) string { return percentText(r.Acceptance) })
	add("  at once", func(r *report) string { return count(r.AtOnce) })
	add("  after waiting", func(r *report) string { return count(r.Waited) })
	add("refused", func(r *report) string { return count(r.Refused) })
	for _, class := range refusalClasses(reports) {
		add("  "+classText[class], func(r *report) string {
			for _, why := range r.Reasons {
				if why.Class == class {
					return count(why.Count)
				}
			}
			return "0"
		})
	}
	if reports[0].OnceRefused > 0 {
		add("refused in reality", func(r *report) string { return count(r.OnceRefused) })
		add("  served here", func(r *report) string {
			return fmt.Sprintf("%d, with %.1f core hours", r.NowServed, r.NowServedCoreHours)
		})
	}
	add("cut by the slot's end", func(r *report) string { return count(r.Cut) })
	add("broken promises", func(r *report) string { return count(r.Broken) })
	if slices.ContainsFunc(reports, func(r report) bool { return r.Narrowed > 0 }) {
		add("ran on fewer workers", func(r *report) string { return count(r.Narrowed) })
	}
	add("wait, median", func(r *report) string { return secondsText(r.WaitSeconds.P50) })
	shared := slices.ContainsFunc(reports, func(r report) bool { return r.CoreHours != nil })
	if shared {
		add("wait, mean", func(r *report) string { return secondsText(r.WaitSeconds.Mean) })
	}
	add("wait, 95%", func(r *report) string { return secondsText(r.WaitSeconds.P95) })
	add("wait, longest", func(r *report) string { return secondsText(r.WaitSeconds.Max) })
	add("bounded slowdown, mean", func(r *report) string { return fmt.Sprintf("%.2f", r.Slowdown.Mean) })
	add("bounded slowdown, 95%", func(r *report) string { return fmt.Sprintf("%.2f", r.Slowdown.P95) })
	add("longest queue", func(r *report) string { return count(r.Queue.Max) })
	add("cores, mean and peak", func(r *report) string { return useText(r.CoresUse) })
	add("memory, mean and peak", func(r *report) string { return useText(r.MemoryUse) })
	add("storage, mean and peak", func(r *report) string { return useText(r.StorageUse) })
	add("node-hours asked", func(r *report) string { return fmt.Sprintf("%.1f", r.NodeHours.Asked) })
	add("node-hours used", func(r *report) string { return fmt.Sprintf("%.1f", r.NodeHours.Used) })
	add("node-hours held", func(r *report) string { return fmt.Sprintf("%.1f", r.NodeHours.Held) })
	if shared {
		for i, label := range []string{"core hours booked", "core hours used", "  until the last job came", "core hours booked and idle"} {
			add(label, func(r *report) string {
				if h := r.CoreHours; h != nil {
					return fmt.Sprintf("%.1f", []float64{h.Booked, h.Used, h.UsedInTrace, h.Idle}[i])
				}
				return "-"
			})
		}
	}
	return out
}

// classText says why requests were refused, by the class of the refusal.
var classText = map[string]string{
	simulate.ClassGateway: "no room for frontends", simulate.ClassCompute: "no room for workers", simulate.ClassStorage: "no room for disks",
	simulate.ClassIdentifiers: "no identifiers left", simulate.ClassQueue: "behind who was passed too often",
	simulate.ClassWaited: "waited in vain", simulate.ClassFull: "waitlist full", simulate.ClassInvalid: "no cluster can be like this",
	simulate.ClassSlot: "not run within the slot", simulate.ClassExtraFor: "time limit beyond extraFor", simulate.ClassNoWorkers: "never got enough workers",
}

// refusalClasses returns the classes of refusals that any report has, in a fixed order.
func refusalClasses(reports []simulate.Report) (out []string) {
	for _, class := range []string{simulate.ClassGateway, simulate.ClassCompute, simulate.ClassStorage, simulate.ClassIdentifiers,
		simulate.ClassQueue, simulate.ClassWaited, simulate.ClassFull, simulate.ClassInvalid, simulate.ClassSlot,
		simulate.ClassExtraFor, simulate.ClassNoWorkers} {
		for i := range reports {
			if slices.ContainsFunc(reports[i].Reasons, func(r simulate.Reason) bool { return r.Class == class }) {
				out = append(out, class)
				break
			}
		}
	}
	return out
}

func percentText(share float64) string { return fmt.Sprintf("%.1f%%", share*100) }

func useText(u simulate.Use) string { return percentText(u.Mean) + ", " + percentText(u.Peak) }

func secondsText(s float64) string {
	return api.FormatDuration(time.Duration(s) * time.Second)
}

// groupRows returns a row for each group: its name, and a text of its figures in each report.
func groupRows(reports []simulate.Report, text func(simulate.Group) string) (out [][]string) {
	for i := range reports {
		for n, g := range reports[i].Groups { // the reports that have groups have them in the same order
			if n == len(out) {
				out = append(out, append([]string{g.Name}, slices.Repeat([]string{"-"}, len(reports))...))
			}
			out[n][i+1] = text(g)
		}
	}
	return out
}

func groupWaitText(g simulate.Group) string {
	if g.Refused == g.Jobs {
		return "no job ran"
	}
	text := secondsText(g.WaitSeconds.P50) + ", " + secondsText(g.WaitSeconds.Mean) + ", " + secondsText(g.WaitSeconds.P95)
	if g.Refused > 0 {
		text += fmt.Sprintf(" (%d refused)", g.Refused)
	}
	return text
}

func groupUseText(g simulate.Group) string {
	if g.Workers > 0 {
		return fmt.Sprintf("%.1f on %s", g.Used, wording.Count(g.Workers, "worker"))
	}
	return fmt.Sprintf("%.1f", g.Used)
}

// dayRows returns a row for each day: its date, and what each report used of its cores.
func dayRows(reports []simulate.Report) [][]string {
	var out [][]string
	at := map[string]int{}
	for i := range reports {
		for _, d := range reports[i].Days {
			n, ok := at[d.Date]
			if !ok {
				n = len(out)
				at[d.Date] = n
				out = append(out, append([]string{d.Date}, make([]string, len(reports))...))
			}
			out[n][i+1] = useText(d.Cores)
		}
	}
	return out
}
