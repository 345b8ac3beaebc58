package api

import (
	"cmp"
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

// ParseNodeLimits reads a text such as "iops=5000,diskRate=200MiB,netRate=1GiB/s". The error is a FieldError
// without a field.
func ParseNodeLimits(text string) (l NodeLimits, err error) {
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || r == ';' }) {
		name, value, _ := strings.Cut(part, "=")
		value = strings.TrimSuffix(strings.TrimSpace(value), "/s")
		switch strings.ToLower(strings.ReplaceAll(strings.TrimSpace(name), "-", "")) {
		case "iops":
			l.IOPS, err = strconv.Atoi(value)
		case "diskrate":
			l.DiskRate, err = ParseQuantity(NormalSize(value))
		case "netrate":
			l.NetRate, err = ParseQuantity(NormalSize(value))
		default:
			value = ""
		}
		// A small b may mean bits, which would be an eighth.
		if err != nil || value == "" || strings.HasSuffix(value, "b") {
			return NodeLimits{}, FieldError{Value: Hide(text), Want: "rates such as iops=5000,diskRate=200MiB,netRate=1GiB, in bytes a second"}
		}
	}
	return l, nil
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
