package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"vcn/cluster"
	"vcn/hostops"
	"vcn/hostops/libvirt"
	"vcn/internal/place"
)

// readPlace reads the marks of this machine and of the data directory.
func readPlace(c Config) place.Place {
	text := func(path ...string) string {
		b, _ := os.ReadFile(filepath.Join(path...)) // a machine need not have each mark
		return strings.ToLower(strings.TrimSpace(string(b)))
	}
	p := place.Place{Claim: place.Claim{Address: c.Internal.Listen}, System: text("/etc/machine-id"), Board: text("/sys/class/dmi/id/product_uuid")}
	var st unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, c.DataDir, 0, unix.STATX_INO|unix.STATX_BTIME, &st) == nil {
		p.Directory = fmt.Sprintf("%d %d.%09d", st.Ino, st.Btime.Sec, st.Btime.Nsec)
	}
	cards, _ := filepath.Glob(filepath.Join(sysClassNet, "*", "device")) // bridges and bonds have none
	for _, device := range cards {
		link := filepath.Dir(device)
		mac := text(link, "bonding_slave", "perm_hwaddr")
		if mac == "" && text(link, "addr_assign_type") == "0" { // the card's own, and not one made at random
			mac = text(link, "address")
		}
		if mac != "" {
			p.Cards = append(p.Cards, mac)
		}
	}
	slices.Sort(p.Cards)
	return p
}

// saveNewIdentity keeps the identity of a new host, with the place where it was made.
func saveNewIdentity(c Config, id *Identity) error {
	if err := makeDataDir(c.DataDir); err != nil {
		return err
	}
	id.Place = readPlace(c)
	id.Place.Incarnation = 1
	return saveIdentity(c.DataDir, *id, true)
}

func newInquiry(c Config, id Identity, log *slog.Logger) (*cluster.Inquiry, error) {
	conf, err := clusterConfig(c, id, quietState(), log)
	if err != nil {
		return nil, err
	}
	return cluster.NewInquiry(conf, id.Place.Address, id.Peers)
}

// admit decides whether this machine is the host of the data directory, and keeps its place. It runs before
// gossip, Raft and the agent: a copy must not vote, and must not start the nodes of the kept assignment.
func admit(ctx context.Context, c Config, id *Identity, log *slog.Logger) error {
	q, err := newInquiry(c, *id, log)
	if err != nil {
		return err
	}
	was := id.Place
	now, err := place.Judge(was, readPlace(c), q.Ask(ctx))
	if r, ok := errors.AsType[*place.Refusal](err); ok {
		if !q.Confess(ctx) {
			log.Warn("no other host could be told of this copy")
		}
		return refuse(ctx, c, *id, r, log)
	}
	if id.Name != c.Name {
		return fmt.Errorf("name: %q: want %q, which this host had when it joined. If %s was copied from that host, empty it and join anew", c.Name, id.Name, c.DataDir)
	}
	if reflect.DeepEqual(was, now) {
		return nil
	}
	// A copy that still has the configuration of its host must not make one of its changes the new normal.
	if err := holdsAddress(c); err != nil {
		return err
	}
	id.Place = now
	err = saveIdentity(c.DataDir, *id, false)
	if err != nil && now.Incarnation <= max(was.Incarnation, 1) { // a full disk is no reason to leave guests alone
		log.Warn("the place of this host is not remembered", "err", err)
		return nil
	}
	return err
}

// holdsAddress returns an error unless this machine has the host's address, and no vcnd listens there.
func holdsAddress(c Config) error {
	l, err := net.Listen("tcp", c.Internal.Listen)
	if err != nil {
		return fmt.Errorf("internal.listen: want an address of this machine, at which no vcnd runs yet: %w", err)
	}
	return l.Close()
}

