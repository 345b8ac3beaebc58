package daemon

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"vcn/cluster"
	"vcn/daemon/agent"
	"vcn/daemon/control"
	"vcn/daemon/httpapi"
	"vcn/daemon/httpapi/agentclient"
	"vcn/daemon/names"
	"vcn/daemon/netboot"
	"vcn/daemon/notify"
	"vcn/daemon/snapshots"
	"vcn/daemon/webui"
	"vcn/fsm"
	"vcn/internal/pause"
	"vcn/internal/place"
	"vcn/rolls"
)

// Version is set at build time; a build without it is "dev".
var Version = "dev"

const (
	stopTimeMax       = 10 * time.Second
	registerEvery     = time.Minute
	advertEvery       = 5 * time.Second
	advertWall        = "wall" // this host's wall clock, RFC 3339
	wallEvery         = 30 * time.Second
	freeStep          = 1 << 30       // bytes; smaller changes of a store's room are no news
	advertBlind       = "blind"       // there if this host cannot see what it runs
	advertReads       = "reads"       // newest format of the log that this host's program reads
	advertStarted     = "started"     // when vcnd started, RFC 3339
	advertNewer       = "newer"       // the installed version, if vcnd runs another one
	advertNewerTarget = "newerTarget" // and if the target process does
	advertWarnings    = "warnings"    // what people should know of this host, a line each
	advertInstalls    = "installs"    // there if this host installs machines
	headerReadTimeMax = 10 * time.Second
	idleConnTimeMax   = 2 * time.Minute
)

// Daemon is one running vcnd.
type Daemon struct {
	cfg      Config
	confPath string
	id       Identity
	idMu     sync.Mutex // of what changes in id, and of its file
	cert     *certificate
	log      *slog.Logger
	drv      *drivers
	catalog  *rolls.Catalog
	state    *fsm.FSM
	node     *cluster.Node
	ctl      *control.Control
	web      *httpapi.Server
	pages    *webui.Server
	agents   *agentclient.Client
	agent    *agent.Agent
	tell     *notify.Queue
	copies   *snapshots.Store
	keeper   *snapshots.Keeper
	installs *netboot.Service // nil without an installation network
	members  chan struct{}    // membership may have changed, for control
	images   atomic.Pointer[[]string]
	room     storeRoom
	wall     wallWord
	program  *program
	started  time.Time
	restart  context.CancelCauseFunc // ends the daemon
	// abandoned says that this host was forgotten and has removed what ran on it. Only advertise uses it.
	abandoned bool
}

// Run is "vcnd run": it returns when ctx ends and everything has stopped, or
// when something that it cannot do without fails.
func Run(ctx context.Context, c Config, confPath string, log *slog.Logger) error {
	tuneProcess(log)
	id, err := loadIdentity(c.DataDir)
	if err != nil {
		return err
	}
	d := &Daemon{cfg: c, confPath: confPath, id: id, log: log.With("host", c.Name), members: make(chan struct{}, 1), started: time.Now()}
	if d.program, err = openProgram(); err != nil {
		return err
	}
	if d.cert, err = openCertificate(id, d.log); err != nil {
		return err
	}
	if err := admit(ctx, c, &d.id, d.log); err != nil {
		return err
	}
	if d.catalog, err = rolls.Builtin(); err != nil {
		return fmt.Errorf("read built-in rolls: %w", err)
	}
	if d.drv, err = openDrivers(ctx, c, d.id, d.log); err != nil {
		return err
	}
	defer d.drv.domains.Close()
	defer func() {
		if d.tell != nil {
			d.tell.Close()
		}
	}()
	if err := d.build(); err != nil {
		if d.node != nil {
			err = errors.Join(err, d.node.Shutdown(context.WithoutCancel(ctx)))
		}
		return err
	}
	err = d.serve(ctx)
	if r, ok := errors.AsType[*place.Refusal](err); ok {
		return refuse(ctx, c, d.id, r, d.log)
	}
	return err
}

