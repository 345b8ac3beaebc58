// Package hostops says what vcn does to a physical host, as narrow interfaces: domains
// (virtual machines), guests (commands inside them), serials (their consoles), networks,
// volumes, targets (iSCSI exports), initiators (exports of other hosts attached here),
// images, devices, shares, neighbours, connections and facts. Real drivers are in the sub-packages, hostops/fake is a stateful fake host, and
// hostops/hosttest is the conformance suite that both must pass.
//
//	agent ──▶ Images ──▶ Volumes ──▶ Targets ─ ─iSCSI─ ─▶ Domains ◀── Networks
//	                                          └ ─ ─▶ Initiators ──▶ ┘ (or the domain's own)
//
// Every driver keeps the same contract:
//
//   - Ensure and Publish make an object so. They can be repeated, and compare and repair
//     all fields.
//   - Remove and Withdraw succeed if the object is absent.
//   - List returns only objects with our mark. A partial read is an error, never a short list.
//
// Decisions: docs/design/hostops.md.
package hostops
