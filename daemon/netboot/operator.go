package netboot

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"vcn/api"
)

// orderLife is that of the join token.
const orderLife = time.Hour

// Order has a machine install itself when it boots next. A machine that was ordered before begins anew.
func (s *Service) Order(in Order) (api.Install, error) {
	if errs := s.cfg.Underlay.check(in.InstallRequest); len(errs) > 0 {
		return api.Install{}, api.Invalid("", errs)
	}
	now := time.Now().UTC()
	o := order{Install: api.Install{InstallRequest: in.InstallRequest, Ordered: now, Changed: now, Expires: now.Add(orderLife)}, Token: in.Token, Hosts: in.Hosts}
	o.enter(api.InstallOrdered, "")
	err := s.orders.change(func(all map[string]*order) error {
		if err := checkOrderCount(len(all), all[o.MAC] != nil); err != nil {
			return err
		}
		if old := all[o.MAC]; old != nil && !old.Given { // it may be waiting for this
			o.Key, o.Claim, o.seen, o.Disks = old.Key, old.Claim, old.seen, old.Disks
		}
		all[o.MAC] = &o
		return nil
	})
	if err != nil {
		return api.Install{}, err
	}
	s.image.want(s.life, &s.work)
	return s.show(o.shown()), nil
}

// Try returns the refusal that Order would give, and changes nothing.
func (s *Service) Try(req api.InstallRequest) error {
	if errs := s.cfg.Underlay.check(req); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	all := s.orders.list()
	return checkOrderCount(len(all), slices.ContainsFunc(all, func(i api.Install) bool { return i.MAC == req.MAC }))
}

// checkOrderCount refuses an order beyond ordersMax, unless it replaces one.
func checkOrderCount(orders int, replaces bool) error {
	if orders < ordersMax || replaces {
		return nil
	}
	return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: fmt.Sprintf("%d machines are being installed", orders), Next: "cancel some: vcnctl host install --list"}
}

// show adds what the whole service waits for.
func (s *Service) show(i api.Install) api.Install {
	if says := s.image.says(); says != "" && i.State == api.InstallOrdered {
		i.Message = says
	}
	return i
}

// List returns all installations, newest first.
func (s *Service) List() []api.Install {
	all := s.orders.list()
	for i := range all {
		all[i] = s.show(all[i])
	}
	return all
}

// Erase lets a machine write a disk that it has shown.
func (s *Service) Erase(mac string, req api.EraseRequest) (out api.Install, err error) {
	err = s.orders.change(func(all map[string]*order) error {
		o := all[mac]
		if o == nil {
			return noOrder(mac)
		}
		for _, d := range o.Disks {
			if d.Path == req.Disk && d.Model == req.Model && d.Size == req.Size {
				o.Disk, o.Erase = d.Path, &req.EraseDisk
				out = o.shown()
				return nil
			}
		}
		return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: fmt.Sprintf("the machine has no disk %s, %s, %s", req.Disk, req.Model, req.Size),
			Next: "vcnctl host install --list shows its disks"}
	})
	return out, err
}

// Cancel forgets an installation. A machine that writes its disk stops within seconds.
func (s *Service) Cancel(mac string) error {
	return s.orders.change(func(all map[string]*order) error {
		if all[mac] == nil {
			return noOrder(mac)
		}
		delete(all, mac)
		return nil
	})
}

func noOrder(mac string) error {
	return &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: "nobody has ordered the installation of " + mac, Next: "vcnctl host install --list shows those that were"}
}
