// Package snapshot reads and writes the files that copies of the control state are kept in.
// What the state looks like is not its business.
//
//	state ──gzip──▶ Pack ──▶ {"vcnSnapshot":1,"cluster":"lab",…,"sha256":"…"}   a line for people
//	                         the compressed state ──▶ Open ──▶ state
//
// Seal puts the compressed state, encrypted, in the place of the state. So programs that know no
// seals still save, check and keep such a file, and only Unseal reads its state.
//
// Anybody can seal a file, so a seal does not tell who wrote it. The private key of the CA in the state does:
// vcnd restore compares it with the CAs that a KeyFile names.
package snapshot
