package daemon

import (
	"vcn/daemon/webui"
)

// site returns how the pages present the provider. A logo that cannot be read keeps no host from starting.
func (d *Daemon) site() webui.Site {
	c := d.cfg.Pages.Site
	logo, err := c.ReadLogo()
	if err != nil {
		d.log.Warn("the pages show vcn's logo", "err", err)
	}
	return webui.Site{Name: c.Name, Contact: c.Contact, Help: c.Help, Logo: logo, LogoType: c.LogoType()}
}
