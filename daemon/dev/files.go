package dev

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"vcn/api"
	"vcn/daemon/identity"
)

const (
	// pidFile is written first and removed last, so it marks a directory as that of vcnd dev.
	pidFile = "pid"
	logFile = "vcnd.log"
)

// hostFiles lists what else vcnd dev makes in its directory. It removes nothing but these.
var hostFiles = []string{"data", "vcnd.yaml", "network.xml", "operator.token"}

// checkDirectory refuses a directory in which vcnd dev would take the files of others for its own.
func (h *host) checkDirectory() error {
	refuse := func(holds string) error {
		return api.FieldError{Field: "--dir", Value: h.o.Dir, Want: "a directory for vcnd dev alone; this one holds " + holds}
	}
	if _, err := identity.Load(h.o.Dir); err == nil {
		return refuse("the data of an installed host")
	}
	id, err := identity.Load(h.c.DataDir)
	if err == nil && id.Name != h.c.Name {
		return refuse("the data of host " + id.Name)
	}
	if _, err := os.Lstat(h.path(pidFile)); err == nil {
		return nil
	}
	for _, name := range hostFiles {
		if _, err := os.Lstat(h.path(name)); err == nil {
			return refuse(fmt.Sprintf("%q, which vcnd dev has not made", name))
		}
	}
	return nil
}

// removeFiles removes entries of the directory. A missing one is fine.
func (h *host) removeFiles(names ...string) error {
	for _, name := range names {
		if err := os.RemoveAll(h.path(name)); err != nil {
			return err
		}
	}
	return nil
}

// removeDirectory removes the directory of a host that is gone. It stays if it holds files of others, or
// is a mount point.
func (h *host) removeDirectory() error {
	if err := h.removeFiles(logFile, pidFile); err != nil {
		return err
	}
	err := os.Remove(h.o.Dir)
	if errors.Is(err, syscall.ENOTEMPTY) || errors.Is(err, syscall.EBUSY) {
		return nil
	}
	return err
}
