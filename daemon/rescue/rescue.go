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

	"vcn/cluster"
	"vcn/daemon/control"
	"vcn/daemon/identity"
	"vcn/fsm"
)

// Plan is a new Raft group that this stopped host could found, after the old one was
// lost or spoiled. PlanRecovery and PlanRestore make one and change nothing; Do founds the
// group.
type Plan struct {
	from    string             // whose state it is, as the beginning of a sentence
	newHost *identity.Identity // to be saved first; nil: the host has one
	conf    cluster.Config
	state   *fsm.FSM
	era     uint64
	voters  []string // what the command says of each
	others  []string // likewise, of hosts that do not vote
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
	return cmp.Or(h.Name, id)
}

// Describe says what Do will do.
func (r *Plan) Describe(w io.Writer) {
	v := r.state.View()
	m, _ := v.Meta()
	clock := v.Clock()
	fmt.Fprintf(w, "Cluster %s: %s the control state of %s, %s ago, with %d hosts and %d reservations.\n",
		m.Name, r.from, clock.Local().Format("2006-01-02 15:04:05"), time.Since(clock).Round(time.Second), len(v.Machines()), v.ReservationCount())
	if len(r.voters) > 0 {
		fmt.Fprintf(w, "Other voters: %s.\n", strings.Join(r.voters, "; "))
	}
	if len(r.others) > 0 {
		fmt.Fprintf(w, "Other hosts: %s.\n", strings.Join(r.others, "; "))
	}
	fmt.Fprint(w, `
A new group begins here with this state. Changes that were made later, if any, are lost.
All other hosts follow it as soon as they reach this one, also those that come back later.
Clusters go on. No host removes anything that it has now before you allow it.
`)
}

// Do founds the group. vcnd leads it once it is started here.
func (r *Plan) Do() error {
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
