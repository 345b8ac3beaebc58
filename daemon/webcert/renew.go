package webcert

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"vcn/internal/durable"
	"vcn/internal/pause"
)

const (
	askEvery  = 10 * time.Second // other hosts, while a certificate is due
	lookEvery = 10 * time.Minute // at the clock, while none is
	// orderersMax hosts may order, one turn after the other. So one host that cannot reach the server stops nothing.
	orderersMax = 3
	turn        = orderTimeMax + time.Minute
	// ACME servers allow few failures in an hour.
	retryFirst = 5 * time.Minute
	retryMax   = 4 * time.Hour
)

// record is what a host keeps of ACME, and gives to hosts with the same wish. All keys are in PEM.
type record struct {
	Directory  string `json:"directory"`
	AccountKey string `json:"accountKey,omitempty"`
	Chain      string `json:"chain,omitempty"`
	Key        string `json:"key,omitempty"`
	// Order is the address of an order that the server has yet to sign, and OrderKey the key of its certificate.
	Order    string `json:"order,omitempty"`
	OrderKey string `json:"orderKey,omitempty"`
}

// attempts is what a host has tried since its certificate became due.
type attempts struct {
	since   time.Time
	next    time.Time // no order before
	backoff pause.Backoff
}

// Wish is the same for hosts that want the same names from the same ACME server. It is empty without ACME.
func (k *Keeper) Wish() string {
	a := k.cfg.ACME
	if a.Directory == "" {
		return ""
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, a.Directory, slices.Sorted(slices.Values(a.Names)))))
}

// renew takes a certificate from another host or orders one, if one is due. It returns when to look again.
func (k *Keeper) renew(ctx context.Context, now time.Time) time.Duration {
	if !k.due(now) {
		k.tries = attempts{}
		return lookEvery
	}
	if k.tries.since.IsZero() {
		k.tries = attempts{since: now, backoff: pause.Backoff{First: retryFirst, Max: retryMax}}
	}
	orderers := k.orderers()
	for _, host := range orderers {
		if host != k.cfg.HostID && k.due(now) {
			k.takeFrom(ctx, host)
		}
	}
	rank := slices.Index(orderers, k.cfg.HostID)
	if !k.due(now) || rank < 0 || now.Before(k.tries.since.Add(time.Duration(rank)*turn)) || now.Before(k.tries.next) {
		return askEvery
	}
	k.tries.next = now.Add(k.tries.backoff.Next())
	if err := k.order(ctx); ctx.Err() == nil {
		k.report(err)
	}
	return askEvery
}

// due reports whether the certificate lacks a name, or has lived for two thirds of its time.
func (k *Keeper) due(now time.Time) bool {
	cert := k.current()
	return !k.covers(cert) || cert.Leaf.NotAfter.Sub(now) < cert.Leaf.NotAfter.Sub(cert.Leaf.NotBefore)/3
}

func (k *Keeper) covers(cert *tls.Certificate) bool {
	return cert != nil && !slices.ContainsFunc(k.cfg.ACME.Names, func(name string) bool { return cert.Leaf.VerifyHostname(name) != nil })
}

// orderers returns the first hosts by id of those with this host's wish.
func (k *Keeper) orderers() []string {
	hosts := []string{k.cfg.HostID}
	for _, p := range k.cfg.Peers() {
		if p.Wish == k.Wish() {
			hosts = append(hosts, p.HostID)
		}
	}
	slices.Sort(hosts)
	return hosts[:min(len(hosts), orderersMax)]
}

// takeFrom takes what another host has, if that is better. An account alone is worth taking, because
// some servers bind only one account to an external one.
func (k *Keeper) takeFrom(ctx context.Context, host string) {
	theirs, err := k.recordOf(ctx, host)
	if err != nil || theirs.Directory != k.cfg.ACME.Directory {
		k.cfg.Log.Debug("cannot ask for the certificate of the pages", "peer", host, "err", err)
		return
	}
	cert, _ := parse([]byte(theirs.Chain), []byte(theirs.Key)) // nil if the host has none
	own, mine := k.current(), k.kept()
	switch {
	case k.covers(cert) && (!k.covers(own) || cert.Leaf.NotAfter.After(own.Leaf.NotAfter)):
		k.use(cert)
		k.report(k.keep(theirs))
	case mine.AccountKey == "" && theirs.AccountKey != "":
		mine.AccountKey = theirs.AccountKey
		k.report(k.keep(mine))
	}
}

func (k *Keeper) kept() record {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.record
}

// keep replaces the record, also if its file cannot be written.
func (k *Keeper) keep(r record) error {
	r.Directory = k.cfg.ACME.Directory
	k.mu.Lock()
	k.record = r
	k.mu.Unlock()
	return durable.WriteJSON(k.cfg.File, r)
}

// load reads the record. That of another ACME server is of no use.
func (k *Keeper) load() error {
	b, err := os.ReadFile(k.cfg.File)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var r record
	if err == nil {
		err = json.Unmarshal(b, &r)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", k.cfg.File, err)
	}
	if r.Directory != k.cfg.ACME.Directory {
		return nil
	}
	k.record = r
	if cert, err := parse([]byte(r.Chain), []byte(r.Key)); err == nil { // else one is due
		k.use(cert)
	}
	return nil
}
