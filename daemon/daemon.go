package daemon

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"vcn/api"
	"vcn/cluster"
	"vcn/daemon/agent"
	"vcn/daemon/audit"
	"vcn/daemon/bugreport"
	"vcn/daemon/certificate"
	"vcn/daemon/config"
	"vcn/daemon/control"
	"vcn/daemon/hostcheck"
	"vcn/daemon/httpapi"
	"vcn/daemon/httpapi/agentclient"
	"vcn/daemon/identity"
	"vcn/daemon/machine"
	"vcn/daemon/netboot"
	"vcn/daemon/notify"
	"vcn/daemon/process"
	"vcn/daemon/sharedstore"
	"vcn/daemon/snapshots"
	"vcn/daemon/webcert"
	"vcn/daemon/webui"
	"vcn/fsm"
	"vcn/internal/version"
	"vcn/rolls"
)

// Version is that of vcnd. "make build" adds the commit.
var Version = version.Number

// Daemon is one running vcnd.
type Daemon struct {
	cfg      config.Config
	confPath string
	id       identity.Identity
	idMu     sync.Mutex // of what changes in id, and of its file
	cert     *certificate.Keeper
	webCert  *webcert.Keeper
	log      *slog.Logger
	logTail  bugreport.Log
	machine  *machine.Machine
	catalog  *rolls.Catalog
	state    *fsm.FSM
	shown    *logState
	node     *cluster.Node
	ctl      *control.Control
	web      *httpapi.Server
	pages    *webui.Server
	agents   *agentclient.Client
	agent    *agent.Agent
	pool     *sharedstore.Keeper
	tell     *notify.Queue
	copies   *snapshots.Store
	keeper   *snapshots.Keeper
	checker  *hostcheck.Checker
	sealing  sealing
	trail    *audit.Trail
	installs *netboot.Service // nil without an installation network
	members  chan struct{}    // membership may have changed, for control
	known    atomic.Pointer[hostList]
	program  *process.Program
	started  time.Time
	restart  context.CancelCauseFunc // ends the daemon
	// abandoned says that this host was forgotten and has removed what ran on it. Only advertise uses it.
	abandoned bool

	blueprints    []api.CatalogueEntry
	blueprintsErr error
}
