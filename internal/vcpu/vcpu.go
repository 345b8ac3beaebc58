package vcpu

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// flagsNamedMax is how many missing flags a reason names.
const flagsNamedMax = 5

// Offer is what a host gives to a guest that starts now. The zero value means unknown.
type Offer struct {
	Processor string // model of the physical CPU
	Flags     string // libvirt's names, sorted, with spaces between them
	QEMU      string // such as 7.2.22
}

// Guest is what a running guest was given.
type Guest struct {
	// Model names the flags of the offer with which the guest has booted. It keeps them wherever it migrates. Model
	// is empty for a guest that sees all flags of whichever host it is on.
	Model string `json:",omitempty"`
	// QEMU is the version of its process. It is empty if vcn 0.4 or earlier has started that process.
	QEMU string `json:",omitempty"`
	// QEMUReplaced says that QEMU is empty, and that another QEMU was installed after the process had started.
	QEMUReplaced bool `json:",omitzero"`
}

// Known reports whether the host has said what it offers.
func (o Offer) Known() bool { return o != Offer{} }

// Model returns Guest.Model for a guest that boots with this offer.
func (o Offer) Model() string {
	if o.Flags == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(o.Flags))
	return hex.EncodeToString(sum[:8])
}

// Mismatch says why a guest with a Model cannot migrate between two hosts. The text follows the name of the second
// host. It is empty if the guest can.
func (g Guest) Mismatch(from, to Offer) string {
	switch {
	case to.Processor != from.Processor:
		return fmt.Sprintf("has the CPU %s, and the node runs on %s", to.Processor, from.Processor)
	case slices.Compare(series(to.QEMU), series(g.QEMU)) < 0:
		return fmt.Sprintf("has QEMU %s, and the node runs in the newer %s", to.QEMU, g.QEMU)
	case to.Flags == from.Flags || to.Model() == g.Model:
		return ""
	}
	// The guest has no flag that its present host lacks.
	offered := strings.Fields(to.Flags)
	missing := slices.DeleteFunc(strings.Fields(from.Flags), func(flag string) bool {
		_, found := slices.BinarySearch(offered, flag)
		return found
	})
	if len(missing) == 0 {
		return ""
	}
	if more := len(missing) - flagsNamedMax; more > 0 {
		missing = append(missing[:flagsNamedMax], fmt.Sprintf("and %d more", more))
	}
	return "lacks CPU flags: " + strings.Join(missing, ", ")
}

// series returns the major and minor number of a version. QEMU's releases of one series read each other's memory.
func series(version string) []int {
	numbers := make([]int, 2)
	for i := range numbers {
		var part string
		part, version, _ = strings.Cut(version, ".")
		numbers[i], _ = strconv.Atoi(part)
	}
	return numbers
}