// build puts the rooms together; nothing of ours serves yet.
func (d *Daemon) build() error {
	d.state = fsm.New(d.log.With("room", "fsm"))
	if err := d.buildNode(); err != nil {
		return err
	}
	var err error
	if d.tell, err = openNotifier(d.cfg.Notify, d.state, d.log.With("room", "notify")); err != nil {
		return err
	}
	d.ctl, err = control.New(control.Config{
		Notifier: notifier{d.tell},
		Applier:  d.node, State: d.state, Members: controlMembers{d.node}, Catalog: d.catalog, Changed: d.members, Packages: d.drv.archive, Sizes: d.drv.archive.Sizes, Installed: d.drv.archive.Installed,
		Verify: d.node.VerifyLeader,
		Errors: control.Errors{
			NotLeader: func(err error) bool {
				return errors.Is(err, cluster.ErrNotLeader) || errors.Is(err, cluster.ErrNoLeader)
			},
			Unknown: func(err error) bool { return errors.Is(err, cluster.ErrOutcomeUnknown) },
			Full:    func(err error) bool { return errors.Is(err, cluster.ErrFull) },
		},
		Log: d.log.With("room", "control"),
	})
	if err != nil {
		return err
	}
	d.openCopies()
	if err := d.openInstaller(); err != nil {
		return err
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	view := clusterView{d.node, d.state}
	d.web, err = httpapi.New(httpapi.Config{
		Installer: d.installer(),
		HostID:    d.id.HostID, HostName: d.cfg.Name, Version: Version,
		State: d.state, Control: d.ctl, Cluster: view, PeerHost: cluster.PeerHost, Registry: registry, Log: d.log.With("room", "httpapi"),
		Health: d.room.health, Silence: d.ctl.Silence, Warnings: d.warnings, Console: d.console, Terminal: d.terminal, Vouch: d.vouch, Meters: d.meters, Packages: d.searchPackages, Restart: d.restartPart,
		Snapshots: httpapi.Snapshots{Make: d.keeper.Make, List: d.listCopies},
	})
	if err != nil {
		return fmt.Errorf("make API: %w", err)
	}
	if d.pages, err = webui.New(webui.Config{API: d.web.Public(), Name: d.cfg.Name, Version: Version, Log: d.log.With("room", "webui")}); err != nil {
		return fmt.Errorf("make web interface: %w", err)
	}
	d.agents = agentclient.New(agentclient.Config{
		Host: d.id.HostID, Peers: view, RaftPeers: view.raftPeers, Local: d.web, Log: d.log.With("room", "agentclient"),
	})
	d.cert.sign, d.cert.use, d.cert.save = d.agents.Renew, d.node.SetCertificate, d.saveCertificate
	delay := time.Duration(0)
	if d.cfg.WorkerDelay != "" {
		if delay, err = time.ParseDuration(d.cfg.WorkerDelay); err != nil {
			return fmt.Errorf("workerDelay: %w", err)
		}
	}
	conf := agent.Config{
		HostID: d.id.HostID, DataDir: d.cfg.DataDir, PublicBridge: d.cfg.Network.PublicBridge, GuestMTU: d.cfg.Network.MTU, WorkerDelay: delay,
		Site:   readSite(context.Background(), d.cfg.Nodes, d.log),
		Source: agentSource{d.agents, d.node, &reportWatch{}}, Catalog: d.catalog,
		Domains: d.drv.domains, Guests: d.drv.domains, Serials: d.drv.domains, Meters: d.drv.domains, Networks: d.drv.networks, Neighbours: d.drv.networks, Leases: d.drv.networks, Volumes: d.drv.volumes, Initiators: d.drv.initiators, Images: d.drv.images,
		Log: d.log.With("room", "agent"), OnImages: d.setImages, SpaceEvery: agent.SpaceEvery,
	}
	if d.drv.targets != nil {
		conf.Targets = d.drv.targets
	}
	d.agent, err = agent.New(conf)
	return err
}

// buildNode opens gossip and, where there is data, Raft.
func (d *Daemon) buildNode() error {
	conf, err := clusterConfig(d.cfg, d.id, d.state, d.log.With("room", "cluster"))
	if err != nil {
		return err
	}
	conf.KnownHosts, conf.Bootstrap, conf.MTU = d.knownHosts, d.id.Bootstrap != nil, linkMTU(conf)
	node, err := cluster.New(conf)
	if err != nil {
		return fmt.Errorf("open cluster: %w", err)
	}
	d.node = node
	return nil
}

func (d *Daemon) knownHosts() []cluster.KnownHost {
	var out []cluster.KnownHost
	for _, h := range d.state.View().Hosts() {
		out = append(out, cluster.KnownHost{ID: h.ID, Name: h.Name, Internal: h.Internal, FailureDomain: h.FailureDomain, Incarnation: h.Incarnation})
	}
	return out
}

// serve runs everything until ctx ends or a part of it fails.
func (d *Daemon) serve(ctx context.Context) error {
	public, err := d.listenAPI()
	if err != nil {
		return errors.Join(err, d.node.Shutdown(context.WithoutCancel(ctx)))
	}
	run, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	d.restart = stop
	api := &http.Server{
		Handler: d.pages, ReadHeaderTimeout: headerReadTimeMax, IdleTimeout: idleConnTimeMax,
		ErrorLog: slog.NewLogLogger(d.log.With("room", "httpapi").Handler(), slog.LevelDebug),
	}
	api.RegisterOnShutdown(d.pages.Stop)
	api.RegisterOnShutdown(d.web.Stop)
	d.node.ServeHTTP(d.internalHandler())
	d.node.RunAsLeader("control", d.lead)
	d.node.RunAsLeader("snapshots", d.keeper.Run)
	var wg sync.WaitGroup
	part := func(name string, f func(context.Context) error) {
		wg.Go(func() {
			if err := f(run); err != nil && run.Err() == nil {
				stop(fmt.Errorf("%s: %w", name, err))
			}
		})
	}
	part("serve API", func(context.Context) error {
		if err := api.Serve(public); !errors.Is(err, http.ErrServerClosed) {
			return err
		}
		return nil
	})
	if d.drv.targets != nil {
		part("target process", func(ctx context.Context) error {
			return keepTarget(ctx, d.cfg, d.confPath, d.drv.targets, d.log)
		})
	}
	if d.cfg.DNS.Zone != "" {
		part("serve DNS", func(ctx context.Context) error {
			return names.New(names.Config{Zone: d.cfg.DNS.Zone, NameServers: d.cfg.DNS.NameServers, Lookup: d.web.FrontendAddress, Log: d.log.With("room", "names")}).
				Serve(ctx, d.cfg.DNS.Listen)
		})
	}
	if d.installs != nil {
		part("install machines", d.installs.Serve)
	}
	part("join", d.join)
	part("register", d.register)
	part("renew certificate", d.cert.keep)
	part("watch place", d.watchPlace)
	part("shut out", d.shutOut)
	part("advertise", d.advertise)
	part("agent", d.agent.Run)
	part("guard public taps", d.drv.networks.KeepGuards)
	d.log.Info("vcnd runs", "id", d.id.HostID, "cluster", d.id.ClusterID, "api", d.cfg.API.Listen, "version", Version)

	<-run.Done()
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

// listenAPI opens the public API.
func (d *Daemon) listenAPI() (net.Listener, error) {
	l, err := tls.Listen("tcp", d.cfg.API.Listen, &tls.Config{
		GetCertificate: d.cert.forClient, MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"},
	})
	if err != nil {
		return nil, fmt.Errorf("listen for the API: %w", err)
	}
	return l, nil
}

// lead is the leader's work for one term. The very first leader of all makes
// the cluster's first record.
func (d *Daemon) lead(ctx context.Context) {
	for d.id.Bootstrap != nil && ctx.Err() == nil {
		err := d.firstCommand(ctx)
		if err == nil {
			break
		}
		d.log.Error("make first record", "err", err)
		pause.For(ctx, time.Second)
	}
	for ctx.Err() == nil {
		err := d.beginEra(ctx)
		if err == nil {
			break
		}
		d.log.Error("go on in a new raft group", "err", err)
		pause.For(ctx, time.Second)
	}
	d.ctl.RunLeader(ctx)
}

func (d *Daemon) firstCommand(ctx context.Context) error {
	if _, made := d.state.View().Meta(); !made {
		cmd, err := fsm.Encode(*d.id.Bootstrap, time.Now())
		if err != nil {
			return err
		}
		res, _, err := d.node.Apply(ctx, cmd)
		if err != nil {
			return err
		}
		if r, ok := res.(fsm.Result); ok && r.Err != nil && !errors.Is(r.Err, fsm.ErrInitialized) {
			return r.Err
		}
	}
	d.idMu.Lock()
	defer d.idMu.Unlock()
	d.id.Bootstrap = nil
	if err := saveIdentity(d.cfg.DataDir, d.id, false); err != nil {
		// The state has the record; after a restart it is found there.
		d.log.Warn("forget first record", "err", err)
	}
	return nil
}

// saveCertificate keeps a renewed certificate for the next start.
func (d *Daemon) saveCertificate(cert, key []byte) error {
	d.idMu.Lock()
	defer d.idMu.Unlock()
	was := d.id
	d.id.Cert, d.id.Key = cert, key
	if err := saveIdentity(d.cfg.DataDir, d.id, false); err != nil {
		d.id.Cert, d.id.Key = was.Cert, was.Key
		return fmt.Errorf("keep renewed certificate: %w", err)
	}
	return nil
}

// warnings returns the problems of this host that do not keep it from serving.
func (d *Daemon) warnings() []string {
	var out []string
	for _, text := range []string{d.drv.networks.Hinders(), d.cert.warning()} {
		if text != "" {
			out = append(out, text)
		}
	}
	return out
}

// join meets the hosts that were known when this one joined; the node itself
// remembers later ones.
func (d *Daemon) join(ctx context.Context) error {
	for len(d.id.Peers) > 0 && ctx.Err() == nil {
		err := d.node.Join(ctx, d.id.Peers)
		if err == nil {
			return nil
		}
		d.log.Warn("join gossip", "peers", d.id.Peers, "err", err)
		pause.For(ctx, time.Second)
	}
	return nil
}

// register makes this host known, and keeps its record true.
func (d *Daemon) register(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := d.agents.Register(ctx, fsm.HostRegister{Host: d.describe(ctx)}); err != nil && ctx.Err() == nil {
			d.log.Error("register this host", "err", err)
			pause.For(ctx, 5*time.Second)
			continue
		}
		pause.For(ctx, registerEvery)
	}
	return nil
}

// sized is this host's record with the room that its store has now.
func (d *Daemon) sized(ctx context.Context) fsm.Host {
	h := d.drv.record
	if d.drv.volumes == nil {
		return h
	}
	h.StorageBytes, _ = d.room.look(ctx, d.drv.volumes)
	if most := int64(d.cfg.Capacity.Storage); most > 0 {
		h.StorageBytes = min(h.StorageBytes, most)
	}
	return h
}

// describe is sized with what only the target process knows.
func (d *Daemon) describe(ctx context.Context) fsm.Host {
	h := d.sized(ctx)
	if d.drv.targets == nil {
		return h
	}
	ctx, cancel := context.WithTimeout(ctx, targetAnswerMax)
	defer cancel()
	if name, _, err := d.drv.targets.Engine(ctx); err == nil {
		h.TargetEngine = name
	}
	return h
}

// setImages takes what the agent saw.
func (d *Daemon) setImages(digests []string) { d.images.Store(&digests) }

// advertise tells the others by gossip what this host has and has free.
func (d *Daemon) advertise(ctx context.Context) error {
	changed := d.node.WatchMembers(ctx)
	tick := time.NewTicker(advertEvery)
	defer tick.Stop()
	for ctx.Err() == nil {
		d.abandon()
		if err := d.node.SetAdvert(d.advert(ctx)); err != nil {
			d.log.Warn("advertise", "err", err)
		}
	wait:
		for {
			select {
			case <-ctx.Done():
				return nil
			case <-tick.C:
				break wait
			case <-changed:
				d.abandon()
				select {
				case d.members <- struct{}{}:
				default:
				}
			}
		}
	}
	return nil
}

func (d *Daemon) advert(ctx context.Context) cluster.Advert {
	h := d.sized(ctx)
	a := cluster.Advert{
		API: h.API, Storage: h.Storage, Underlay: h.Underlay, CPUs: h.CPUs, MemoryBytes: h.MemoryBytes, StorageBytes: h.StorageBytes,
		FreeCPUs: h.CPUs, FreeMemory: h.MemoryBytes, Version: h.Version, Accelerator: h.Accel, NetworkDriver: h.Network,
	}
	// The leader asks the others' clocks before it believes a jump of its own.
	a.Extra = map[string]string{advertWall: d.wall.say(time.Now(), time.Now()), advertReads: strconv.Itoa(int(fsm.FormatReads))}
	if d.agent.Blind() {
		a.Extra[advertBlind] = "true"
	}
	if d.installs != nil {
		a.Extra[advertInstalls] = "true"
	}
	if w := d.warnings(); len(w) > 0 {
		a.Extra[advertWarnings] = strings.Join(w, "\n")
	}
	d.programs(ctx, a.Extra)
	for _, c := range h.Classes {
		a.Classes = append(a.Classes, string(c))
	}
	cpus, memory := d.agent.Held()
	a.FreeCPUs, a.FreeMemory = h.CPUs-cpus, h.MemoryBytes-memory
	if im := d.images.Load(); im != nil {
		a.Images = *im
	}
	if d.drv.volumes != nil {
		_, free := d.room.look(ctx, d.drv.volumes)
		a.FreeStorage = free / freeStep * freeStep
	}
	return a
}
