package model

import (
	"slices"
	"strings"

	"vcn/api"
)

// HostKeys begins the names of the nodes' ssh host keys among the secrets.
const HostKeys = "base/hostkey/"

// FrontendHostKey names the frontend's private host key among the secrets. The public key has ".pub" appended.
const FrontendHostKey = HostKeys + api.FrontendName

// basesWithAllKeys are the versions of base whose hosts have recorded digests of all secrets. With fewer secrets their
// nodes would be configured anew after an upgrade.
var basesWithAllKeys = []string{"base@1.1", "base@1.2", "base@1.3"}

// SecretsFor returns the secrets of a cluster without the private host keys of nodes that are not named.
func (c ClusterWork) SecretsFor(nodes ...string) map[string][]byte {
	if !slices.ContainsFunc(c.Rolls, func(id string) bool { return strings.HasPrefix(id, "base@") && !slices.Contains(basesWithAllKeys, id) }) {
		return c.Secrets
	}
	out := make(map[string][]byte, len(c.Nodes)+len(nodes))
	for name, secret := range c.Secrets {
		if node, ok := strings.CutPrefix(name, HostKeys); !ok || strings.HasSuffix(node, ".pub") || slices.Contains(nodes, node) {
			out[name] = secret
		}
	}
	return out
}
