package rescue

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"vcn/api/wording"
	"vcn/cluster"
	"vcn/daemon/control"
	"vcn/daemon/identity"
	"vcn/fsm"
	"vcn/internal/durable"
)

// Plan is a new Raft group that this stopped host could found, after the old one was
// lost or spoiled. PlanRecovery and PlanRestore make one and change nothing; Do founds the
// group.
type Plan struct {
	from    string             // whose state it is, as the beginning of a sentence
	origin  string             // what is known of a snapshot's writer, as sentences; empty: nothing, or a warning says it
	newHost *identity.Identity // to be saved first; nil: the host has one
	conf    cluster.Config
	state   *fsm.FSM
	era     uint64
	newer   *fsm.View // this host's own state, if a restore gives that up
	voters  []string  // what the command says of each
	others  []string  // likewise, of hosts that do not vote
	// warnings name the newer copies of the state, and what the operator could do instead.
	warnings []string
	// ownCopy is a snapshot of this host's newer state, which Do writes to ownCopyPath; nil if there is none.
	ownCopy     []byte
	ownCopyPath string
}

// ErrNotLost: there is nothing to rescue.
var ErrNotLost = errors.New("the control state is not lost")

var errStopFirst = errors.New("vcnd runs on this host: stop it first: systemctl stop vcnd")

// quiet is the log of a command that speaks to the operator itself.
var quiet = slog.New(slog.DiscardHandler)

// hostsToAsk returns the servers of the Raft group and all hosts that the state knows,
// without this one.
func (r *Plan) hostsToAsk(servers []cluster.Server) []cluster.Server {
	out := slices.Clone(servers)
	for _, h := range r.state.View().Machines() {
		if !slices.ContainsFunc(out, func(s cluster.Server) bool { return s.HostID == h.ID }) {
			out = append(out, cluster.Server{HostID: h.ID, Addr: h.Internal})
		}
	}
	return slices.DeleteFunc(out, func(s cluster.Server) bool { return s.HostID == r.conf.HostID || s.Addr == "" })
}

func (r *Plan) hostName(id string) string {
	h, _ := r.state.View().Host(id)
	if h.Name == "" && r.newer != nil {
		h, _ = r.newer.Host(id)
	}
	return cmp.Or(h.Name, id)
}

// Describe says what Do will do.
func (r *Plan) Describe(w io.Writer) {
	v := r.state.View()
	m, _ := v.Meta()
	clock := v.Clock()
	fmt.Fprintf(w, "Cluster %s: %s the control state of %s, %s ago, with %s and %s.\n",
		m.Name, r.from, localTime(clock), time.Since(clock).Round(time.Second),
		wording.Count(len(v.Machines()), "host"), wording.Count(v.ReservationCount(), "reservation"))
	if r.origin != "" {
		fmt.Fprintln(w, r.origin)
	}
	if len(r.voters) > 0 {
		fmt.Fprintf(w, "Other voters: %s.\n", strings.Join(r.voters, "; "))
	}
	if len(r.others) > 0 {
		fmt.Fprintf(w, "Other hosts: %s.\n", strings.Join(r.others, "; "))
	}
	fmt.Fprint(w, "\n"+Consequences+"\n")
	for _, text := range r.warnings {
		fmt.Fprintf(w, "\nWarning: %s\n", text)
	}
}

// Consequences says what follows a recovery or a restore.
const Consequences = `A new Raft group begins on this host, in recovery mode. The other hosts follow as soon as they reach it.
They keep what they have, start and remove nothing, and report to the leader. Nothing can be booked meanwhile.
The mode ends by itself if all hosts answer and nothing differs. Otherwise "vcnctl doctor" lists what differs,
and "vcnctl doctor --fix" takes over the hosts' newer records of clusters and data volumes.
Revocations that hosts know of are repeated, and no data expires for seven days.
Other later changes are lost, such as bookings that have not begun, and transfers under way.`

func (r *Plan) addWarning(format string, args ...any) {
	r.warnings = append(r.warnings, fmt.Sprintf(format, args...))
}

func localTime(t time.Time) string { return t.Local().Format(time.DateTime) }

// Do founds the group. vcnd leads it once it is started here.
func (r *Plan) Do() error {
	if r.ownCopy != nil {
		if err := durable.WriteFile(r.ownCopyPath, r.ownCopy, 0o600); err != nil {
			return fmt.Errorf("save this host's newer state: %w; nothing has changed", err)
		}
	}
	if r.newHost != nil {
		if err := identity.SaveNew(r.conf.DataDir, *r.newHost); err != nil {
			return err
		}
	}
	_, err := cluster.Found(r.conf, r.era, control.HostsCA(r.state.View()).Sign)
	return err
}

// checkKeys refuses a state whose CA other hosts, or this one, no longer believe. They would not follow its group.
func (r *Plan) checkKeys(id identity.Identity, answers []cluster.Answer) error {
	const instead = "use a host that was on during the last rotation, and a state from after it"
	for _, a := range answers {
		if errors.Is(a.Err, cluster.ErrRotated) {
			return fmt.Errorf("host %s has a newer CA than this one: %s", r.hostName(a.HostID), instead)
		}
	}
	ca, own := control.HostsCA(r.state.View()).CertPEM, id.Credentials()
	if !slices.ContainsFunc(own.CAs(), func(c []byte) bool { return bytes.Equal(c, ca) }) {
		return fmt.Errorf("the state has another CA than this host: %s", instead)
	}
	return nil
}
