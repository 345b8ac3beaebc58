package reservation

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/cli/app"
)

// hardwareFlags say what workers ask of their hosts beside cores and memory.
type hardwareFlags struct {
	devices              app.DevicesValue
	needs                []string
	dedicated            bool
	placement            string
	storage, homeStorage string
}

func (f *hardwareFlags) register(fl *pflag.FlagSet) {
	fl.Var(&f.devices, "device", "devices of each worker, such as a100=2; may be repeated. vcnctl calendar shows the pools")
	fl.StringSliceVar(&f.needs, "needs", nil, "labels that the workers' hosts must have, such as ib, with commas")
	fl.BoolVar(&f.dedicated, "dedicated", false, "give each worker whole cores to itself, and huge pages; --cpus must be even")
	fl.StringVar(&f.placement, "placement", "", "spread workers over hosts and racks, or pack them into few (default spread)")
	fl.StringVar(&f.storage, "storage", "", "class of storage for all disks; see vcnctl storage list (default: any)")
	fl.StringVar(&f.homeStorage, "home-storage", "", "class of storage for the homes and the frontend's disk (default: that of --storage, or the safest)")
}

// addTo puts the flags into a specification with one group of workers. No blueprint has an opinion on them.
func (f hardwareFlags) addTo(spec *api.Spec) {
	g := &spec.Workers[0]
	g.Devices, spec.Placement = cmp.Or(api.Devices(f.devices), g.Devices), cmp.Or(f.placement, spec.Placement) // a blueprint may have them
	g.Needs, g.Dedicated = api.ParseLabels(strings.Join(f.needs, ",")), f.dedicated
	spec.Storage, spec.HomeStorage = f.storage, f.homeStorage
}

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

func exposeFlag(fl *pflag.FlagSet, l *portsValue, text string) {
	fl.Var(l, "expose", text+", as 443, 8443/tcp or 60000-60010/udp, with commas")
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
