package model

import "vcn/api"

// Perimeter returns the most that the project's clusters may do on the public network. It is nil if that is everything.
func (p *Project) Perimeter() *api.Perimeter {
	return (*api.Perimeter)(nil).Narrow(p.Reach, p.ReachFrom)
}

// SharesOf returns the shares that each node of a specification needs of its host.
func SharesOf(spec *api.Spec) api.Labels {
	if len(spec.Shares) == 0 {
		return ""
	}
	var names []string
	for _, m := range spec.Shares {
		names = append(names, m.Name)
	}
	return api.LabelsOf(names...)
}

// CardPool returns a pool of some devices that has network cards on this host, or "".
func (h *Host) CardPool(devices api.Devices) string {
	for _, d := range h.Devices {
		if _, has := devices.Of(d.Pool); has && d.Card {
			return d.Pool
		}
	}
	return ""
}
