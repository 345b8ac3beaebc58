package libvirt

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"vcn/internal/pause"
)

// XenStore is the tree of keys that a host shares with its guests. Its protocol is in docs/misc/xenstore.txt of Xen.

const (
	xenstoreSocket   = "/run/xenstored/socket"
	xenstorePatience = 10 * time.Second
	xenstoreBytesMax = 4096
	backlogPause     = 50 * time.Millisecond
	// listensKey exists below a guest's own directory while its agent runs; see the roll base.
	listensKey = "/data/vcn-agent"
	// listensEvery is how often Watch reads these keys.
	listensEvery = time.Second
)

// Types of messages.
const (
	xsDirectory = 1
	xsRead      = 2
	xsWrite     = 11
)

type xsHeader struct{ Type, Request, Transaction, Length uint32 }

// errXenstoreAnswer marks an error that XenStore itself has answered, such as that a key does not exist.
var errXenstoreAnswer = errors.New("XenStore answers")

// dialPatiently connects to a unix socket, and waits while its backlog is full. xenstored and QEMU have a backlog of
// one, and Go's connect does not block.
func dialPatiently(ctx context.Context, socket string, wait time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		c, err := (&net.Dialer{}).DialContext(ctx, "unix", socket)
		if !errors.Is(err, syscall.EAGAIN) || !pause.For(ctx, backlogPause) {
			return c, err
		}
	}
}

// xenstore sends one request, and returns its answer.
func xenstore(kind uint32, path, value string) (string, error) {
	c, err := dialPatiently(context.Background(), xenstoreSocket, xenstorePatience)
	if err != nil {
		return "", err
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(xenstorePatience)) // a unix socket has deadlines
	body := path + "\x00" + value
	h := xsHeader{Type: kind, Length: uint32(len(body))}
	request, _ := binary.Append(nil, binary.NativeEndian, h) // its size is fixed
	if _, err = c.Write(append(request, body...)); err == nil {
		err = binary.Read(c, binary.NativeEndian, &h)
	}
	answer := make([]byte, min(h.Length, xenstoreBytesMax))
	if err == nil {
		_, err = io.ReadFull(c, answer)
	}
	if err == nil && h.Type != kind {
		err = fmt.Errorf("%w %q for %s", errXenstoreAnswer, answer, path)
	}
	return string(answer), err
}

func domainKey(id int32, key string) string { return "/local/domain/" + strconv.Itoa(int(id)) + key }

// agentListens reports whether a guest says that its agent runs. It fails if XenStore cannot be asked.
func agentListens(id int32) (bool, error) {
	_, err := xenstore(xsRead, domainKey(id, listensKey), "")
	if err != nil && !errors.Is(err, errXenstoreAnswer) {
		return false, fmt.Errorf("ask XenStore: %w", err)
	}
	return err == nil, nil
}

// askPowerOff does not wait for the guest. libxl's own call does, and holds up all others on that machine meanwhile.
func askPowerOff(id int32) error {
	_, err := xenstore(xsWrite, domainKey(id, "/control/shutdown"), "poweroff")
	return err
}

// watchAgents tells when another set of guests has agents, until ctx ends.
func watchAgents(ctx context.Context, out chan<- struct{}) {
	var before []int
	for pause.For(ctx, listensEvery) {
		all, _ := xenstore(xsDirectory, "/local/domain", "") // a failure looks like a change, and List reports it
		var now []int
		for name := range strings.SplitSeq(all, "\x00") {
			id, _ := strconv.Atoi(name)
			if id == 0 {
				continue
			}
			if listens, _ := agentListens(int32(id)); listens {
				now = append(now, id)
			}
		}
		if !slices.Equal(before, now) {
			pause.Wake(out)
		}
		before = now
	}
}
