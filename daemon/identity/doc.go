// Package identity keeps identity.json in the data directory: the ids of the host and of its cluster
// of hosts, its certificate and keys, and the place where the directory was last used. It also makes
// the configuration with which the host talks to others under that identity.
package identity
