package doctor

import (
	"slices"

	"vcn/api"
)

// RecordsMeter knows the size of each project's records, and how they can shrink.
type RecordsMeter interface {
	RecordsUse(project string) api.RecordsUse
	RecordsRemedy(project string) api.Text
}

// Records finds the projects whose records are near the site's limit, or beyond it. Projects with the same remedy share a finding.
//
// Findings of the kind records:
//   - "the records of projects are near or beyond the limit": The listed projects use at least four fifths of the space
//     that a project may take in the control state. A project at the limit can book nothing new. You can raise the
//     limit for all projects, but each Raft peer then needs more memory.
func Records(projects []string, meter RecordsMeter) (found []api.Finding) {
	for _, name := range projects {
		use := meter.RecordsUse(name)
		if !use.NearlyFull() {
			continue
		}
		remedy := meter.RecordsRemedy(name)
		i := slices.IndexFunc(found, func(f api.Finding) bool { return f.Remedy == remedy.String() })
		if i < 0 {
			i = len(found)
			found = append(found, api.Finding{Kind: api.FindingRecords,
				Problem: "the records of projects are near or beyond the limit at which a project can book nothing new"}.
				WithRemedy("%s", remedy))
		}
		found[i] = found[i].WithThings(append(found[i].ThingParts, api.Textf("%s: %s", name, use)))
	}
	return found
}
