package inventory

import (
	"slices"
	"strconv"
	"strings"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/passwd"
)

// vcn writes the files of accounts, too. So only a part of each is compared.
const (
	passwdFile = "/etc/passwd"
	groupFile  = "/etc/group"
	shadowFile = "/etc/shadow"
	// seededAccounts has lines of passwd(5), which vcn-init adds.
	seededAccounts = "/etc/vcn/accounts"
)

// rows returns the fields of each line in a file like passwd(5).
func rows(n node.Node, file string) (all [][]string) {
	for line := range strings.Lines(n.Text(file)) {
		all = append(all, strings.Split(strings.TrimSuffix(line, "\n"), ":"))
	}
	return all
}

func accountNames(n node.Node) (names []string) {
	for _, row := range rows(n, passwdFile) {
		names = append(names, row[0])
	}
	return names
}

// clusterAccounts returns the accounts that vcn has made, or is removing.
func clusterAccounts(n node.Node) map[string]bool {
	names := map[string]bool{}
	present, gone := n.Accounts()
	for _, a := range present {
		names[a.Name] = true
	}
	for _, name := range gone {
		names[name] = true
	}
	for _, row := range rows(n, seededAccounts) {
		names[row[0]] = true
	}
	return names
}

// localAccounts returns the accounts that neither the baseline nor the cluster has.
func (s *survey) localAccounts() map[string]bool {
	local, cluster := map[string]bool{}, clusterAccounts(s.node)
	for _, name := range accountNames(s.node) {
		if !s.Accounts[name] && !cluster[name] {
			local[name] = true
		}
	}
	return local
}

// comparedPart returns the part of a file of accounts in which a change is an edit. It leaves out the lines of the
// cluster's accounts, and those of local ones, which are named by themselves. Of shadow only passwords count. The
// project's group counts only if the owner has added members to it.
func (s *survey) comparedPart(file string) string {
	local, cluster := s.localAccounts(), clusterAccounts(s.node)
	var part strings.Builder
	for _, row := range rows(s.node, file) {
		switch name := row[0]; {
		case len(row) < 4, local[name]:
			continue
		case file == shadowFile:
			if row = row[:2]; !strings.Contains(row[1], "$") {
				continue
			}
		case cluster[name]:
			continue
		case file == groupFile && name == "sudo":
			row[3] = membersOutside(cluster, row[3])
		case file == groupFile && row[2] == strconv.Itoa(passwd.ProjectGID):
			if row[3] = membersOutside(cluster, row[3]); row[3] == "" {
				continue
			}
		}
		part.WriteString(strings.Join(row, ":") + "\n")
	}
	return part.String()
}

// membersOutside returns a group's list of members without the cluster's accounts.
func membersOutside(cluster map[string]bool, members string) string {
	return strings.Join(slices.DeleteFunc(strings.Split(members, ","), func(member string) bool { return cluster[member] }), ",")
}
