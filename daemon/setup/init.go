package setup

import (
	"cmp"
	"context"
	"errors"

	"vcn/api"
	"vcn/daemon/bootstrap"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/hostops/netlink"
)

// InitOptions are the flags of "vcnd init".
type InitOptions struct {
	Options
	Site bootstrap.InitOptions
	// TaggedVLANs says that the operator has named VLANs, which her switches carry.
	TaggedVLANs bool
	Project     string
}

// Init makes the server the first host of a new site, starts it, and says how to go on.
func (s Server) Init(ctx context.Context, o InitOptions) error {
	forgetProxy()
	draft, err := s.draft(o.Options)
	if err != nil {
		return err
	}
	token := ""
	switch _, err = s.identity(); {
	case errors.Is(err, identity.ErrNone):
		token, err = s.found(ctx, draft, o)
	case err == nil:
		s.sayUnchanged("This server is a host already.")
	}
	if err != nil {
		return err
	}
	c, err := identity.LoadConfig(s.ConfigFile)
	if err != nil {
		return err
	}
	if err := s.startServices(ctx); err != nil {
		return err
	}
	return s.welcomeOperator(ctx, c, token, o)
}

// found checks the server, and then writes its configuration and the site's credentials. It returns the operator's token.
func (s Server) found(ctx context.Context, draft config.Config, o InitOptions) (token string, err error) {
	if err := o.check(draft); err != nil {
		return "", err
	}
	all, err := readAddresses()
	if err != nil {
		return "", err
	}
	p, err := s.planFirstHost(&draft, all, o)
	if err != nil {
		return "", err
	}
	if err := cmp.Or(o.Site.Check(p.config), checkUnits(ctx), checkContextName(ctx, o.Site.ClusterName)); err != nil {
		return "", err
	}
	if err := s.runChecks(ctx, p, o.SkipChecks); err != nil {
		return "", err
	}
	if err := s.writeSettings(draft); err != nil {
		return "", err
	}
	made, err := bootstrap.Init(p.config, o.Site)
	return made.Token, err
}

func (o InitOptions) check(draft config.Config) error {
	if !config.ValidName(o.Project) {
		return api.FieldError{Field: "--project", Value: o.Project, Want: "1-40 of a-z, 0-9 and '-', starting with a letter, such as physics"}
	}
	if o.Site.PublicPool != "" && draft.Network.PublicBridge == "" {
		return api.FieldError{Field: "--public-bridge", Want: "the bridge into the network of --public-pool, as docs/howto/networks.md#give-frontends-public-addresses makes it"}
	}
	return nil
}

// planFirstHost fills in the settings that a draft lacks.
func (s Server) planFirstHost(draft *config.Config, all addresses, o InitOptions) (p plan, err error) {
	p.all = all
	likely := func(a netlink.Address) bool { return !a.Default && !a.Prefix.IsSingleIP() } // a VPN has a single address
	if p.hosts, err = s.hostsAddress(p.all, draft.Address, likely); err != nil {
		return p, err
	}
	if draft.UserAddress, err = s.userAddress(p.all, draft.UserAddress, p.hosts); err != nil {
		return p, err
	}
	if err := checkNetworksApart(p.all, p.hosts, draft.UserAddress); err != nil && !o.TrustNetwork {
		return p, err
	}
	draft.Address = p.hosts.Prefix.Addr().String()
	if len(draft.Classes) == 0 {
		draft.Classes = allClasses
	}
	network := &draft.Network
	if o.TaggedVLANs {
		network.Driver = cmp.Or(network.Driver, netlink.VLAN)
	}
	if network.Driver = cmp.Or(network.Driver, netlink.VXLAN); network.Driver == netlink.VXLAN {
		network.MTU = cmp.Or(network.MTU, nodesMTU(p.hosts))
	}
	if o.Site.PublicPool == "" {
		p.nat = o.Site.NATNetwork
	}
	s.sayAddresses(*draft, p.hosts)
	p.config, err = completed(*draft)
	return p, err
}

func (s Server) sayAddresses(c config.Config, hosts netlink.Address) {
	s.say("Other hosts reach this one at %s.", describe(hosts))
	if c.UserAddress != "" {
		s.say("Users reach it at %s.", c.UserAddress)
	}
}
