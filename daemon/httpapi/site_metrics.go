package httpapi

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	metersTimeMax = 5 * time.Second
	readyLooked   = 50 // clusters whose provisioning times are shown
)

// serveMetrics answers with the numbers of this process. With a token it adds what the token
// may see: an operator's all nodes of this host and, at the leader, the cluster of hosts; a
// project's its own nodes.
func (s wasteRoutes) serveMetrics(w http.ResponseWriter, r *http.Request) {
	all := prometheus.Gatherers{s.cfg.Registry}
	if r.Header.Get("Authorization") != "" {
		token, err := s.readerOf(r)
		if err != nil {
			writeProblem(w, err)
			return
		}
		who, p := admit(token, caller.ReadMetrics)
		if p != nil {
			writeProblem(w, wrongKind(token, "use an operator's token, or a project's"))
			return
		}
		more := prometheus.NewRegistry()
		more.MustRegister(s.nodeFamilies(r.Context(), who))
		if s.cfg.Cluster.IsLeader() {
			more.MustRegister(updateFamilies(s.cfg.State.View(), who, time.Now()))
		}
		if who.Reaches(caller.Site) && s.cfg.Cluster.IsLeader() {
			more.MustRegister(s.hostFamilies())
		}
		all = append(all, more)
	}
	promhttp.HandlerFor(all, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}).ServeHTTP(w, r)
}

// families are metrics that were read for one answer.
type families []prometheus.Metric

// Describe says nothing: what there is differs between answers.
func (families) Describe(chan<- *prometheus.Desc) {}

// Collect is prometheus.Collector.
func (f families) Collect(to chan<- prometheus.Metric) {
	for _, m := range f {
		to <- m
	}
}

// family is one metric with its labels.
type family struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
}

func gauge(name, help string, labels ...string) family {
	return family{prometheus.NewDesc(name, help, labels, nil), prometheus.GaugeValue}
}

func counter(name, help string, labels ...string) family {
	return family{prometheus.NewDesc(name, help, labels, nil), prometheus.CounterValue}
}

func (f *families) add(of family, value float64, labels ...string) {
	*f = append(*f, prometheus.MustNewConstMetric(of.desc, of.kind, value, labels...))
}

// nodeMetric is a metric of each node, of its counters.
type nodeMetric struct {
	family
	value func(*api.Counters) float64
}

func ofNode(make func(name, help string, labels ...string) family, name, help string, value func(*api.Counters) float64) nodeMetric {
	return nodeMetric{make("vcn_node_"+name, help, "cluster", "project", "node"), value}
}

var (
	metersUp   = gauge("vcn_meters_up", "1 if this host's hypervisor says what nodes use.")
	memoryUsed = gauge("vcn_node_memory_used_bytes", "Memory that the node's kernel and programs hold, without caches, by the node's own word. Absent while it says nothing.", "cluster", "project", "node")

	nodeMetrics = []nodeMetric{
		ofNode(gauge, "cpus", "Processors of the node.", func(c *api.Counters) float64 { return float64(c.CPUs) }),
		ofNode(counter, "cpu_seconds_total", "Time that the node's processors computed.", func(c *api.Counters) float64 { return c.CPUSeconds }),
		ofNode(counter, "cpu_wait_seconds_total", "Time that the node's processors had work and waited for one of the host.", func(c *api.Counters) float64 { return c.CPUWaitSeconds }),
		ofNode(gauge, "memory_bytes", "Memory that the node was given.", func(c *api.Counters) float64 { return float64(c.MemoryBytes) }),
		ofNode(gauge, "resident_bytes", "Memory of the host that the node's machine occupies.", func(c *api.Counters) float64 { return float64(c.ResidentBytes) }),
		ofNode(counter, "disk_read_bytes_total", "Bytes read from the node's disks.", func(c *api.Counters) float64 { return float64(c.DiskReadBytes) }),
		ofNode(counter, "disk_written_bytes_total", "Bytes written to the node's disks.", func(c *api.Counters) float64 { return float64(c.DiskWrittenBytes) }),
		ofNode(counter, "disk_reads_total", "Read requests to the node's disks.", func(c *api.Counters) float64 { return float64(c.DiskReads) }),
		ofNode(counter, "disk_writes_total", "Write requests to the node's disks.", func(c *api.Counters) float64 { return float64(c.DiskWrites) }),
		ofNode(counter, "network_received_bytes_total", "Bytes that the node received.", func(c *api.Counters) float64 { return float64(c.ReceivedBytes) }),
		ofNode(counter, "network_sent_bytes_total", "Bytes that the node sent.", func(c *api.Counters) float64 { return float64(c.SentBytes) }),
		ofNode(counter, "network_received_packets_total", "Packets that the node received.", func(c *api.Counters) float64 { return float64(c.ReceivedPackets) }),
		ofNode(counter, "network_sent_packets_total", "Packets that the node sent.", func(c *api.Counters) float64 { return float64(c.SentPackets) }),
	}
)

