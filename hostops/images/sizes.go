package images

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"vcn/internal/limit"
	"vcn/rolls"
)

// need is one dependency of a package: any one of these packages does, the first is preferred.
type need []string

// Sizes returns for each recipe how many bytes its packages take on a disk, with all that they
// need. Packages that every Debian system has are left out. An error means that this host cannot
// tell.
//
// apt is asked twice for all recipes together. It would take half a second to work out one of
// them. So where packages have alternatives, an image may get another one.
func (a *Archive) Sizes(ctx context.Context, recipes []rolls.Recipe) ([]int64, error) {
	defer limit.Yield(ctx)()
	leave, err := a.enter(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	wanted := make([][]string, len(recipes))
	for i, r := range recipes {
		for _, e := range r.Packages() {
			if a.has(e.Name) { // else apt would answer about none
				wanted[i] = append(wanted[i], e.Name)
			}
		}
	}
	key := fmt.Sprint(wanted)
	if key != a.sized.key {
		sums, err := a.weigh(ctx, wanted)
		if err != nil {
			return nil, err
		}
		a.sized = sized{key, sums}
	}
	return slices.Clone(a.sized.sums), nil
}

// sized is the last answer of Sizes.
type sized struct {
	key  string // the packages
	sums []int64
}

// weigh returns how many bytes each list of packages takes, with all that they need.
func (a *Archive) weigh(ctx context.Context, wanted [][]string) ([]int64, error) {
	all := slices.Concat(wanted...)
	slices.Sort(all)
	if all = slices.Compact(all); len(all) == 0 {
		return make([]int64, len(wanted)), nil
	}
	out, err := a.pool.apt(ctx, "apt-cache", append([]string{"depends", "--recurse", "--important"}, all...)...)
	if err != nil {
		return nil, fmt.Errorf("read what packages need: %w", err)
	}
	needs := parseNeeds(out)
	sets := make([]map[string]bool, len(wanted))
	for i := range wanted {
		sets[i] = closure(wanted[i], needs)
		for name := range sets[i] {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	sizes, err := a.installedSizes(ctx, slices.Compact(all))
	if err != nil {
		return nil, err
	}
	sums := make([]int64, len(wanted))
	for i, set := range sets {
		for name := range set {
			sums[i] += sizes[name]
		}
	}
	return sums, nil
}

// installedSizes returns the bytes of packages on a disk, 0 for those that every system has.
func (a *Archive) installedSizes(ctx context.Context, names []string) (map[string]int64, error) {
	out, err := a.pool.apt(ctx, "apt-cache", append([]string{"show", "--no-all-versions"}, names...)...)
	if err != nil {
		return nil, fmt.Errorf("read sizes of packages: %w", err)
	}
	sizes := map[string]int64{}
	for rec := range strings.SplitSeq(out, "\n\n") {
		f := recordFields(rec)
		if f["Essential"] != "yes" && f["Priority"] != "required" {
			kib, _ := strconv.ParseInt(f["Installed-Size"], 10, 64) // some have none
			sizes[f["Package"]] = kib << 10
		}
	}
	return sizes, nil
}

// parseNeeds reads what apt-cache depends prints, such as
//
//	apache2
//	  PreDepends: init-system-helpers
//	 |Depends: exim4
//	  Depends: <mail-transport-agent>
//	    postfix
//
// A bar says that the next line is an alternative. Packages that provide a name stand below it.
func parseNeeds(out string) map[string][]need {
	needs := map[string][]need{}
	name, more := "", false
	for line := range strings.Lines(out) {
		line = strings.TrimRight(line, "\n")
		text := strings.TrimLeft(line, " |")
		_, on, isNeed := strings.Cut(text, ": ")
		last := len(needs[name]) - 1
		switch {
		case line == text:
			name, more = text, false
			needs[name] = nil
		case isNeed && more:
			needs[name][last] = append(needs[name][last], preferred(on)...)
			more = strings.HasPrefix(line, " |")
		case isNeed:
			needs[name] = append(needs[name], preferred(on))
			more = strings.HasPrefix(line, " |")
		case last >= 0:
			needs[name][last] = append(needs[name][last], text)
		}
	}
	return needs
}

// preferred returns a package's name, and nothing for a name that only others provide.
func preferred(name string) need {
	if strings.HasPrefix(name, "<") {
		return nil
	}
	return need{name}
}

// closure returns packages with all that they need.
func closure(names []string, needs map[string][]need) map[string]bool {
	set := map[string]bool{}
	for _, n := range names {
		set[n] = true
	}
	for queue := slices.Clone(names); len(queue) > 0; queue = queue[1:] {
		for _, n := range needs[queue[0]] {
			if len(n) > 0 && !slices.ContainsFunc(n, func(p string) bool { return set[p] }) {
				set[n[0]] = true
				queue = append(queue, n[0])
			}
		}
	}
	return set
}
