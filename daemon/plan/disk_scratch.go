package plan

import (
	"fmt"
	"strconv"

	"vcn/api"
)

// checkScratch refuses a scratch over more storage hosts than there are. Hosts that are away count,
// because they may be back at the start.
func (r *round) checkScratch(spec api.Spec) error {
	s := spec.ScratchSpace()
	if s == nil {
		return nil
	}
	hosts := 0
	for _, h := range placeHosts(r.state.View()) {
		if h.Storage {
			hosts++
		}
	}
	if hosts == 0 || s.Over <= hosts { // without any, placement says that no disk has a host
		return nil
	}
	return invalid("there are too few storage hosts", []api.FieldError{{Field: "scratch.over", Value: strconv.Itoa(s.Over),
		Want: fmt.Sprintf("at most %d, the number of storage hosts", hosts)}})
}
