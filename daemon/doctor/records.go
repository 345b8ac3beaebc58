package doctor

import "vcn/api"

// Records returns a finding for the projects whose records are near the site's limit, or beyond it.
func Records(projects []string, useOf func(project string) api.RecordsUse) []api.Finding {
	f := api.Finding{Kind: api.FindingRecords, Problem: "the records of projects are near or beyond the limit at which a project can book nothing new",
		Remedy: "ask their managers to cancel what is not needed, or raise the limit: vcnctl policy set --records-max SIZE"}
	for _, name := range projects {
		if use := useOf(name); use.NearlyFull() {
			f.Things = append(f.Things, name+": "+use.String())
		}
	}
	if len(f.Things) == 0 {
		return nil
	}
	return []api.Finding{f}
}
