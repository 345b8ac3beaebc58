package dev

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"sigs.k8s.io/yaml"

	"vcn/api"
	"vcn/daemon"
	"vcn/daemon/bootstrap"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/hostops/libvirt"
	"vcn/hostops/netlink"
	"vcn/internal/pause"
	"vcn/internal/subprocess"
)

const (
	pagesAddress = "127.0.0.1:7443"
	// ownAddress is the host's own one. It is alone on the network between hosts.
	ownAddress   = "198.18.255.254"
	lanBridge    = "vcn-dev-lan"
	publicBridge = "vcn-dev" // libvirt's network, and its bridge
	contextName  = "dev"     // of vcnctl
	lanMTU       = 9000      // leaves room for VXLAN under the guests' 1500

	startMax  = 5 * time.Minute
	pollEvery = 200 * time.Millisecond
	bitsMin   = 16
	bitsMax   = 27
	// cpusMin is the least that a machine offers in a trial, where nodes may share cores: enough for the
	// cluster that vcnd dev proposes.
	cpusMin = 4
)

// publicNetwork is libvirt's: it also lets packets pass the machine's firewall.
const publicNetwork = `<network>
  <name>%s</name>
  <forward mode='nat'/>
  <bridge name='%s' stp='off' delay='0'/>
  <dns enable='no'/>
  <ip address='%s' prefix='%d'/>
</network>
`

// host is one host to try vcn on.
type host struct {
	o      Options
	public netip.Prefix
	c      config.Config // complete
	log    *slog.Logger
}

func newHost(o Options) (*host, error) {
	h := &host{o: o, c: o.Config, log: slog.New(slog.DiscardHandler)}
	p, err := netip.ParsePrefix(o.Network)
	if err != nil || !p.Addr().Is4() || !p.Addr().IsPrivate() || p.Bits() < bitsMin || p.Bits() > bitsMax {
		return nil, api.FieldError{Field: "--network", Value: o.Network, Want: fmt.Sprintf("a private IPv4 network of /%d to /%d, such as 10.213.0.0/24", bitsMin, bitsMax)}
	}
	h.public = p.Masked()
	h.c.Name, h.c.DataDir, h.c.Address = "dev", filepath.Join(o.Dir, "data"), ownAddress
	h.c.Classes = []api.Class{api.ClassGateway, api.ClassCompute, api.ClassStorage}
	h.c.Network.PublicBridge = publicBridge
	if h.c.Pages.Listen == "" && h.c.Pages.Apps == "" { // browsers resolve the names below localhost by themselves
		h.c.Pages.Listen, h.c.Pages.Apps = pagesAddress, "localhost"
	}
	if h.c.Capacity.CPUs == 0 {
		h.c.Capacity.CPUs = max(runtime.NumCPU(), cpusMin)
	}
	// No card is in the network between hosts. An 802.1Q link is down where nothing is plugged in, and VXLAN is not.
	if d := &h.c.Network.Driver; *d == "" || *d == "auto" {
		*d = "vxlan"
	}
	if n := &h.c.Notify; len(n.MailCommand) == 0 { // mails are appended to a file
		n.MailCommand, n.MailFrom = []string{"/bin/sh", "-c", `cat >>"$0"`, h.path("mails")}, "vcn@dev.invalid"
	}
	if h.c.Catalogue.BuildImages == nil { // a trial must not fetch gigabytes unasked
		h.c.Catalogue.BuildImages = new(false)
	}
	if o.Cache != "" {
		h.c.Images.Dir, h.c.Images.Cache = filepath.Join(o.Cache, "images"), filepath.Join(o.Cache, "cache")
	}
	return h, h.c.Complete()
}

func (h *host) path(name string) string { return filepath.Join(h.o.Dir, name) }

// addresses returns the machine's address on the public network, and the first and last one that
// clusters get.
func (h *host) addresses() (own, first, last netip.Addr) {
	own = h.public.Addr().Next()
	b := h.public.Addr().As4()
	n := uint32(b[0])<<24 | uint32(b[1])<<16 | uint32(b[2])<<8 | uint32(b[3])
	n += 1<<(32-h.public.Bits()) - 2 // the last one is for broadcasts
	return own, own.Next(), netip.AddrFrom4([4]byte{byte(n >> 24), byte(n >> 16), byte(n >> 8), byte(n)})
}

