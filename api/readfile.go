package api

import (
	"encoding/json"
	"io"
	"maps"
	"reflect"
	"slices"
	"strconv"

	"vcn/internal/yamltree"
)

// SpecFile is a specification as a file has it.
type SpecFile struct {
	Spec     Spec
	Shown    bool     // the file has a whole Reservation, of which only the spec counts
	Warnings []string // what looks like a mistake, for people
}

// DecodeSpecFile is ReadSpec that also takes a whole Reservation, as it is shown.
func DecodeSpecFile(r io.Reader) (f SpecFile, err error) {
	tree, err := readTree(r, SpecSizeMax)
	if err != nil {
		return f, err
	}
	if m, _ := tree.(map[string]any); m["id"] != nil && m["spec"] != nil {
		tree, f.Shown = m["spec"], true
	}
	counted := hasCounts(tree)
	err = decodeTree(tree, &f.Spec, &walker{})
	if !counted && f.Spec.Run != nil && f.Spec.HasNoWorkers() {
		f.Warnings = append(f.Warnings, "workers: a group has no count, so this run has no workers; write count: 0 if that is meant")
	}
	for _, text := range RuleWarnings(f.Spec.Reach) {
		f.Warnings = append(f.Warnings, "reach: "+text)
	}
	for _, text := range RuleWarnings(f.Spec.ReachFrom) {
		f.Warnings = append(f.Warnings, "reachFrom: "+text)
	}
	return f, err
}

// hasCounts reports whether each worker group in the tree of a specification states its count.
func hasCounts(tree any) bool {
	spec, _ := tree.(map[string]any)
	groups, _ := spec["workers"].([]any)
	return !slices.ContainsFunc(groups, func(entry any) bool {
		group, _ := entry.(map[string]any)
		return group["count"] == nil
	})
}

// ProjectFile is a project as a file has it.
type ProjectFile struct {
	Spec           ProjectSpec
	HasDescription bool
	Suspended      bool // no specification can change this
}

// ReadProjectFile reads a ProjectSpec, or a ProjectDetail without what only the hosts can say. Its errors
// are those of ReadSpec.
func ReadProjectFile(r io.Reader) (f ProjectFile, err error) {
	tree, err := readTree(r, SpecSizeMax)
	if err != nil {
		return f, err
	}
	m, _ := tree.(map[string]any)
	_, f.HasDescription = m["description"]
	f.Suspended = m["suspended"] != nil
	dropShown[ProjectDetail, ProjectSpec](m)
	if members, ok := m["members"].([]any); ok {
		m["members"] = slices.DeleteFunc(members, func(entry any) bool {
			member, _ := entry.(map[string]any)
			if member["id"] == nil {
				return false
			}
			byRule := member["group"] != nil
			if byRule { // the role of a group must not outlast the membership in it
				member["role"] = member["added"]
			}
			dropShown[ProjectMember, Member](member)
			return byRule && member["role"] == nil
		})
	}
	err = decodeTree(tree, &f.Spec, &walker{refusesNull: true})
	return f, err
}

// dropShown removes the fields that an answer has and its request has not.
func dropShown[Answer, Request any](m map[string]any) {
	shown, taken := fieldTypes(reflect.TypeFor[Answer]()), fieldTypes(reflect.TypeFor[Request]())
	maps.DeleteFunc(m, func(name string, _ any) bool { return shown[name].typ != nil && taken[name].typ == nil })
}

// readUnlimited replaces the word Unlimited in the fields of a t by what stands for no limit there.
func readUnlimited(m map[string]any, t reflect.Type) {
	number := func(n int) yamltree.Scalar {
		return yamltree.Scalar{Text: Unlimited, Value: json.Number(strconv.Itoa(n))}
	}
	most := Quantity(quotaBytesMax).String()
	none := map[reflect.Type]map[string]any{
		reflect.TypeFor[ProjectSpec](): {"quota": map[string]any{}, "budgets": []any{}},
		reflect.TypeFor[Quota]():       {"cores": nil, "clusters": nil, "memory": nil, "storage": nil, "devices": nil, "longest": nil, "ahead": nil},
		reflect.TypeFor[QuotaPeriod](): {"cores": number(quotaCountMax), "clusters": number(quotaCountMax), "memory": most, "storage": most},
		reflect.TypeFor[NodeLimits]():  {"iops": number(0), "diskRate": "0", "netRate": "0"},
	}
	for name, value := range none[t] {
		if m[name] == Unlimited {
			if m[name] = value; value == nil {
				delete(m, name)
			}
		}
	}
}
