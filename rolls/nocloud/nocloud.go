package nocloud

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kdomanski/iso9660"

	"vcn/internal/shellquote"
	"vcn/rolls"
)

// ReadyPort names the virtio port that a node holds open once cloud-init has finished. It is not the
// guest agent's, because an image may bring an agent that opens its port early.
const ReadyPort = "org.vcn.ready.0"

// label is the volume label by which cloud-init finds the seed.
const label = "cidata"

//go:embed boot.sh
var bootScript string

// Seed describes one node to cloud-init.
type Seed struct {
	Cluster rolls.Cluster
	Node    string
	// Disk is the id of the node's disk. cloud-init applies the user data once for each.
	Disk     string
	UserData string
}

// Files returns the seed's files by their names.
func (s Seed) Files() (map[string][]byte, error) {
	i := slices.IndexFunc(s.Cluster.Nodes, func(n rolls.Node) bool { return n.Name == s.Node })
	if i < 0 || s.Cluster.Secrets.HostKey(s.Node) == "" {
		return nil, fmt.Errorf("make seed: %w: it has no node %q with a host key", rolls.ErrCluster, s.Node)
	}
	node := s.Cluster.Nodes[i]
	// JSON is YAML.
	meta, errMeta := json.Marshal(map[string]string{"instance-id": s.Disk, "local-hostname": node.Name})
	network, errNetwork := json.Marshal(networkOf(node))
	vendor, errVendor := s.vendorData(node)
	if err := errors.Join(errMeta, errNetwork, errVendor); err != nil {
		return nil, fmt.Errorf("make seed: %w", err)
	}
	user := s.UserData
	if user == "" {
		user = "#cloud-config\n{}\n"
	}
	return map[string][]byte{"meta-data": meta, "network-config": network, "vendor-data": vendor, "user-data": []byte(user)}, nil
}

// ISO returns the seed as an ISO 9660 image.
func (s Seed) ISO() (iso []byte, err error) {
	files, err := s.Files()
	if err != nil {
		return nil, err
	}
	w, err := iso9660.NewWriter()
	if err != nil {
		return nil, fmt.Errorf("pack seed: %w", err)
	}
	defer func() { err = errors.Join(err, w.Cleanup()) }()
	for name, content := range files {
		if err := w.AddFile(bytes.NewReader(content), name); err != nil {
			return nil, fmt.Errorf("pack %s of seed: %w", name, err)
		}
	}
	var buf bytes.Buffer
	if err := w.WriteTo(&buf, label); err != nil {
		return nil, fmt.Errorf("pack seed: %w", err)
	}
	return buf.Bytes(), nil
}

// network is version 1 of cloud-init's network configuration, which all distributions understand.
type network struct {
	Version int    `json:"version"`
	Config  []card `json:"config"`
}

type card struct {
	Type    string   `json:"type"`
	Name    string   `json:"name"`
	MAC     string   `json:"mac_address"`
	Subnets []subnet `json:"subnets"`
}

type subnet struct {
	Type    string   `json:"type"`
	Address string   `json:"address"`
	Gateway string   `json:"gateway,omitempty"`
	DNS     []string `json:"dns_nameservers,omitempty"`
}

func networkOf(n rolls.Node) network {
	out := network{Version: 1}
	for i, nic := range []*rolls.NIC{&n.Private, n.Public} {
		if nic == nil {
			continue
		}
		s := subnet{Type: "static", Address: nic.Address, Gateway: nic.Gateway}
		if nic.Gateway != "" {
			s.DNS = nic.DNS
		}
		out.Config = append(out.Config, card{Type: "physical", Name: fmt.Sprintf("eth%d", i), MAC: nic.MAC, Subnets: []subnet{s}})
	}
	return out
}

