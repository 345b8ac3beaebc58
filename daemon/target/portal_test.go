package target

import (
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"vcn/daemon/config"
	"vcn/hostops/iscsi/targetd"
)

func TestATargetIsRestartedOnlyForAPortalThatItWouldThenHave(t *testing.T) {
	const running, changed = "127.0.0.1:0", "127.0.0.2:3260"
	dir, err := os.MkdirTemp("/tmp", "vcnd") // short: a socket path has at most 107 bytes
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	path := filepath.Join(dir, "vcnd.yaml")
	if err := os.WriteFile(path, fmt.Appendf(nil, "name: host1\naddress: 127.0.0.2\ndataDir: %s\nclasses: [storage]\n", dir), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := config.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	client, err := targetd.Dial(c.TargetSocket())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	log := slog.New(slog.DiscardHandler)
	ended := make(chan error, 1)
	go func() {
		ended <- targetd.Run(t.Context(), targetd.Config{Socket: c.TargetSocket(), StateDir: c.TargetState(), Engine: targetd.EngineEmbedded,
			Listen: []netip.AddrPort{netip.MustParseAddrPort(running)}, Log: log})
	}()
	for _, announced := range []string{running, "127.0.0.3:3260", changed} {
		await(t, "the target to run before vcnd announces "+announced, func() bool { return answers(t.Context(), client) })
		c.Storage.Portal = announced
		followPortal(t.Context(), c, path, client, log)
	}
	await(t, "the restart", func() bool { return len(ended) > 0 })
	if err := <-ended; !errors.Is(err, targetd.ErrRestart) {
		t.Errorf("the target has ended with %v", err)
	}
}
