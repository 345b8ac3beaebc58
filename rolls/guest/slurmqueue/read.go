package slurmqueue

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/slurm"
)

// Snapshot is the state of Slurm at one time.
type Snapshot struct {
	now     time.Time
	waiting []job // in the order in which Slurm tries to start them
	running []job
	cluster
	limits limits

	slotEnd      time.Time
	extraFor     int             // in minutes: how far ahead autoscaled workers are booked; 0 without that policy
	openMinutes  int             // the limit with which a job without one waits
	memoryOfSize map[int]int     // the MiB that jobs get, by the whole MiB of a worker
	autoscaled   map[string]bool // of the workers that exist
}

// Read asks the controller. It starts two programs, and more only for limits of QOS and for Slurm 22.05.
func Read(ctx context.Context, n node.Node) (*Snapshot, error) {
	s := &Snapshot{now: time.Now()}
	s.readRollFiles(n)
	if err := s.readJobs(ctx); err != nil {
		return nil, err
	}
	subjects := []string{"nodes"}
	if len(s.waiting) > 0 {
		subjects = append(subjects, "partitions", "reservations", "licenses", "config")
	}
	out, err := show(ctx, subjects...)
	if err != nil {
		return nil, err
	}
	s.cluster = parseCluster(out)
	if !s.enforces("associations") {
		return s, nil
	}
	return s, s.readLimits(ctx)
}

// show returns a line for each record of some subjects. One scontrol takes all commands, because programs start slowly.
func show(ctx context.Context, subjects ...string) (string, error) {
	return slurm.Run(ctx, "show "+strings.Join(subjects, "\nshow ")+"\n", "scontrol", "--all", "--future", "--oneliner")
}

func (s *Snapshot) readRollFiles(n node.Node) {
	s.slotEnd = slurm.ParseTime(strings.TrimSpace(n.Text("/etc/slurm/slot-end")))
	_, _ = fmt.Sscan(n.Text("/etc/slurm/extra-for"), &s.extraFor, &s.openMinutes) // the file is empty without the policy
	s.autoscaled, s.memoryOfSize = map[string]bool{}, map[int]int{}
	for line := range strings.Lines(n.Text("/etc/slurm/worker-ends")) {
		_, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		s.autoscaled[name] = true
	}
	for line := range strings.Lines(n.Text("/etc/slurm/worker-memory")) {
		var forJobs, whole int
		if _, err := fmt.Sscan(line, &forJobs, &whole); err == nil && forJobs > 0 {
			s.memoryOfSize[whole] = forJobs
		}
	}
}

func (s *Snapshot) readJobs(ctx context.Context) error {
	out, warnings, err := slurm.RunWithWarnings(ctx, "", "squeue", "--noheader", "--all", "--noconvert", "--sort=-p,i", "--Format="+jobFormat())
	if err != nil {
		return err
	}
	if s.waiting, s.running, err = parseJobs(out); err != nil {
		return err
	}
	if len(s.waiting) == 0 || !strings.Contains(warnings, columnNames[colExcluded]) {
		return nil
	}
	// Slurm 22.05 has excluded nodes only in its short format.
	out, err = slurm.Run(ctx, "", "squeue", "--noheader", "--all", "--states=PENDING", "--format=%i %x")
	addExcluded(s.waiting, out)
	return err
}

func (s *Snapshot) readLimits(ctx context.Context) error {
	out, err := show(ctx, "assoc_mgr flags=assoc,qos")
	if err != nil {
		return err
	}
	s.limits = parseLimits(out)
	partitionHasQOS := slices.ContainsFunc(s.partitions, func(p partition) bool { return p.qos != "" })
	if !s.enforces("limits") || !partitionHasQOS {
		return nil
	}
	// The controller does not show the flags of a QOS. While the database is down, the default order of limits applies.
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	out, _ = slurm.Run(ctx, "", "sacctmgr", "--noheader", "--parsable2", "show", "qos", "format=name,flags")
	s.limits.addFlags(out)
	return nil
}
