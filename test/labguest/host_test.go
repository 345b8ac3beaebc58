//go:build labguest

package labguest

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/internal/shellquote"
	"vcn/test/lab"
)

// host is a machine on which commands run as root.
type host struct {
	name string
	run  func(ctx context.Context, in io.Reader, out io.Writer, script string) error
}

func (h *host) Name() string { return h.name }

// put writes a file.
func (h *host) put(ctx context.Context, text, path string) error {
	return h.run(ctx, strings.NewReader(text), io.Discard, "cat >"+path)
}

// labHost reaches a lab machine by its agent.
func labHost(m *lab.Machine) *host {
	return &host{m.Name(), func(ctx context.Context, in io.Reader, out io.Writer, script string) error {
		c := m.Command(ctx, "sh", "-euc", script)
		c.Stdin, c.Stdout, c.Stderr = in, out, out
		return c.Run()
	}}
}

// sshHost reaches an installed host as its operator does. All commands share one login, which is slow there.
func (b *bed) sshHost(t *testing.T, name, address, key string) *host {
	t.Helper()
	socket := filepath.Join(b.dir, name+".ssh")
	args := func(more ...string) []string {
		return append([]string{"ssh", "-i", key, "-o", "ControlPath=" + socket, "-o", "UserKnownHostsFile=/dev/null", "-o", "StrictHostKeyChecking=no", "-o", "LogLevel=ERROR",
			"-o", "BatchMode=yes", "-o", "ConnectTimeout=60", "-o", "ServerAliveInterval=60", "-oKexAlgorithms=curve25519-sha256", "root@" + address}, more...)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), askMax)
		defer cancel()
		out, err := exec.CommandContext(ctx, "ssh", "-o", "ControlPath="+socket, "-O", "exit", "root@"+address).CombinedOutput()
		if err != nil {
			t.Logf("end the login to %s: %v: %s", name, err, out)
		}
	})
	b.await(t, askMax, name+" to let its operator in", func(ctx context.Context) (bool, string) {
		err := b.trunk.Command(ctx, append(args()[:len(args())-1], "-f", "-M", "-N", "root@"+address)...).Run()
		return err == nil, fmt.Sprint(err)
	})
	return &host{name, func(ctx context.Context, in io.Reader, out io.Writer, script string) error {
		argv := args("sh", "-euc", shellquote.Quote(script))
		c := exec.CommandContext(ctx, argv[0], argv[1:]...)
		c.Stdin, c.Stdout, c.Stderr, c.WaitDelay = in, out, out, 5*time.Second
		return c.Run()
	}}
}
