package libvirt

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"time"

	"vcn/hostops"
)

// syncByte resets the agent's parser. The agent sends it before its answer to guest-sync-delimited.
const syncByte = 0xff

// refusal is an error that a guest's agent has answered.
type refusal string

func (r refusal) Error() string { return string(r) }

func refused(err error) bool {
	_, ok := errors.AsType[refusal](err)
	return ok
}

// xenAgent talks to a guest's agent over the socket of its channel, which takes one caller at a time.
func (d *Driver) xenAgent(socket string) agent {
	return func(ctx context.Context, command string, wait time.Duration) (string, error) {
		release, err := d.claims.Claim(ctx, socket)
		if err != nil {
			return "", err
		}
		defer release()
		c, err := dialPatiently(ctx, socket, wait)
		if err != nil {
			return "", cause(ctx, fmt.Errorf("%w: %w", hostops.ErrNoAgent, err))
		}
		defer c.Close()
		defer context.AfterFunc(ctx, func() { c.Close() })()
		answer, err := exchange(c, command, wait)
		if err != nil && !refused(err) {
			err = cause(ctx, fmt.Errorf("%w: %s", hostops.ErrNoAgent, brief(err)))
		}
		return answer, err
	}
}

// exchange sends a command and returns the answer. The channel outlives its connections, so it first skips what is left
// of earlier ones. The guest may be silent for no longer than wait.
//
// Nothing may follow a request before its answer, not even a newline. The agent's GLib takes the port for a file: with
// unread input in its buffer it seeks before it writes, fails, and drops the answer.
func exchange(c net.Conn, command string, wait time.Duration) (string, error) {
	id := rand.Int32()
	line := patient{c, wait + time.Duration(len(command)>>10)*time.Second} // the socket takes it long before the guest has
	in := bufio.NewReader(io.LimitReader(line, 2*answerBytesMax))
	if _, err := fmt.Fprintf(line, `%s{"execute":"guest-sync-delimited","arguments":{"id":%d}}`, []byte{syncByte}, id); err != nil {
		return "", err
	}
	for synced := false; !synced; {
		if _, err := in.ReadString(syncByte); err != nil {
			return "", err
		}
		text, err := in.ReadBytes('\n')
		if err != nil {
			return "", err
		}
		var answer struct{ Return int32 }
		synced = json.Unmarshal(text, &answer) == nil && answer.Return == id
	}
	if _, err := io.WriteString(line, command); err != nil {
		return "", err
	}
	text, err := in.ReadString('\n')
	var failed struct{ Error *struct{ Desc string } }
	if err == nil && json.Unmarshal([]byte(text), &failed) == nil && failed.Error != nil {
		err = refusal(failed.Error.Desc)
	}
	return text, err
}

// patient moves a connection's deadline on with each piece that passes: the channel carries a kilobyte at a time.
type patient struct {
	net.Conn
	wait time.Duration
}

func (p patient) Read(b []byte) (int, error) {
	_ = p.SetDeadline(time.Now().Add(p.wait)) // if it is closed, Read says so
	return p.Conn.Read(b)
}

func (p patient) Write(b []byte) (int, error) {
	_ = p.SetDeadline(time.Now().Add(p.wait)) // if it is closed, Write says so
	return p.Conn.Write(b)
}
