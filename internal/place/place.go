package place

import (
	"fmt"
	"slices"
	"strings"
)

// Claim is where a host is in the network.
type Claim struct {
	Address string `json:"address,omitempty"` // ip:port of the internal listener
	// Incarnation rises when a host takes another address or another machine. It is 0 for programs that do
	// not count.
	Incarnation uint64 `json:"incarnation,omitempty"`
}

// Outdated reports whether the host has gone on elsewhere since it made this claim. A program that does not
// count may still run at the host's present address.
func (c Claim) Outdated(known Claim) bool {
	return c.Incarnation < known.Incarnation && (c.Incarnation > 0 || c.Address != known.Address)
}

// Place is where a data directory is used. A mark that the machine does not have is empty.
type Place struct {
	Claim
	Directory string   `json:"directory,omitempty"` // inode and time of birth of the data directory
	System    string   `json:"system,omitempty"`    // the machine id of the operating system
	Board     string   `json:"board,omitempty"`     // the UUID that the firmware gives the machine
	Cards     []string `json:"cards,omitempty"`     // hardware addresses of its network cards
}

// changes names the marks that both places have, and that differ.
func changes(was, here Place) (out []string) {
	for _, m := range []struct{ name, was, is string }{
		{"address", was.Address, here.Address}, {"directory", was.Directory, here.Directory},
		{"machine id", was.System, here.System}, {"mainboard", was.Board, here.Board},
	} {
		if m.was != "" && m.is != "" && m.was != m.is {
			out = append(out, m.name)
		}
	}
	kept := slices.ContainsFunc(was.Cards, func(c string) bool { return slices.Contains(here.Cards, c) })
	if len(was.Cards) > 0 && len(here.Cards) > 0 && !kept {
		out = append(out, "network cards")
	}
	return out
}

// Heard is what a host learns from the network before it starts.
type Heard struct {
	// Known is the host's claim as other hosts have it. It is zero if none answered.
	Known Claim
	// Running is another address at which a vcnd has just answered as this host.
	Running string
}

// Refusal says why a data directory must not be used here.
type Refusal struct {
	Why string
	// Replaced says that this machine was the host, and that another one is by now.
	Replaced bool
}

func (r *Refusal) Error() string { return r.Why }

// ReplacedBy returns the refusal of a machine whose host has gone on elsewhere.
func ReplacedBy(known Claim) *Refusal {
	return &Refusal{Why: "the host has gone on at " + known.Address, Replaced: true}
}

// Judge returns the place that a host keeps from now on, or a *Refusal. was is zero if the data directory
// is of a program that kept no place.
//
// One changed mark is a day in a host's life: a new address, a restored backup, a new card. A copy on another
// machine changes two or more.
func Judge(was, here Place, heard Heard) (Place, error) {
	changed := changes(was, here)
	switch {
	case was.Address != "" && was.Outdated(heard.Known):
		r := ReplacedBy(heard.Known)
		r.Replaced = len(changed) == 0
		return here, r
	case heard.Running != "":
		return here, &Refusal{Why: "the host is running at " + heard.Running}
	case len(changed) > 1:
		last := len(changed) - 1
		return here, &Refusal{Why: fmt.Sprintf("the %s and the %s are not those with which the host ran at %s",
			strings.Join(changed[:last], ", the "), changed[last], was.Address)}
	case was.Address == "":
		return first(here, heard.Known)
	}
	if here.Incarnation = was.Incarnation; here.Address != was.Address {
		here.Incarnation++
	}
	return here, nil
}

// first is Judge for a data directory without a place.
func first(here Place, known Claim) (Place, error) {
	if (Claim{Address: here.Address}).Outdated(known) {
		return here, &Refusal{Why: "the host has gone on at " + known.Address}
	}
	if here.Incarnation = max(known.Incarnation, 1); known.Address != "" && known.Address != here.Address {
		here.Incarnation++ // above what the directory at the known address would give itself
	}
	return here, nil
}

// Adopt returns the place of a machine that an operator has declared to be the host. It outdates all earlier
// ones.
func Adopt(was, here Place, heard Heard) (Place, error) {
	if heard.Running != "" {
		return here, &Refusal{Why: "the host is running at " + heard.Running}
	}
	here.Incarnation = max(was.Incarnation, heard.Known.Incarnation, 1) + 1
	return here, nil
}
