package api

import (
	"math"
	"strconv"
	"strings"
)

// FairShare is a project's share of the room for extra workers.
type FairShare struct {
	Weight    int              `json:"weight" doc:"the project's"`
	Resources []SharedResource `json:"resources"`
}

// SharedResource is one resource of a FairShare. Sizes are in bytes.
type SharedResource struct {
	Resource string  `json:"resource" doc:"cores, memory, storage, or device:POOL"`
	Share    float64 `json:"share" doc:"what the project can have now if its jobs need it: by its weight, and more if others use less. Sizes are in bytes. A fraction is made up by taking turns"`
	Has      int64   `json:"has" doc:"what the extra workers of all its clusters have, also those that are being drained"`
}

// Text describes the share to people. It names memory and storage only if one is the project's scarcest resource.
func (s FairShare) Text() Text {
	var parts []Text
	var scarcest SharedResource
	for _, r := range s.Resources {
		if !strings.HasPrefix(r.Resource, devicePrefix) && float64(r.Has)*scarcest.Share >= float64(scarcest.Has)*r.Share {
			scarcest = r
		}
	}
	for _, r := range s.Resources {
		count := Words(strconv.FormatFloat(math.Round(r.Share*10)/10, 'f', -1, 64))
		if r.Share >= 1000 {
			count = Number(int64(math.Round(r.Share)))
		}
		pool, isDevice := strings.CutPrefix(r.Resource, devicePrefix)
		switch {
		case isDevice || r.Resource == "cores":
			parts = append(parts, Textf("%s of %s %s", Number(r.Has), count, pool))
		case r == scarcest && r.Has > 0:
			parts = append(parts, Textf("%s of %s of %s", Quantity(r.Has), Quantity(r.Share), r.Resource))
		}
	}
	return Textf("the project's extra workers have %s (weight %d)", JoinTexts(", ", parts...), s.Weight)
}
