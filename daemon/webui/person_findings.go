package webui

import (
	"slices"
	"strings"
	"time"

	"vcn/api"
)

// fullPercent is how full a home must be for the page of its person to say so first.
const fullPercent = 100 * tightShare

// personFinding is something that keeps a person from working.
type personFinding struct {
	Text           string // its times are written as the hosts write them
	Link, LinkText string // where it is mended, or who can mend it
}

// Findings returns what the page says first, because it may be why the person has written.
func (b personBody) Findings() (all []personFinding) {
	if f, found := b.loginFinding(); found {
		all = append(all, f)
	}
	for _, role := range b.Projects {
		if role.Suspended != "" {
			all = append(all, personFinding{"Project " + role.Project + " is suspended: " + role.Suspended, "/projects/" + role.Project, "Show the project"})
		}
	}
	for _, c := range b.Clusters {
		if c.Impaired {
			all = append(all, personFinding{"Cluster " + c.Name + " lacks nodes, disks or hosts.", "/clusters/" + c.ID, "See why"})
		}
	}
	for _, h := range b.AllHomes() {
		if h.Lost {
			all = append(all, personFinding{"The files of " + h.Name + " were lost with a host.", "/volumes/" + h.ID, "See what can be restored"})
		}
		if h.Space != nil && h.Space.Percent() >= fullPercent {
			all = append(all, personFinding{h.Name + " is " + percentWords(h.Space.Percent()) + " full.", "#home-" + h.ID, "Show the home"})
		}
		if h.Quota > 0 && float64(h.QuotaUsed) >= tightShare*float64(h.Quota) {
			text := "This person's account uses " + shareOf(int64(h.QuotaUsed), int64(h.Quota)) + ", its quota in " + h.Name +
				". A larger disk does not help: the cluster's owner raises that quota."
			all = append(all, personFinding{text, "/clusters/" + h.Cluster, "Show the cluster"})
		}
	}
	return all
}

// loginFinding says why a person cannot log in, or can do nothing afterwards.
func (b personBody) loginFinding() (personFinding, bool) {
	switch {
	case !b.Removed.IsZero():
		return personFinding{Text: "An operator removed this person from the site at " + stamp(b.Removed) + ". Only an operator can allow logins again."}, true
	case b.needsNewLink():
		return b.linkFinding(), true
	case !b.Lapsed.IsZero():
		return personFinding{Text: "All roles lapsed at " + stamp(b.Lapsed) + ", for want of a login. They count again from the next one."}, true
	case b.Known && len(b.Roles()) == 0 && len(b.Accounts) == 0:
		return personFinding{Text: "This person can log in, and is in no project. A manager adds them on the page of a project."}, true
	}
	return personFinding{}, false
}

// needsNewLink reports whether a person who comes by invitations has no link that works, and either has no login or
// has lately been refused one.
func (b personBody) needsNewLink() bool {
	isOpen := func(i api.PersonInvitation) bool { return i.State == api.InvitationOpen }
	if b.Issuer != api.IssuerInvited || slices.ContainsFunc(b.Invited, isOpen) {
		return false
	}
	return b.Sessions == 0 || slices.ContainsFunc(b.Refusals, func(r api.PersonRefusal) bool { return r.Login && r.Time.After(b.LastLogin) })
}

func (b personBody) linkFinding() personFinding {
	project, _, _ := strings.Cut(b.Subject, "/")
	cause := "This person comes by invitations, and has no link that works."
	if len(b.Invited) > 0 {
		if last := b.Invited[0]; last.State == api.InvitationExpired {
			cause = "The invitation expired unused at " + stamp(last.Time) + "."
		} else {
			cause = "The invitation was used at " + stamp(last.Time) + ", and a link works only once."
		}
	}
	if b.Known && b.Sessions == 0 {
		cause += " All logins have ended."
	}
	if b.mayInvite {
		return personFinding{cause, "/projects/" + project + "/invitations", "Create new link"}
	}
	return personFinding{cause + " A manager of project " + project + " or an operator makes a new link.", "/projects/" + project, "See the managers"}
}

// stamp writes a time so that the template's function say finds it.
func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