// make makes links, the configuration and the host's identity.
func (h *host) make(ctx context.Context) error {
	own, first, last := h.addresses()
	text, err := yaml.Marshal(h.c)
	if err != nil {
		return fmt.Errorf("encode configuration: %w", err)
	}
	network := fmt.Sprintf(publicNetwork, publicBridge, publicBridge, own, h.public.Bits())
	if err := errors.Join(os.WriteFile(h.path("vcnd.yaml"), text, 0o600), os.WriteFile(h.path("network.xml"), []byte(network), 0o600)); err != nil {
		return fmt.Errorf("write configuration: %w", err)
	}
	if _, err := h.virsh(ctx, "net-create", h.path("network.xml")); err != nil {
		return err
	}
	for _, args := range []string{
		"link add " + lanBridge + " type bridge", "link set " + lanBridge + " mtu " + strconv.Itoa(lanMTU) + " up", "addr add " + ownAddress + "/32 dev " + lanBridge,
	} {
		if _, err := subprocess.Output(exec.CommandContext(ctx, "ip", strings.Fields(args)...)); err != nil {
			return err
		}
	}
	_, err = bootstrap.Init(h.c, bootstrap.InitOptions{
		ClusterName: "dev", Expect: 1, VLANs: "100-1099", Subnets: "10.64.0.0/10", SubnetBits: 20,
		PublicPool: fmt.Sprintf("%s-%s/%d", first, last, h.public.Bits()), PublicGW: own.String(), TokenFile: h.path("operator.token"),
	})
	return err
}

// run runs the host until ctx ends.
func (h *host) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	logPath := h.path(logFile)
	out, err := os.OpenFile(logPath, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("open log: %w", err)
	}
	defer out.Close()
	h.log = slog.New(slog.NewTextHandler(out, nil))
	ended := make(chan error, 1)
	go func() { ended <- daemon.Run(ctx, h.c, h.path("vcnd.yaml"), h.log) }()
	answered := make(chan error, 1)
	go func() { answered <- h.addContext(ctx) }()
	for {
		select {
		case err := <-ended:
			return err
		case err := <-answered:
			if err != nil {
				cancel()
				return errors.Join(err, <-ended)
			}
			h.tell(logPath)
		}
	}
}

func (h *host) tell(logPath string) {
	fmt.Fprintf(h.o.Out, `
This machine is a host of vcn now. In another terminal:

  vcnctl --context %s reserve lab --project dev --workers 2 --for 2h --rolls slurm --wait
  vcnctl --context %s ssh lab -- srun -N2 hostname
  vcnctl --context %s login --web      # prints a link for a browser

The first cluster takes some minutes, because its images are built first.
The host's log: %s
Ctrl-C, or "vcnd dev --stop", ends the host and removes its clusters with all that is on them.
`, contextName, contextName, contextName, logPath)
}

// remove removes all that a host to try vcn on has made, but for its directory and its log. What is not
// there is fine.
func (h *host) remove(ctx context.Context) error {
	if err := h.removeFromMachine(ctx); err != nil {
		return err // the next try needs the identity to find the guests
	}
	return h.removeFiles(hostFiles...)
}

