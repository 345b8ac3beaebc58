package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"vcn/api"
	"vcn/internal/vitals"
)

// namedMax is how many other hosts a finding about a path names.
const namedMax = 3

// paths finds the hosts that lose packets of full size. One wrong switch port narrows the paths between
// its host and all others. So the host with the most narrow paths gets a finding for all of them, and then
// the same is done with the paths that are left.
//
// Findings of the kind mtu:
//   - "packets between it and": Small packets pass between this host and the named hosts, but packets of full size are
//     lost. A switch port on the way usually has too small an MTU.
func (e *exam) paths() {
	narrow := map[string]map[string]vitals.Path{} // by both ends
	for _, h := range e.hosts {
		for _, p := range e.vitals(h.ID).Narrow {
			if m, ok := e.Members[p.To]; !ok || m.Away {
				continue
			}
			for _, ends := range [][2]string{{h.ID, p.To}, {p.To, h.ID}} {
				if narrow[ends[0]] == nil {
					narrow[ends[0]] = map[string]vitals.Path{}
				}
				narrow[ends[0]][ends[1]] = p
			}
		}
	}
	for len(narrow) > 0 {
		worst := slices.MaxFunc(slices.Sorted(maps.Keys(narrow)), func(a, b string) int { return len(narrow[a]) - len(narrow[b]) })
		others := slices.Sorted(maps.Keys(narrow[worst]))
		p := narrow[worst][others[0]]
		var names []string
		for _, id := range others {
			names = append(names, e.name(id))
			if delete(narrow[id], worst); len(narrow[id]) == 0 {
				delete(narrow, id)
			}
		}
		delete(narrow, worst)
		slices.Sort(names)
		if more := len(names) - namedMax; more > 0 {
			names = append(names[:namedMax], fmt.Sprintf("%d more", more))
		}
		e.alarm(api.Finding{Kind: api.FindingMTU, Host: e.name(worst), Remedy: remedyMTU(p),
			Problem: fmt.Sprintf("packets between it and %s are lost: %s", strings.Join(names, ", "), sizes(p))})
	}
}

func sizes(p vitals.Path) string {
	return fmt.Sprintf("the hosts have MTU %d, and the network passes only %d bytes", p.MTU, p.Passes)
}

func remedyMTU(p vitals.Path) string {
	return fmt.Sprintf("set the MTU of every switch port on the way to %d or more", p.MTU)
}
