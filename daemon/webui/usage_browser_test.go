//go:build browser

package webui_test

import "testing"

func TestUsagePageSuitsEverybody(t *testing.T) {
	s, _ := pricedStage(t)
	b := s.browser(s.Operator)
	b.Go("/usage?by=cluster&project=studio")
	b.EveryLook("usage")
	b.Go("/usage/prices")
	b.EveryLook("prices")
	b.Go("/reserve?workers=2&project=studio&name=lab")
	b.Until("document.getElementById('cost')")
	b.EveryLook("reserve-cost")
}

func TestWastePageSuitsEverybody(t *testing.T) {
	s := wastefulStage(t)
	b := s.browser(s.Operator)
	b.Go("/usage/waste")
	b.EveryLook("waste")
}
