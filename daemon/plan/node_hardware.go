package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// withSiteLimits gives the nodes of a specification the operator's rates where they have none.
func withSiteLimits(v *fsm.View, spec api.Spec) api.Spec {
	m, _ := v.Meta()
	spec.Frontend.Limits = spec.Frontend.Limits.Or(m.Policy.Limits)
	spec.Workers = slices.Clone(spec.Workers)
	for i := range spec.Workers {
		spec.Workers[i].Limits = spec.Workers[i].Limits.Or(m.Policy.Limits)
	}
	return spec
}

// checkHardware refuses groups that name a pool or a label which no host has, or want devices that their rolls
// or their image cannot take. field is the place of the groups in the request.
func (d *draft) checkHardware(v *fsm.View, field string, groups []api.WorkerGroup) error {
	var pools, labels []string
	var wrong []api.FieldError
	for i, g := range groups {
		if g.Devices == "" && g.Needs == "" {
			continue
		}
		if pools == nil && labels == nil {
			pools, labels = siteHardware(v)
		}
		at := fmt.Sprintf("%s[%d]", field, i)
		for pool := range g.Devices.All() {
			if !slices.Contains(pools, pool) {
				wrong = append(wrong, api.FieldError{Field: at + ".devices", Value: pool, Want: oneOf("a pool of devices", pools)})
			}
		}
		for _, label := range g.Needs.List() {
			if !slices.Contains(labels, label) {
				wrong = append(wrong, api.FieldError{Field: at + ".needs", Value: label, Want: oneOf("a label", labels)})
			}
		}
		if g.Devices != "" && d.firmware == api.FirmwareBIOS {
			wrong = append(wrong, api.FieldError{Field: at + ".devices", Value: string(g.Devices),
				Want: "none, or another image: workers with devices boot by UEFI, and " + d.spec.Image + " boots only by BIOS"})
		}
		if g.Devices != "" && d.spec.Image == "" && !d.recipes[g.Appliance].recipe.TakesDevices() {
			wrong = append(wrong, api.FieldError{Field: "rolls", Value: strings.Join(d.spec.Rolls, " "), Want: "versions of the rolls that take devices: leave their versions out"})
		}
	}
	if len(wrong) > 0 {
		return invalid("", wrong)
	}
	return nil
}

// siteHardware returns the pools and labels of all compute hosts, sorted.
func siteHardware(v *fsm.View) (pools, labels []string) {
	for _, h := range v.Hosts() {
		if slices.Contains(h.Classes, api.ClassCompute) {
			for pool := range h.Pools().All() {
				pools = append(pools, pool)
			}
			labels = append(labels, h.Labels...)
		}
	}
	slices.Sort(pools)
	slices.Sort(labels)
	return slices.Compact(pools), slices.Compact(labels)
}

func oneOf(what string, names []string) string {
	return what + " that a compute host has: " + cmp.Or(strings.Join(names, ", "), "there is none")
}

// kindsText names what a node needs of its host's stocks.
func kindsText(kinds []calendar.Count) string {
	var parts []string
	for _, c := range kinds {
		parts = append(parts, c.Kind.Info().Count(c.N))
	}
	return strings.Join(parts, " and ")
}

// siteLimitsStay refuses to remove a limit that no new node can be without.
func (w *changePlan) siteLimitsStay() error {
	m, _ := w.v.Meta()
	for _, names := range w.ch.RemoveLimits {
		if site := m.Policy.Limits; site.Without(names...) != site {
			return w.conflict("the operator's policy limits each node, by default to "+site.String(), wording.Do("give these rates another value instead of removing them"))
		}
	}
	return nil
}

// newLimits gives the existing nodes the rates of the changed specification.
func (w *changePlan) newLimits() {
	was := map[string]api.NodeLimits{}
	for _, g := range w.r.Spec.Workers {
		was[g.Name] = g.Limits
	}
	now := map[string]api.NodeLimits{"": w.cmd.Spec.Frontend.Limits}
	w.noteLimits("frontend.limits", w.r.Spec.Frontend.Limits, now[""])
	for _, g := range w.cmd.Spec.Workers {
		if old, ok := was[g.Name]; ok {
			now[g.Name] = g.Limits
			w.noteLimits("workers."+g.Name+".limits", old, g.Limits)
		}
	}
	for i := range w.cmd.Nodes {
		if l, ok := now[w.cmd.Nodes[i].Group]; ok {
			w.cmd.Nodes[i].Limits = l
		}
	}
}

// WithoutDevices lists the clusters with nodes that cannot start, because devices of their hosts are out of service.
func WithoutDevices(v *fsm.View, hosts []model.Host) (out []Lost) {
	for i := range hosts {
		if hosts[i].Short == "" || hosts[i].Status != model.HostAlive {
			continue
		}
		for r, n := range nodesOn(v, hosts[i].ID) {
			if !v.LacksDevice(r, n) {
				continue
			}
			at := slices.IndexFunc(out, func(l Lost) bool { return l.ID == r.ID })
			if at < 0 {
				at, out = len(out), append(out, Lost{ID: r.ID})
			}
			out[at].Nodes = append(out[at].Nodes, n.Name)
		}
	}
	return out
}

// noteLimits adds a change of limits to the plan, as they are typed.
func (w *changePlan) noteLimits(field string, from, to api.NodeLimits) {
	w.noteTexts(field, api.Verbatim("%s", from.String()), api.Verbatim("%s", to.String()), api.HowInPlace, nil)
}
