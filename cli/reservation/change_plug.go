package reservation

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cli/volume"
)

// plugFlags bring worker groups and data volumes, and take data volumes away.
type plugFlags struct {
	groups        []string
	addVolumes    volume.VolumesValue
	removeVolumes []string
}

func (f *plugFlags) register(fl *pflag.FlagSet) {
	fl.StringArrayVar(&f.groups, "add-group", nil, changeHelpOf("add-group"))
	fl.Var(&f.addVolumes, "add-volume", changeHelpOf("add-volume"))
	fl.StringSliceVar(&f.removeVolumes, "remove-volume", nil, changeHelpOf("remove-volume"))
}

// addTo puts the flags into a change.
func (f *plugFlags) addTo(ch *api.Change) error {
	ch.AddVolumes, ch.RemoveVolumes = f.addVolumes, f.removeVolumes
	for _, text := range f.groups {
		g, ok := parseGroup(text)
		if !ok {
			return app.Usage("invalid change", "Nothing was changed.", api.FieldError{Field: "--add-group", Value: text,
				Want: "a name, then count, upTo, cpus, memory, disk, appliance, boot, disks, devices, needs, dedicated or rates, each once, such as bigmem:count=2,memory=64GiB"})
		}
		ch.AddGroups = append(ch.AddGroups, g)
	}
	return nil
}

// parseGroup reads NAME:KEY=VALUE,…. A group without a count has one worker. Change.Validate checks the values.
func parseGroup(text string) (g api.WorkerGroup, ok bool) {
	name, rest, _ := strings.Cut(text, ":")
	g = api.WorkerGroup{Name: name, Count: 1}
	for part := range strings.FieldsFuncSeq(rest, func(r rune) bool { return r == ',' }) {
		var err error
		switch key, value, _ := strings.Cut(part, "="); key {
		case "count":
			g.Count, err = strconv.Atoi(value)
		case "upTo", "up-to":
			g.UpTo, err = strconv.Atoi(value)
		case "appliance":
			g.Appliance = value
		case "boot":
			g.Boot = value
		case "disks":
			g.Disks = value
		case "devices":
			g.Devices, err = app.JoinedDevices(value)
		case "needs":
			g.Needs = app.JoinedLabels(value)
		case "dedicated":
			g.Dedicated, err = strconv.ParseBool(cmp.Or(value, "true"))
		default:
			err = parseShape("--add-group", part, &g.NodeShape)
		}
		if err != nil {
			return g, false
		}
	}
	return g, name != "" && app.KeyTwice(rest) == ""
}

// plugArgs returns the flags for the groups and data volumes of a change.
func plugArgs(ch api.Change) (out []string) {
	for _, g := range ch.AddGroups {
		parts := append([]string{"count=" + strconv.Itoa(g.Count)}, shapeArgs(g.NodeShape)...)
		if g.UpTo > 0 {
			parts = append(parts, "upTo="+strconv.Itoa(g.UpTo))
		}
		if g.Appliance != api.DefaultWorkerAppliance {
			parts = append(parts, "appliance="+g.Appliance)
		}
		if g.Boot != "" {
			parts = append(parts, "boot="+g.Boot)
		}
		if g.Disks != "" {
			parts = append(parts, "disks="+g.Disks)
		}
		out = append(out, "--add-group "+g.Name+":"+strings.Join(append(parts, hardwareArgs(g)...), ","))
	}
	if len(ch.RemoveVolumes) > 0 {
		out = append(out, "--remove-volume "+strings.Join(ch.RemoveVolumes, ","))
	}
	for _, m := range ch.AddVolumes {
		out = append(out, "--add-volume "+m.Text())
	}
	return out
}
