package upkeep

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"vcn/rolls/guest/node"
)

const (
	// People have these UIDs, also those whom the owner has added by hand.
	uidMin, uidMax = 1000, 59999
	// clockTick is the unit of times in /proc.
	clockTick = 10 * time.Millisecond
)

type process struct {
	uid    int
	cgroup string
	age    time.Duration
}

// accountProcesses returns the processes of people.
func accountProcesses(n node.Node) (all []process) {
	var uptimeSeconds float64
	_, _ = fmt.Sscan(n.Text("/proc/uptime"), &uptimeSeconds)
	for _, pid := range n.Names("/proc") {
		if _, err := strconv.Atoi(pid); err != nil {
			continue
		}
		var p process
		_, uids, _ := strings.Cut(n.Text("/proc/"+pid+"/status"), "\nUid:")
		_, _ = fmt.Sscan(uids, &p.uid) // a process that has ended stays root's
		if p.uid < uidMin || p.uid > uidMax {
			continue
		}
		_, p.cgroup, _ = strings.Cut(strings.TrimSpace(n.Text("/proc/"+pid+"/cgroup")), "0::")
		// The start is the 22nd field. The second one is the program's name in parentheses, which may contain anything.
		stat := n.Text("/proc/" + pid + "/stat")
		if fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:]); len(fields) > 19 {
			ticks, _ := strconv.Atoi(fields[19])
			p.age = time.Duration(uptimeSeconds)*time.Second - time.Duration(ticks)*clockTick
		}
		all = append(all, p)
	}
	return all
}
