package machine

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"vcn/api"
)

// warnOfSystem says what is untested on a system that vcn is not made for.
func warnOfSystem(system string, log *slog.Logger) {
	if !slices.Contains(api.Systems(), system) {
		log.Warn("vcn is not tested with this system's kernel, QEMU, libvirt and LVM", "system", system, "tested", api.Systems())
	}
}

// noBuilds returns in one line why this host can build no images, and logs it. It is empty if the host can.
func noBuilds(ctx context.Context, check func(context.Context) error, log *slog.Logger) string {
	ctx, cancel := context.WithTimeout(ctx, sourcesTimeMax)
	defer cancel()
	err := check(ctx)
	if err == nil || ctx.Err() != nil { // a slow host is not an unfit one
		return ""
	}
	why := strings.ReplaceAll(err.Error(), "\n", "; ")
	log.Warn("this host builds no images, and needs another host that does", "why", why)
	return why
}
