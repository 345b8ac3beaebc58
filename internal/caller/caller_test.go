package caller

import (
	"slices"
	"testing"
)

func TestRightsComeFromGrantsAlone(t *testing.T) {
	member := Caller{Grants: []Grant{{Member, "studio"}}}
	two := Caller{Grants: []Grant{{FeedReader, "forge"}, {Member, "studio"}}}
	operator := Caller{Grants: []Grant{{Role: Operator}}}
	for name, c := range map[string]struct {
		who     Caller
		action  Action
		project string
		want    bool
	}{
		"a member in its project":             {member, Release, "studio", true},
		"a member in another project":         {member, Release, "forge", false},
		"a member on the site":                {member, ManageRolls, Site, false},
		"a member with an operator's action":  {member, ManageHosts, "studio", false},
		"a member without a project":          {Caller{Grants: []Grant{{Role: Member}}}, Read, Site, false},
		"a default project":                   {Caller{Project: "forge", Grants: member.Grants}, Read, "forge", false},
		"one role in the project of another":  {two, Release, "forge", false},
		"each role in its own project":        {two, ReadFeed, "forge", true},
		"an operator in any project":          {operator, Release, "forge", true},
		"an operator on the site":             {operator, ManageRolls, Site, true},
		"an operator without an action":       {operator, "", Site, false},
		"an operator with an unknown action":  {operator, "typo", Site, false},
		"an unknown role":                     {Caller{Grants: []Grant{{"king", "studio"}}}, Read, "studio", false},
		"nobody, who has no project, as well": {Caller{}, Read, Site, false},
	} {
		if got := c.who.May(c.action, c.project); got != c.want {
			t.Errorf("%s: May is %t", name, got)
		}
	}
}

func TestNoRoleOfAProjectHasAnActionOnTheSite(t *testing.T) {
	for name, role := range roles {
		for _, a := range slices.Concat(onSite, []Action{Join}) {
			if !role.everywhere && name.Has(a) {
				t.Errorf("%s has %s, whose routes do not look at projects", name, a)
			}
		}
	}
}
