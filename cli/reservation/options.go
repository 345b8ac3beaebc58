package reservation

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/option"
	"vcn/cli/app"
	"vcn/cli/volume"
)

// helpOf and changeHelpOf return the help of an option whose flag is made by hand.
func helpOf(flag string) string       { return option.Named(flag).Help }
func changeHelpOf(flag string) string { return option.Named(flag).ChangeHelp }

// addOptionFlags makes the flags of all options that have a value and a help. They write into given. A flag that
// the command has made already stays.
func addOptionFlags(fl *pflag.FlagSet, given *api.Spec, help func(flag string) string) {
	for _, o := range option.All() {
		if text := help(o.Flag); o.Value != nil && text != "" && fl.Lookup(o.Flag) == nil {
			addOptionFlag(fl, o, given, text)
		}
	}
}

func addOptionFlag(fl *pflag.FlagSet, o option.Option, given *api.Spec, help string) {
	switch v := o.Value.(type) {
	case option.Field[string]:
		addTextFlag(fl, o, v.InSpec(given), help)
	case option.Field[[]string]:
		addListFlag(fl, o, v.InSpec(given), help)
	case option.Field[int]:
		if to := v.InSpec(given); o.Syntax == option.CopyCount {
			fl.Var((*volume.KeepValue)(to), o.Flag, help)
		} else {
			fl.IntVar(to, o.Flag, *to, help)
		}
	case option.Field[bool]:
		fl.BoolVar(v.InSpec(given), o.Flag, false, help)
	case option.Field[api.Quantity]:
		fl.Var((*app.QuantityValue)(v.InSpec(given)), o.Flag, help)
	case option.Field[api.NodeLimits]:
		fl.Var(&app.LimitsValue{To: v.InSpec(given)}, o.Flag, help)
	case option.Field[api.Devices]:
		fl.Var((*app.DevicesValue)(v.InSpec(given)), o.Flag, help)
	case option.Field[api.Labels]:
		to := v.InSpec(given)
		app.StringSliceFunc(fl, o.Flag, help, func(words []string) { *to = api.ParseLabels(strings.Join(words, ",")) })
	case option.Field[[]api.VolumeMount]:
		fl.Var((*volume.VolumesValue)(v.InSpec(given)), o.Flag, help)
	case option.Field[[]api.ShareMount]:
		fl.Var((*sharesValue)(v.InSpec(given)), o.Flag, help)
	default:
		panic(fmt.Sprintf("--%s: no flag takes %T", o.Flag, v))
	}
}

func addTextFlag(fl *pflag.FlagSet, o option.Option, to *string, help string) {
	switch o.Syntax {
	case option.Length:
		app.LengthVar(fl, to, o.Flag, "", help)
	case option.System:
		fl.Var((*app.OSValue)(to), o.Flag, help)
	default:
		fl.StringVar(to, o.Flag, "", help)
	}
}

func addListFlag(fl *pflag.FlagSet, o option.Option, to *[]string, help string) {
	switch o.Syntax {
	case option.Ports:
		fl.Var((*portsValue)(to), o.Flag, help)
	case option.Rules:
		app.RulesVar(fl, to, o.Flag, help)
	case option.Names:
		app.StringSliceFunc(fl, o.Flag, help, func(words []string) { *to = app.NamesIn(words) })
	case option.Length:
		app.StringSliceFunc(fl, o.Flag, help, func(words []string) {
			*to = nil
			for _, length := range words {
				*to = append(*to, api.NormalLength(length))
			}
		})
	default:
		fl.StringSliceVar(to, o.Flag, nil, help)
	}
}

// givenOptions are the options that a command line has.
type givenOptions []option.Option

func optionsIn(set *pflag.FlagSet) givenOptions {
	return slices.DeleteFunc(slices.Clone(option.All()), func(o option.Option) bool { return !set.Changed(o.Flag) })
}

// under reports whether one of the options lies at or below one of some fields.
func (all givenOptions) under(fields ...string) bool {
	return slices.ContainsFunc(all, func(o option.Option) bool { return slices.ContainsFunc(fields, o.Under) })
}

// overlay puts the options' values over those of a file or of a blueprint.
func (all givenOptions) overlay(spec *api.Spec, given api.Spec) {
	for _, o := range all {
		if o.Value == nil || o.IgnoresEmpty && len(o.Value.Words(given)) == 0 {
			continue
		}
		o.Value.Copy(spec, given)
	}
}

// FlagOfField returns the flag that a wrong field of a specification came from, or "".
func FlagOfField(field string) string {
	o, ok := option.OfField(field)
	if !ok {
		return ""
	}
	if part, isPart := strings.CutPrefix(field, o.Path+"."); isPart { // a pool, or a rate
		return "--" + o.Flag + " " + part
	}
	return "--" + o.Flag
}

// flagOfChangeField returns the flag that a wrong field of a change came from.
func flagOfChangeField(field string) string {
	o, ok := option.OfChangeField(field)
	last := strings.TrimPrefix(path.Ext(field), ".")
	switch {
	case !ok:
		return "--" + field
	case o.Flag == "shape" && strings.Contains(field, ".limits."):
		return "--limits " + last
	case o.Flag == "add-group" || strings.Contains(field, ".limits."):
		return strings.TrimSpace("--" + o.Flag + " " + last)
	}
	return "--" + o.Flag
}

// groupFlags sorts a command's help: its common flags, its own groups, and then the groups of the table.
func groupFlags(c *cobra.Command, common app.FlagGroup, own ...app.FlagGroup) {
	related := map[option.Group][]string{ // flags that are no option
		option.Storage: {"keep-homes"},
		option.People:  {"each", "links", "codes", "column", "header"},
	}
	groups := slices.Clone(own)
	for _, title := range option.Groups() {
		var flags []string
		for _, o := range option.All() {
			if o.Group == title {
				flags = append(flags, o.Flag)
			}
		}
		groups = append(groups, app.FlagGroup{Title: string(title), Flags: append(flags, related[title]...)})
	}
	app.GroupFlags(c, common, groups...)
}
