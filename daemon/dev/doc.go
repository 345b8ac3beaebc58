// Package dev is "vcnd dev": one host that offers every class, for trying vcn on a single machine.
//
//	lock ──▶ remove what an earlier one left ──▶ links, configuration, init ──▶ daemon.Run ──▶ remove all of it
//
// Unlike other rooms it imports package daemon, because it runs a whole host.
package dev
