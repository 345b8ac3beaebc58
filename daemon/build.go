package daemon

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"vcn/cluster"
	"vcn/daemon/advert"
	"vcn/daemon/agent"
	"vcn/daemon/control"
	"vcn/daemon/hostcheck"
	"vcn/daemon/httpapi"
	"vcn/daemon/httpapi/agentclient"
	"vcn/daemon/httpapi/diskstore"
	"vcn/daemon/machine"
	"vcn/daemon/sharedstore"
	"vcn/daemon/snapshots"
	"vcn/daemon/transfer"
	"vcn/daemon/webcert"
	"vcn/daemon/webui"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/hostroute"
)

// build puts the rooms together; nothing of ours serves yet.
func (d *Daemon) build() error {
	d.state = fsm.New(d.log.With("component", "fsm"))
	d.shown = &logState{FSM: d.state}
	// The keeper hears of commands as soon as Raft runs.
	d.keeper = &snapshots.Keeper{Repository: d.snapshotRepository, Version: Version, Log: d.log.With("component", "snapshots"), Woken: make(chan struct{}, 1)}
	d.readCatalogue()
	d.openTrail()
	if err := d.buildNode(); err != nil {
		return err
	}
	var err error
	if d.tell, err = openNotifier(d.cfg.Notify, d.state, d.log.With("component", "notify")); err != nil {
		return err
	}
	d.ctl, err = control.New(control.Config{
		Trail: d.trail, Notifier: notifier{d.tell}, Site: d.cfg.PagesURL(), MailLink: linkMailer(d.cfg.Notify, d.tell),
		Applier: d.node, State: d.state, Members: controlMembers{d.node}, Catalog: d.catalog, Changed: d.members, Packages: d.machine.Archive, Sizes: d.machine.Archive.Sizes, Installed: d.machine.Archive.Installed,
		Verify: d.node.VerifyLeader, Backups: d.backupLister(), ForgetBackups: d.repository().Forget, Issuer: d.cfg.Login.Provider.Issuer,
		LiveHosts: true, HostFault: controlMembers{d.node}.hostFault, AskCeph: d.askCeph(), ImagePackages: d.packagesOnHosts,
		PruneBackups: d.repository().Prune, PruneBackupsFully: d.pruneFully, CheckBackups: d.checkBackups, OperatorMail: d.cfg.Notify.OperatorMail, BuildAhead: d.buildAhead(),
		Errors: control.Errors{
			NotLeader: func(err error) bool {
				return errors.Is(err, cluster.ErrNotLeader) || errors.Is(err, cluster.ErrNoLeader)
			},
			Unknown: func(err error) bool { return errors.Is(err, cluster.ErrOutcomeUnknown) },
			Full:    func(err error) bool { return errors.Is(err, cluster.ErrFull) },
		},
		Log: d.log.With("component", "control"),
	})
	if err != nil {
		return err
	}
	view := clusterView{d.node, d.state}
	d.webCert = webcert.New(webcert.Config{
		Pages: d.cfg.Pages, File: filepath.Join(d.cfg.DataDir, "acme.json"), HostID: d.id.HostID, Peers: d.acmePeers, HTTPClient: d.node.HTTPClient, Log: d.log.With("component", "webcert"),
	})
	d.copies = snapshots.NewStore(filepath.Join(d.cfg.DataDir, "snapshots"), d.id.ClusterID)
	d.keeper.State = d.shown.View
	d.keeper.Hosts = snapshots.Remote{Peers: view.snapshotPeers, HTTPClient: d.node.HTTPClient}
	if err := d.openInstaller(); err != nil {
		return err
	}
	login, err := openLogin(d.cfg.Login, d.log.With("component", "provider"))
	if err != nil {
		return err
	}
	d.checker = &hostcheck.Checker{HostID: d.id.HostID, State: d.state, Control: d.ctl, HTTPClient: d.node.HTTPClient, Log: d.log.With("component", "hostcheck")}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	d.web, err = httpapi.New(d.ctl, httpapi.Config{
		Audit: d.trail, Era: d.node.Era, Checker: d.checker, Rate: httpapi.Rate(d.cfg.Rate), Proxies: d.cfg.ProxyNetworks(),
		Images: diskstore.Store{Images: d.machine.Images}, Installer: d.installer(), Login: login, Zone: d.cfg.DNS.Zone, AppsDomain: d.cfg.AppsDomain(),
		HostID: d.id.HostID, HostName: d.cfg.Name, Version: Version,
		State: d.shown, RaftLog: d.shown, Cluster: view, Hosts: view, Registry: registry, Log: d.log.With("component", "httpapi"),
		Health: d.machine.StoreHealth, Silence: d.ctl.Silence, Warnings: d.warnings, Lacks: d.cfg.Lacks(), NodesMTU: d.cfg.Network.MTU, Voters: d.cfg.Raft.Voters, Console: d.console, Terminal: d.terminal, Frontend: d.dialFrontend, Vouch: d.vouch, Meters: d.meters, LoadHistory: d.loadHistory, DayOfLoad: d.dayOfLoad, Catalogue: d.blueprints,
		LacksConda: d.cfg.Nodes.Conda.Micromamba == "", Packages: d.searchPackages, ImagePackages: d.imagePackages, Restart: d.restartPart,
		Snapshots: httpapi.Snapshots{Make: d.keeper.Make, List: d.keeper.List, Wake: d.keeper.Wake, BackupFailure: d.keeper.BackupFailure}, ReportPart: d.reportPart,
		Slices: func() httpapi.Slices { return d.agent },
		Jobs:   func(ctx context.Context, id string) (model.JobRecord, error) { return d.agent.Jobs(ctx, id) },
	})
	if err != nil {
		return fmt.Errorf("make API: %w", err)
	}
	if d.pages, err = webui.New(webui.Config{API: d.web.Public(), Name: d.cfg.Name, Version: Version, Site: d.site(), Programs: sharedFiles("clients"), Log: d.log.With("component", "webui")}); err != nil {
		return fmt.Errorf("make web interface: %w", err)
	}
	d.agents = agentclient.New(agentclient.Config{
		Host: d.id.HostID, Peers: view, RaftPeers: view.raftPeers, Local: d.web, Log: d.log.With("component", "agentclient"),
	})
	d.wireCredentials()
	return d.buildAgent()
}

