package netboot

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/netboot/wire"
)

const secondCard = "52:54:00:00:00:02"

func TestUnderlayOfANewHostGetsTheMTUThatItsNetworksNeed(t *testing.T) {
	for _, c := range []struct {
		mtu      int
		underlay string
		want     string // the file that sets the MTU
	}{{1500, "", ""}, {1550, "", "10-hosts.network"}, {9000, mac, "10-hosts.network"}, {9000, secondCard, "15-underlay.network"}} {
		s := newService(t)
		s.cfg.Underlay.MTU = c.mtu
		s.mustOrder(t, func(r *api.InstallRequest) { r.Underlay = c.underlay })
		r := s.mustBoot(t, "first")
		if _, err := s.task(r); err != nil {
			t.Fatal(err)
		}
		r.Step = wire.StepWritten
		task, err := s.task(r)
		if err != nil {
			t.Fatal(err)
		}
		got, named := "", false
		for _, f := range task.Files {
			if strings.Contains(f.Content, "[Link]\nMTUBytes=") {
				got += strings.TrimPrefix(f.Path, "/etc/systemd/network/")
			}
			named = named || strings.Contains(f.Content, secondCard+"\n\n[Link]\nName="+underlayLink)
		}
		if got != c.want || named != (c.underlay == secondCard) {
			t.Errorf("%+v: the MTU is set in %q, and a card is named: %v", c, got, named)
		}
	}
}

func TestOrderWhoseNodesWouldReachNobodyIsRefused(t *testing.T) {
	for _, c := range []struct {
		here     Underlay
		class    api.Class
		underlay string
		refused  bool
	}{
		{Underlay{Apart: true}, api.ClassCompute, "", true},
		{Underlay{Apart: true}, api.ClassCompute, mac, false},
		{Underlay{Apart: true}, api.ClassStorage, "", false},
		{Underlay{Addressed: true}, api.ClassCompute, secondCard, true},
		{Underlay{Addressed: true}, api.ClassCompute, "", false},
	} {
		s := newService(t)
		s.cfg.Underlay = c.here
		req := api.InstallRequest{MAC: mac, Classes: []api.Class{c.class}, Underlay: c.underlay}.Defaults()
		if err := s.Try(req); (err != nil) != c.refused || len(s.List()) > 0 {
			t.Errorf("the dry run of %+v: %v, with the orders %v", c, err, s.List())
		}
		_, err := s.Order(Order{InstallRequest: req})
		if (err != nil) != c.refused {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
