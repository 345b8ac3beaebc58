package slurmqueue

import (
	"slices"
	"strings"
	"time"

	"vcn/rolls/guest/slurm"
)

type reservation struct {
	name       string
	start, end time.Time
	nodes      map[string]bool
	flags      []string
	someCores  bool // it has only a part of its nodes
}

func parseReservation(r record) reservation {
	return reservation{name: r["ReservationName"], nodes: nameSet(r["Nodes"]), flags: list(r["Flags"]),
		start: slurm.ParseTime(r["StartTime"]), end: slurm.ParseTime(r["EndTime"]), someCores: r["CoreIDs"] != ""}
}

// unreserved returns the workers that Slurm's reservations leave to a request. It ignores vcn's own reservations, which
// the planner knows.
func (s *Snapshot) unreserved(r *request) (workers []*worker, obstacle string, later bool) {
	if len(r.reservations) > 0 {
		return s.reservedFor(r)
	}
	workers = s.workers
	end := s.now.Add(time.Duration(r.minMinutes) * time.Minute)
	for _, v := range s.reservations {
		isOpenToAll := v.someCores || slices.Contains(v.flags, "MAGNETIC")
		if strings.HasPrefix(v.name, "vcn-") || isOpenToAll || !v.start.Before(end) || v.end.Before(s.now) {
			continue
		}
		if workers = selectWorkers(workers, func(w *worker) bool { return !v.nodes[w.name] }); len(workers) == 0 {
			return nil, "the workers are in Slurm's reservation " + v.name, true
		}
	}
	return workers, "", false
}

func (s *Snapshot) reservedFor(r *request) (workers []*worker, obstacle string, later bool) {
	for _, v := range s.reservations {
		switch {
		case !slices.Contains(r.reservations, v.name), v.end.Before(s.now):
		case slices.Contains(v.flags, "FLEX"):
			return s.workers, "", false
		case v.start.After(s.now):
			later = true
		case slices.Contains(v.flags, "ANY_NODES"):
			return s.workers, "", false
		default:
			return selectWorkers(s.workers, func(w *worker) bool { return v.nodes[w.name] }), "", false
		}
	}
	if later {
		return nil, "its reservation has not begun", true
	}
	return nil, "its reservation has ended", false
}

// runsIntoDowntime reports whether a job that started now would last into a downtime that the host has announced.
func (s *Snapshot) runsIntoDowntime(minutes int) bool {
	end := s.now.Add(time.Duration(minutes) * time.Minute)
	return slices.ContainsFunc(s.reservations, func(v reservation) bool {
		return strings.HasPrefix(v.name, "vcn-down-") && v.start.Before(end) && v.end.After(s.now)
	})
}
