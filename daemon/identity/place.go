package identity

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"vcn/daemon/config"
	"vcn/internal/place"
)

// ReadPlace reads the marks of this machine and of the data directory.
func ReadPlace(c config.Config) place.Place {
	text := func(path ...string) string {
		b, _ := os.ReadFile(filepath.Join(path...)) // a machine need not have each mark
		return strings.ToLower(strings.TrimSpace(string(b)))
	}
	p := place.Place{Claim: place.Claim{Address: c.Internal.Listen}, System: text("/etc/machine-id"), Board: text("/sys/class/dmi/id/product_uuid")}
	var st unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, c.DataDir, 0, unix.STATX_INO|unix.STATX_BTIME, &st) == nil {
		p.Directory = fmt.Sprintf("%d %d.%09d", st.Ino, st.Btime.Sec, st.Btime.Nsec)
	}
	cards, _ := filepath.Glob(filepath.Join("/sys/class/net", "*", "device")) // bridges and bonds have none
	for _, device := range cards {
		link := filepath.Dir(device)
		mac := text(link, "bonding_slave", "perm_hwaddr")
		if mac == "" && text(link, "addr_assign_type") == "0" { // the card's own, and not one made at random
			mac = text(link, "address")
		}
		if mac != "" {
			p.Cards = append(p.Cards, mac)
		}
	}
	slices.Sort(p.Cards)
	return p
}
