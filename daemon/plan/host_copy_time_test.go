package plan

import (
	"testing"

	"vcn/api"
	"vcn/fsm/model"
)

func TestLinkRateIsTheStatedOneOrElseTheMeasuredOne(t *testing.T) {
	checked := func(peer string) *api.HostCheck {
		return &api.HostCheck{Figures: []api.CheckFigure{{Kind: api.FigureMemory, Host: 9000}, {Kind: api.FigureNetwork, Node: 500, Host: 1100, Peer: peer}}}
	}
	for name, c := range map[string]struct {
		host model.Host
		want int64
	}{
		"neither":              {model.Host{}, 0},
		"measured":             {model.Host{Name: "a", Check: checked("b")}, 1100 << 20},
		"measured to itself":   {model.Host{Name: "a", Check: checked("a")}, 0},
		"stated, and measured": {model.Host{Name: "a", Check: checked("b"), Rates: api.NodeLimits{NetRate: 4 * api.GiB}}, 4 << 30},
	} {
		if got := knownLinkRate(&c.host); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
