package httpapi

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"time"

	"github.com/coder/websocket"

	"vcn/api"
	"vcn/daemon/httpapi/sshpool"
)

const (
	shellTerm     = "xterm-256color"
	shellReadMax  = 32 << 10 // bytes: the largest packet of ssh
	exitStatusMax = 5 * time.Second
)

type shellIn struct {
	AccountIn
	Columns int `query:"columns" minimum:"1" maximum:"1000" default:"80"`
	Rows    int `query:"rows" minimum:"1" maximum:"1000" default:"24"`
}

func (s entranceRoutes) registerShell() {
	op := accountOperation("openShell", http.MethodGet, "/shell", "An account's own shell on the frontend",
		"A websocket (RFC 6455). Binary messages are what the shell writes, and what is typed, each of at most 64 KiB. The terminal is an "+shellTerm+". "+
			"A text message to the host is a WindowSize in JSON. The last frame says why the shell has ended. "+
			"A request that asks for no websocket is answered with what keeps its token from this shell, or with 426 if nothing does.",
		http.StatusSwitchingProtocols, http.StatusUpgradeRequired)
	op.Responses["101"] = s.websocketResponse("The shell is open", reflect.TypeFor[api.WindowSize]())
	addForAccount(s, op, s.serveShell)
}

func (s entranceRoutes) serveShell(w http.ResponseWriter, r *http.Request, at entrance, in *shellIn) error {
	if !upgrades(r) {
		if err := s.frontends.Reach(r.Context(), at.Login); err != nil {
			return err
		}
		return newProblem(http.StatusUpgradeRequired, api.CodeInvalid, "a shell is a websocket", "ask for one, over HTTP/1.1, or use vcnctl ssh")
	}
	ch, err := s.frontends.Shell(r.Context(), at.Login, shellTerm, in.Columns, in.Rows)
	if err != nil {
		return err
	}
	defer ch.Close()
	ws, err := websocket.Accept(w, r, nil)
	if err != nil {
		s.cfg.Log.Debug("cannot open shell", "err", err)
		return nil // Accept has answered
	}
	sh := &shell{ch: ch, buffer: make([]byte, shellReadMax)}
	talk(r.Context(), ws, sh, sh.hear)
	return nil
}

// shell is the side of a websocket that is an ssh session.
type shell struct {
	ch     *sshpool.Channel
	buffer []byte
}

// Next returns what the shell writes. The bytes are valid until the next call.
func (sh *shell) Next(ctx context.Context) ([]byte, *api.TerminalState, error) {
	defer context.AfterFunc(ctx, func() { sh.ch.Close() })()
	if n, err := sh.ch.Read(sh.buffer); err == nil && ctx.Err() == nil {
		return sh.buffer[:n], nil, nil
	}
	waiting, cancel := context.WithTimeout(ctx, exitStatusMax)
	defer cancel()
	status, _, err := sh.ch.Wait(waiting)
	switch p := (*api.Problem)(nil); {
	case errors.As(context.Cause(ctx), &p):
		return nil, nil, farewell(websocket.StatusPolicyViolation, p.Detail)
	case ctx.Err() != nil:
		return nil, nil, context.Cause(ctx)
	case err != nil:
		return nil, nil, farewell(websocket.StatusTryAgainLater, "the shell was killed, or the connection to the frontend was lost")
	case status != 0:
		return nil, nil, farewell(websocket.StatusNormalClosure, fmt.Sprintf("the shell has exited with status %d", status))
	}
	return nil, nil, farewell(websocket.StatusNormalClosure, "the shell has exited")
}

// hear passes a message on. Writing fails only with the session, and then Next says why.
func (sh *shell) hear(ctx context.Context, kind websocket.MessageType, b []byte) error {
	if kind == websocket.MessageBinary {
		defer context.AfterFunc(ctx, func() { sh.ch.Close() })()
		_, _ = sh.ch.Write(b)
		return nil
	}
	var size api.WindowSize
	if err := api.ReadStrict(bytes.NewReader(b), api.TerminalBytesMax, &size); err != nil || min(size.Columns, size.Rows) < 1 || max(size.Columns, size.Rows) > api.WindowSizeMax {
		return farewell(websocket.StatusPolicyViolation, fmt.Sprintf(`a text message is no WindowSize: want {"columns":80,"rows":24}, each from 1 to %d`, api.WindowSizeMax))
	}
	_ = sh.ch.Resize(size.Columns, size.Rows)
	return nil
}
