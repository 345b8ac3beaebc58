package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/autoscale"
	"vcn/daemon/people"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/internal/caller"
	"vcn/internal/claims"
	"vcn/internal/vitals"
	"vcn/rolls"
)

// Applier commits one encoded command and returns the FSM's answer. An error means that the
// command was not committed, or may not have been. A refusal of the FSM is in the answer.
type Applier interface {
	Apply(ctx context.Context, cmd []byte) (result any, index uint64, err error)
}

// State is this host's replicated state.
type State interface {
	View() *fsm.View
	WatchIndex(ctx context.Context, after uint64) uint64
	RecordSizes(project string) fsm.RecordSizes
}

// Members is how the leader sees the other hosts.
type Members interface {
	// Members lists the hosts as gossip sees them.
	Members() []Member
	// Voters counts the hosts that vote in the Raft group.
	Voters() int
}

// StatusBlind is the Status of a Member that answers, and cannot see its nodes and disks. It counts as dead, but still votes.
const StatusBlind = "blind"

// Member is a host as gossip sees it.
type Member struct {
	HostID string
	Status string // alive, suspect, dead, left, or unknown if not seen since this vcnd started
	Gossip string // ip:port
	Votes  bool   // in the Raft group
	// BehindLog says that the host cannot write its data directory, or has long not followed the leader's log.
	BehindLog bool
	// Wall is what the host's wall clock shows now, judged by what the host last said and when.
	// It is zero if unknown.
	Wall time.Time
	// Reads is the newest format of the log that the host's program reads; 0 if the host has not been heard yet.
	Reads byte
	// Version is that of the host's running program, or empty.
	Version string
	// Copies are the copies of data directories that told the host of their refusal.
	Copies []vitals.Copy
	// Shutdown is what the host last said of its reboot or power-off. It may be of the boot before.
	Shutdown vitals.Shutdown
	// DamagedImages are the latest that the host has set aside.
	DamagedImages []vitals.DamagedImage
}

// Errors tells the errors of an Applier apart. They belong to the cluster engine, so this package
// only gets functions.
type Errors struct {
	// NotLeader means that the command was not taken: another host leads, or none.
	NotLeader func(error) bool
	// Unknown means that the command may have been committed, or not.
	Unknown func(error) bool
	// Full means that the leader's disk is full and the command was not taken.
	Full func(error) bool
}

// Config is what New needs.
type Config struct {
	// Issuer is that of the site's provider; empty if it has none.
	Issuer  string
	Applier Applier
	State   State
	Members Members
	Catalog *rolls.Catalog // the rolls that come with vcn
	Errors  Errors         // nil functions never match
	// Trail tells what a restore has lost. Without it only the hosts' assignments do.
	Trail Trail
	// Notifier tells owners what happens. Without it nobody is told.
	Notifier Notifier
	// Site is the address of the pages, such as https://vcn.example.org. Without it, or without
	// MailLink, no personal link is mailed.
	Site     string
	MailLink LinkMailer
	// BuildAhead says which images are built before anybody books them. If it is nil, none are.
	BuildAhead *BuildAhead
	// Packages knows the Debian packages there are. Without it they are not checked.
	Packages plan.Packages
	// Installed returns how many bytes the packages of an image take. Without it disks are not checked.
	Installed func(context.Context, rolls.Recipe) (int64, error)
	// Sizes returns how many bytes the packages of each recipe take. Without it nobody is told.
	Sizes func(context.Context, []rolls.Recipe) ([]int64, error)
	// ImagePackages tells which updates nodes lack. Without it that is not known.
	ImagePackages PackageLister
	// Changed receives, or is closed, when members may have changed. Without it the leader polls.
	Changed <-chan struct{}
	// Verify returns nil if a majority of the voters confirms that this host leads. Without it that is
	// taken for granted.
	Verify func(ctx context.Context) error
	// HostFault says what keeps a living host from its work, or returns "". Without it no host has a fault.
	HostFault func(id string) string
	// AskCeph says why Ceph cannot spare some of its daemons now, or returns "". The error says why this host may not
	// ask. It is nil on a host without Ceph.
	AskCeph func(ctx context.Context, daemons []string) (refusal string, err error)
	// Now is the wall clock; default time.Now.
	Now func() time.Time
	// LiveHosts says that real hosts report every minute, so that any long gap in the log is an outage.
	LiveHosts bool
	// Lead, if not zero, is the lead time of every reservation, whatever was measured. It is for
	// callers that drive time themselves and start no guests.
	Lead time.Duration
	// Backups lists the backups of a project, or of all projects. It is nil without a repository.
	Backups func(ctx context.Context, project string) ([]api.Backup, error)
	// ForgetBackups removes backups from the repository. It is set with Backups.
	ForgetBackups func(ctx context.Context, ids []string) error
	// PruneBackups frees the room of forgotten backups. It may be nil.
	PruneBackups func(ctx context.Context) error
	// PruneBackupsFully leaves none of their data. It may be nil.
	PruneBackupsFully func(ctx context.Context) error
	// CheckBackups may be nil.
	CheckBackups RepositoryChecker
	// OperatorMail gets the mails to operators, beside the people who are operators. It may be empty.
	OperatorMail string
	Log          *slog.Logger
}

