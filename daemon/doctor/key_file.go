package doctor

import (
	"vcn/api"
	"vcn/fsm"
)

// KeyFile finds that the operator's key file does not name the hosts' present CA.
//
// Findings of the kind snapshot:
//   - "the key file of snapshots does not name the site's CA": A restore on a new machine cannot check that a snapshot
//     comes from this site.
//   - "the key file of snapshots names a CA that was replaced": A restore on a new machine would accept a snapshot from
//     anybody who has the key of the old CA.
func KeyFile(v *fsm.View, ca api.CA) []api.Finding {
	m, _ := v.Meta()
	if m.SnapshotKey == "" {
		return nil
	}
	f := api.Finding{Kind: api.FindingSnapshot}.
		WithRemedy("run %s with the file that you have, and replace its copies", api.Verbatim("vcnctl snapshot seal KEYFILE --add-ca"))
	switch m.SnapshotKeyCA {
	case ca.Fingerprint:
		return nil
	case "":
		f.Problem = "the key file of snapshots does not name the site's CA, so a restore on a new machine cannot tell a forged snapshot"
	default:
		f.Problem = "the key file of snapshots names a CA that was replaced, so a restore on a new machine believes whoever has that CA's key"
	}
	return []api.Finding{f}
}