// removeFromMachine removes what is outside the directory: guests, the target process, links, and the
// context of vcnctl.
func (h *host) removeFromMachine(ctx context.Context) error {
	id, err := identity.Load(h.c.DataDir)
	if errors.Is(err, identity.ErrNone) {
		return h.removeLinks(ctx)
	} else if err != nil {
		return err
	}
	errs := []error{h.removeGuests(ctx, id), h.endTarget(ctx), h.removeLinks(ctx)}
	if out, err := subprocess.Vcnctl(ctx, "", "context", "show", contextName, "-o", "json"); err == nil && strings.Contains(out, id.ClusterID) {
		_, err = subprocess.Vcnctl(ctx, "", "context", "remove", contextName)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// removeGuests removes nodes and private networks.
func (h *host) removeGuests(ctx context.Context, id identity.Identity) error {
	domains, err := libvirt.New(libvirt.Config{Socket: h.c.Libvirt.Socket, Cluster: id.ClusterID, Accel: h.c.Libvirt.Accel, Log: h.log})
	if err != nil {
		return fmt.Errorf("open libvirt: %w", err)
	}
	defer domains.Close()
	nodes, err := domains.List(ctx)
	errs := []error{err}
	for _, n := range nodes {
		errs = append(errs, domains.Remove(ctx, n.Reservation, n.Node))
	}
	if _, err := os.Stat("/sys/class/net/" + lanBridge); errors.Is(err, fs.ErrNotExist) {
		return errors.Join(errs...) // private networks went with it
	}
	networks, err := netlink.New(netlink.Config{Driver: h.c.Network.Driver, Cluster: id.ClusterID, Local: netip.MustParseAddr(ownAddress), Log: h.log})
	if err != nil {
		return errors.Join(append(errs, err)...)
	}
	list, err := networks.List(ctx)
	errs = append(errs, err)
	for _, n := range list {
		errs = append(errs, networks.Remove(ctx, n.VLAN))
	}
	return errors.Join(errs...)
}

// endTarget ends the process that serves the disks, whoever started it.
func (h *host) endTarget(ctx context.Context) error {
	want := strings.Join([]string{"target", "--config", h.path("vcnd.yaml")}, "\x00")
	for {
		files, err := filepath.Glob("/proc/[0-9]*/cmdline")
		if err != nil {
			return fmt.Errorf("look for the target process: %w", err)
		}
		found := false
		for _, f := range files {
			if b, err := os.ReadFile(f); err != nil || !strings.HasSuffix(string(bytes.TrimRight(b, "\x00")), want) {
				continue // it may have ended meanwhile
			}
			found = true
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(f))) // digits, by the pattern
			if err := syscall.Kill(pid, syscall.SIGTERM); err != nil && !errors.Is(err, syscall.ESRCH) {
				return fmt.Errorf("end target process %d: %w", pid, err)
			}
		}
		if !found {
			return nil
		}
		if !pause.For(ctx, pollEvery) {
			return fmt.Errorf("end target process: %w", ctx.Err())
		}
	}
}

func (h *host) removeLinks(ctx context.Context) error {
	var errs []error
	if out, err := h.virsh(ctx, "net-list", "--all", "--name"); err != nil {
		errs = append(errs, err)
	} else if slices.Contains(strings.Fields(out), publicBridge) {
		_, err := h.virsh(ctx, "net-destroy", publicBridge)
		errs = append(errs, err)
	}
	if _, err := os.Stat("/sys/class/net/" + lanBridge); err == nil {
		_, err := subprocess.Output(exec.CommandContext(ctx, "ip", "link", "del", lanBridge))
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (h *host) virsh(ctx context.Context, args ...string) (string, error) {
	return subprocess.Output(exec.CommandContext(ctx, "virsh", append([]string{"-q", "-c", "qemu:///system?socket=" + h.c.Libvirt.Socket}, args...)...))
}

// addContext tells vcnctl of the host, and waits until it takes reservations.
func (h *host) addContext(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startMax)
	defer cancel()
	known := false
	for {
		err := func() error {
			if !known {
				token, err := os.ReadFile(h.path("operator.token"))
				if err != nil {
					return err
				}
				if _, err := subprocess.Vcnctl(ctx, string(token), "context", "add", contextName, "--replace", "--host", "https://"+h.c.APIAddress(), "--token", "-"); err != nil {
					return err
				}
				known = true
			}
			var st api.Status
			out, err := subprocess.Vcnctl(ctx, "", "--context", contextName, "status", "-o", "json")
			if err == nil {
				err = json.Unmarshal([]byte(out), &st)
			}
			if err == nil && (st.Forming || st.HostsAlive == 0) {
				err = errors.New("it has not registered yet")
			}
			return err
		}()
		if err == nil {
			return nil
		}
		if !pause.For(ctx, pollEvery) {
			return fmt.Errorf("wait for the host: %w", err)
		}
	}
}
