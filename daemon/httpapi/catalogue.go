package httpapi

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/warning"
)

// entryChecker knows the rolls of the site. Operators add and remove them while vcnd runs, so a blueprint's rolls are
// checked at each request, and not when its file is read.
type entryChecker interface {
	CheckEntryRolls(e api.CatalogueEntry) error
}

// catalogue returns the entries that the site offers now, and a finding for each one of its own that is left out.
//
// Findings of the kind warning:
//   - "of catalogue.add is left out": Users are not offered one of the site's blueprints, because the site cannot
//     provide the rolls that it names.
func (s *Server) catalogue(checker entryChecker) (offered []api.CatalogueEntry, leftOut []api.Finding) {
	builtin := blueprint.Catalogue()
	all := s.cfg.Catalogue
	if all == nil {
		all = builtin
	}
	offered = []api.CatalogueEntry{}
	for _, e := range all {
		err := checker.CheckEntryRolls(e)
		if err == nil {
			offered = append(offered, e)
			continue
		}
		if slices.Contains(builtin, e) { // its roll comes when all hosts have been upgraded
			continue
		}
		leftOut = append(leftOut, api.Finding{Kind: api.FindingWarning,
			Problem: fmt.Sprintf("the blueprint %s of catalogue.add is left out: %v", e.Name, err)}.
			WithRemedy("correct the rolls in its file, and restart vcnd; or add the roll with: %s", api.Verbatim("vcnctl roll add DIRECTORY")))
	}
	return offered, leftOut
}

// condaWarning is for a cluster with these rolls. It is no refusal, because kept homes may have
// all that the cluster needs.
func (s *Server) condaWarning(rolls []string) api.Warning {
	if !s.cfg.LacksConda || !slices.ContainsFunc(rolls, func(id string) bool { return id == "conda" || strings.HasPrefix(id, "conda@") }) {
		return api.Warning{}
	}
	return warning.NoConda()
}
