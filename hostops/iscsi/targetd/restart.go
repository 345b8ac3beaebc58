package targetd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"syscall"
)

// ErrRestart ends Run when somebody has asked the process to start anew. All volumes are flushed by
// then, and the next process serves them again.
var ErrRestart = errors.New("target process: restart was asked for")

const pathRestart = "/v1/restart"

func (s *Server) serveRestart(w http.ResponseWriter, _ *http.Request) {
	answer(w, nil, nil)
	select {
	case s.errs <- ErrRestart:
	default: // it ends already
	}
}

// Restart asks the process to start anew, as the program that is on the disk now. Programs of
// release 0.1 answer ErrNotFound.
func (c *Client) Restart(ctx context.Context) error {
	return c.once(ctx, http.MethodPost, pathRestart, nil, nil)
}

// PID returns the id of the process behind the socket.
func (c *Client) PID(ctx context.Context) (int, error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "unix", c.socket)
	if err != nil {
		return 0, fmt.Errorf("find target process: %w", err)
	}
	defer conn.Close()
	raw, err := conn.(*net.UnixConn).SyscallConn()
	if err != nil {
		return 0, fmt.Errorf("find target process: %w", err)
	}
	var peer *syscall.Ucred
	var gerr error
	err = raw.Control(func(fd uintptr) {
		peer, gerr = syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	})
	if err = errors.Join(err, gerr); err != nil {
		return 0, fmt.Errorf("find target process: %w", err)
	}
	return int(peer.Pid), nil
}
