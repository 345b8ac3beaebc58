package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/coder/websocket"

	"vcn/api"
)

// terminalMessageMax bounds a message of a host.
const terminalMessageMax = 1 << 20

// Terminal is a seat at a node's serial console.
type Terminal struct{ ws *websocket.Conn }

// TerminalEnd is the error with which a terminal ends that a host has closed.
type TerminalEnd struct {
	Why   string
	Again bool // opening it again may help
}

func (e *TerminalEnd) Error() string { return "the terminal has ended: " + e.Why }

// Terminal opens a seat at the console of a node. The caller has to close it.
func (c *Client) Terminal(ctx context.Context, ref, node string) (*Terminal, error) {
	return c.openTerminal(ctx, call{path: reservationPath(ref, "/nodes/"+url.PathEscape(node)+"/terminal"), query: url.Values{}}, node)
}

// openTerminal opens the websocket of a node or an account.
func (c *Client) openTerminal(ctx context.Context, k call, of string) (*Terminal, error) {
	k.method, k.repeatable = http.MethodGet, true
	// The plain request finds a host that answers, and says in full what is wrong. If nothing
	// is, the answer asks for a websocket.
	_, err := c.do(ctx, k)
	var p *api.Problem
	if !errors.As(err, &p) || p.Status != http.StatusUpgradeRequired {
		if err == nil {
			err = fmt.Errorf("%s has no terminals", c.Current())
		}
		return nil, err
	}
	if c.project != "" { // the host passes the query on to the leader, and no header
		k.query.Set("project", c.project)
	}
	ws, res, err := websocket.Dial(ctx, c.Current()+k.path+"?"+k.query.Encode(), &websocket.DialOptions{
		HTTPClient: c.http, HTTPHeader: http.Header{"Authorization": {"Bearer " + c.token}},
	})
	if err != nil && res != nil && res.StatusCode >= http.StatusBadRequest {
		if res.StatusCode == http.StatusUpgradeRequired {
			return nil, fmt.Errorf("a proxy before %s lets no websockets through", c.Current())
		}
		return nil, readProblem(c.Current(), res)
	}
	if err != nil {
		return nil, errOrCause(ctx, fmt.Errorf("open terminal of %s: %w", of, err))
	}
	ws.SetReadLimit(terminalMessageMax)
	return &Terminal{ws}, nil
}

// Next waits for what the node writes, or for news of who is there, and returns one of them.
// The first answer says who is there. When ctx ends, the terminal does.
func (t *Terminal) Next(ctx context.Context) (written []byte, state *api.TerminalState, err error) {
	kind, b, err := t.ws.Read(ctx)
	var end websocket.CloseError
	switch {
	case errors.As(err, &end):
		again := end.Code != websocket.StatusPolicyViolation && end.Code != websocket.StatusNormalClosure
		return nil, nil, &TerminalEnd{Why: end.Reason, Again: again}
	case ctx.Err() != nil:
		return nil, nil, context.Cause(ctx)
	case err != nil:
		return nil, nil, &TerminalEnd{Why: "the connection was lost", Again: true}
	case kind == websocket.MessageBinary:
		return b, nil, nil
	}
	state = &api.TerminalState{}
	if err := json.Unmarshal(b, state); err != nil {
		return nil, nil, fmt.Errorf("read who is at the terminal: %w", err)
	}
	return nil, state, nil
}

// Type sends bytes to the node. They are lost while somebody else has the keyboard.
func (t *Terminal) Type(ctx context.Context, b []byte) error {
	for part := range slices.Chunk(b, api.TerminalBytesMax) {
		if err := t.ws.Write(ctx, websocket.MessageBinary, part); err != nil {
			return err
		}
	}
	return nil
}

// TakeOver takes the keyboard from whoever has it.
func (t *Terminal) TakeOver(ctx context.Context) error {
	b, err := json.Marshal(api.TerminalRequest{Type: true})
	if err != nil {
		return err
	}
	return t.ws.Write(ctx, websocket.MessageText, b)
}

// Close leaves the terminal. The node goes on.
func (t *Terminal) Close() { _ = t.ws.Close(websocket.StatusNormalClosure, "") }
