package api

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"vcn/internal/lazyregexp"
)

// States of an installation.
const (
	InstallOrdered    = "ordered"    // the machine has not booted from the network yet
	InstallAsking     = "asking"     // it waits to be told which disk, or that the disk may be erased
	InstallWriting    = "writing"    // it writes its disk
	InstallRestarting = "restarting" // it boots from its disk, and joins
	InstallJoined     = "joined"     // it is a host
	InstallFailed     = "failed"
)

// InstallRequest orders that a machine in the installation network makes itself a host.
type InstallRequest struct {
	MAC      string     `json:"mac" doc:"hardware address of the card that the machine boots from"`
	Name     string     `json:"name,omitempty" doc:"name of the new host; default: host- and the end of mac"`
	Classes  []Class    `json:"classes,omitempty" doc:"what the host offers; default compute"`
	Disk     string     `json:"disk,omitempty" doc:"disk to install on, such as /dev/nvme0n1, or its serial number; default: the only one"`
	Erase    *EraseDisk `json:"erase,omitempty" doc:"the disk that may be erased, if something is on it"`
	Address  string     `json:"address,omitempty" doc:"address of the host with the length of its prefix, such as 10.0.0.4/24; default: what the site's DHCP server gives, which must stay the same"`
	Gateway  string     `json:"gateway,omitempty" doc:"with address: the way to other networks"`
	Public   string     `json:"public,omitempty" doc:"hardware address of the card in the public network; needed with class gateway"`
	Underlay string     `json:"underlay,omitempty" doc:"hardware address of the card for the private networks of clusters; default: mac. Needed if the host that installs has a card of its own for them"`
	Keys     []string   `json:"keys,omitempty" doc:"ssh public keys that log in as root"`
	Kernel   string     `json:"kernel,omitempty" doc:"more options for the kernel, such as console=ttyS0"`
	From     string     `json:"from,omitempty" doc:"host that installs it; default: the one that has an installation network"`
}

// EraseDisk confirms which disk may be erased, by what people see of it.
type EraseDisk struct {
	Model string   `json:"model"`
	Size  Quantity `json:"size" doc:"in whole GiB, rounded down"`
}

// InstallDisk is a disk of a machine that is being installed.
type InstallDisk struct {
	Path    string   `json:"path"`
	Model   string   `json:"model"`
	Serial  string   `json:"serial,omitempty"`
	Size    Quantity `json:"size" doc:"in whole GiB, rounded down"`
	Content string   `json:"content,omitempty" doc:"what is on it; empty for nothing"`
}

// Install is an installation that was ordered.
type Install struct {
	InstallRequest
	State   string        `json:"state" enum:"ordered,asking,writing,restarting,joined,failed"`
	Message string        `json:"message,omitempty" doc:"what happens, or what is missing"`
	Percent int           `json:"percent,omitempty" doc:"of the image that is written"`
	Disks   []InstallDisk `json:"disks,omitempty" doc:"those of the machine, once it has booted"`
	Ordered time.Time     `json:"ordered"`
	Expires time.Time     `json:"expires" doc:"when the machine cannot join any more"`
	Changed time.Time     `json:"changed" doc:"when the state was last another one"`
}

// kernelWord is what a boot loader passes on as it is.
var (
	kernelWord      = lazyregexp.New(`^[a-zA-Z0-9_.,:=/@%+-]+$`)
	installHostName = lazyregexp.New(`^[a-z][a-z0-9-]{0,39}$`)
)

const (
	kernelOptionsMax = 400
	diskNameMax      = 200
	wantMAC          = "a hardware address, such as 52:54:00:12:34:56"
)

// ParseMAC reads a hardware address in any common spelling, and returns it with colons in lower case.
func ParseMAC(s string) (string, error) {
	b, err := hex.DecodeString(strings.NewReplacer(":", "", "-", "", ".", "", " ", "").Replace(s))
	if err != nil || len(b) != 6 || b[0]&1 != 0 || bytes.Equal(b, make([]byte, 6)) {
		return "", FieldError{Field: "mac", Value: s, Want: wantMAC}
	}
	return fmt.Sprintf("%02x:%02x:%02x:%02x:%02x:%02x", b[0], b[1], b[2], b[3], b[4], b[5]), nil
}

