// Package daemon wires the rooms of one host together and runs them: it is "vcnd run". It holds
// adapters between rooms and the loops that join them. Rules belong into the rooms.
//
//	config, identity ──▶ admission ──▶ machine (drivers) ──▶ build.go ──▶ run.go
//
//	cluster.Node ◀─▶ fsm ◀─ control, snapshots, hostcheck (leader only)
//	   │                      ▲
//	   ├─ internal mTLS ─▶ httpapi (agents, forwarded calls), transfer, snapshots, audit
//	   │  API over TLS  ─▶ webui (pages) ─▶ httpapi (/v1); webcert has the browsers' certificate
//	   │                └▶ appproxy, under the names of clusters' web applications
//	   │  DNS           ─▶ names (addresses of clusters)
//	   │  gossip        ◀─ advert
//	   └─ agent ──▶ machine: libvirt, netlink, volume, images, target process
//
// The other commands of vcnd have rooms of their own: bootstrap (init, join, token), rescue
// (recover, restore, resync), admission (adopt), target and dev.
//
// The order of stopping matters: the API stops taking requests, the agent ends its
// steps, Raft's own shutdown hands leadership over, the state closes. Guests, links and
// disks stay, and so does the target process: SIGTERM does not mean leave.
package daemon
