package target

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"

	"vcn/api"
	"vcn/daemon/admission"
	"vcn/daemon/config"
	"vcn/daemon/process"
	"vcn/hostops/iscsi/targetd"
)

// Run is "vcnd target": the iSCSI target as a process of its own.
func Run(ctx context.Context, c config.Config, log *slog.Logger) error {
	if !c.Has(api.ClassStorage) {
		log.Info("this host has not class storage: there is nothing to serve")
		return nil
	}
	portal, err := netip.ParseAddrPort(c.Storage.Portal)
	if err != nil {
		return fmt.Errorf("read storage.portal: %w", err)
	}
	// A copy would serve outdated disks, with secrets that nodes still have.
	if err := admission.RefuseCopy(ctx, c, log); err != nil {
		return err
	}
	process.TuneTarget(log)
	err = targetd.Run(ctx, targetd.Config{
		Socket: c.TargetSocket(), StateDir: c.TargetState(), Listen: []netip.AddrPort{portal},
		Engine: c.TargetEngine(), WriteThrough: c.Storage.WriteThrough, Log: log,
	})
	if errors.Is(err, targetd.ErrRestart) {
		return process.ErrRestart
	}
	return err
}
