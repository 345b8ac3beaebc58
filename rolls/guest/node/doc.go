// Package node has what the commands of vcn-guest need of the machine that they run on: files that can be
// changed on a full disk, locks, the list of accounts, terminals, inotify, and the rights of an account.
package node