// Defaults spells addresses in one way, and names the host if nobody has.
func (r InstallRequest) Defaults() InstallRequest {
	for _, mac := range []*string{&r.MAC, &r.Public, &r.Underlay} {
		if known, err := ParseMAC(*mac); err == nil {
			*mac = known
		}
	}
	if r.Name == "" && len(r.MAC) == 17 {
		r.Name = "host-" + strings.ReplaceAll(r.MAC[9:], ":", "")
	}
	if len(r.Classes) == 0 {
		r.Classes = []Class{ClassCompute}
	}
	return r
}

// Validate checks the request after Defaults.
func (r InstallRequest) Validate() []FieldError {
	var c checker
	if _, err := ParseMAC(r.MAC); err != nil {
		c.bad("mac", r.MAC, wantMAC)
	}
	if !installHostName.MatchString(r.Name) && r.Name != "" {
		c.bad("name", r.Name, "1-40 of a-z, 0-9 and '-', starting with a letter")
	}
	for i, class := range r.Classes {
		if !slices.Contains([]Class{ClassGateway, ClassCompute, ClassStorage}, class) || slices.Contains(r.Classes[:i], class) {
			c.bad(fmt.Sprintf("classes[%d]", i), string(class), "gateway, compute or storage, each once")
		}
	}
	if len(r.Disk) > diskNameMax || strings.ContainsAny(r.Disk, "\n\x00") {
		c.bad("disk", r.Disk, "a disk, such as /dev/nvme0n1, or its serial number")
	}
	if r.Erase != nil && (r.Erase.Size < GiB || r.Erase.Size%GiB != 0) {
		c.bad("erase", r.Erase.Model+","+r.Erase.Size.String(), "the model and the size of the disk, such as 'Samsung SSD 980,931GiB'")
	}
	r.validateNetwork(&c)
	if len(r.Keys) > 0 {
		c.keys("keys", r.Keys)
	}
	if bad := slices.IndexFunc(strings.Fields(r.Kernel), func(w string) bool { return !kernelWord.MatchString(w) }); bad >= 0 || len(r.Kernel) > kernelOptionsMax {
		c.bad("kernel", r.Kernel, fmt.Sprintf("at most %d characters of options without quotes, such as console=ttyS0,115200", kernelOptionsMax))
	}
	return c.errs
}

func (r InstallRequest) validateNetwork(c *checker) {
	own, err := netip.ParsePrefix(r.Address)
	if r.Address != "" && (err != nil || !own.Addr().Is4() || !own.Addr().IsGlobalUnicast() || own.Masked().Addr() == own.Addr() && own.Bits() < 31) {
		c.bad("address", r.Address, "an IPv4 address and the length of its prefix, such as 10.0.0.4/24")
	}
	gateway, gerr := netip.ParseAddr(r.Gateway)
	switch {
	case r.Gateway != "" && r.Address == "":
		c.bad("gateway", r.Gateway, "address beside it")
	case r.Gateway != "" && (gerr != nil || err == nil && !own.Contains(gateway)):
		c.bad("gateway", r.Gateway, "an address within the network of address")
	}
	if _, err := ParseMAC(r.Public); r.Public != "" && (err != nil || r.Public == r.MAC) {
		c.bad("public", r.Public, "the hardware address of another card, which is in the public network")
	}
	if _, err := ParseMAC(r.Underlay); r.Underlay != "" && (err != nil || r.Underlay == r.Public) {
		c.bad("underlay", r.Underlay, "the hardware address of the card for private networks, which is not the public one")
	}
	if r.Public == "" && slices.Contains(r.Classes, ClassGateway) {
		c.bad("public", "", "the hardware address of the card in the public network, because the host has class gateway")
	}
}

// EraseRequest answers a machine that waits: install on this disk, whatever is on it.
type EraseRequest struct {
	Disk string `json:"disk" doc:"its path"`
	EraseDisk
}

// Validate checks the request.
func (r EraseRequest) Validate() []FieldError {
	var c checker
	if r.Disk == "" || len(r.Disk) > diskNameMax {
		c.bad("disk", r.Disk, "a disk, such as /dev/nvme0n1")
	}
	return c.errs
}
