package reservation

import (
	"cmp"
	"slices"
	"strings"

	"vcn/api"
)

// hardwareArgs returns the parts of --add-group that name hardware.
func hardwareArgs(g api.WorkerGroup) (parts []string) {
	join := strings.NewReplacer(",", "+", "=", ":").Replace
	if g.Devices != "" {
		parts = append(parts, "devices="+join(string(g.Devices)))
	}
	if g.Needs != "" {
		parts = append(parts, "needs="+join(string(g.Needs)))
	}
	if g.Dedicated {
		parts = append(parts, "dedicated=true")
	}
	return parts
}

// hardwarePairs returns a line for each kind of node that has devices, labels, whole cores or rates.
func hardwarePairs(spec api.Spec) []string {
	pairs := []string{"Placement", spec.Placement, "Storage", spec.Storage, "Storage of homes", spec.HomeStorage, "Rates of frontend", spec.Frontend.Limits.String()}
	for _, g := range spec.Workers {
		pairs = append(pairs, "Each "+g.Name, g.Hardware(), "Rates of "+g.Name, g.Limits.String())
	}
	var given []string // so that the others do not widen the column
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			given = append(given, pairs[i], pairs[i+1])
		}
	}
	return given
}

// ratesText names the rates of each kind of node that has some.
func ratesText(nodes []api.Node) string {
	var parts []string
	for _, n := range nodes {
		if rates := n.Limits.String(); rates != "" {
			parts = append(parts, cmp.Or(api.GroupOf(n.Name), n.Name)+": "+rates)
		}
	}
	return strings.Join(slices.Compact(parts), "; ")
}

// portsValue is the flag --expose: ports and ranges in their normal form.
type portsValue []string

func (l *portsValue) String() string { return strings.Join(*l, ",") }
func (l *portsValue) Repeatable()    {}
func (l *portsValue) Type() string   { return "PORTS" }

// Set adds ports, with commas. Nothing but an empty text means no port.
func (l *portsValue) Set(s string) error {
	if *l == nil {
		*l = portsValue{}
	}
	if s == "" {
		return nil
	}
	for _, text := range strings.Split(s, ",") {
		p, err := api.ParsePorts(strings.TrimSpace(text))
		if err != nil {
			return err
		}
		*l = append(*l, p.String())
	}
	return nil
}

// sharesValue is the flag --share.
type sharesValue []api.ShareMount

func (l *sharesValue) Repeatable()    {}
func (l *sharesValue) Type() string   { return "NAME:/MOUNT" }
func (l *sharesValue) String() string { return strings.Join(api.Spec{Shares: *l}.ShareTexts(), ",") }
func (l *sharesValue) Set(text string) error {
	for word := range strings.SplitSeq(text, ",") {
		m, err := api.ParseShareMount(word)
		if err != nil {
			return err
		}
		*l = append(*l, m)
	}
	return nil
}