// refuse returns the words for a refusal. A machine that was replaced first cuts the power of its nodes: they
// run elsewhere by now, and must never go on with their disks.
func refuse(ctx context.Context, c Config, id Identity, r *place.Refusal, log *slog.Logger) error {
	what := "a copy of the data directory"
	if r.Replaced {
		what = "an outdated data directory"
		if err := removeNodes(ctx, c, id, log); err != nil {
			log.Error("remove the nodes of this machine", "err", err)
		}
	}
	return fmt.Errorf("%s is %s of host %s: %w. To make this machine a new host, empty the directory and join anew (vcnd join). "+
		"If it is to be %s, and the other machine is off for good, run \"vcnd adopt\"", c.DataDir, what, id.Name, r, id.Name)
}

func removeNodes(ctx context.Context, c Config, id Identity, log *slog.Logger) error {
	var domains hostops.Domains
	domains, err := libvirt.New(libvirt.Config{Socket: c.Libvirt.Socket, Cluster: id.ClusterID, Accel: c.Libvirt.Accel, Log: log})
	if err != nil {
		return err
	}
	defer domains.Close()
	ctx, cancel := context.WithTimeout(ctx, stopTimeMax)
	defer cancel()
	all, err := domains.List(ctx)
	for _, d := range all {
		err = errors.Join(err, domains.Remove(ctx, d.Reservation, d.Node))
	}
	return err
}

// refuseCopy returns an error if the marks of this machine alone show that the data directory is a copy.
func refuseCopy(ctx context.Context, c Config, log *slog.Logger) error {
	id, err := loadIdentity(c.DataDir)
	if err != nil {
		return nil // the target process may start before the host has joined
	}
	_, err = place.Judge(id.Place, readPlace(c), place.Heard{})
	if r, ok := errors.AsType[*place.Refusal](err); ok {
		return refuse(ctx, c, id, r, log)
	}
	return nil
}

// watchPlace ends when gossip tells that the host has gone on at another machine. No other host could be asked
// at the start then.
func (d *Daemon) watchPlace(ctx context.Context) error {
	for changed := d.node.WatchMembers(ctx); ctx.Err() == nil; <-changed {
		if known, ok := d.node.Replaced(); ok {
			return place.ReplacedBy(known)
		}
	}
	return nil
}

// Adoption makes this machine the host whose data directory it has. PlanAdoption makes one and changes nothing.
type Adoption struct {
	c       Config
	id      Identity
	was     string
	inquiry *cluster.Inquiry
}

// PlanAdoption is the first half of "vcnd adopt". It refuses while the host runs, here or elsewhere.
func PlanAdoption(ctx context.Context, c Config) (*Adoption, error) {
	id, err := loadIdentity(c.DataDir)
	if err != nil {
		return nil, err
	}
	if err := holdsAddress(c); err != nil {
		return nil, err
	}
	a := &Adoption{c: c, id: id, was: id.Place.Address}
	if a.inquiry, err = newInquiry(c, id, quiet()); err != nil {
		return nil, err
	}
	heard := a.inquiry.Ask(ctx)
	if a.id.Place, err = place.Adopt(id.Place, readPlace(c), heard); err != nil {
		return nil, fmt.Errorf("adopt host %s: %w: switch that machine off first", id.Name, err)
	}
	if heard.Known.Address != "" {
		a.was = heard.Known.Address
	}
	return a, nil
}

// Describe says what Do will do.
func (a *Adoption) Describe(w io.Writer) {
	fmt.Fprintf(w, `This machine becomes host %s, which last ran at %s. It starts the nodes of that host.
The other machine must be off, with its guests: a node that runs twice spoils its disk.
If vcnd starts there again, it is refused.
`, a.id.Name, a.was)
}

// Do keeps the new place. While no other host leads, the log stays: the cluster may need this vote.
func (a *Adoption) Do() error {
	if a.inquiry.Led {
		if err := a.inquiry.DropLog(); err != nil {
			return err
		}
	}
	return saveIdentity(a.c.DataDir, a.id, false)
}
