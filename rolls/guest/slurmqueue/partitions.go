package slurmqueue

import (
	"fmt"
	"os/user"
	"slices"
	"strings"
	"time"

	"vcn/rolls/guest/slurm"
)

type partition struct {
	name, qos          string
	starts             bool // Slurm starts its jobs
	exclusive          bool
	maxMinutes         int // for this and the other maxima, 0 means none
	minNodes, maxNodes int
	maxCPUsPerNode     int
	fields             record
}

func parsePartition(r record) partition {
	return partition{name: r["PartitionName"], qos: r["QoS"], starts: r["State"] == "UP" || r["State"] == "DRAIN",
		exclusive: r["OverSubscribe"] == "EXCLUSIVE", maxMinutes: slurm.ParseMinutes(r["MaxTime"]), minNodes: number(r["MinNodes"]),
		maxNodes: number(r["MaxNodes"]), maxCPUsPerNode: number(r["MaxCPUsPerNode"]), fields: r}
}

// allows checks the partition's lists Allow<kind> and Deny<kind>. A job passes if one of its names does.
func (p partition) allows(kind string, names []string) bool {
	listed := func(key string) bool {
		return slices.ContainsFunc(list(p.fields[key]), func(name string) bool { return slices.Contains(names, name) })
	}
	if allowed := p.fields["Allow"+kind]; allowed != "" && allowed != "ALL" {
		return listed("Allow" + kind)
	}
	return !listed("Deny" + kind)
}

// allowsUser checks AllowGroups. A user whose groups are unknown passes.
func (p partition) allowsUser(uid string) bool {
	if p.allows("Groups", nil) || uid == "0" {
		return true
	}
	account, err := user.LookupId(uid)
	if err != nil {
		return true
	}
	ids, _ := account.GroupIds()
	var names []string
	for _, id := range ids {
		if group, err := user.LookupGroupId(id); err == nil {
			names = append(names, group.Name)
		}
	}
	return p.allows("Groups", names)
}

// accessObstacle returns why a partition starts no job of a request's user and QOS, or "".
func (s *Snapshot) accessObstacle(r *request, p partition) string {
	switch accounts := s.limits.accountsOf(r.association); {
	case !p.starts:
		return fmt.Sprintf("the partition %s is %s", p.name, strings.ToLower(p.fields["State"]))
	case r.qos != "" && !p.allows("Qos", []string{r.qos}):
		return fmt.Sprintf("the partition %s does not allow the QOS %s", p.name, r.qos)
	case len(accounts) > 0 && !p.allows("Accounts", accounts), !p.allowsUser(r.uid):
		return fmt.Sprintf("its user may not use the partition %s", p.name)
	}
	return ""
}

// sizeObstacle returns which limit of a partition a request breaks, or "".
func (s *Snapshot) sizeObstacle(r *request, p partition) string {
	switch exceedsTime := !r.noLimit && p.maxMinutes > 0 && r.minMinutes > p.maxMinutes; {
	case exceedsTime && s.followsSlot(p):
		return "it asks for more time than the cluster has left"
	case exceedsTime:
		return fmt.Sprintf("it asks for more time than the %d minutes that the partition %s allows", p.maxMinutes, p.name)
	case p.maxNodes > 0 && r.minNodes > p.maxNodes:
		return fmt.Sprintf("it asks for more workers than the %d that the partition %s allows", p.maxNodes, p.name)
	case max(r.minNodes, r.maxNodes) < p.minNodes:
		return fmt.Sprintf("it asks for fewer workers than the %d that the partition %s requires", p.minNodes, p.name)
	}
	return ""
}

// waivedFor returns the partition without the maxima that a request exceeds.
func (p partition) waivedFor(r *request) partition {
	if r.minMinutes > p.maxMinutes {
		p.maxMinutes = 0
	}
	if r.minNodes > p.maxNodes {
		p.maxNodes = 0
	}
	return p
}

// followsSlot reports whether the MaxTime of a partition is the rest of the slot, which slurm-slot sets each minute.
func (s *Snapshot) followsSlot(p partition) bool {
	return !s.slotEnd.IsZero() && s.now.Add(time.Duration(p.maxMinutes+5)*time.Minute).After(s.slotEnd)
}
