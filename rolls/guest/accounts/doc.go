// Package accounts gives a running node the accounts of its cluster, and the frontend their homes.
//
//	revoke access ─▶ end the programs and jobs of removed accounts, delete them ─▶ set the project's group, add accounts ─▶ make homes
//
// The first step needs no room on the disk. An account that fails holds up no other one. The home of a removed
// account stays. Everything can be run again at any time.
package accounts
