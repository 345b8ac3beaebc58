package libvirt

import (
	"context"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
)

var _ hostops.Serials = (*Driver)(nil)

// OpenSerial is hostops.Serials. The port is the pseudo-terminal that libvirt names in the
// running machine: libvirt's own console stream takes no input from this library.
func (d *Driver) OpenSerial(ctx context.Context, reservation, node string) (hostops.SerialPort, error) {
	fail := func(err error) (hostops.SerialPort, error) {
		return nil, fmt.Errorf("open serial port of node %s of %s: %w", node, reservation, err)
	}
	if err := hostops.CheckNode(reservation, node); err != nil {
		return fail(err)
	}
	var machine *found
	err := d.with(ctx, func(c *conn) error {
		have, err := c.find(reservation, node)
		if err == nil && (have == nil || !have.active || have.serial == "") {
			err = fmt.Errorf("it does not run: %w", hostops.ErrNotFound)
		}
		machine = have
		return err
	})
	if err != nil {
		return fail(err)
	}
	port, err := d.openPort(machine)
	if err != nil {
		return fail(err)
	}
	return port, nil
}

func (d *Driver) openPort(f *found) (hostops.SerialPort, error) {
	if !d.xen() {
		return openTerminal(f.serial)
	}
	c, err := d.console(f)
	if err != nil {
		return nil, err
	}
	return c.open()
}

// serialOf returns the pseudo-terminal of a running machine's first serial port.
func serialOf(x *libvirtxml.Domain) string {
	if x.Devices == nil || len(x.Devices.Serials) == 0 {
		return ""
	}
	if s := x.Devices.Serials[0].Source; s != nil && s.Pty != nil {
		return s.Pty.Path
	}
	return ""
}

// openTerminal opens a pseudo-terminal that passes on every byte as it is.
func openTerminal(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	conn, err := f.SyscallConn()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	var set error
	err = conn.Control(func(fd uintptr) { _, set = term.MakeRaw(int(fd)) })
	if err = errors.Join(err, set); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
