// Package bootstrap makes the first credentials of hosts and operators. Three commands use it:
//
//	vcnd init  ──▶ the CA, this host's identity, the first command of the log, an operator's token
//	vcnd join  ──▶ an identity that the leader has signed, or a new certificate for one that has ended
//	vcnd token ──▶ a new operator's token, with the host's key as the proof
//
// Init and Join only write files. Package setup does what else a new server needs.
package bootstrap