// nodeFamilies reads what the nodes of this host use that who may see.
func (s wasteRoutes) nodeFamilies(ctx context.Context, who caller.Caller) families {
	ctx, cancel := context.WithTimeout(ctx, metersTimeMax)
	defer cancel()
	var out families
	nodes, err := s.readMeters(ctx, "")
	if err != nil {
		s.cfg.Log.Warn("cannot read meters", "err", err)
		out.add(metersUp, 0)
		return out
	}
	out.add(metersUp, 1)
	for i := range nodes {
		n := &nodes[i]
		if !who.Reaches(n.Project) {
			continue
		}
		for _, m := range nodeMetrics {
			out.add(m.family, m.value(&n.Counters), n.Cluster, n.Project, n.Node)
		}
		if n.MemoryUsedBytes != nil {
			out.add(memoryUsed, float64(*n.MemoryUsedBytes), n.Cluster, n.Project, n.Node)
		}
	}
	return out
}

var (
	hostsBy      = gauge("vcn_hosts", "Hosts, by status.", "status")
	hostCPUs     = gauge("vcn_host_cpus", "Cores that a living host offers.", "host")
	hostCPUsFree = gauge("vcn_host_free_cpus", "Cores of a living host that nobody has now.", "host")
	hostMemory   = gauge("vcn_host_memory_bytes", "Memory that a living host offers.", "host")
	hostMemFree  = gauge("vcn_host_free_memory_bytes", "Memory of a living host that nobody has now.", "host")
	hostStorage  = gauge("vcn_host_storage_bytes", "Room for volumes that a living host offers.", "host")
	hostStorFree = gauge("vcn_host_free_storage_bytes", "Room for volumes of a living host that nobody has now, at most what is really left.", "host")

	reservationsBy = gauge("vcn_reservations", "Reservations that are not over, by state.", "state")
	volumes        = gauge("vcn_volumes", "Volumes of clusters, parked ones included.")
	volumeBytes    = gauge("vcn_volume_bytes", "Size of the volumes of clusters, as their nodes see it.")
	dataVolumes    = gauge("vcn_data_volumes", "Data volumes of projects, used or not.")
	dataBytes      = gauge("vcn_data_volume_bytes", "Size of the data volumes of projects.")
	poolSize       = gauge("vcn_pool_size", "Identifiers that clusters can have, by kind: vlan, subnet, public (addresses).", "kind")
	poolFree       = gauge("vcn_pool_free", "Identifiers that no cluster has.", "kind")
	provisioning   = gauge("vcn_provisioning_seconds", "Time from the start of provisioning until a cluster was ready, of the last 50 clusters, by quantile.", "quantile")

	backupsDamaged = gauge("vcn_backup_repository_damaged", "1 while the repository of backups is known to be damaged. Absent without a repository.")
	backupsUnread  = gauge("vcn_backup_repository_unread_seconds", "Time since a check last read a part of the repository of backups, or since the site was made.")

	shareDue = gauge("vcn_project_extra_share", "What a project's extra workers can have now: cores, memory and storage in bytes, or device:POOL.", "project", "resource")
	shareHas = gauge("vcn_project_extra_used", "What a project's extra workers have, in the units of vcn_project_extra_share.", "project", "resource")

	weekBooked  = gauge("vcn_week_booked_hours", "Hours of a resource that were booked since Monday (UTC): cores, memory in GiB, or device:POOL.", "resource")
	weekUsed    = gauge("vcn_week_used_hours", "The part of the booked hours in which nodes had a login, a job or load.", "resource")
	weekRefused = gauge("vcn_week_refused_hours", "Hours that the requests asked for which were refused since Monday for lack of room.", "resource")
)