// askCeph returns control.Config.AskCeph.
func (d *Daemon) askCeph() func(context.Context, []string) (string, error) {
	if d.machine.Ceph == nil {
		return nil
	}
	return d.machine.Ceph.WhyNotStop
}

// standIn does nothing, unless the build tag of that name is set.
var standIn = func(*agent.Config) {}

// buildAgent gives the agent this machine's drivers and its way to other hosts.
func (d *Daemon) buildAgent() (err error) {
	delay := time.Duration(0)
	if d.cfg.WorkerDelay != "" {
		if delay, err = time.ParseDuration(d.cfg.WorkerDelay); err != nil {
			return fmt.Errorf("workerDelay: %w", err)
		}
	}
	conf := agent.Config{
		HostID: d.id.HostID, ClusterID: d.id.ClusterID, DataDir: d.cfg.DataDir, PublicBridge: d.cfg.Network.PublicBridge, GuestMTU: d.cfg.Network.MTU, WorkerDelay: delay, BootsMax: max(2, runtime.NumCPU()),
		Site:   machine.ReadSite(context.Background(), d.cfg.Nodes, d.log),
		Source: agentSource{d.agents, transfer.Fetcher{HTTPClient: d.node.HTTPClient, Dial: d.node.DialContext, HostOf: d.hostOfDisks}, d.node, &advert.ReportWatch{}}, Catalog: d.catalog,
		Domains: d.machine.Domains, Guests: d.machine.Domains, Serials: d.machine.Domains, Meters: d.machine.Domains, Clocks: d.machine.Domains, Mirrors: d.machine.Domains, Backups: d.machine.Backups,
		Networks: d.machine.Networks, Neighbours: d.machine.Networks, Leases: d.machine.Networks, Guards: d.machine.Networks, Throttles: d.machine.Networks,
		Connections: d.machine.Networks,
		Volumes:     d.machine.Volumes, Initiators: d.machine.Initiators, Images: d.machine.Images, Devices: d.machine.Devices, Shares: d.machine.Shares,
		Log: d.log.With("component", "agent"), SpaceEvery: agent.SpaceEvery, InventoryEvery: agent.InventoryEvery, InUseEvery: agent.InUseEvery, CompareEvery: agent.CompareEvery, RivalsEvery: agent.RivalsEvery,
		BootID: d.machine.Boot().ID, Reboot: d.machine.Reboot, TestGuests: d.machine.TestGuests(), Jobs: d.agents,
	}
	if d.machine.Targets != nil {
		conf.Targets = d.machine.Targets
	}
	if d.machine.CephAccess != nil {
		conf.Shared = d.machine.CephAccess
	}
	standIn(&conf)
	d.pool = &sharedstore.Keeper{Pool: d.machine.Ceph, Class: d.cfg.Ceph.Class, State: d.state, Leader: d.ctl, Leads: clusterView{d.node, d.state}.Barrier,
		Version: Version, Agent: conf, Log: d.log.With("component", "sharedstore")}
	d.agent, err = agent.New(conf)
	return err
}

