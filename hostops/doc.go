// Package hostops defines the interfaces through which vcn changes a physical host. The main ones are:
//
//	Domains      virtual machines
//	Guests       commands inside virtual machines
//	Networks     bridges, VLANs and filters
//	Images       building and fetching images
//	Volumes      the disks that this host stores
//	Targets      iSCSI exports of these disks
//	Initiators   iSCSI connections to the disks of other hosts
//
// The real drivers are in the packages below this one. Package fake simulates a whole host in memory, and package
// hosttest is the conformance suite that both the real drivers and the fake must pass.
//
// Every driver follows the same rules:
//
//   - Ensure and Publish create an object, or repair any field of an existing object that differs. They can be
//     called repeatedly.
//   - Remove and Withdraw succeed if the object does not exist.
//   - List returns only objects that vcn has marked as its own. If it cannot read all of them, it returns an error
//     instead of an incomplete list.
//
// See docs/design/agent.md, docs/design/storage.md and docs/design/network.md.
package hostops
