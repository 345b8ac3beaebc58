package appguard

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"net"
	"strconv"
	"syscall"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"vcn/rolls/guest/passwd"
)

// guardPort is where apps.nft of the roll users sends connections.
const guardPort = "1023"

func listenOnPorts() (net.Listener, error) {
	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error {
		return control(raw, func(fd int) error { return unix.SetsockoptInt(fd, unix.SOL_IP, unix.IP_TRANSPARENT, 1) })
	}}
	config.SetMultipathTCP(false) // such a connection has several other ends
	return config.Listen(context.Background(), "tcp4", "127.0.0.1:"+guardPort)
}

// control calls f with the descriptor of a socket.
func control(raw syscall.RawConn, f func(fd int) error) error {
	var err error
	controlErr := raw.Control(func(fd uintptr) { err = f(int(fd)) })
	return cmp.Or(controlErr, err)
}

// identifyByTCP describes a connection that nftables has diverted. Its local address is still the application's.
func identifyByTCP(conn net.Conn) (*client, error) {
	tcp, app := conn.(*net.TCPConn), conn.LocalAddr().(*net.TCPAddr)
	port := strconv.Itoa(app.Port)
	if port == guardPort {
		return nil, errors.New("the guard is no application")
	}
	dial := func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp4", app.String())
	}
	return &client{stream: tcp, uid: peerUID(tcp), app: port, dial: dial}, nil
}

// peerUID returns the owner of a connection's other end, or nobody.
func peerUID(conn *net.TCPConn) int {
	peer, err := findSocket(conn.RemoteAddr().(*net.TCPAddr), conn.LocalAddr().(*net.TCPAddr))
	switch {
	case err != nil, peer.State == unix.BPF_TCP_LISTEN: // without such a connection, the kernel names who listens on the port
		return nobody
	case peer.UID < passwd.UserIDMin: // a closed socket is root's
		return nobody
	case !isConnected(conn): // after a reset, the port may be another account's
		return nobody
	}
	return int(peer.UID)
}

func isConnected(conn *net.TCPConn) bool {
	raw, err := conn.SyscallConn()
	return err == nil && control(raw, func(fd int) error {
		_, err := unix.Getpeername(fd)
		return err
	}) == nil
}

// These are inet_diag_sockid, inet_diag_req_v2 and inet_diag_msg of sock_diag(7).
type (
	socketID struct {
		LocalPort, RemotePort [2]byte
		Local, Remote         [16]byte
		Interface             uint32
		Cookie                uint64
	}
	socketRequest struct {
		Family, Protocol, _, _ uint8
		States                 uint32
		ID                     socketID
	}
	socketInfo struct {
		Family, State, _, _ uint8
		ID                  socketID
		_, _, _, UID, _     uint32
	}
)

// findSocket asks the kernel for the TCP socket between two IPv4 addresses.
func findSocket(local, remote *net.TCPAddr) (info socketInfo, err error) {
	const allStates, anyCookie = math.MaxUint32, math.MaxUint64
	request := socketRequest{Family: unix.AF_INET, Protocol: unix.IPPROTO_TCP, States: allStates, ID: socketID{Cookie: anyCookie}}
	binary.BigEndian.PutUint16(request.ID.LocalPort[:], uint16(local.Port))
	binary.BigEndian.PutUint16(request.ID.RemotePort[:], uint16(remote.Port))
	copy(request.ID.Local[:], local.IP.To4())
	copy(request.ID.Remote[:], remote.IP.To4())
	data, err := binary.Append(nil, binary.NativeEndian, request)
	if err != nil {
		return info, err
	}
	kernel, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return info, err
	}
	defer kernel.Close()
	answers, err := kernel.Execute(netlink.Message{Header: netlink.Header{Type: unix.SOCK_DIAG_BY_FAMILY, Flags: netlink.Request}, Data: data})
	if err != nil {
		return info, err
	}
	if len(answers) != 1 {
		return info, errors.New("the kernel names no single socket")
	}
	_, err = binary.Decode(answers[0].Data, binary.NativeEndian, &info)
	return info, err
}
