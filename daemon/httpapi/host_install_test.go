package httpapi_test

import (
	"net/http"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
)

// fakeInstalls is what a host installs, by hardware address.
type fakeInstalls map[string]*api.Install

// installer is the service of a host that may have none.
type installer struct{ h *host }

func (i installer) Order(o httpapi.InstallOrder) (api.Install, error) {
	in := &api.Install{InstallRequest: o.InstallRequest, State: api.InstallOrdered, Message: o.Token + " " + strings.Join(o.Hosts, " ")}
	i.h.installs[o.MAC] = in
	return *in, nil
}

func (installer) Try(api.InstallRequest) error { return nil }

func (i installer) List() []api.Install {
	out := []api.Install{}
	for _, in := range i.h.installs {
		out = append(out, *in)
	}
	return out
}

func (i installer) Erase(mac string, r api.EraseRequest) (api.Install, error) {
	i.h.installs[mac].Erase = &r.EraseDisk
	return *i.h.installs[mac], nil
}

func (i installer) Cancel(mac string) error {
	delete(i.h.installs, mac)
	return nil
}

func TestMachinesAreInstalledByTheHostThatCan(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	order := func(r api.InstallRequest) answer { return w.op("POST", api.PathInstalls, r) }
	if p := order(api.InstallRequest{MAC: "52:54:00:00:00:01"}).problem(t); p.Status != http.StatusConflict || !strings.Contains(p.Next, "install: {interface") {
		t.Errorf("without an installation network: %+v", p)
	}
	w.hosts[controltest.HostID(2)].installs = fakeInstalls{}
	i := decode[api.Install](t, order(api.InstallRequest{MAC: "5254.0000.00AB", Name: "h9"}), http.StatusAccepted)
	if i.MAC != "52:54:00:00:00:ab" || i.From != "h2" || !strings.HasPrefix(i.Message, "vcn") || !strings.Contains(i.Message, "https://") {
		t.Errorf("ordered %+v", i)
	}
	if p := order(api.InstallRequest{MAC: "52:54", Disk: "\n", Classes: []api.Class{"gateway"}}).problem(t); p.Status != http.StatusUnprocessableEntity || len(p.Errors) != 3 {
		t.Errorf("bad input: %+v", p)
	}
	if p := order(api.InstallRequest{MAC: "52:54:00:00:00:01", Name: "h1"}).problem(t); p.Status != http.StatusConflict || !strings.Contains(p.Detail, "there is a host h1") {
		t.Errorf("a name that is taken: %+v", p)
	}
	if p := order(api.InstallRequest{MAC: "52:54:00:00:00:01", From: "h1"}).problem(t); p.Status != http.StatusUnprocessableEntity || !strings.Contains(p.Errors[0].Want, "h2") {
		t.Errorf("from a host without that network: %+v", p)
	}
	joins := func() (n int) {
		for _, tok := range decode[api.List[api.Token]](t, w.op("GET", api.PathTokens, nil), 200).Items {
			if tok.Kind == api.TokenJoin {
				n++
			}
		}
		return n
	}
	decode[api.Install](t, order(api.InstallRequest{MAC: "52:54:00:00:00:ab", Name: "h9"}), http.StatusAccepted)
	if n := joins(); n != 1 {
		t.Errorf("%d join tokens for one machine", n)
	}
	one := api.PathInstalls + "/52-54-00-00-00-AB"
	if i := decode[api.Install](t, w.op("POST", one+"/erase", api.EraseRequest{Disk: "/dev/sda", EraseDisk: api.EraseDisk{Model: "M", Size: api.GiB}}), 200); i.Erase.Model != "M" {
		t.Errorf("%+v", i)
	}
	w.hosts[controltest.HostID(2)].installs["52:54:00:00:00:ab"].State, w.hosts[controltest.HostID(2)].installs["52:54:00:00:00:ab"].Name = api.InstallRestarting, "h1"
	if l := decode[api.List[api.Install]](t, w.op("GET", api.PathInstalls, nil), 200); len(l.Items) != 1 || l.Items[0].State != api.InstallJoined {
		t.Errorf("a machine that is a host: %+v", l)
	}
	if a := w.op("DELETE", one, nil); a.status != http.StatusNoContent || joins() != 0 {
		t.Errorf("cancelled: %d %s, and %d join tokens", a.status, a.body, joins())
	}
	if a := w.op("DELETE", one, nil); a.status != http.StatusNotFound {
		t.Errorf("cancelled again: %d %s", a.status, a.body)
	}
}
