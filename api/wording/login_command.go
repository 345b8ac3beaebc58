package wording

import "vcn/api"

// LoginCommand returns the words of the command with which an account logs in to a cluster that has a frontend.
func LoginCommand(r api.Reservation, account string) []string {
	if r.Frontend.BehindNAT {
		return []string{"vcnctl", "ssh", account + "@" + r.Name, "--project", r.Project}
	}
	return []string{"ssh", account + "@" + r.Frontend.Address}
}

// BehindNAT says what it means that a frontend has no public address.
const BehindNAT = "It has no public address, so its ports are reached only through the hosts: by vcnctl ssh, vcnctl cp and the web UI."
