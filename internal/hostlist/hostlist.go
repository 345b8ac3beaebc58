package hostlist

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"vcn/internal/lazyregexp"
)

var reNumbered = lazyregexp.New(`^(.*?)(0|[1-9][0-9]{0,8})$`)

// Fold folds names into Slurm's form (slurm.conf(5), NodeName):
// compute-0, compute-1, compute-3 → compute-[0-1,3]. Numbers with leading zeros
// are left as they are. Prefixes come in the order first met.
func Fold(names []string) string {
	var order []string
	nums := map[string][]int{} // by prefix; nil for a name without number
	for _, n := range names {
		m := reNumbered.FindStringSubmatch(n)
		if m == nil || strings.HasSuffix(m[1], "0") {
			order = append(order, n)
			nums[n] = nil
			continue
		}
		if _, ok := nums[m[1]]; !ok {
			order = append(order, m[1])
		}
		i, _ := strconv.Atoi(m[2])
		nums[m[1]] = append(nums[m[1]], i)
	}
	out := make([]string, 0, len(order))
	for _, p := range order {
		out = append(out, p+ranges(nums[p]))
	}
	return strings.Join(out, ",")
}

func ranges(ns []int) string {
	slices.Sort(ns)
	ns = slices.Compact(ns)
	if len(ns) == 0 {
		return ""
	}
	if len(ns) == 1 {
		return strconv.Itoa(ns[0])
	}
	var parts []string
	for i := 0; i < len(ns); {
		j := i
		for j+1 < len(ns) && ns[j+1] == ns[j]+1 {
			j++
		}
		if i == j {
			parts = append(parts, strconv.Itoa(ns[i]))
		} else {
			parts = append(parts, fmt.Sprintf("%d-%d", ns[i], ns[j]))
		}
		i = j + 1
	}
	return "[" + strings.Join(parts, ",") + "]"
}

// nameBytesMax is the longest name in DNS.
const nameBytesMax = 253

var reRange = lazyregexp.New(`^([^\[\],]+)(?:\[([^\[\]]+)\])?(?:,|$)`)

// Expand undoes Fold, for at most so many names. Its error says what would be right.
func Expand(text string, most int) ([]string, error) {
	wrong := func(want string) ([]string, error) { return nil, errors.New(want) }
	var names []string
	for rest := text; rest != "" || names == nil; {
		m := reRange.FindStringSubmatch(rest)
		if m == nil || len(m[1]) > nameBytesMax { // a range repeats its name
			return wrong("a name or a range, such as compute-3 or compute-[0-7,12]")
		}
		if len(names) >= most {
			return wrong(fmt.Sprintf("at most %d nodes", most))
		}
		if rest = rest[len(m[0]):]; m[2] == "" {
			names = append(names, m[1])
			continue
		}
		for part := range strings.SplitSeq(m[2], ",") {
			from, to, isRange := strings.Cut(part, "-")
			if !isRange {
				to = from
			}
			lo, err := strconv.ParseUint(from, 10, 30)
			hi, err2 := strconv.ParseUint(to, 10, 30)
			switch {
			case err != nil || err2 != nil || hi < lo:
				return wrong("rising numbers in the brackets, such as compute-[0-7,12]")
			case len(names)+int(hi-lo) >= most:
				return wrong(fmt.Sprintf("at most %d nodes", most))
			}
			for i := lo; i <= hi; i++ {
				names = append(names, m[1]+strconv.FormatUint(i, 10))
			}
		}
	}
	return names, nil
}
