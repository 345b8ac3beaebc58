package reservation

import (
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/cli/app"
)

// addShapes puts what was given of shapes into a change; the rest of them stays.
func (f *changeFlags) addShapes(ch *api.Change, spec api.Spec, set *pflag.FlagSet) error {
	parts := map[string][]string{} // by group, as --shape has them
	removed := app.RemovedLimits(set, "limits")
	if f.workerShape() != (api.NodeShape{}) || len(removed) > 0 {
		group, err := onlyGroup(spec, "--cpus, --memory, --disk, --limits", "", "--shape GROUP:cpus=…")
		if err != nil {
			return err
		}
		parts[group] = shapeArgs(f.workerShape())
		for _, rate := range removed {
			parts[group] = append(parts[group], rate+"=0")
		}
	}
	wrong := func(e api.FieldError) error { return app.Usage("invalid change", "Nothing was changed.", e) }
	for _, text := range f.shapes {
		group, shape, named := strings.Cut(text, ":")
		if !named {
			return wrong(api.FieldError{Field: "--shape", Value: text, Want: "GROUP:cpus=N,memory=SIZE,disk=SIZE, such as compute:cpus=8"})
		} else if !slices.ContainsFunc(spec.Workers, func(g api.WorkerGroup) bool { return g.Name == group }) {
			return wrong(api.FieldError{Field: "--shape", Value: text, Want: "one of its groups: " + groupNames(spec)})
		}
		parts[group] = append(parts[group], strings.Split(shape, ",")...)
	}
	ch.Shapes = map[string]api.NodeShape{}
	for _, group := range slices.Sorted(maps.Keys(parts)) {
		text := strings.Join(parts[group], ",")
		var n api.NodeShape
		if err := parseShape("--shape", text, &n); err != nil {
			return wrong(err.(api.FieldError))
		} else if n != (api.NodeShape{}) {
			ch.Shapes[group] = n
		}
		for _, part := range parts[group] {
			_, removed, _ := api.ParseLimitsChange(part) // a part that is no rate removes none
			removeLimits(ch, group, removed)
		}
	}
	removeLimits(ch, api.FrontendName, app.RemovedLimits(set, "frontend-limits"))
	return nil
}

func removeLimits(ch *api.Change, group string, rates []string) {
	if len(rates) == 0 {
		return
	} else if ch.RemoveLimits == nil {
		ch.RemoveLimits = map[string][]string{}
	}
	ch.RemoveLimits[group] = append(ch.RemoveLimits[group], rates...)
}
