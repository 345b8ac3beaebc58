package earlyhome

import "strings"

// prefixes begin the names. Release 0.4 named a home after the entry of the catalogue that made it.
var prefixes = []string{"home-", "notebook-", "gpu-", "mpi-", "autoscaling-"}

// baseSizeMax left room for a number.
const baseSizeMax = 36

// NamedAfter reports whether a volume has a name that those pages gave to the home of an account.
func NamedAfter(volume, account string) bool {
	for _, prefix := range prefixes {
		name := prefix + account
		name = strings.TrimRight(strings.ReplaceAll(name[:min(len(name), baseSizeMax)], "_", "-"), "-")
		if volume == name || strings.TrimRight(volume, "0123456789") == name+"-" {
			return true
		}
	}
	return false
}
