package identity

import (
	"cmp"
	"fmt"

	"vcn/daemon/config"
)

// LoadConfig is config.Load for this host. If the file has no name, a host that has joined keeps its own, whatever
// the machine is called now.
func LoadConfig(path string) (config.Config, error) {
	c, err := config.Read(path)
	if err != nil {
		return c, err
	}
	// Commands that need the identity report why it cannot be read.
	if id, err := Load(cmp.Or(c.DataDir, config.DataDirDefault)); err == nil {
		c.Name = cmp.Or(c.Name, id.Name)
	}
	if err := c.Complete(); err != nil {
		return c, fmt.Errorf("check configuration %s: %w", path, err)
	}
	return c, nil
}
