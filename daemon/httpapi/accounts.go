package httpapi

import (
	"fmt"
	"net/http"

	"vcn/api"
	"vcn/fsm"
	"vcn/internal/caller"
)

// accountOf returns a reservation and one of its accounts, if the caller may work as that account.
// Members of the project may use any: the consoles make them root there.
func (s *Server) accountOf(who caller.Caller, ref FindIn, account string) (fsm.Reservation, api.User, error) {
	r, err := ownedReservations.find(s.cfg.State.View(), who, ref)
	if err != nil {
		return fsm.Reservation{}, api.User{}, err
	}
	for _, u := range r.Spec.Users {
		if u.Name == account {
			return r, u, nil
		}
	}
	return fsm.Reservation{}, api.User{}, newProblem(http.StatusNotFound, api.CodeNotFound, fmt.Sprintf("%s has no account %.100s", r.Name, account), "")
}