// buildNode opens gossip and, where there is data, Raft.
func (d *Daemon) buildNode() error {
	conf, err := d.id.ClusterConfig(d.cfg, d.state, d.log.With("component", "cluster"))
	if err != nil {
		return err
	}
	conf.KnownHosts, conf.Bootstrap, conf.MTU = d.knownHosts, d.id.Bootstrap != nil, machine.LinkMTU(conf.GossipBind.Addr())
	conf.Version = Version
	conf.View = func() cluster.StateView { return d.state.View() }
	conf.Format = func() byte { return d.state.View().Format() }
	node, err := cluster.New(conf)
	if err != nil {
		return fmt.Errorf("open cluster: %w", err)
	}
	d.node, d.shown.node = node, node
	return nil
}

func (d *Daemon) knownHosts() []cluster.KnownHost {
	v := d.shown.View()
	if k := d.known.Load(); k != nil && k.era == v.Era() && k.index == v.HostsIndex() && k.unchecked == v.AccessUnchecked() {
		return k.hosts
	}
	k := &hostList{era: v.Era(), index: v.HostsIndex(), unchecked: v.AccessUnchecked()}
	for _, h := range v.Machines() {
		_, barred := v.PeerBar(h.ID)
		k.hosts = append(k.hosts, cluster.KnownHost{ID: h.ID, Name: h.Name, Internal: h.Internal, FailureDomain: h.FailureDomain, Incarnation: h.Incarnation,
			NeverPeer: barred, Eligible: v.MayBecomePeer(h.ID), Era: v.Era()})
	}
	if v.Index() > k.index { // several commands may share an index
		d.known.Store(k)
	}
	return k.hosts
}

// hostList is what knownHosts has last returned. It is asked for many times a second.
type hostList struct {
	era, index uint64
	unchecked  bool
	hosts      []cluster.KnownHost
}

// internalHandler adds the other rooms' routes for hosts to those of the API, and returns all. It is called once.
func (d *Daemon) internalHandler() *hostroute.Mux {
	mux := d.web.Internal()
	transfer.Server{Images: d.machine.Images, Memories: d.agent, Disks: d.disksOf, Backups: d.machine.Backups, Log: d.log}.Register(mux)
	snapshots.Server{Store: d.copies, Log: d.log}.Register(mux)
	d.checkServer().Register(mux)
	d.webCert.Register(mux)
	d.trail.Register(mux)
	d.trail.RegisterLost(mux)
	return mux
}
