package webui

import (
	"fmt"

	"vcn/api"
)

// again returns the address of the form that reserves the same cluster, to start at once.
func again(s api.Spec) string {
	f, groups := firstForm(), 1
	if scratch := s.ScratchSpace(); scratch != nil {
		groups++
		f.Set("scratch", scratch.Size.String())
		f.Set("over", fmt.Sprint(scratch.Over))
	}
	if len(s.Workers) != groups || !s.Workers[0].RunsJobs() || s.Workers[0].Netboot() {
		return "/reserve" // the form has one group of clones beside the data nodes
	}
	f.fill(s)
	f.Set("name", s.Name)
	f.Set("project", s.Project)
	return "/reserve?" + f.Encode()
}
