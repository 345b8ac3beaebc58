package webui_test

import (
	"regexp"
	"slices"
	"strings"
)

// The main pages of the full site, as patterns of fullSite.address.
var (
	everybodysPages = []string{
		"/overview", "/clusters", "/clusters?state=all", "/clusters/{cluster}", "/clusters/{ended}", "/clusters/{ended}/jobs",
		"/reserve", "/reserve/notebook", "/reserve/mpi", "/reserve/course", "/reserve/full",
		"/calendar", "/calendar?span=month", "/calendar?span=year",
		"/volumes", "/volumes/{volume}", "/rolls", "/rolls/slurm", "/images", "/offers",
		"/projects", "/projects/genomics", "/usage", "/usage?by=cluster", "/usage/prices", "/approvals", "/events", "/download",
	}
	// ownersPages are for those who may change the researcher's cluster.
	ownersPages    = []string{"/clusters/{cluster}/settings"}
	membersPages   = []string{"/workspaces", "/profile"}
	operatorsPages = []string{
		"/calendar?by=host", "/hosts", "/hosts/hpc02", "/reboots", "/policy", "/tokens", "/people", "/people/bea.kraus", "/search?q=an", "/audit", "/usage/waste",
		"/courses/{course}", "/courses/{course}/people", "{student}",
	}
)

// mainPages returns those of a role of fullSite.tokens.
func mainPages(role string) []string {
	switch role {
	case "operator":
		return slices.Concat(everybodysPages, ownersPages, operatorsPages)
	case "newcomer":
		return slices.Concat(everybodysPages, membersPages)
	}
	return slices.Concat(everybodysPages, ownersPages, membersPages)
}

var nameWord = regexp.MustCompile(`[a-z0-9]+`)

// pageName returns a name for the files and benchmarks of a page, such as calendar-span-month.
func pageName(address string) string { return strings.Join(nameWord.FindAllString(address, -1), "-") }
