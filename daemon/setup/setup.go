package setup

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/daemon/identity"
)

// Options are the flags that init and join share. Each may be empty.
type Options struct {
	Address      string // this host's address on the network between hosts
	UserAddress  string
	DataDir      string
	PublicBridge string
	SkipChecks   []string
	TrustNetwork bool // accepts that users and hosts share a network
}

// Server is the machine that becomes a host, and its operator's terminal.
type Server struct {
	ConfigFile string
	Out        io.Writer
	// Answers has what the operator types. It is nil without a terminal.
	Answers *bufio.Reader
}

func (s Server) say(format string, args ...any) { fmt.Fprintf(s.Out, format+"\n", args...) }

// draft returns the settings that vcnd.yaml has already, with those of the flags in their place.
func (s Server) draft(o Options) (config.Config, error) {
	c, err := readSettings(s.ConfigFile)
	c.Address, c.UserAddress = cmp.Or(o.Address, c.Address), cmp.Or(o.UserAddress, c.UserAddress)
	c.DataDir, c.Network.PublicBridge = cmp.Or(o.DataDir, c.DataDir), cmp.Or(o.PublicBridge, c.Network.PublicBridge)
	return c, err
}

// identity returns who this server is, by the data directory that vcnd.yaml names now. The error is identity.ErrNone
// if it is no host yet.
func (s Server) identity() (identity.Identity, error) {
	c, err := readSettings(s.ConfigFile)
	if err != nil {
		return identity.Identity{}, err
	}
	return identity.Load(cmp.Or(c.DataDir, config.DataDirDefault))
}

// completed returns a copy of a draft with all defaults. A wrong value is an error.
func completed(draft config.Config) (config.Config, error) {
	if err := draft.Complete(); err != nil {
		return draft, fmt.Errorf("check the settings: %w", err)
	}
	return draft, nil
}

var allClasses = []api.Class{api.ClassGateway, api.ClassCompute, api.ClassStorage}

// forgetProxy removes the proxy of root's shell from the environment. vcnd's unit will not have it, so the check of the
// mirror must not use it. Nor does it lead to other hosts.
func forgetProxy() {
	for _, name := range []string{"http_proxy", "https_proxy", "all_proxy"} {
		os.Unsetenv(name)
		os.Unsetenv(strings.ToUpper(name))
	}
}

// sayUnchanged says that a second run changes no settings, and how to change them.
func (s Server) sayUnchanged(because string) {
	s.say("%s This run changes no setting. To change one, edit %s and restart vcnd.", because, s.ConfigFile)
}
