package target

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"syscall"

	"vcn/daemon/config"
	"vcn/hostops/iscsi/targetd"
)

// followPortal restarts a target process that does not listen at the portal which this vcnd announces.
func followPortal(ctx context.Context, c config.Config, confPath string, t *targetd.Client, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, AnswerMax)
	defer cancel()
	portal, err := netip.ParseAddrPort(c.Storage.Portal)
	if err != nil || !listensElsewhere(ctx, t, portal) {
		return
	}
	// The process reads the file anew, so a restart helps only if the file still says the same.
	if onDisk, err := config.Load(confPath); err != nil || onDisk.Storage.Portal != c.Storage.Portal {
		log.Error("the target process has another portal than vcnd, and the configuration has changed", "portal", portal, "next", "systemctl restart vcnd")
		return
	}
	log.Warn("restart the target process, because its portal has changed", "portal", portal)
	if err := t.Restart(ctx); err != nil {
		log.Error("cannot restart target process", "err", err, "next", "systemctl restart vcnd-target")
	}
}

// listensElsewhere reports whether the process is known not to listen at a portal.
func listensElsewhere(ctx context.Context, t *targetd.Client, portal netip.AddrPort) bool {
	portals, err := t.Portals(ctx)
	if err != nil {
		return false
	}
	if len(portals) > 0 {
		return !slices.Contains(portals, portal)
	}
	// An older process does not tell. LIO listens only while it has exports.
	if exports, err := t.List(ctx); err != nil || len(exports) == 0 {
		return false
	}
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", portal.String())
	if err == nil {
		conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}
