package httpapi

import (
	"context"
	"net/http"

	"golang.org/x/sync/errgroup"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/internal/caller"
)

// guestAsksMax bounds the questions that one host gets at once. It is asked for each of its clusters.
const guestAsksMax = 8

func (s *Server) registerGuests() {
	add(s, operation("listGuests", http.MethodGet, api.PathHosts+"/{id}/guests", "The nodes that a host carries, with what they have used",
		"They are ordered by project and cluster. A host that does not answer within seconds leaves them without counters, and a message says so.",
		200, caller.ReadHosts, http.StatusNotFound), s.listGuests)
}

func (s *Server) listGuests(ctx context.Context, in *hostRefIn) (*listOf[api.Guest], error) {
	v := s.cfg.State.View()
	h, err := findHost(v, in.ID)
	if err != nil {
		return nil, err
	}
	guests := present.Guests(v, h)
	byCluster := map[string][]*api.NodeUsage{}
	for i, g := range guests {
		byCluster[g.Reservation] = append(byCluster[g.Reservation], &guests[i].NodeUsage)
	}
	ctx, cancel := context.WithTimeout(ctx, meterHostMax)
	defer cancel()
	var asks errgroup.Group
	asks.SetLimit(guestAsksMax)
	for id, nodes := range byCluster {
		asks.Go(func() error {
			s.collect(ctx, v, id, noHistory, map[string][]*api.NodeUsage{h.ID: nodes})
			return nil
		})
	}
	return listAt(v.Index(), guests), asks.Wait()
}
