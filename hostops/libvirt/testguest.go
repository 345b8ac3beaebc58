package libvirt

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
)

const (
	testGuestName   = "test-guest"
	testGuestMemory = 32 << 20
	// firmwareDone is what SeaBIOS prints when it has set up the machine, and has looked for a disk.
	firmwareDone = "No bootable device"
	// firmwareTimeMax is ample for a busy host without KVM.
	firmwareTimeMax = 30 * time.Second
)

// testGuestParts build a machine with the processor of a node, and without disks and cards. It has no mark, so it
// is no node.
var testGuestParts = []func(*libvirtxml.Domain, input) error{
	withIdentity, withSize, withCPU, withBoot, withCounters, withConsole, withSmallDevices, withFirmwareOnConsole,
}

// withFirmwareOnConsole has the firmware print to the serial port. It ends the machine when it has found no disk, so
// that none is left even if libvirtd dies.
func withFirmwareOnConsole(d *libvirtxml.Domain, _ input) error {
	d.Title = "tests whether this host can run guests"
	d.OS.BIOS = &libvirtxml.DomainBIOS{UseSerial: "yes", RebootTimeout: new(int(firmwareTimeMax.Milliseconds()))}
	d.OnReboot = "destroy"
	return nil
}

var _ hostops.TestGuests = (*Driver)(nil)

// RunTestGuest is hostops.TestGuests. The machine is transient, and libvirtd destroys it when this connection ends.
// Under Xen it returns errors.ErrUnsupported.
func (d *Driver) RunTestGuest(ctx context.Context) error {
	if d.xen() {
		return errXen("start a guest without a kernel")
	}
	return d.with(ctx, func(c *conn) error {
		dom, err := d.createTestGuest(c)
		if err != nil {
			return fmt.Errorf("it does not start: %w", err)
		}
		return errors.Join(c.runFirmware(ctx, dom, firmwareTimeMax), c.destroy(dom))
	})
}

func (d *Driver) testGuestInput() input {
	return input{accel: d.accel, DomainSpec: hostops.DomainSpec{Reservation: "host-" + d.cluster, Node: testGuestName, CPUs: 1, MemoryBytes: testGuestMemory}}
}

// createTestGuest makes the machine paused, so that nothing on its console is missed.
func (d *Driver) createTestGuest(c *conn) (golibvirt.Domain, error) {
	in := d.testGuestInput()
	if left, err := c.DomainLookupByUUID(golibvirt.UUID(domainUUID(in.Reservation, in.Node))); err == nil { // libvirtd has died while it was paused
		if err := c.destroy(left); err != nil {
			return left, err
		}
	}
	d.chooseCPU(c, &in)
	text, err := buildFrom(testGuestParts, in)
	if err != nil {
		return golibvirt.Domain{}, err
	}
	return c.DomainCreateXML(text, golibvirt.DomainStartPaused|golibvirt.DomainStartAutodestroy|golibvirt.DomainStartValidate)
}

// runFirmware lets a machine run that was started paused, until its firmware has done all its work.
func (c *conn) runFirmware(ctx context.Context, dom golibvirt.Domain, timeMax time.Duration) error {
	text, err := c.DomainGetXMLDesc(dom, 0)
	if err != nil {
		return fmt.Errorf("read its definition: %w", err)
	}
	var x libvirtxml.Domain
	if err := x.Unmarshal(text); err != nil {
		return fmt.Errorf("read its definition: %w", err)
	}
	port, err := openTerminal(serialOf(&x))
	if err != nil {
		return fmt.Errorf("open its console: %w", err)
	}
	defer port.Close()
	if err := c.DomainResume(dom); err != nil {
		return fmt.Errorf("it does not run: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, timeMax)
	defer cancel()
	context.AfterFunc(ctx, func() { port.Close() })
	switch {
	case prints(port, firmwareDone):
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("it starts, but its firmware has not finished after %s", timeMax)
	}
	return errors.New("it starts, but QEMU ends before the firmware has finished")
}

// prints reads a console until a line has a text, and reports whether one had.
func prints(console io.Reader, text string) bool {
	for lines := bufio.NewScanner(console); lines.Scan(); {
		if strings.Contains(lines.Text(), text) {
			return true
		}
	}
	return false
}
