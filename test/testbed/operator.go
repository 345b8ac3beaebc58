package testbed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"vcn/internal/pause"
)

// standIns are the programs that differ for the operator of an unconfigured host. systemctl asks Type to start vcnd.
// ssh would look for keys in the machine's own home.
var standIns = map[string]string{
	"vcnd": `exec "$BIN/vcnd" --config "$CONF" "$@"`,
	"ssh":  `exec /usr/bin/ssh -F /dev/null -i "$HOME/.ssh/id_ed25519" "$@"`,
	"systemctl": `case "$*" in
"show --property=LoadState --value vcnd.service") echo loaded ;;
"enable --now vcnd-target vcnd") touch "$HOME/enabled" ;;
*) echo "no stand-in for systemctl $*" >&2; exit 1 ;;
esac`,
}

// Home returns the home directory of the host's operator.
func (h *Host) Home() string { return filepath.Join(h.Dir, "root") }

// Type runs a script as the operator of an unconfigured host, and returns all that it has printed.
func (t *Testbed) Type(ctx context.Context, h *Host, script string) (string, error) {
	bin := filepath.Join(h.Home(), "bin")
	errs := []error{os.MkdirAll(bin, 0o755)}
	for name, text := range standIns {
		errs = append(errs, os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+text+"\n"), 0o755))
	}
	if err := errors.Join(errs...); err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, "ip", "netns", "exec", h.NS, "sh", "-ec", script)
	cmd.Env = []string{"HOME=" + h.Home(), "USER=root", "BIN=" + h.bin, "CONF=" + h.conf, "PATH=" + bin + ":" + h.bin + ":" + os.Getenv("PATH")}
	watching, stop := context.WithCancel(ctx)
	started := make(chan error, 1)
	go func() { started <- h.startWhenEnabled(watching) }()
	out, err := cmd.CombinedOutput()
	stop()
	if err = errors.Join(err, <-started); err != nil {
		err = fmt.Errorf("on %s: %s: %w\n%s", h.Name, script, err, out)
	}
	return string(out), err
}

// startWhenEnabled starts vcnd when the stand-in for systemctl asks for that, unless it has been started before.
func (h *Host) startWhenEnabled(ctx context.Context) error {
	if _, err := h.PID(); err == nil {
		return nil
	}
	for pause.For(ctx, 100*time.Millisecond) {
		if _, err := os.Stat(filepath.Join(h.Home(), "enabled")); err == nil {
			return h.Start(ctx)
		}
	}
	return nil
}
