package webui_test

import (
	"net/url"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// pricedStage has a project studio with usage and a budget. Cores cost 0.02 EUR, and more from the returned day on.
func pricedStage(t *testing.T) (s *stage, day string) {
	s, day = newStage(t, controltest.Options{}), time.Now().AddDate(2, 0, 0).Format(time.DateOnly)
	s.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio", Budgets: []api.Budget{{Hours: 500000, Per: api.PerMonth}}}})
	s.FillUsage([]string{"studio"}, 0)
	v := s.visitor(s.Operator)
	v.post("/usage/prices", url.Values{"rates": {"cores=0,02 storage=0.001"}, "currency": {"EUR"}})
	v.post("/usage/prices", url.Values{"rates": {"cores=0.03"}, "from": {day}})
	return s, day
}

func TestPricesAreSetOnTheirPageAndStandBesideTheButton(t *testing.T) {
	s, day := pricedStage(t)
	operator, v := s.visitor(s.Operator), s.visitor(s.token("studio"))
	operator.post("/usage/prices", url.Values{"rates": {"cores=cheap"}}).wants(t, "the price of one hour", `value="cores=cheap"`, "cores: 0.03 EUR", "Remove prices")
	operator.post("/usage/prices/remove", url.Values{"change": {day}})
	if page := v.get("/usage/prices"); !page.has("cores: 0.02 EUR") || page.has("0.03 EUR") || page.has("Set prices") {
		t.Errorf("a member sees\n%s", page.text)
	}
	v.post("/reserve/answer", courseForm(t, v)).wants(t, "<strong>Costs ", " EUR).", "500,000 core hours for", "The kept homes also cost")
	v.get("/usage").wants(t, "500,000 core hours a month", `data-label="Cost"`, `data-label="Cores charged"`)
	v.get("/usage?project=studio").wants(t, "500,000 core hours a month")
	operator.get("/usage?project=gone").wants(t, "Nothing was booked")
}
