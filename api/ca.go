package api

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// PathCA has the certificate authority of the hosts: GET CA. POST /rotate and POST /retire answer CA, too.
const PathCA = "/v1/ca"

// The phases in which the CA and the key of the gossip are replaced. Each ends when all living hosts have
// acknowledged it.
const (
	PhasePin      = "pin"      // hosts accept each other only with the keys that the state knows
	PhaseOffer    = "offer"    // hosts accept the new CA and gossip key, too
	PhaseUse      = "use"      // hosts use the new ones
	PhaseWithdraw = "withdraw" // hosts refuse the old ones
	// PhaseRetire stands alone: hosts turn to the new CA towards clients, too.
	PhaseRetire = "retire"
)

// RotationPhases are the phases of a rotation in their order.
var RotationPhases = []string{PhasePin, PhaseOffer, PhaseUse, PhaseWithdraw}

// CA is the certificate authority of the hosts, and how far its replacement is.
type CA struct {
	Certificate       string     `json:"certificate" doc:"PEM of the CA by which hosts know each other"`
	Fingerprint       string     `json:"fingerprint" doc:"SHA-256 of that certificate"`
	ClientFingerprint string     `json:"clientFingerprint" doc:"SHA-256 of the CA that clients are shown and new tokens name; after a rotation it is the old one, until that is retired"`
	Phase             string     `json:"phase,omitempty" doc:"pin, offer, use or withdraw during a rotation; retire while hosts stop showing the old CA"`
	Since             *time.Time `json:"since,omitempty" doc:"when the phase began, or the last one ended"`
	Waiting           []string   `json:"waiting,omitempty" doc:"living hosts that have not acknowledged the phase"`
	Off               []string   `json:"off,omitempty" doc:"hosts that are off and have not acknowledged it; they catch up when they are back"`

	ReplacedFingerprints []string `json:"replacedFingerprints,omitempty" doc:"SHA-256 of the CAs that hosts had before, newest first; at most 16"`
}

// Progress says in a sentence what is under way or left to do. It is empty if there is nothing.
func (c CA) Progress() string {
	text := "hosts turn to the new CA towards clients"
	switch i := slices.Index(RotationPhases, c.Phase); {
	case i >= 0:
		text = fmt.Sprintf("the CA and the key of the gossip are being replaced: phase %d of %d, %s", i+1, len(RotationPhases), c.Phase)
	case c.Phase == "" && c.Fingerprint != c.ClientFingerprint:
		return "the CA was replaced, and clients are still shown the old one; vcnctl ca retire ends that"
	case c.Phase == "":
		return ""
	}
	const named = 5
	if n := len(c.Waiting); n > named {
		return fmt.Sprintf("%s; waiting for %s and %d more", text, strings.Join(c.Waiting[:named], ", "), n-named)
	} else if n > 0 {
		return text + "; waiting for " + strings.Join(c.Waiting, ", ")
	}
	return text
}
