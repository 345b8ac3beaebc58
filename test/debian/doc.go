// Package debian gives tests the programs of Debian 12 or 13, whichever of the two this machine has. It needs root.
package debian
