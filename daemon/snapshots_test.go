package daemon

import (
	"testing"

	"vcn/api"
)

// A token that comes and goes leaves the state's digest as it was, so only the revocation calls for a snapshot.
func TestTheKeeperOfSnapshotsHearsOfARevocation(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.start(1)
	h := s.hosts[1]
	s.until("the host is known", func() error { return missing(len(h.state.View().Hosts()) == 1) })
	for range 2 {
		token := s.createToken(api.TokenRequest{Kind: api.TokenOperator})
		before := h.state.View().Index()
		s.must(s.client(1).RevokeToken(t.Context(), token.ID))
		s.must(h.keeper.Round(t.Context(), h.state.View()))
		if list, err := h.copies.List(); len(list) == 0 || list[0].Index <= before {
			t.Fatalf("no snapshot is from after index %d: %+v, %v", before, list, err)
		}
	}
}
