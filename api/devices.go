package api

import (
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"vcn/internal/lazyregexp"
)

// Limits of the devices and labels that a worker asks for.
const (
	DevicesMax = 16 // of all pools together
	LabelsMax  = 16
	// PoolsMax bounds the pools that a host has, or a quota names.
	PoolsMax = 32
)

var poolShape = lazyregexp.New(`^[a-z][a-z0-9_-]{0,29}$`)

// WantPoolName says how pools of devices and labels of hosts are named.
const WantPoolName = "1-30 of a-z, 0-9, '_' and '-', starting with a letter"

// ValidPoolName reports whether a pool of devices, or a label of hosts, may have the name.
func ValidPoolName(name string) bool { return poolShape.MatchString(name) }

// Devices is a number of devices for each of some pools. In JSON and YAML it is an object, such as {a100: 2}.
// In Go it is the text "a100=2,ib=1", sorted by pool, so that structs with it can be compared.
type Devices string

// DevicesOf returns the counts of a map.
func DevicesOf(counts map[string]int) Devices {
	var parts []string
	for _, pool := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, pool+"="+strconv.Itoa(counts[pool]))
	}
	return Devices(strings.Join(parts, ","))
}

// ParseDevices reads a text such as "a100=2, ib". A pool without a number has one device. The error is a
// FieldError without a field.
func ParseDevices(text string) (Devices, error) {
	counts := map[string]int{}
	for part := range strings.FieldsFuncSeq(strings.ToLower(text), isSeparator) {
		pool, number, numbered := strings.Cut(part, "=")
		n, err := strconv.Atoi(number)
		if !numbered {
			n, err = 1, nil
		}
		if _, twice := counts[pool]; twice || err != nil || n < 0 || !ValidPoolName(pool) {
			return "", FieldError{Value: Hide(text), Want: "pools with numbers, each once, such as a100=2 or a100=2,ib=1"}
		}
		counts[pool] = n
	}
	return DevicesOf(counts), nil
}

func isSeparator(r rune) bool { return r == ',' || r == ';' || r == ' ' }

// All yields each pool with its count.
func (d Devices) All() iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for rest := string(d); rest != ""; {
			var part string
			part, rest, _ = strings.Cut(rest, ",")
			pool, number, _ := strings.Cut(part, "=")
			n, _ := strconv.Atoi(number) // validation refuses the 0 of a wrong text
			if !yield(pool, n) {
				return
			}
		}
	}
}

// Of returns the count of a pool, and whether the pool is named.
func (d Devices) Of(pool string) (int, bool) {
	for name, n := range d.All() {
		if name == pool {
			return n, true
		}
	}
	return 0, false
}

// Text returns the devices for people, such as "2 a100, 1 ib".
func (d Devices) Text() string {
	var parts []string
	for pool, n := range d.All() {
		parts = append(parts, strconv.Itoa(n)+" "+pool)
	}
	return strings.Join(parts, ", ")
}

// MarshalJSON writes an object.
func (d Devices) MarshalJSON() ([]byte, error) { return json.Marshal(maps.Collect(d.All())) }

// UnmarshalJSON reads an object.
func (d *Devices) UnmarshalJSON(b []byte) error {
	var counts map[string]int
	if err := json.Unmarshal(b, &counts); err != nil {
		return err
	}
	*d = DevicesOf(counts)
	return checkPoolNames(slices.Sorted(maps.Keys(counts)))
}

// Labels is a set of labels of hosts. In JSON and YAML it is a list. In Go it is the text "fast,ib", sorted.
type Labels string

// LabelsOf returns the set of some labels.
func LabelsOf(labels ...string) Labels {
	return Labels(strings.Join(slices.Compact(slices.Sorted(slices.Values(labels))), ","))
}

// ParseLabels reads a text such as "ib, fast". Spec.Validate checks the names.
func ParseLabels(text string) Labels {
	return LabelsOf(strings.FieldsFunc(strings.ToLower(text), isSeparator)...)
}

