package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/daemon/machine"
	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/hostops/images"
	"vcn/hostops/netlink"
	"vcn/internal/qemupath"
)

const (
	// freeBytesMin holds the catalogue's images, the cache of their builds, and the disks of a first cluster.
	freeBytesMin  = 40 << 30
	mirrorTimeMax = 2 * time.Minute
	// clockApartMax is the difference at which the doctor objects.
	clockApartMax = time.Minute

	guestMTU      = 1500
	vxlanOverhead = 50 // over IPv4
)

// plan is what a server is about to become.
type plan struct {
	config config.Config // complete
	all    addresses
	hosts  netlink.Address
	nat    string        // the site's network behind NAT, if it has one
	ahead  time.Duration // how far this server's clock is before that of the site
}

// check is something that a server needs. Its error says what is wrong, and names the remedy.
type check struct {
	name string
	run  func(context.Context, plan) error
}

var checks = []check{
	{"kvm", checkKVM}, {"space", checkSpace}, {"mirror", checkMirror}, {"clock", checkClock}, {"mtu", checkMTU}, {"routes", checkRoutes},
}

// CheckNames returns the names that Options.SkipChecks may have.
func CheckNames() (names []string) {
	for _, c := range checks {
		names = append(names, c.name)
	}
	return names
}

// runChecks runs all checks that are not skipped, and returns an error that lists each failure.
func (s Server) runChecks(ctx context.Context, p plan, skipped []string) error {
	for _, name := range skipped {
		if !slices.Contains(CheckNames(), name) {
			return api.FieldError{Field: "--skip-check", Value: name, Want: "some of " + strings.Join(CheckNames(), ", ")}
		}
	}
	if err := cmp.Or(checkDataDir(p.config.DataDir), machine.CheckPublicBridge(p.config)); err != nil {
		return err
	}
	var passed, failed, failures []string
	for _, c := range checks {
		if slices.Contains(skipped, c.name) {
			continue
		}
		if err := c.run(ctx, p); err != nil {
			failed, failures = append(failed, c.name), append(failures, fmt.Sprintf("  %s: %v", c.name, err))
		} else {
			passed = append(passed, c.name)
		}
	}
	if len(passed) > 0 {
		s.say("Checks passed: %s", strings.Join(passed, ", "))
	}
	if len(failed) > 0 {
		return fmt.Errorf("this server is not ready, and nothing was changed\n%s\nMend that and run the command again. To go on in spite of it, add --skip-check %s",
			strings.Join(failures, "\n"), strings.Join(failed, ","))
	}
	return ctx.Err()
}

// checkDataDir refuses a directory that QEMU could not reach. vcnd opens its data directory for QEMU, which would
// expose the files of a private one.
func checkDataDir(dir string) error {
	blocked, err := qemupath.Blocked(dir)
	if err != nil || blocked == "" {
		return err
	}
	if files, err := os.ReadDir(dir); blocked == filepath.Clean(dir) && err == nil && len(files) == 0 {
		return nil
	}
	return api.FieldError{Field: "--data-dir", Value: dir, Want: "a new directory that QEMU's user can reach, such as /srv/vcn; " + blocked + " is private"}
}

func checkKVM(_ context.Context, p plan) error {
	accel, why, err := facts.Accel(facts.Config{Accel: p.config.Libvirt.Accel})
	if err == nil && accel == facts.TCG && p.config.Libvirt.Accel != facts.TCG {
		return fmt.Errorf("nodes would be emulated and very slow, because %s. Turn on VT-x or AMD-V in the firmware, or nested virtualisation if this is a virtual machine", why)
	}
	return err
}

func checkSpace(_ context.Context, p plan) error {
	var stat unix.Statfs_t
	dir := p.config.DataDir
	err := unix.Statfs(dir, &stat)
	for errors.Is(err, unix.ENOENT) { // the root always exists
		dir = filepath.Dir(dir)
		err = unix.Statfs(dir, &stat)
	}
	if err != nil {
		return fmt.Errorf("cannot measure %s: %w", dir, err)
	}
	if free := int64(stat.Bavail) * stat.Bsize; free < freeBytesMin {
		return fmt.Errorf("%s has %s free, and images and disks need at least %s. Enlarge that file system, or name a directory on a larger one with --data-dir",
			dir, api.Quantity(free).Short(), api.Quantity(freeBytesMin).Short())
	}
	return nil
}

func checkMirror(ctx context.Context, p plan) error {
	ctx, cancel := context.WithTimeout(ctx, mirrorTimeMax)
	defer cancel()
	if err := images.TrySources(ctx, images.Config{Sources: p.config.Images.Sources, FetchNetns: p.config.Images.FetchNetns}); err != nil {
		return fmt.Errorf("no image could be built: %s. Make apt-get update work without the variables of your shell; a proxy belongs into /etc/apt/apt.conf.d",
			strings.Join(strings.Fields(err.Error()), " "))
	}
	return nil
}

func checkClock(_ context.Context, p plan) error {
	const remedy = "Install systemd-timesyncd or chrony, and wait until timedatectl says that the clock is synchronized"
	if apart := p.ahead.Abs(); apart > clockApartMax {
		return fmt.Errorf("the clock is %s from that of the site. %s", api.FormatDuration(apart.Round(time.Second)), remedy)
	}
	state, err := unix.Adjtimex(&unix.Timex{})
	if err == nil && state == unix.TIME_ERROR {
		return fmt.Errorf("no time server keeps the clock right, and certificates and slots depend on it. %s", remedy)
	}
	return err
}

// nodesMTU returns the value of network.mtu with which VXLAN fits a link. It is 0 if the default fits.
func nodesMTU(link netlink.Address) int {
	if fitting := link.MTU - vxlanOverhead; fitting < guestMTU {
		return max(fitting, hostops.MTUMin)
	}
	return 0
}

func checkMTU(_ context.Context, p plan) error {
	network := p.config.Network
	needed := guestMTU
	if network.MTU != 0 {
		needed = network.MTU
	}
	if network.Driver == netlink.VXLAN {
		needed += vxlanOverhead
	}
	if network.Underlay == "" && p.hosts.MTU < needed {
		return fmt.Errorf("%s has an MTU of %d, and the networks of clusters need %d. Raise it, also at the switch, and in /etc/network/interfaces", p.hosts.Link, p.hosts.MTU, needed)
	}
	return nil
}

func checkRoutes(_ context.Context, p plan) error {
	nat, err := netip.ParsePrefix(p.nat)
	if err != nil || !p.config.Has(api.ClassGateway) {
		return nil
	}
	for _, a := range p.all {
		if a.Prefix.Overlaps(nat) {
			return fmt.Errorf("the network %s on %s overlaps %s, which frontends get behind NAT. A new site can take another one, with vcnd init --nat-network", a.Prefix.Masked(), a.Link, nat)
		}
	}
	if !slices.ContainsFunc(p.all, func(a netlink.Address) bool { return a.Default }) {
		return errors.New("there is no default route, so frontends on this host would not reach the outside. Add one in /etc/network/interfaces")
	}
	return nil
}
