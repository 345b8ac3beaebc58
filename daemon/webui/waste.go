package webui

import (
	"net/http"

	"vcn/api"
)

const refusedShown = 100

type wasteBody struct {
	api.Waste
	More int // refused requests that are not shown
}

// IdleShare writes how much of what was booked in a week stood idle.
func (wasteBody) IdleShare(week api.WasteRow) string {
	if week.Booked <= 0 {
		return "-"
	}
	return percentWords(100 * week.Idle() / week.Booked)
}

func (s *Server) showWaste(w http.ResponseWriter, r *http.Request, v *visit) error {
	waste, err := v.Waste(r.Context(), api.WasteWeeksMax)
	if err != nil {
		return err
	}
	b := wasteBody{Waste: waste, More: max(len(waste.Refused)-refusedShown, 0)}
	b.Refused = b.Refused[:len(b.Refused)-b.More]
	return s.show(w, v, "waste", "Booked, used and refused", "usage", b)
}
