// Package oom decides which processes the kernel kills first when a host runs out of memory.
//
// The kernel prefers the largest process, which is a guest. Work that can be repeated has to go before any guest.
package oom
