package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/daemon/bootstrap"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/hostops/netlink"
)

// JoinOptions are the flags of "vcnd join".
type JoinOptions struct {
	Options
	Hosts []string
	Token string
}

// Join makes the server a host of the site that the token names, starts it, and waits until the site knows it.
func (s Server) Join(ctx context.Context, o JoinOptions) error {
	forgetProxy()
	draft, err := s.draft(o.Options)
	if err != nil {
		return err
	}
	site, err := bootstrap.Connect(ctx, o.Hosts, o.Token)
	if err != nil {
		return err
	}
	defer site.Close()
	asked := time.Now()
	info, err := site.JoinInfo(ctx)
	if err != nil {
		return fmt.Errorf("ask the site for its settings: %w", err)
	}
	id, err := s.identity()
	switch {
	case errors.Is(err, identity.ErrNone):
		err = s.prepareToJoin(ctx, draft, o, info, asked.Sub(info.Time))
	case err == nil && id.ClusterID != info.ClusterID:
		err = fmt.Errorf("join %s: %w, which is another one\n"+
			"Only the first server runs vcnd init. To give up this server's own site, run apt-get purge vcn and install the package again", info.Name, identity.ErrExists)
	case err == nil:
		s.sayUnchanged("This server is a host of " + info.Name + " already.")
	}
	if err != nil {
		return err
	}
	c, err := identity.LoadConfig(s.ConfigFile)
	if err != nil {
		return err
	}
	// A host that has joined gets a new certificate here only if its own has ended.
	if _, err := bootstrap.Join(ctx, c, o.Hosts, o.Token); err != nil && !errors.Is(err, identity.ErrExists) {
		return err
	}
	if err := s.startServices(ctx); err != nil {
		return err
	}
	return s.awaitRegistration(ctx, site, c.Name)
}

// prepareToJoin checks the server, and then writes its configuration.
func (s Server) prepareToJoin(ctx context.Context, draft config.Config, o JoinOptions, info api.JoinInfo, ahead time.Duration) error {
	all, err := readAddresses()
	if err != nil {
		return err
	}
	p, err := s.planFurtherHost(&draft, all, info, o.Options)
	if err != nil {
		return err
	}
	if slices.Contains(info.Hosts, p.config.Name) {
		return fmt.Errorf("the site has a host named %s, and nothing was changed\nGive this server another name with: hostnamectl hostname NAME", p.config.Name)
	}
	if err := cmp.Or(identity.CheckNone(p.config.DataDir), checkUnits(ctx)); err != nil {
		return err
	}
	p.ahead = ahead
	if err := s.runChecks(ctx, p, o.SkipChecks); err != nil {
		return err
	}
	return s.writeSettings(draft)
}

// planFurtherHost fills in the settings that a draft lacks. Those of the networks must be the site's.
func (s Server) planFurtherHost(draft *config.Config, all addresses, info api.JoinInfo, o Options) (p plan, err error) {
	p.all = all
	other, _ := netip.ParseAddr(info.Address) // no network contains an invalid one
	beside := func(a netlink.Address) bool { return a.Prefix.Contains(other) }
	if draft.Address == "" && len(all.where(beside)) == 0 {
		return p, api.FieldError{Field: "--address", Want: fmt.Sprintf("this server's address in the network between the hosts. Another host has %s there, "+
			"and none of these is in that network: %s. If that network is routed, name the address", info.Address, all)}
	}
	if p.hosts, err = s.hostsAddress(all, draft.Address, beside); err != nil {
		return p, err
	}
	if draft.UserAddress, err = s.userAddress(p.all, draft.UserAddress, p.hosts); err != nil {
		return p, err
	}
	// The operator has judged the site's own network when she made the site.
	if err := checkNetworksApart(all, p.hosts, draft.UserAddress); err != nil && !beside(p.hosts) && !o.TrustNetwork {
		return p, err
	}
	draft.Address = p.hosts.Prefix.Addr().String()
	draft.Network.Driver, draft.Network.MTU = info.Driver, info.MTU
	if info.Voters != config.VotersDefault {
		draft.Raft.Voters = info.Voters
	}
	s.sayAddresses(*draft, p.hosts)
	switch {
	case len(draft.Classes) > 0:
	case info.NeedsPublicBridge && draft.Network.PublicBridge == "":
		draft.Classes = []api.Class{api.ClassCompute, api.ClassStorage}
		s.say("It will carry no frontends, because the site has public addresses and --public-bridge is not given.")
	default:
		draft.Classes = allClasses
	}
	p.nat = info.NAT
	p.config, err = completed(*draft)
	return p, err
}

// awaitRegistration waits until the site lists a host. If the site then has enough hosts, it also waits until they vote.
func (s Server) awaitRegistration(ctx context.Context, site *client.Client, name string) error {
	var info api.JoinInfo
	err := await(ctx, func(ctx context.Context) (err error) {
		switch info, err = site.JoinInfo(ctx); {
		case err != nil:
			return err
		case !slices.Contains(info.Hosts, name):
			return errors.New("this host has not registered. Hosts must reach each other at the TCP ports 7443 to 7445, and at UDP port 7445")
		case info.Forming && len(info.Hosts) >= info.Expect:
			return errors.New("this host has registered, but too few hosts vote; vcnctl doctor says why")
		}
		return nil
	})
	switch {
	case err != nil:
		return err
	case info.Forming:
		s.say("%s is a host of %s. The site needs %s before it takes reservations.", name, info.Name, wording.Count(info.Expect-len(info.Hosts), "more host"))
	default:
		s.say("%s is a host of %s. The site takes reservations.", name, info.Name)
	}
	return nil
}
