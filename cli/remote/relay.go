package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/pause"
)

const (
	directHeadStart = time.Second // a firewall that drops packets costs each login this long
	directTimeMax   = 10 * time.Second
)

func RelayCommand(a *app.App) *cobra.Command {
	var direct string
	c := &cobra.Command{
		Use: "relay CLUSTER", Short: "Carry ssh to a frontend through a host",
		Long: `Connects stdin and stdout to the ssh port of a cluster's frontend, through any host.
It is the ProxyCommand that vcnctl ssh, cp, ssh-config and inventory give to ssh.
The host sees only encrypted bytes, and the audit trail gets an entry.`,
		Example: app.Examples("With ssh alone", "ssh -o ProxyCommand='vcnctl relay mine' alice@mine", "See that the frontend's sshd answers", "vcnctl relay mine"),
		Args:    app.ExactArgs(1, "one CLUSTER"), ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			if _, _, err := net.SplitHostPort(direct); direct != "" && err != nil {
				return app.Usage("this is no address with a port", "", api.FieldError{Field: "--direct", Value: direct, Want: "ADDRESS:PORT, such as 192.0.2.10:22"})
			}
			conn, err := dialFrontend(ctx, a, args[0], direct)
			if err != nil {
				return err
			}
			defer conn.Close()
			return carry(ctx, a, conn)
		}),
	}
	c.Flags().StringVar(&direct, "direct", "", "ADDRESS:PORT to try first; no host is asked if it answers within a second")
	return c
}

// dialFrontend returns the first connection that is made. The direct attempt goes on after its head start:
// on a slow link it may be the only one that this caller can have.
func dialFrontend(ctx context.Context, a *app.App, ref, direct string) (net.Conn, error) {
	relaying, stopRelaying := context.WithCancel(ctx)
	defer stopRelaying()
	relay := func() (net.Conn, error) {
		return app.Ask(relaying, a, "the frontend", func(c *client.Client) (net.Conn, error) { return dialThroughHost(relaying, a, c, ref) })
	}
	if direct == "" {
		return relay()
	}
	dial := a.Direct
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	dialling, stopDialling := context.WithTimeout(ctx, directTimeMax)
	defer stopDialling()
	var own net.Conn
	dialled := make(chan error, 1)
	go func() {
		var err error
		if own, err = dial(dialling, "tcp", direct); err == nil {
			stopRelaying()
		}
		stopDialling()
		dialled <- err
	}()
	pause.For(dialling, directHeadStart)
	refusal := relaying.Err()
	if refusal == nil {
		var conn net.Conn
		if conn, refusal = relay(); refusal == nil {
			if stopDialling(); <-dialled == nil {
				own.Close()
			}
			return conn, nil
		}
	}
	if err := <-dialled; err != nil {
		a.Note("the frontend cannot be reached directly (%v), nor through a host", err)
		return nil, refusal
	}
	return own, nil
}

// dialThroughHost connects to the frontend of a reservation, or to the present one of a series.
func dialThroughHost(ctx context.Context, a *app.App, c *client.Client, ref string) (net.Conn, error) {
	conn, refusal := c.DialSSH(ctx, ref)
	if !app.IsNotFound(refusal) {
		return conn, refusal
	}
	found, err := resolveCluster(ctx, c, ref)
	if err != nil {
		return nil, refusal
	}
	if err := closed(a, found.Reservation); err != nil {
		return nil, err
	}
	return c.DialSSH(ctx, found.ID)
}

// carry copies between ssh and a connection until one of them closes.
func carry(ctx context.Context, a *app.App, conn net.Conn) error {
	if a.Stdin == os.Stdin && !a.AtTerminal() { // Ctrl-C is for ssh: sftp and shared connections outlive it
		signal.Ignore(os.Interrupt)
	}
	ended := make(chan error, 2)
	go func() {
		if _, err := io.Copy(conn, a.Stdin); err == nil { // otherwise reading tells why
			ended <- nil
		}
	}()
	go func() {
		_, err := io.Copy(a.Stdout, conn)
		if end := (*client.TerminalEnd)(nil); errors.As(err, &end) {
			err = fmt.Errorf("the host has ended the connection: %s", end.Why)
		} else if err != nil {
			err = fmt.Errorf("the connection to the frontend was lost: %w", err)
		}
		ended <- err
	}()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
