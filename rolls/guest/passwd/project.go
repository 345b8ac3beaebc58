package passwd

import (
	"fmt"
	"slices"
	"strconv"
)

// ProjectGID is the gid of the project's group in every cluster. It is above all uids of accounts, so no account's own
// group has it, and no conversion of a data volume changes it.
const ProjectGID = 60000

// projectGroupNames are the names that the project's group can get, best first.
var projectGroupNames = []string{"project", "vcn-project"}

// SetProjectGroup makes the project's group, and gives it its members. accounts has the names of all accounts of the
// cluster. Members that are not among them stay in the group.
//
// Call it before Add. An account needs a group of its own name, so the project's group gives up such a name.
func (db *Database) SetProjectGroup(members, accounts []string) error {
	gid := strconv.Itoa(ProjectGID)
	name := db.group.byNumber[gid]
	if name == "" || slices.Contains(accounts, name) {
		isFree := func(name string) bool { return !db.group.has(name) && !slices.Contains(accounts, name) }
		i := slices.IndexFunc(projectGroupNames, isFree)
		if i < 0 {
			return fmt.Errorf("accounts or other groups have all of its names %q", projectGroupNames)
		}
		db.group.rename(name, projectGroupNames[i])
		db.gshadow.rename(name, projectGroupNames[i])
		name = projectGroupNames[i]
	}
	if !db.group.has(name) {
		db.group.appendLine(name + ":x:" + gid + ":")
	}
	if !db.gshadow.has(name) {
		db.gshadow.appendLine(name + ":!::")
	}
	for _, t := range []*Table{&db.group, &db.gshadow} {
		t.setMembers(name, slices.Concat(members, without(t.members(name), accounts)))
	}
	return nil
}
