package wording

import (
	"cmp"
	"strings"

	"vcn/api"
)

// HomeOf names the person of a home, and says whether it is private. It is empty for a volume of the project.
func HomeOf(v api.Volume) string {
	name := cmp.Or(v.PersonName, "a member") // viewers are told no names
	switch {
	case v.Person == "":
		return ""
	case v.Shared:
		return name + ", shared"
	}
	return name + ", private"
}

// WhoReads says who can mount and copy a volume.
func WhoReads(v api.Volume) string {
	if v.Private() {
		return "Only " + cmp.Or(v.PersonName, "its person") + ", the project's managers and the site's operators can mount or copy it."
	}
	return "All members of the project, and the site's operators, can mount or copy it, and so read its files."
}

// StillOpenIn warns of the clusters in which others can read a private home. It is empty if there is none.
func StillOpenIn(v api.Volume) string {
	if len(v.OpenIn) == 0 {
		return ""
	}
	return "It stays in " + strings.Join(v.OpenIn, ", ") + ", where others have sudo and can read it. Release those clusters, or remove those accounts."
}

// AfterHandOver says how the new person of a home gets at its files.
const AfterHandOver = "The files stay in the directories of the accounts that wrote them. The new person has sudo when they open the volume " +
	"or book a cluster with it, and copies the files from there. Everybody who has an account's files on it can still open those."
