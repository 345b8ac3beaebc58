package appguard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"net"
	"os"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"vcn/rolls/guest/node"
)

const (
	socketPollEvery = 100 * time.Millisecond
	// originalSuffix ends the name to which an application's socket is moved.
	originalSuffix = ".app"
)

// guardMark is the time of the guard's own sockets. The next guard knows them by it.
var guardMark = time.Unix(0, 0)

// pinnedSocket is a socket's file, whatever becomes of its name. The application's account could swap that for a link.
type pinnedSocket struct {
	*os.File
	info fs.FileInfo
}

func pinSocket(path string) (pinnedSocket, error) {
	f, err := os.OpenFile(path, unix.O_PATH|unix.O_NOFOLLOW, 0)
	if err != nil {
		return pinnedSocket{}, err
	}
	info, err := f.Stat()
	if err != nil || info.Mode().Type() != fs.ModeSocket {
		f.Close()
		return pinnedSocket{}, fmt.Errorf("%s is no socket", path)
	}
	return pinnedSocket{f, info}, nil
}

// withPath calls f with a name of the socket that nobody can change. It fails once s is closed.
func (s pinnedSocket) withPath(f func(path string) error) error {
	raw, err := s.SyscallConn()
	if err != nil {
		return err
	}
	return control(raw, func(fd int) error { return f("/proc/self/fd/" + strconv.Itoa(fd)) })
}

// takeover is a socket of the guard in the place of an application's.
type takeover struct {
	path     string
	listener *net.UnixListener
	own      fs.FileInfo
	original pinnedSocket
}

// guardSocket takes over each socket that appears at a path. It does not return.
func (g *guard) guardSocket(path string) {
	var current *takeover
	for lastFailure := ""; ; time.Sleep(socketPollEvery) {
		info, err := os.Lstat(path)
		if err != nil || current != nil && os.SameFile(info, current.own) {
			continue
		}
		next, err := takeOver(path)
		if err != nil {
			if err.Error() != lastFailure {
				log.Printf("take over %s: %v", path, err)
			}
			lastFailure = err.Error()
			continue
		}
		if current != nil {
			current.listener.Close()
			current.original.Close()
		}
		current, lastFailure = next, ""
		go func() { _ = g.serveHTTP(&listener{Listener: next.listener, guard: g, identify: next.identify}) }()
	}
}

// takeOver moves an application's socket aside, for root alone, and listens in its place.
func takeOver(path string) (*takeover, error) {
	found, err := pinSocket(path)
	if err != nil {
		return nil, err
	}
	t := &takeover{path: path, original: found}
	if found.info.ModTime().Equal(guardMark) {
		found.Close()
		if t.original, err = pinSocket(path + originalSuffix); err != nil {
			return nil, err
		}
		err = os.Remove(path)
	} else {
		err = os.Rename(path, path+originalSuffix)
	}
	if err == nil {
		err = t.original.withPath(func(path string) error { return cmp.Or(os.Chown(path, 0, 0), os.Chmod(path, 0o600)) })
	}
	if err == nil {
		err = t.listenLike(found.info)
	}
	if err != nil {
		t.original.Close()
		return nil, err
	}
	return t, nil
}

// listenLike makes the guard's socket, with the owner and mode of another one.
func (t *takeover) listenLike(model fs.FileInfo) (err error) {
	if t.listener, err = net.ListenUnix("unix", &net.UnixAddr{Name: t.path}); err != nil {
		return err
	}
	t.listener.SetUnlinkOnClose(false) // the name is the next socket's by then
	own, err := pinSocket(t.path)
	if err == nil {
		defer own.Close()
		t.own = own.info
		owner := node.Stat(model)
		err = own.withPath(func(path string) error {
			return cmp.Or(os.Chtimes(path, guardMark, guardMark), os.Chown(path, int(owner.Uid), int(owner.Gid)), os.Chmod(path, model.Mode().Perm()))
		})
	}
	if err != nil {
		t.listener.Close()
	}
	return err
}

func (t *takeover) identify(conn net.Conn) (*client, error) {
	socket := conn.(*net.UnixConn)
	raw, err := socket.SyscallConn()
	if err != nil {
		return nil, err
	}
	var peer *unix.Ucred
	err = control(raw, func(fd int) (err error) {
		peer, err = unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
		return err
	})
	if err != nil {
		return nil, err
	}
	dial := func(ctx context.Context) (net.Conn, error) { return t.dial(ctx, peer) }
	return &client{stream: socket, uid: int(peer.Uid), app: t.path, dial: dial}, nil
}

// dial connects to the application. It waits while the application's backlog is full.
func (t *takeover) dial(ctx context.Context, peer *unix.Ucred) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()
	for {
		conn, err := t.dialAs(peer)
		if !errors.Is(err, syscall.EAGAIN) || ctx.Err() != nil {
			return conn, err
		}
		time.Sleep(socketPollEvery)
	}
}

// dialAs connects as an account, for applications that ask SO_PEERCRED.
func (t *takeover) dialAs(peer *unix.Ucred) (conn net.Conn, err error) {
	err = node.RunAs(int(peer.Uid), int(peer.Gid), func() error {
		if err := unix.Setfsuid(0); err != nil { // only root may open the socket
			return err
		}
		return t.original.withPath(func(path string) (err error) {
			conn, err = net.Dial("unix", path)
			return err
		})
	})
	return conn, err
}
