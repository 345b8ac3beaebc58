// Package pki makes the cluster's certificate authority and the certificates
// of its hosts, and reads the identity out of them.
//
//	vcnd init:  NewCA ──▶ CertPEM (public), KeyPEM (secret, sealed in the replicated state)
//	vcnd join:  NewCSR ──csr──▶ leader: CA.SignHost ──cert──▶ host
//	later:      ProofCSR ──csr, old cert──▶ leader: CA.Renew ──cert──▶ host, every 90 days
//	rotation:   CA.Successor ──▶ Credentials of each phase ──▶ host
//	connection: chain to this CA ∧ usage ∧ ParseIdentity = vcn://<cluster>/host/<host>
//
// The signer, not the request, decides every name in a certificate.
//
// Decisions: docs/design/raft.md.
package pki
