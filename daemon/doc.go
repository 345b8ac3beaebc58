// Package daemon implements "vcnd run". It creates the components of one host, connects them and runs them.
// It contains only adapters and start-up code. Rules and decisions belong in the packages below it.
//
//	config, identity ─▶ admission ─▶ machine (opens the drivers) ─▶ build.go ─▶ run.go
//
// These are the main components of a running host:
//
//	cluster.Node     gossip, Raft, and the TLS listener for other hosts
//	fsm              the control state, on Raft peers
//	control          requests and background tasks, on the leader
//	httpapi, webui   the API and the web UI
//	appproxy         the proxy for web applications in clusters
//	names            DNS for the addresses of clusters
//	agent            makes this host match its assignment
//
// The other commands of vcnd have their own packages, such as setup, bootstrap, rescue, target and dev.
//
// The daemon stops its components in a fixed order. The API stops accepting requests, the agent ends its steps,
// Raft hands over the leadership, and the state is closed. Virtual machines, networks and the iSCSI target keep
// running, unless the host itself is shutting down.
//
// See docs/design/overview.md.
package daemon