// settings is vcn's cloud-config. The owner's replaces it key by key, so no list of vcn's is in it.
type settings struct {
	HostKeys map[string]string `json:"ssh_keys"`
	// Users is empty, so that the image's default account takes no number of the cluster's.
	Users       []string `json:"users"`
	ManageHosts bool     `json:"manage_etc_hosts"`
	PreferFQDN  bool     `json:"prefer_fqdn_over_hostname"`
	// Updates has the network configured at each boot: a resumed cluster may have other addresses.
	Updates map[string]map[string][]string `json:"updates"`
}

// part is an entry of a cloud-config archive.
type part struct {
	Type     string `json:"type"`
	Filename string `json:"filename"`
	Content  string `json:"content"`
}

func (s Seed) vendorData(n rolls.Node) ([]byte, error) {
	secrets := s.Cluster.Secrets
	config, err := json.Marshal(settings{
		HostKeys: map[string]string{"ed25519_private": string(secrets.PrivateHostKey(n.Name)), "ed25519_public": secrets.HostKey(n.Name)},
		Users:    []string{},
		Updates:  map[string]map[string][]string{"network": {"when": {"boot-new-instance", "boot"}}},
	})
	if err != nil {
		return nil, err
	}
	// ASCII only: JSON and YAML do not agree on all other characters.
	parts, err := json.Marshal([]part{
		{"text/cloud-config", "vcn.yaml", "#cloud-config\n" + string(config)},
		{"text/cloud-boothook", "vcn.sh", strings.Map(ascii, s.script(n))},
	})
	return append([]byte("#cloud-config-archive\n"), parts...), err
}

// ascii replaces what only the comment of a key can have.
func ascii(r rune) rune {
	if r > '~' {
		return '?'
	}
	return r
}

// script returns boot.sh behind the values that it needs.
func (s Seed) script(n rolls.Node) string {
	c := s.Cluster
	var b, hosts, known strings.Builder
	for _, o := range c.Nodes {
		ip, _, _ := strings.Cut(o.Private.Address, "/")
		fmt.Fprintf(&hosts, "%s %s %[2]s.cluster.internal # vcn\n", ip, o.Name)
		fmt.Fprintf(&known, "%s,%s %s # vcn\n", o.Name, ip, c.Secrets.HostKey(o.Name))
	}
	publicMAC, ports := "", "tcp/22"
	if n.Public != nil {
		publicMAC = n.Public.MAC
	}
	for _, p := range c.Exposed {
		ports += " " + p.Protocol + "/" + p.Range
	}
	fmt.Fprintf(&b, "#!/bin/sh\nnode=%s ready_port=%s public_mac=%s ports=%s\nhosts=%s\nknown_hosts=%s\n",
		shellquote.Quote(n.Name), ReadyPort, shellquote.Quote(publicMAC), shellquote.Quote(ports), shellquote.Quote(hosts.String()), shellquote.Quote(known.String()))

	var accounts, volumes []string
	for _, u := range c.Users {
		role, keys := "user", append(slices.Clone(u.Keys), c.Secrets.PublicAccountKey(u.Name), "")
		if u.Admin {
			role = "admin"
		}
		accounts = append(accounts, fmt.Sprintf("account %s %d %s %s %s", shellquote.Quote(u.Name), u.UID, role, shellquote.Quote(strings.Join(keys, "\n")), shellquote.Quote(string(c.Secrets.AccountKey(u.Name)))))
	}
	for _, name := range c.Gone {
		accounts = append(accounts, "gone "+shellquote.Quote(name))
	}
	for _, m := range c.Mounts {
		if n.Public != nil {
			volumes = append(volumes, "volume "+shellquote.Quote(m.Volume)+" "+shellquote.Quote(m.Path))
		}
	}
	return b.String() + function("each_account", accounts) + function("volumes", volumes) + bootScript
}

// function returns a function of the shell that runs all commands, and fails if one of them does.
func function(name string, commands []string) string {
	var b strings.Builder
	b.WriteString(name + "() {\n\tstatus=0\n")
	for _, c := range commands {
		b.WriteString("\t" + c + " || status=1\n")
	}
	return b.String() + "\treturn $status\n}\n"
}
