// Package nocloud makes the seed of a node whose image was imported: a CD labelled cidata, which is
// cloud-init's NoCloud data source. No metadata service is involved.
//
//	meta-data        the node's name, and the id of its disk as the instance's
//	network-config   addresses by MAC
//	vendor-data      the host key, and boot.sh with the cluster's nodes, accounts, ports and volumes
//	user-data        the owner's, as it is
//
// Decisions: docs/design/images.md.
package nocloud
