package api

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Bounds of the rates of a node.
const (
	IOPSMin = 50
	IOPSMax = 100_000_000
	RateMin = 128 * KiB
	RateMax = 100 * GiB
)

// NodeLimits are the rates of one node. They are booked, so a host that states its own rates delivers them.
type NodeLimits struct {
	IOPS     int      `json:"iops,omitempty" doc:"requests a second to all its disks together, 50-100000000; default: the operator's (vcnctl policy show), or no limit"`
	DiskRate Quantity `json:"diskRate,omitempty" doc:"bytes a second, read and written, 128KiB-100GiB; default: as for iops"`
	NetRate  Quantity `json:"netRate,omitempty" doc:"bytes a second in each direction of its network, 128KiB-100GiB; default: as for iops"`
}

// Or returns the limits with those of another where it has none.
func (l NodeLimits) Or(other NodeLimits) NodeLimits {
	return NodeLimits{cmp.Or(l.IOPS, other.IOPS), cmp.Or(l.DiskRate, other.DiskRate), cmp.Or(l.NetRate, other.NetRate)}
}

// unlike returns the limits that differ from those of another.
func (l NodeLimits) unlike(other NodeLimits) NodeLimits {
	if l.IOPS == other.IOPS {
		l.IOPS = 0
	}
	if l.DiskRate == other.DiskRate {
		l.DiskRate = 0
	}
	if l.NetRate == other.NetRate {
		l.NetRate = 0
	}
	return l
}

// String returns the text that ParseNodeLimits reads. It is empty without limits.
func (l NodeLimits) String() string {
	var parts []string
	if l.IOPS != 0 {
		parts = append(parts, "iops="+strconv.Itoa(l.IOPS))
	}
	if l.DiskRate != 0 {
		parts = append(parts, "diskRate="+l.DiskRate.String())
	}
	if l.NetRate != 0 {
		parts = append(parts, "netRate="+l.NetRate.String())
	}
	return strings.Join(parts, ",")
}

// rateNames are the fields of NodeLimits.
var rateNames = []string{"iops", "diskRate", "netRate"}

// Without returns the limits without the named rates.
func (l NodeLimits) Without(names ...string) NodeLimits {
	if slices.Contains(names, "iops") {
		l.IOPS = 0
	}
	if slices.Contains(names, "diskRate") {
		l.DiskRate = 0
	}
	if slices.Contains(names, "netRate") {
		l.NetRate = 0
	}
	return l
}

// Names returns the names of the rates that are limited.
func (l NodeLimits) Names() []string {
	return slices.DeleteFunc(slices.Clone(rateNames), func(name string) bool { return l.Without(name) == l })
}

// ParseNodeLimits reads a text such as "iops=5000,diskRate=200MiB,netRate=1GiB/s". The error is a FieldError
// without a field.
func ParseNodeLimits(text string) (NodeLimits, error) {
	l, _, err := ParseLimitsChange(text)
	return l, err
}

// ParseLimitsChange is ParseNodeLimits that also names the rates which the text removes, by 0 or Unlimited.
// An empty text removes all, and so does Unlimited alone. Each rate may be named once.
func ParseLimitsChange(text string) (l NodeLimits, removed []string, err error) {
	if text == "" || text == Unlimited {
		return l, slices.Clone(rateNames), nil
	}
	var named []string
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || r == ';' }) {
		name, value, _ := strings.Cut(part, "=")
		name, value = strings.ReplaceAll(strings.TrimSpace(name), "-", ""), strings.TrimSuffix(strings.TrimSpace(value), "/s")
		i := slices.IndexFunc(rateNames, func(known string) bool { return strings.EqualFold(known, name) })
		wrong := FieldError{Value: Hide(text), Want: "rates such as iops=5000,diskRate=200MiB,netRate=1GiB, in bytes a second, each once"}
		switch {
		case i < 0 || value == "" || slices.Contains(named, rateNames[i]):
			err = wrong
		case value == Unlimited: // it stays zero
		case rateNames[i] == "iops":
			l.IOPS, err = strconv.Atoi(value)
		case rateNames[i] == "diskRate":
			l.DiskRate, err = ParseRate(value)
		default:
			l.NetRate, err = ParseRate(value)
		}
		if err != nil {
			own, _ := err.(FieldError)
			wrong.Want = cmp.Or(own.Want, wrong.Want)
			return NodeLimits{}, nil, wrong
		}
		named = append(named, rateNames[i])
	}
	return l, slices.DeleteFunc(named, func(name string) bool { return l.Without(name) != l }), nil
}

// NodeLimits points to the limits of the frontend and of each worker group, by their names.
func (s *Spec) NodeLimits() map[string]*NodeLimits {
	all := map[string]*NodeLimits{FrontendName: &s.Frontend.Limits}
	for i := range s.Workers {
		all[s.Workers[i].Name] = &s.Workers[i].Limits
	}
	return all
}

func (c Change) removeLimits(k *checker, spec *Spec) {
	all := spec.NodeLimits()
	for _, group := range slices.Sorted(maps.Keys(c.RemoveLimits)) {
		switch names := c.RemoveLimits[group]; {
		case all[group] == nil:
			k.bad("removeLimits", group, "frontend, or the name of a worker group")
		case slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(rateNames, name) }):
			k.bad("removeLimits."+group, strings.Join(names, ", "), "some of "+strings.Join(rateNames, ", "))
		default:
			*all[group] = all[group].Without(names...)
		}
	}
}

func (c *checker) nodeLimits(at string, l NodeLimits) {
	if l.IOPS != 0 {
		c.number(at+".iops", l.IOPS, IOPSMin, IOPSMax)
	}
	if l.DiskRate != 0 {
		c.quantity(at+".diskRate", l.DiskRate, RateMin, RateMax)
	}
	if l.NetRate != 0 {
		c.quantity(at+".netRate", l.NetRate, RateMin, RateMax)
	}
}
