//go:build rooted && scenarios

package health

import (
	"path/filepath"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
)

func TestRecoveryNamesAHostWithoutLibvirt(t *testing.T) {
	b := up(t, "64m", api.ClassCompute)
	state, first, broken := filepath.Join(b.dir, "state"), b.Hosts[0], b.Hosts[1]
	useSocket := func(path string) {
		b.must(broken.Reconfigure(t.Context(), func(c *config.Config) { c.Libvirt.Socket = path }))
	}
	b.ctl("snapshot save " + state)
	useSocket(filepath.Join(b.dir, "no-libvirtd"))
	for _, h := range b.Hosts {
		b.must(h.Kill())
	}
	_, err := first.Vcnd(t.Context(), "restore", state, "--replace", "--older", "--yes")
	b.must(err)
	for _, h := range b.Hosts {
		b.must(h.Start(t.Context()))
	}
	cause := broken.Name + ": it cannot see its nodes and disks: list domains: connect to libvirtd"
	b.says("status", "cannot answer", cause)
	b.says("doctor", "1 host cannot answer the recovery", cause)
	useSocket(broken.Libvirt())
	b.says("status", "State:         ready")
}
