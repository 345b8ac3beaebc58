package rbd

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// The program rbd can read an image only from its beginning. So a backup reads through qemu-nbd, with the few messages
// of the NBD protocol that this takes.
const (
	nbdConnections = 8 // each has one request under way

	nbdOptionMagic  = 0x49484156454f5054
	nbdRequestMagic = 0x25609513
	nbdReplyMagic   = 0x67446698
	nbdClientFlags  = 3 // fixed newstyle, and no padding
	nbdExportName   = 1
)

// imageReader reads an image at any offset.
type imageReader struct {
	server    *exec.Cmd
	said      bytes.Buffer
	sizeBytes int64
	conns     []net.Conn
	idle      chan net.Conn
}

// qemuName returns the name under which QEMU's programs open an image.
func (c Client) qemuName(image string) string {
	escape := strings.NewReplacer(`\`, `\\`, ":", `\:`, "=", `\=`).Replace
	return fmt.Sprintf("rbd:%s/%s:conf=/dev/null:client_mount_timeout=20:id=%s:keyring=%s:mon_host=%s",
		escape(c.Pool), image, escape(c.User), escape(c.Keyring), escape(c.monitorList()))
}

// openImage starts a qemu-nbd that only this process is connected to. It ends with ctx, or with Close.
func (c Client) openImage(ctx context.Context, image string) (*imageReader, error) {
	dir, err := os.MkdirTemp("", "vcn-nbd")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	address := &net.UnixAddr{Net: "unix", Name: filepath.Join(dir, "socket")}
	r := &imageReader{idle: make(chan net.Conn, nbdConnections)}
	r.server = exec.CommandContext(ctx, "/bin/sh", "-c", `LISTEN_PID=$$ LISTEN_FDS=1 exec qemu-nbd "$@"`, "qemu-nbd",
		"--read-only", "--format=raw", "--cache=none", "--shared="+strconv.Itoa(nbdConnections), c.qemuName(image))
	r.server.Stderr, r.server.SysProcAttr = &r.said, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	r.server.Cancel, r.server.WaitDelay = func() error { return r.server.Process.Signal(syscall.SIGTERM) }, undoTime
	if err := startWithSocket(r.server, address); err != nil {
		return nil, err
	}
	for range nbdConnections {
		if err := r.connect(address); err != nil {
			_ = r.Close() // it never fails
			return nil, fmt.Errorf("read %s with qemu-nbd, which needs the packages qemu-utils and qemu-block-extra: %w: %.300s", image, err, strings.TrimSpace(r.said.String()))
		}
	}
	return r, nil
}

// startWithSocket passes a listening socket to a program, so that nobody has to wait until it listens.
func startWithSocket(cmd *exec.Cmd, address *net.UnixAddr) error {
	listener, err := net.ListenUnix(address.Net, address)
	if err != nil {
		return err
	}
	listener.SetUnlinkOnClose(false)
	defer listener.Close()
	socket, err := listener.File()
	if err != nil {
		return err
	}
	defer socket.Close()
	cmd.ExtraFiles = []*os.File{socket}
	return cmd.Start()
}

// connect adds a connection to the server's only export.
func (r *imageReader) connect(address *net.UnixAddr) error {
	conn, err := net.DialUnix(address.Net, nil, address)
	if err != nil {
		return err
	}
	r.conns = append(r.conns, conn)
	var greeting struct {
		Magic, OptionMagic uint64
		Flags              uint16
	}
	if err := binary.Read(conn, binary.BigEndian, &greeting); err != nil {
		return err
	}
	option := struct {
		Flags          uint32
		Magic          uint64
		Option, Length uint32
	}{Flags: nbdClientFlags, Magic: nbdOptionMagic, Option: nbdExportName}
	if err := binary.Write(conn, binary.BigEndian, option); err != nil {
		return err
	}
	var export struct {
		SizeBytes int64
		Flags     uint16
	}
	if err := binary.Read(conn, binary.BigEndian, &export); err != nil {
		return err
	}
	r.sizeBytes = export.SizeBytes
	r.idle <- conn
	return nil
}

// ReadAt is io.ReaderAt. b may have at most 32 MiB.
func (r *imageReader) ReadAt(b []byte, at int64) (int, error) {
	if at >= r.sizeBytes {
		return 0, io.EOF
	}
	conn := <-r.idle
	defer func() { r.idle <- conn }()
	n := int(min(int64(len(b)), r.sizeBytes-at))
	if err := readRange(conn, b[:n], at); err != nil {
		return 0, errors.Join(fmt.Errorf("qemu-nbd: %w", err), conn.Close()) // the rest of the reply must not pass for another
	}
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

func readRange(conn net.Conn, b []byte, at int64) error {
	request := struct {
		Magic          uint32
		Flags, Command uint16 // the command 0 reads
		Cookie, At     int64
		Length         uint32
	}{Magic: nbdRequestMagic, Cookie: at, At: at, Length: uint32(len(b))}
	if err := binary.Write(conn, binary.BigEndian, request); err != nil {
		return err
	}
	var reply struct {
		Magic, Errno uint32
		Cookie       int64
	}
	switch err := binary.Read(conn, binary.BigEndian, &reply); {
	case err != nil:
		return err
	case reply.Magic != nbdReplyMagic || reply.Cookie != at:
		return fmt.Errorf("unexpected reply %+v", reply)
	case reply.Errno != 0:
		return syscall.Errno(reply.Errno)
	}
	_, err := io.ReadFull(conn, b)
	return err
}

// Close ends the server. It gets time to close the image, because Ceph refuses to remove the image of a killed client
// for half a minute.
func (r *imageReader) Close() error {
	for _, conn := range r.conns {
		_ = conn.Close() // a failed read has closed it already
	}
	timer := time.AfterFunc(undoTime, func() { _ = r.server.Process.Kill() })
	defer timer.Stop()
	_ = r.server.Process.Signal(syscall.SIGTERM) // it may have ended with its last client
	_ = r.server.Wait()                          // its failure has shown in the reads
	return nil
}
