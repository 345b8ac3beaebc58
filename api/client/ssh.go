package client

import (
	"context"
	"errors"
	"net"
	"net/url"

	"github.com/coder/websocket"
)

// DialSSH connects to the ssh port of a frontend through a host. ctx bounds only the dialling. A read
// fails with a *TerminalEnd if the host has ended the connection.
func (c *Client) DialSSH(ctx context.Context, ref string) (net.Conn, error) {
	t, err := c.openTerminal(ctx, call{path: reservationPath(ref, "/ssh"), query: url.Values{}}, ref)
	if err != nil {
		return nil, err
	}
	return relayed{websocket.NetConn(context.WithoutCancel(ctx), t.ws, websocket.MessageBinary)}, nil
}

type relayed struct{ net.Conn }

func (r relayed) Read(b []byte) (int, error) {
	n, err := r.Conn.Read(b)
	if end := (websocket.CloseError{}); errors.As(err, &end) {
		err = &TerminalEnd{Why: end.Reason, Again: end.Code != websocket.StatusPolicyViolation}
	}
	return n, err
}
