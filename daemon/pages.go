package daemon

import (
	"io/fs"
	"os"
	"path/filepath"

	"vcn/daemon/control"
	"vcn/daemon/webui"
)

// site returns how the pages present the provider. A logo that cannot be read keeps no host from starting.
func (d *Daemon) site() webui.Site {
	c := d.cfg.Pages.Site
	logo, err := c.ReadLogo()
	if err != nil {
		d.log.Warn("the pages show vcn's logo", "err", err)
	}
	return webui.Site{Name: c.Name, Contact: c.Contact, Help: c.Help, Logo: logo, LogoType: c.LogoType(), Manual: sharedFiles("manual")}
}

// readCatalogue reads the site's blueprints. A wrong one keeps no host from starting: it becomes a warning of the host.
func (d *Daemon) readCatalogue() {
	if d.blueprints, d.blueprintsErr = d.cfg.Catalogue.Entries(); d.blueprintsErr != nil {
		d.log.Warn("the catalogue is incomplete", "err", d.blueprintsErr)
	}
}

// buildAhead translates catalogue.buildImages for the leader.
func (d *Daemon) buildAhead() *control.BuildAhead {
	chosen := d.cfg.Catalogue.BuildImages
	if chosen != nil && !*chosen {
		return nil
	}
	return &control.BuildAhead{Entries: d.blueprints, AtOnce: chosen != nil}
}

// sharedFiles returns a directory that comes with vcnd: in a build it is beside vcnd, and
// in an installation under the same prefix.
func sharedFiles(name string) fs.FS {
	self, err := os.Executable()
	if err != nil {
		return nil
	}
	dir := filepath.Join(filepath.Dir(self), name)
	if _, err := os.Stat(dir); err != nil {
		dir = filepath.Join(filepath.Dir(self), "..", "share", "vcn", name)
	}
	return os.DirFS(dir)
}
