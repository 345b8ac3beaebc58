package httpapi

import (
	"context"
	"net"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func (s tokenRoutes) joinInfo(context.Context, *nothing) (*oneOf[api.JoinInfo], error) {
	v := s.cfg.State.View()
	meta, _ := v.Meta()
	info := api.JoinInfo{
		ClusterID: meta.ClusterID, Name: meta.Name, Time: time.Now().UTC(), Forming: !meta.Formed, Expect: meta.Expect, Hosts: []string{},
		MTU: s.cfg.NodesMTU, Voters: s.cfg.Voters, NAT: meta.Pools.NAT, NeedsPublicBridge: meta.Pools.NeedPublicBridge(),
	}
	for _, h := range v.Machines() {
		if h.Status != model.HostForgotten {
			info.Hosts = append(info.Hosts, h.Name)
		}
		if h.ID == s.cfg.HostID {
			info.Address, _, _ = net.SplitHostPort(h.Internal) // the host's configuration was checked
			info.Driver = h.Network
		}
	}
	return &oneOf[api.JoinInfo]{at(v.Index()), info}, nil
}
