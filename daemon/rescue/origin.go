package rescue

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/cluster/pki"
	"vcn/daemon/control"
	"vcn/daemon/identity"
)

// ErrForged refuses a snapshot that lacks the key of a CA which is known as the site's.
var ErrForged = errors.New("nothing shows that a Raft peer of this site has written it")

const adviceAfterForgery = `Nothing has changed. Take another snapshot from /var/lib/vcn/snapshots of a host, or from the backup repository:
  restic snapshots --tag vcn-state
  restic dump ID /state.vcnsnapshot >state.vcnsnapshot
Try the newest first. If this one was forged, switch off the hosts that could write it before you restore`

// knownCAs has the fingerprints of the site's CAs, from sources other than the snapshot.
type knownCAs struct{ present, replaced []string }

// knownTo returns the CAs that a key file or this host knows. Either may be zero.
func knownTo(keys snapshot.KeyFile, id identity.Identity) knownCAs {
	known := knownCAs{present: slices.Clone(keys.CAs), replaced: slices.Clone(keys.ReplacedCAs)}
	if id.HostID == "" {
		return known
	}
	own := id.Credentials()
	for _, ca := range own.CAs() {
		known.present = append(known.present, pki.Fingerprint(ca))
	}
	for _, ca := range own.Trust.Formers() {
		known.replaced = append(known.replaced, pki.Fingerprint(ca))
	}
	return known
}

// checkOrigin refuses a state that holds the private key neither of a known CA nor of a successor of one. Only Raft
// peers have that key, and nobody can take it out of a sealed snapshot. It warns where it cannot tell.
func (r *Plan) checkOrigin(about api.Snapshot, known knownCAs) error {
	lineage, err := control.Lineage(r.state.View())
	if err != nil {
		return fmt.Errorf("%w: it lacks the private key of its CA (%w)", ErrForged, err)
	}
	if len(known.present)+len(known.replaced) == 0 {
		r.addWarning("anybody may have written this snapshot: this machine is new, and no key file names the site's CA.\n"+
			"Go on only if this is the fingerprint that \"vcnctl ca status\" has shown for the CA of hosts:\n%s", withColons(lineage[0]))
		return nil
	}
	for _, ca := range lineage {
		if slices.Contains(known.replaced, ca) {
			r.addWarning("the snapshot rests on the CA %.16s, which was replaced since. Whoever has stolen that CA's key may have written it.\n"+
				"Prefer a snapshot from after the rotation.", ca)
			return nil
		}
		if slices.Contains(known.present, ca) {
			r.origin = describeOrigin(about)
			return nil
		}
	}
	return fmt.Errorf("%w.\nIt has another CA, %.16s, than this host or the key file knows, and no successor of theirs.\n"+
		"It is forged, of another site, or from before a rotation that is not known here", ErrForged, lineage[0])
}

func describeOrigin(about api.Snapshot) string {
	if about.SealedTo == "" {
		return "It holds the key of the site's CA. It is not sealed, so whoever could read it could also have changed it."
	}
	return "Its writer had the key of the site's CA, as only Raft peers should. Check that its time is what you expect."
}

// withColons spells a fingerprint as vcnctl shows it.
func withColons(fingerprint string) string {
	sum, _ := hex.DecodeString(fingerprint) // pki has encoded it
	return strings.ReplaceAll(fmt.Sprintf("% X", sum), " ", ":")
}