// List returns the labels.
func (l Labels) List() []string {
	return strings.FieldsFunc(string(l), func(r rune) bool { return r == ',' })
}

// MarshalJSON writes a list.
func (l Labels) MarshalJSON() ([]byte, error) { return json.Marshal(l.List()) }

// UnmarshalJSON reads a list.
func (l *Labels) UnmarshalJSON(b []byte) error {
	var list []string
	if err := json.Unmarshal(b, &list); err != nil {
		return err
	}
	*l = LabelsOf(list...)
	return checkPoolNames(list)
}

func checkPoolNames(names []string) error {
	if i := slices.IndexFunc(names, func(name string) bool { return !ValidPoolName(name) }); i >= 0 {
		return FieldError{Value: Hide(names[i]), Want: WantPoolName}
	}
	return nil
}

// Devices returns the devices of all workers together.
func (s Spec) Devices() Devices {
	counts := map[string]int{}
	for _, g := range s.Workers {
		for pool, n := range g.Devices.All() {
			counts[pool] += n * g.Count
		}
	}
	return DevicesOf(counts)
}

// devicePrefix begins the name of a pool where it stands beside cores and memory.
const devicePrefix = "device:"

// DeviceResource returns the name of a pool in budgets and in Held, such as device:a100.
func DeviceResource(pool string) string { return devicePrefix + pool }

// HostDevice is one device of a host's pools.
type HostDevice struct {
	Pool    string `json:"pool"`
	Address string `json:"address" doc:"its PCI address"`
	Fault   string `json:"fault,omitempty" doc:"why it is out of service"`
}

// InService returns how many devices of a pool the host can give out.
func (h Host) InService(pool string) (n int) {
	for _, d := range h.Devices {
		if d.Pool == pool && d.Fault == "" {
			n++
		}
	}
	return n
}

// Hardware describes a worker's devices, dedicated cores and labels for people. It is empty for most groups.
func (g WorkerGroup) Hardware() string {
	var parts []string
	if g.Devices != "" {
		parts = append(parts, g.Devices.Text())
	}
	if g.Dedicated {
		parts = append(parts, "dedicated cores")
	}
	if g.Needs != "" {
		parts = append(parts, "a host with "+strings.Join(g.Needs.List(), " and "))
	}
	return strings.Join(parts, ", ")
}

// devices checks counts by pool, each from least to most. It returns their sum.
func (c *checker) devices(at string, d Devices, least, most int) (sum int) {
	counts := maps.Collect(d.All())
	if len(counts) > PoolsMax || d != DevicesOf(counts) {
		c.bad(at, string(d), fmt.Sprintf("at most %d pools with numbers, as DevicesOf returns them", PoolsMax))
		return 0
	}
	for pool, n := range d.All() {
		if !ValidPoolName(pool) {
			c.bad(at, pool, WantPoolName)
		}
		c.number(at+"."+pool, n, least, most)
		sum += min(max(n, 0), most)
	}
	return sum
}

// hardware checks a group's devices, labels and dedicated cores.
func (c *checker) hardware(at string, g WorkerGroup) {
	if n := c.devices(at+".devices", g.Devices, 1, DevicesMax); n > DevicesMax {
		c.bad(at+".devices", g.Devices.Text(), fmt.Sprintf("at most %d devices for each worker", DevicesMax))
	}
	labels := g.Needs.List()
	if len(labels) > LabelsMax || g.Needs != LabelsOf(labels...) || checkPoolNames(labels) != nil {
		c.bad(at+".needs", string(g.Needs), fmt.Sprintf("at most %d labels of hosts, each %s", LabelsMax, WantPoolName))
	}
	if g.Dedicated && g.CPUs%2 != 0 {
		c.bad(at+".cpus", strconv.Itoa(g.CPUs), "an even number: dedicated workers get whole cores, and most servers have two threads in each")
	}
}
