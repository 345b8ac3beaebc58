package hostcheck

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize/english"

	"vcn/fsm/model"
	"vcn/hostops"
)

const rangesNamedMax = 12

// path is the way between two hosts, with what a probe has found.
type path struct {
	a, b *model.Host
	hostops.ProbeResult
	// err says why the host unable could not do its part.
	err    error
	unable *model.Host
}

func (p path) passed() bool { return p.err == nil && len(p.Lost)+len(p.Narrow) == 0 }

// other returns the far end as seen from a host, or nil if the host is no end.
func (p path) other(id string) *model.Host {
	switch id {
	case p.a.ID:
		return p.b
	case p.b.ID:
		return p.a
	}
	return nil
}

// ring joins each host to the next. So each has two partners, which tell its own fault from theirs, and the paths
// cross each border between switches.
func ring(hosts []model.Host) (out []path) {
	for i := range hosts {
		if i+1 < len(hosts) || i > 1 {
			out = append(out, path{a: &hosts[i], b: &hosts[(i+1)%len(hosts)]})
		}
	}
	return out
}

// detours joins each host without a good path to a further host that has one. Both its partners may have been at fault.
func detours(paths []path) (out []path) {
	var good []*model.Host
	for _, p := range only(paths, path.passed) {
		good = append(good, p.a, p.b)
	}
	for _, p := range paths {
		if slices.Contains(good, p.a) {
			continue
		}
		tried := only(paths, func(q path) bool { return q.other(p.a.ID) != nil })
		fresh := func(h *model.Host) bool {
			return !slices.ContainsFunc(tried, func(q path) bool { return q.other(h.ID) != nil })
		}
		if i := slices.IndexFunc(good, fresh); i >= 0 && len(tried) > 1 {
			out = append(out, path{a: p.a, b: good[i]})
		}
	}
	return out
}

func (c *Checker) probe(ctx context.Context, paths []path, vlans []int) []path {
	return each(paths, func(p path) path {
		p, id := path{a: p.a, b: p.b}, rand.Uint32()
		address, release, err := callEcho.hold(ctx, c, p.b.ID, id)
		defer release()
		if p.err, p.unable = err, p.b; err == nil {
			p.unable = p.a
			p.ProbeResult, p.err = callProbe.ask(ctx, c, p.a.ID, hostops.Probe{ID: id, To: address, VLANs: vlans})
		}
		return p
	})
}

// suspect is a host that several failed paths have in common, or an end of a single one.
type suspect struct {
	host   *model.Host
	others string
	common bool
}

// blame explains failed paths by few hosts. Among equals it names one that is preferred.
func blame(failed []path, preferred func(model.Host) bool) (out []suspect) {
	for len(failed) > 0 {
		others, worst := map[*model.Host][]string{}, failed[0].a
		for _, p := range failed {
			others[p.a], others[p.b] = append(others[p.a], p.b.Name), append(others[p.b], p.a.Name)
		}
		for _, p := range failed {
			for _, h := range []*model.Host{p.a, p.b} {
				if more := len(others[h]) - len(others[worst]); more > 0 || more == 0 && preferred(*h) && !preferred(*worst) {
					worst = h
				}
			}
		}
		slices.Sort(others[worst])
		out = append(out, suspect{worst, strings.Join(others[worst], " or "), len(others[worst]) > 1})
		failed = only(failed, func(p path) bool { return p.other(worst.ID) == nil })
	}
	return out
}

// fault is a problem of a host's networks.
type fault struct {
	host            *model.Host
	problem, remedy string
}

// faultsOf puts the losses of some paths into words, each cause once. It leaves out paths that could not be probed.
func faultsOf(paths []path, preferred func(model.Host) bool) (out []fault) {
	byVLAN, bySize, lost := map[int][]path{}, map[int][]path{}, map[suspect][]int{}
	for _, p := range paths {
		for _, vlan := range p.Lost {
			byVLAN[vlan] = append(byVLAN[vlan], p)
		}
		if len(p.Narrow) > 0 {
			bySize[p.Passes] = append(bySize[p.Passes], p)
		}
	}
	for vlan, failed := range byVLAN {
		for _, s := range blame(failed, preferred) {
			lost[s] = append(lost[s], vlan)
		}
	}
	for s, vlans := range lost {
		verb, remedy := "do", "look at "+s.ports()+", which must carry the VLANs of the pool tagged"
		if len(vlans) == 1 {
			verb = "does"
		}
		if s.host.Network == "vxlan" {
			remedy = "let UDP 4789 pass between them: look at their firewalls and at those on the way"
		}
		out = append(out, fault{s.host, fmt.Sprintf("%s %s not pass between %s and %s", networks(s.host, vlans), verb, s.host.Name, s.others), remedy})
	}
	for passes, failed := range bySize {
		narrow := map[int]bool{}
		for _, p := range failed {
			for _, vlan := range p.Narrow {
				narrow[vlan] = true
			}
		}
		for _, s := range blame(failed, preferred) {
			out = append(out, fault{s.host, fmt.Sprintf("the MTU between %s and %s is only %d, in %s", s.host.Name, s.others, passes, networks(s.host, slices.Collect(maps.Keys(narrow)))),
				fmt.Sprintf("set the MTU of %s to %d or more, or lower network.mtu on all hosts", s.ports(), failed[0].Needs)})
		}
	}
	slices.SortFunc(out, func(a, b fault) int { return cmp.Compare(a.problem, b.problem) })
	return out
}

func (s suspect) ports() string {
	if s.common {
		return "the switch port of " + s.host.Name
	}
	return "their switch ports"
}

// networks names some private networks, such as "VLANs 100-136, 138".
func networks(h *model.Host, vlans []int) string {
	vlans = slices.Sorted(slices.Values(vlans))
	var ranges []string
	for i := 0; i < len(vlans); i++ {
		if len(ranges) == rangesNamedMax {
			ranges = append(ranges, fmt.Sprintf("and %d more", len(vlans)-i))
			break
		}
		first, text := i, strconv.Itoa(vlans[i])
		for i+1 < len(vlans) && vlans[i+1] == vlans[i]+1 {
			i++
		}
		if i > first {
			text += "-" + strconv.Itoa(vlans[i])
		}
		ranges = append(ranges, text)
	}
	name := english.PluralWord(len(vlans), strings.ToUpper(h.Network), "")
	return name + " " + strings.Join(ranges, ", ")
}
