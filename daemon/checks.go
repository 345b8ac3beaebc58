package daemon

import (
	"context"
	"net"
	"os"
	"path/filepath"

	"vcn/daemon/hostcheck"
)

// checkServer returns this host's part in the checks of hosts.
func (d *Daemon) checkServer() hostcheck.Server {
	vcnd, _ := os.Executable() // without it, a check says that the program is missing
	return hostcheck.Server{
		Probes: d.machine.Networks, Neighbours: d.machine.Networks, PublicBridge: d.cfg.Network.PublicBridge, Address: d.cfg.Address,
		Program: filepath.Join(filepath.Dir(vcnd), "vcn-measure"), InFrontend: d.agent.InFrontend,
		Warnings: d.machine.Networks.RenewWarnings, Dial: new(net.Dialer).DialContext, Fence: d.checkFence,
		VerifyImages: d.machine.Images.Verify,
		Store: func(id string) hostcheck.Store {
			if id == d.id.HostID {
				return d.agent
			} else if a := d.pool.Working(); a != nil && d.pool.Is(id) {
				return a
			}
			return nil
		},
	}
}

func (d *Daemon) checkFence(ctx context.Context) error {
	if d.machine.CephAccess == nil {
		return nil
	}
	return d.machine.CephAccess.CheckFenceAhead(ctx)
}
