package libvirt

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"

	"vcn/hostops"
)

// libxl keeps no log of a console, so the driver reads each one. While vcnd is away, Xen keeps the last MiB.

// consoleBytesMax is the size at which a log gets the ending ".0", as virtlogd does it.
const consoleBytesMax = 4 << 20

// consoles are those that are being read, by the numbers of their machines.
type consoles struct {
	mu   sync.Mutex
	byID map[int32]*console
}

// console copies what one machine writes into its log, and to the port that is open.
type console struct {
	terminal *os.File
	mu       sync.Mutex
	port     net.Conn
	ended    bool
}

// console returns the console of a machine, and begins to read it if nobody does.
func (d *Driver) console(f *found) (*console, error) {
	d.consoles.mu.Lock()
	defer d.consoles.mu.Unlock()
	if !f.active || f.serial == "" || d.life.Err() != nil {
		return nil, fmt.Errorf("it does not run: %w", hostops.ErrNotFound)
	}
	if c := d.consoles.byID[f.dom.ID]; c != nil {
		return c, nil
	}
	terminal, err := openTerminal(f.serial)
	if err != nil {
		return nil, err
	}
	c := &console{terminal: terminal}
	d.consoles.byID[f.dom.ID] = c
	d.wg.Go(func() {
		defer context.AfterFunc(d.life, c.end)()
		c.read(f.log, func(err error) { d.log.Warn("cannot keep the console's log", "domain", f.dom.Name, "err", err) })
		d.consoles.mu.Lock()
		defer d.consoles.mu.Unlock()
		delete(d.consoles.byID, f.dom.ID)
	})
	return c, nil
}

// read returns when the machine has ended. It warns once if the log cannot be written.
func (c *console) read(log string, warn func(error)) {
	defer c.end()
	var once sync.Once
	for b := make([]byte, 16<<10); ; {
		n, err := c.terminal.Read(b)
		if err != nil {
			return
		}
		if err := appendLog(log, b[:n]); err != nil {
			once.Do(func() { warn(err) })
		}
		c.mu.Lock()
		port := c.port
		c.mu.Unlock()
		if port != nil {
			_, _ = port.Write(b[:n]) // it may have been closed
		}
	}
}

func appendLog(path string, b []byte) error {
	if path == "" {
		return nil
	}
	if info, err := os.Stat(path); err == nil && info.Size() >= consoleBytesMax {
		if err := os.Rename(path, path+".0"); err != nil {
			return err
		}
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	return errors.Join(err, f.Close())
}

func (c *console) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended = true; c.port != nil {
		c.port.Close()
	}
	c.terminal.Close()
}

// open returns the console's port, and closes the one before it.
func (c *console) open() (hostops.SerialPort, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended {
		return nil, fmt.Errorf("it does not run: %w", hostops.ErrNotFound)
	}
	if c.port != nil {
		c.port.Close()
	}
	near, far := net.Pipe()
	c.port = near
	go func() { _, _ = io.Copy(c.terminal, near) }() // until either is closed
	return far, nil
}
