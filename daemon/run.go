package daemon

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"vcn/daemon/admission"
	"vcn/daemon/certificate"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/daemon/machine"
	"vcn/daemon/names"
	"vcn/daemon/process"
	"vcn/daemon/rescue"
	"vcn/daemon/target"
	"vcn/daemon/webui"
	"vcn/internal/place"
	"vcn/rolls"
)

const (
	stopTimeMax       = 10 * time.Second
	headerReadTimeMax = 10 * time.Second
	idleConnTimeMax   = 2 * time.Minute
)

// Run is "vcnd run": it returns when ctx ends and everything has stopped, or
// when something that it cannot do without fails.
func Run(ctx context.Context, c config.Config, confPath string, log *slog.Logger) error {
	process.TuneDaemon(log)
	id, err := identity.Load(c.DataDir)
	if err != nil {
		return err
	}
	d := &Daemon{cfg: c, confPath: confPath, id: id, members: make(chan struct{}, 1), started: time.Now()}
	d.log = d.logTail.Tee(log).With("host", c.Name)
	if d.program, err = process.OpenProgram(); err != nil {
		return err
	}
	if err := d.admit(ctx); err != nil {
		return err
	}
	if d.catalog, err = rolls.Builtin(); err != nil {
		return fmt.Errorf("read built-in rolls: %w", err)
	}
	if d.machine, err = machine.Open(ctx, c, d.id, Version, d.log); err != nil {
		return err
	}
	defer d.machine.Domains.Close()
	defer func() {
		if d.tell != nil {
			d.tell.Close()
		}
	}()
	defer d.closeTrail()
	if err := d.build(); err != nil {
		if d.node != nil {
			err = errors.Join(err, d.node.Shutdown(context.WithoutCancel(ctx)))
		}
		return err
	}
	err = d.serve(ctx)
	if r, ok := errors.AsType[*place.Refusal](err); ok {
		return admission.Refuse(ctx, c, d.id, r, d.log)
	}
	return err
}

// admit opens this host's credentials, brings them up to date, and checks that this machine is the host.
func (d *Daemon) admit(ctx context.Context) (err error) {
	switch renewed, err := rescue.RenewCertificate(d.cfg, &d.id); {
	case err != nil:
		d.log.Warn("this host cannot renew its own certificate", "err", err)
	case renewed:
		d.log.Warn("this host's certificate was not valid by its clock; the host has signed a new one")
	}
	if _, err := certificate.Open(d.id, d.log); err != nil { // it says best what to do if the certificate has ended
		return err
	}
	if err := admission.CatchUp(ctx, d.cfg, &d.id, d.log); err != nil {
		return err
	}
	if d.cert, err = certificate.Open(d.id, d.log); err != nil {
		return err
	}
	return admission.Admit(ctx, d.cfg, &d.id, d.log)
}

// serve runs everything until ctx ends or a part of it fails.
func (d *Daemon) serve(ctx context.Context) error {
	public, err := d.listenAPI()
	if err != nil {
		return errors.Join(err, d.node.Shutdown(context.WithoutCancel(ctx)))
	}
	run, stop := context.WithCancelCause(context.WithoutCancel(ctx)) // a shutdown of the host needs all parts
	defer stop(nil)
	d.restart = stop
	api := &http.Server{
		Handler: d.web.WithApps(d.web.Limited(d.pages, webui.Token)), ReadHeaderTimeout: headerReadTimeMax, IdleTimeout: idleConnTimeMax,
		ErrorLog: slog.NewLogLogger(d.log.With("component", "httpapi").Handler(), slog.LevelDebug),
	}
	api.RegisterOnShutdown(d.pages.Stop)
	api.RegisterOnShutdown(d.web.Stop)
	d.node.ServeHTTP(d.internalHandler())
	d.addLeaderDuties()
	var wg sync.WaitGroup
	part := func(name string, f func(context.Context) error) {
		wg.Go(func() {
			if err := f(run); err != nil && run.Err() == nil {
				stop(fmt.Errorf("%s: %w", name, err))
			}
		})
	}
	for _, l := range public {
		part("serve API", func(context.Context) error { return api.Serve(l) }) // Shutdown comes after run has ended
	}
	if d.machine.Targets != nil {
		part("target process", func(ctx context.Context) error {
			return target.Keep(ctx, d.cfg, d.confPath, d.machine.Targets, d.gossipSilentTarget, d.log)
		})
	}
	if d.cfg.DNS.Zone != "" {
		part("serve DNS", func(ctx context.Context) error {
			return names.New(names.Config{Zone: d.cfg.DNS.Zone, NameServers: d.cfg.DNS.NameServers, Lookup: d.web.FrontendAddress,
				Apps: d.cfg.Pages.AppsName(), AppsAddress: d.cfg.PagesAddress().Addr(), Log: d.log.With("component", "names")}).Serve(ctx, d.cfg.DNS.Listen)
		})
	}
	if d.installs != nil {
		part("install machines", d.installs.Serve)
	}
	part("watch shares", func(ctx context.Context) error { return d.machine.WatchShares(ctx, d.log) })
	part("watch what builds need", d.machine.Images.Watch)
	part("watch hypervisor", func(ctx context.Context) error { return d.machine.WatchHypervisor(ctx, d.log) })
	part("join", d.join)
	part("register", d.register)
	part("renew certificate", d.cert.Run)
	part("certificate of the pages", d.webCert.Run)
	part("seal", d.seal)
	part("follow credentials", d.cert.Follow)
	part("watch credentials", d.watchCredentials)
	part("prove peer", d.provePeer)
	part("watch place", d.watchPlace)
	part("shut out", d.shutOut)
	part("advertise", d.advertise)
	part("scrub", d.machine.Images.Scrub)
	part("audit", d.trail.Run)
	part("agent", d.agent.Run)
	d.log.Info("vcnd runs", "id", d.id.HostID, "cluster", d.id.ClusterID, "api", d.cfg.API.Listen, "version", Version)

	stop(d.awaitStop(ctx, run))
	failed := context.Cause(run)
	if ctx.Err() != nil {
		failed = nil
	}
	d.log.Info("stopping; guests, links and disks stay", "why", context.Cause(run))
	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeMax)
	defer cancel()
	if err := api.Shutdown(end); err != nil {
		api.Close() // long polls that are still held
	}
	wg.Wait()
	return errors.Join(failed, d.node.Shutdown(end))
}

// addLeaderDuties names what runs while this host leads.
func (d *Daemon) addLeaderDuties() {
	d.node.RunAsLeader("control", d.lead)
	d.node.RunAsLeader("shared store", d.pool.Run)
	d.node.RunAsLeader("snapshots", d.keeper.Run)
	d.node.RunAsLeader("host checks", d.checker.Run)
}

// listenAPI opens the public API, and the second address of the pages if there is one.
func (d *Daemon) listenAPI() ([]net.Listener, error) {
	conf := d.webCert.TLSConfig(d.cert.ForClient)
	api, err := tls.Listen("tcp", d.cfg.API.Listen, conf)
	if err != nil {
		return nil, fmt.Errorf("listen for the API: %w", err)
	}
	if d.cfg.Pages.Listen == "" {
		return []net.Listener{api}, nil
	}
	pages, err := tls.Listen("tcp", d.cfg.Pages.Listen, conf)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("listen at pages.listen: %w", err), api.Close())
	}
	return []net.Listener{api, pages}, nil
}
