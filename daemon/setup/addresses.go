package setup

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/hostops/netlink"
)

// localBridges are the prefixes of the bridges that libvirt, Docker and others make for their own guests.
var localBridges = []string{"virbr", "docker", "lxcbr", "lxdbr", "incusbr", "podman", "cni"}

// addresses are those of a server, without the ones that no other server can reach.
type addresses []netlink.Address

func readAddresses() (addresses, error) {
	all, err := netlink.Addresses()
	if err != nil {
		return nil, err
	}
	usable := addresses(all).where(func(a netlink.Address) bool {
		return a.Up && !slices.ContainsFunc(localBridges, func(prefix string) bool { return strings.HasPrefix(a.Link, prefix) })
	})
	if len(usable) == 0 {
		return nil, errors.New("this server has no IPv4 address on a link with a carrier; configure its network first")
	}
	return usable, nil
}

func (all addresses) where(keep func(netlink.Address) bool) addresses {
	return slices.DeleteFunc(slices.Clone(all), func(a netlink.Address) bool { return !keep(a) })
}

// preferring returns the addresses that are preferred, or all if none is.
func (all addresses) preferring(preferred func(netlink.Address) bool) addresses {
	if some := all.where(preferred); len(some) > 0 {
		return some
	}
	return all
}

func (all addresses) String() string {
	var texts []string
	for _, a := range all {
		texts = append(texts, describe(a))
	}
	return strings.Join(texts, ", ")
}

func describe(a netlink.Address) string { return fmt.Sprintf("%s on %s", a.Prefix.Addr(), a.Link) }

// hostsAddress returns the address on the network between hosts: the given one, or else one of the likely ones.
func (s Server) hostsAddress(all addresses, given string, likely func(netlink.Address) bool) (netlink.Address, error) {
	if given == "" {
		return s.choose("--address", "in the network between the hosts", all.preferring(likely))
	}
	found := all.where(func(a netlink.Address) bool { return a.Prefix.Addr().String() == given })
	if len(found) == 0 {
		return netlink.Address{}, api.FieldError{Field: "--address", Value: given, Want: "an IPv4 address of this server: " + all.String()}
	}
	return found[0], nil
}

// userAddress returns the name or address that users reach. It is empty if they come over the link between hosts,
// because that is the only link or the only one with a default route.
func (s Server) userAddress(all addresses, given string, hosts netlink.Address) (string, error) {
	if ip, _ := netip.ParseAddr(given); ip.IsLoopback() || given == "localhost" {
		return "", api.FieldError{Field: "--user-address", Value: given, Want: "a name or address that users reach from their own computers"}
	}
	others := all.where(func(a netlink.Address) bool { return a.Link != hosts.Link && (a.Default || !hosts.Default) })
	if given != "" || len(others) == 0 {
		return given, nil
	}
	chosen, err := s.choose("--user-address", "the one that users reach", others.preferring(func(a netlink.Address) bool { return a.Default }))
	return chosen.Prefix.Addr().String(), err
}

// checkNetworksApart returns an error if users would come over the link or the network that the hosts use among themselves.
func checkNetworksApart(all addresses, hosts netlink.Address, userAddress string) error {
	users, _ := netip.ParseAddr(userAddress) // it may be a name
	others := all.where(func(a netlink.Address) bool { return a.Link != hosts.Link })
	onHostsLink := slices.ContainsFunc(all, func(a netlink.Address) bool { return a.Link == hosts.Link && a.Prefix.Addr() == users })
	if len(others) > 0 && userAddress != "" && !onHostsLink && !hosts.Prefix.Contains(users) {
		return nil
	}
	remedy := "Give each server an address in a second network, on a NIC or a VLAN that only the hosts have, and run the command again."
	if len(others) > 0 {
		remedy = fmt.Sprintf("Name an address in a network that only the hosts have with --address, and one in another network with --user-address. This server has %s.", all)
	}
	return fmt.Errorf("users and hosts would share the network %s on %s, and nothing was changed\n"+
		"Disks and the networks of clusters travel between hosts unencrypted, so any machine there could read and change them.\n%s\n"+
		"If you trust every machine in this network, add --trust-network. Frontends behind NAT will not reach those machines", hosts.Prefix.Masked(), hosts.Link, remedy)
}

// choose returns the only candidate, or asks the operator for one. Without a terminal it names the flag.
func (s Server) choose(flag, which string, candidates addresses) (netlink.Address, error) {
	if len(candidates) == 1 {
		return candidates[0], nil
	}
	unclear := api.FieldError{Field: flag, Want: fmt.Sprintf("the address that is %s; this server has %s", which, candidates)}
	if s.Answers == nil {
		return netlink.Address{}, unclear
	}
	s.say("Which address is %s?", which)
	for i, a := range candidates {
		s.say("  %d  %s", i+1, describe(a))
	}
	for {
		fmt.Fprintf(s.Out, "Type 1 to %d: ", len(candidates))
		line, err := s.Answers.ReadString('\n')
		answer := strings.TrimSpace(line)
		for i, a := range candidates {
			if answer == strconv.Itoa(i+1) || answer == a.Prefix.Addr().String() {
				return a, nil
			}
		}
		if err != nil {
			return netlink.Address{}, unclear
		}
	}
}