// liveStates are those of reservations that are not over.
var liveStates = []api.State{api.StateWaitlisted, api.StateBooked, api.StateProvisioning, api.StateReady, api.StateActive, api.StateEnding, api.StateParked}

// hostFamilies reads the cluster of hosts from the leader's state.
func (s wasteRoutes) hostFamilies() families {
	var out families
	v := s.cfg.State.View()
	statuses := map[string]int{model.HostAlive: 0, model.HostDead: 0}
	for _, h := range s.presenter(v).Hosts(s.cfg.Cluster.Members()) {
		statuses[h.Status]++
		if h.Status != model.HostAlive {
			continue
		}
		out.add(hostCPUs, float64(h.CPUs), h.Name)
		out.add(hostCPUsFree, float64(h.FreeCPUs), h.Name)
		out.add(hostMemory, float64(h.MemoryBytes), h.Name)
		out.add(hostMemFree, float64(h.FreeMemoryBytes), h.Name)
		out.add(hostStorage, float64(h.StorageBytes), h.Name)
		out.add(hostStorFree, float64(h.FreeStorageBytes), h.Name)
	}
	for status, n := range statuses {
		out.add(hostsBy, float64(n), status)
	}
	states := map[api.State]int{}
	for _, r := range v.Reservations(fsm.ReservationFilter{}) {
		states[r.State]++
	}
	for _, state := range liveStates {
		out.add(reservationsBy, float64(states[state]), string(state))
	}
	all, size := v.Volumes(""), int64(0)
	for i := range all {
		size += all[i].SizeBytes
	}
	out.add(volumes, float64(len(all)))
	out.add(volumeBytes, float64(size))
	data, size := v.DataVolumes(""), int64(0)
	for i := range data {
		size += data[i].SizeBytes
	}
	out.add(dataVolumes, float64(len(data)))
	out.add(dataBytes, float64(size))
	for _, p := range v.PoolUses() {
		out.add(poolSize, float64(p.Size), p.Kind)
		out.add(poolFree, float64(p.Free), p.Kind)
	}
	for _, w := range s.control.Waste(1).Weeks {
		out.add(weekBooked, w.Booked, w.Resource)
		out.add(weekUsed, w.Used, w.Resource)
		out.add(weekRefused, w.Refused, w.Resource)
	}
	for project, share := range s.source.FairShares() {
		for _, r := range share.Resources {
			out.add(shareDue, r.Share, project, r.Resource)
			out.add(shareHas, float64(r.Has), project, r.Resource)
		}
	}
	out.tokens(v, time.Now())
	out.provisioning(v.LastReady(readyLooked))
	if s.control.HasRepository() {
		out.repository(v)
	}
	return out
}

func (f *families) repository(v *fsm.View) {
	damaged := 0.0
	if v.RepositoryCheck().Damage != nil {
		damaged = 1
	}
	f.add(backupsDamaged, damaged)
	f.add(backupsUnread, max(time.Since(v.RepositoryReadSince()).Seconds(), 0))
}

func (f *families) provisioning(ready []model.Reservation) {
	var took []float64
	for i := range ready {
		took = append(took, max(ready[i].ReadyAt.Sub(ready[i].Provision).Seconds(), 0))
	}
	if len(took) == 0 {
		return
	}
	slices.Sort(took)
	f.add(provisioning, took[len(took)/2], "0.5")
	f.add(provisioning, took[len(took)*9/10], "0.9")
	f.add(provisioning, took[len(took)-1], "1")
}