// Control does what only the leader may do. Many goroutines may use it.
type Control struct {
	cfg     Config
	planner *plan.Planner
	scaler  *autoscale.Scaler
	people  *people.Service
	clock   *clock
	started time.Time
	// termIsNew is set from Begin until the term has looked for an outage.
	termIsNew atomic.Bool
	// moveTurn is the place in the waitlist from which on the next pass may move promises. Only
	// the goroutine that serves the waitlist uses it.
	moveTurn int
	// keys are the idempotency keys of requests that are under way; asked are the names in
	// questions for offers. A request that claims both claims its key first.
	keys, asked claims.Set
	revoking    claims.Set // claimed while an operator's token is revoked
	courses     claims.Set // claimed while a course is opened, or its access is set
	trails      fetchedTrails
	uses        notedUses
	heartbeats  heartbeats
	reporters   reporters
	leases      leases
	answers     answers
	cephAnswers cephAnswers

	pruneFailure atomic.Pointer[error]
	pruningFully sync.Mutex // held during a full prune of the repository
}

// applyTimeMax bounds one command from here to its answer.
const applyTimeMax = 10 * time.Second

// New returns a Control. It starts nothing; see RunLeader.
func New(cfg Config) (*Control, error) {
	if cfg.Applier == nil || cfg.State == nil || cfg.Members == nil || cfg.Catalog == nil {
		return nil, errors.New("make control: want Applier, State, Members and Catalog")
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	never := func(error) bool { return false }
	if cfg.Errors.NotLeader == nil {
		cfg.Errors.NotLeader = never
	}
	if cfg.Errors.Unknown == nil {
		cfg.Errors.Unknown = never
	}
	return newControl(cfg), nil
}

// newControl returns a Control for a Config that has its defaults.
func newControl(cfg Config) *Control {
	c := &Control{cfg: cfg, started: time.Now(), clock: &clock{wall: cfg.Now, state: cfg.State, members: cfg.Members}}
	c.people = people.New(peopleLeader{c}, cfg.Issuer, cfg.Site)
	c.planner = plan.New(plan.Config{State: cfg.State, Catalog: cfg.Catalog, Untellable: c.untellable, Packages: cfg.Packages, Installed: cfg.Installed, Lead: cfg.Lead, Log: cfg.Log})
	c.scaler = autoscale.New(cfg.State, c.planner)
	return c
}

// apply commits one command. It returns the FSM's refusal, or an *api.Problem if the command was
// not committed or may not have been.
func (c *Control) apply(ctx context.Context, cmd fsm.Command) (fsm.Result, error) {
	if err := c.checkBounds(cmd); err != nil {
		return fsm.Result{}, err
	}
	c.heartbeats.happened()
	return c.applyQuietly(ctx, cmd)
}

// applyQuietly does what apply does, for a command that may say nothing new.
func (c *Control) applyQuietly(ctx context.Context, cmd fsm.Command) (fsm.Result, error) {
	now, err := c.stampCommand(ctx)
	if err != nil {
		return fsm.Result{}, err
	}
	entry, err := fsm.EncodeAs(cmd, now, c.cfg.State.View().Format())
	switch {
	case errors.Is(err, fsm.ErrFormat):
		return fsm.Result{}, c.formatProblem(err)
	case err != nil:
		return fsm.Result{}, err
	}
	return c.applyEntry(ctx, cmd, entry)
}

// applyEntry commits a command that is encoded already. It gets the origin
// of the request that it is for.
func (c *Control) applyEntry(ctx context.Context, cmd fsm.Command, entry []byte) (_ fsm.Result, err error) {
	if trace := caller.TraceOf(ctx); trace != nil {
		if entry, err = fsm.WithOrigin(entry, trace.Origin); err != nil {
			return fsm.Result{}, fmt.Errorf("apply %T: %w", cmd, err)
		}
		defer func() { trace.Committed.CompareAndSwap(false, err == nil) }()
	}
	res, err := c.commitEntry(ctx, cmd, entry)
	if errors.Is(res.Err, fsm.ErrRecovery) {
		return res, problem(res.Err)
	}
	return res, cmp.Or(err, res.Err)
}

// commitEntry commits an entry as it is. A refusal of the FSM is no error here: it is in the result.
func (c *Control) commitEntry(ctx context.Context, cmd fsm.Command, entry []byte) (fsm.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, applyTimeMax)
	defer cancel()
	answer, index, err := c.cfg.Applier.Apply(ctx, entry)
	if err != nil {
		return fsm.Result{}, c.applyProblem(cmd, err)
	}
	res, ok := answer.(fsm.Result)
	if !ok {
		return fsm.Result{}, fmt.Errorf("apply %T at %d: answer of type %T", cmd, index, answer)
	}
	return res, nil
}

func (c *Control) applyProblem(cmd fsm.Command, err error) error {
	p := refuse(api.CodeNoLeader, "", "")
	switch {
	case c.cfg.Errors.NotLeader(err):
		p.Detail = "this host stopped leading before the change was made"
		p.Advise(wording.Do("try again in a moment"))
	case c.cfg.Errors.Full != nil && c.cfg.Errors.Full(err):
		p.Detail = "the disk of the host that leads is full: the change was not made"
		p.Advise(wording.Do("try again in some seconds, when another host leads, and free space on that one: its log (journalctl -u vcnd) names the file"))
	case c.cfg.Errors.Unknown(err), errors.Is(err, context.DeadlineExceeded):
		p = unconfirmed()
	default:
		return fmt.Errorf("apply %T: %w", cmd, err)
	}
	c.cfg.Log.Warn("command not committed", "command", fmt.Sprintf("%T", cmd), "err", err)
	return &causedProblem{p, err}
}

// unconfirmed returns a problem with status 504. Status 503 says that nothing was done, and
// clients then repeat the request.
func unconfirmed() *api.Problem {
	return &api.Problem{Status: http.StatusGatewayTimeout, Code: api.CodeNoLeader, Title: http.StatusText(http.StatusGatewayTimeout),
		Detail: "the change was not confirmed in time; it may or may not be made",
		Next:   "look before you repeat it, or repeat it with the same Idempotency-Key"}
}
