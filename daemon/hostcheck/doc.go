// Package hostcheck tries a site's hardware: it is "vcnctl host check", and the probe of each new cluster's network.
//
//	leader: Checker ── internal HTTP (remote.go) ──▶ each host: Server
//	  network.go   frames over each VLAN, routers       hostops.Probes, hostops.Neighbours
//	  stores.go    a write to each store                a scratch volume of the agent
//	  portals.go   a connection to each store
//	  images.go    the digests of images                images.Store.Verify
//	  public.go    firewalls, a ping of the router      vcn-measure in the frontend
//	  cluster.go   a worker on each host
//	  figures.go   a job, and the same on the host      vcn-measure
//	  link.go      two workers, and their two hosts     vcn-measure
//	  leadtime.go  the VLAN of a cluster that begins
//
// A check lives in the leader's memory, and only its results enter the replicated state. The next leader releases the
// cluster of a check that was cut short. No result cordons a host.
//
// Decisions: docs/design/raft.md.
package hostcheck
