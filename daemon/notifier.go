package daemon

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/daemon/control"
	"vcn/daemon/notify"
	"vcn/fsm"
)

// notifier is a queue of messages as control knows it.
type notifier struct{ *notify.Queue }

// Check implements control.Notifier.
func (n notifier) Check(webhook, mail string) error {
	if err := n.Queue.Check(webhook, mail); err != nil {
		return errors.New(strings.TrimSuffix(err.Error(), ": "+notify.ErrRefused.Error()))
	}
	return nil
}

// Tell takes a message.
func (n notifier) Tell(m control.Telling) error {
	err := n.Add(notify.Message{ID: m.ID, Kind: m.Kind, Time: m.Time, Reservation: m.Reservation, Name: m.Name, Project: m.Project,
		State: m.State, Text: m.Text, Start: m.Start, End: m.End, Zone: m.Zone, Webhook: m.Webhook, Mail: m.Mail})
	if errors.Is(err, notify.ErrRefused) {
		return errors.Join(control.ErrUntellable, err)
	}
	return err
}

// linkMailer returns what mails personal links, or nil at a site without a mail command.
func linkMailer(n config.Notify, q *notify.Queue) control.LinkMailer {
	if len(n.MailCommand) == 0 {
		return nil
	}
	return func(ctx context.Context, m control.LinkMail) error {
		if _, err := notify.Recipient(m.To); err != nil {
			return errors.Join(control.ErrMailAddress, err)
		}
		err := q.SendLink(ctx, notify.Link(m))
		if errors.Is(err, notify.ErrRefused) {
			return errors.Join(control.ErrUntellable, err)
		}
		return err
	}
}

// openNotifier reads the files that the configuration names.
func openNotifier(n config.Notify, state *fsm.FSM, log *slog.Logger) (*notify.Queue, error) {
	c := notify.Config{MailCommand: n.MailCommand, MailFrom: n.MailFrom, WebhookAllow: n.WebhookAllow, WebhookDisabled: n.WebhookDisabled,
		Site: n.Site, SecretPerProject: true, Log: log, Internal: func(a netip.Addr) bool { return ourAddress(state.View(), a) }}
	if c.Site == "" {
		c.Site = "vcn"
	}
	for _, f := range []struct {
		text string
		to   *time.Duration
	}{{n.MailTimeout, &c.MailTimeout}, {n.WebhookTimeout, &c.HTTPTimeout}} {
		if f.text != "" {
			d, err := api.ParseDuration(f.text)
			if err != nil {
				return nil, fmt.Errorf("read notify: %w", err)
			}
			*f.to = d
		}
	}
	if n.SecretFile != "" {
		var err error
		if c.Secret, err = n.Secret(); err != nil {
			return nil, err
		}
	}
	if n.WebhookCAFile != "" {
		b, err := os.ReadFile(n.WebhookCAFile)
		if err != nil {
			return nil, fmt.Errorf("read notify.webhookCAFile: %w", err)
		}
		if c.RootCAs = x509.NewCertPool(); !c.RootCAs.AppendCertsFromPEM(b) {
			return nil, fmt.Errorf("read notify.webhookCAFile: %s holds no certificate in PEM", n.WebhookCAFile)
		}
	}
	s, err := notify.New(c)
	if err != nil {
		return nil, fmt.Errorf("make notifier: %w", err)
	}
	return s.Queue(notify.QueueConfig{Settled: func(o notify.Outcome) {
		if o.Err != nil && !errors.Is(o.Err, notify.ErrDropped) {
			log.Warn("an owner was not told", "message", o.ID, "attempts", o.Attempts, "err", o.Err)
		}
	}})
}

// ourAddress is true of the installation's own addresses: owners' webhooks have
// no business there.
func ourAddress(v *fsm.View, a netip.Addr) bool {
	m, ok := v.Meta()
	if !ok {
		return true
	}
	for _, network := range m.Pools.Networks() {
		if network.Contains(a) {
			return true
		}
	}
	for _, h := range v.Hosts() {
		for _, at := range []string{h.Internal, h.API, h.UserAPI, h.Storage} {
			if ap, err := netip.ParseAddrPort(at); err == nil && ap.Addr() == a {
				return true
			}
		}
		if u, err := netip.ParseAddr(h.Underlay); err == nil && u == a {
			return true
		}
	}
	return false
}
