package people

import (
	"context"
	"errors"
	"slices"
	"testing"

	"vcn/api"
)

// codeless are hosts that make no codes, and cannot release the reservation "stuck".
type codeless struct {
	Hosts
	released []string
}

var errNoCodes = errors.New("no codes")

func (*codeless) CreateCodes(context.Context, string, api.CodesRequest) ([]api.KeyCode, error) {
	return nil, errNoCodes
}

func (h *codeless) Release(_ context.Context, id string) (api.Reservation, error) {
	if id == "stuck" {
		return api.Reservation{}, errors.New("no leader")
	}
	h.released = append(h.released, id)
	return api.Reservation{}, nil
}

func TestBookReleasesOnlyItsOwnAndNamesWhatIsLeft(t *testing.T) {
	hosts := &codeless{}
	_, err := Book(t.Context(), hosts, Booking{Codes: []api.CodeAccount{{Name: "anna"}}, Standing: []string{"earlier"},
		Reserve: func(context.Context) ([]api.Reservation, error) {
			return []api.Reservation{{ID: "earlier"}, {ID: "new"}, {ID: "stuck", Name: "lab"}}, nil
		}})
	var left *LeftError
	if !errors.As(err, &left) || !errors.Is(err, errNoCodes) || !slices.Equal(left.Names, []string{"lab"}) || !slices.Equal(hosts.released, []string{"new"}) {
		t.Errorf("got %v, and released are %q", err, hosts.released)
	}
}
