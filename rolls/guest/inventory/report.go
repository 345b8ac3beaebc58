package inventory

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"vcn/rolls/guest/live"
	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const (
	// lockPatience is how long a report waits for an update or a change of the cluster. Hosts ask again.
	lockPatience = 5 * time.Second
	// crowd is how many files of a directory make it one entry, in a report that is too long.
	crowd = 4
)

var kindOrder = []string{
	guestapi.AdditionPackage, guestapi.AdditionHeld, guestapi.AdditionRemoved, guestapi.AdditionAccount,
	guestapi.AdditionCrontab, guestapi.AdditionEdited, guestapi.AdditionAdded, guestapi.AdditionDeleted,
}

// survey is a node's baseline, with what explains the differences from it.
type survey struct {
	*baseline
	exemptions
	node           node.Node
	packages       map[string]installed
	shipped        map[string]string
	seeded, copied map[string]bool
}

// newSurvey reads a node. The caller holds lockFile.
func newSurvey(n node.Node) (*survey, error) {
	b, err := loadBaseline(n)
	if err != nil {
		return nil, err
	}
	packages, err := readPackages(n)
	if err != nil {
		return nil, err
	}
	s := &survey{baseline: b, exemptions: readExemptions(n), node: n, packages: packages,
		shipped: shippedFiles(n, packages), seeded: seededFiles(n), copied: copiedFiles(n)}
	if !s.Booted && len(n.Names(firstRunDir)) > 0 {
		s.adoptFirstBoot()
		_ = s.save(n) // on a full disk the next survey adopts again
	}
	return s, nil
}

// List returns how the node differs from its image, without a bound.
func List(n node.Node) (report guestapi.InventoryReport, err error) {
	lock, err := n.Lock(lockFile, lockPatience)
	if err != nil {
		return report, err
	}
	defer lock.Close()
	change, err := live.Lock(n, lockPatience) // a live file and its record are written one after the other
	if err != nil {
		return report, err
	}
	defer change.Close()
	s, err := newSurvey(n)
	if err != nil {
		return report, err
	}
	report = guestapi.InventoryReport{Versions: s.versions(), Additions: append(s.packageAdditions(), s.fileAdditions()...)}
	for name := range s.localAccounts() {
		report.Additions = append(report.Additions, guestapi.Addition{Kind: guestapi.AdditionAccount, Name: name})
	}
	sortAdditions(report.Additions)
	return report, nil
}

func sortAdditions(all []guestapi.Addition) {
	slices.SortFunc(all, func(a, b guestapi.Addition) int {
		return cmp.Or(cmp.Compare(slices.Index(kindOrder, a.Kind), slices.Index(kindOrder, b.Kind)), strings.Compare(a.Name, b.Name))
	})
}

// Report is List for a host, with at most guestapi.AdditionsMax additions.
func Report(n node.Node) (guestapi.InventoryReport, error) {
	report, err := List(n)
	if len(report.Additions) > guestapi.AdditionsMax {
		report.Additions = byDirectory(report.Additions)
	}
	report.More = max(len(report.Additions)-guestapi.AdditionsMax, 0)
	report.Additions = report.Additions[:len(report.Additions)-report.More]
	return report, err
}

// byDirectory replaces the many files of a directory by that directory. /etc itself would say too little.
func byDirectory(all []guestapi.Addition) (fewer []guestapi.Addition) {
	parent := func(a guestapi.Addition) string { return path.Dir(strings.TrimSuffix(a.Name, "/")) }
	counts := map[string]int{}
	for _, a := range all {
		if dir := parent(a); !slices.Contains([]string{".", "/", "/etc"}, dir) {
			counts[dir]++
		}
	}
	for _, a := range all {
		if dir := parent(a); counts[dir] >= crowd {
			a = guestapi.Addition{Kind: guestapi.AdditionEdited, Name: dir + "/"}
		}
		fewer = append(fewer, a)
	}
	sortAdditions(fewer)
	return slices.Compact(fewer)
}
