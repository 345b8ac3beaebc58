package event

import (
	"vcn/api"
)

var _ = register(
	ProjectSet{}, ProjectRemoved{}, ProjectDefaultsSet{}, ApprovalRequested{}, ApprovalClosed{},
	InvitationCreated{}, InvitationAccepted{}, InvitationRevoked{}, InvitationVoided{}, MemberAdded{},
	MemberChanged{}, MemberRemoved{}, MemberLeftSite{}, MemberLapsed{},
)

// ProjectSet says that a project was created, changed, suspended or resumed.
type ProjectSet struct {
	Project string
	Change  ProjectChange
	Reason  string // of a suspension
	By      Actor
}

func (e ProjectSet) Kind() string {
	return "project." + string(e.Change)
}

func (e ProjectSet) Text() api.Text {
	return sentences(api.Textf("Project %s was %s%s.", e.Project, e.Change, e.By), labelled("Reason", api.Words(e.Reason)))
}

// ProjectRemoved says that a project was removed. The name must stay the second word of its message: the migration
// of old logs in fsm reads it there.
type ProjectRemoved struct {
	Project string
	By      Actor
}

func (ProjectRemoved) Kind() string { return "project.removed" }

func (e ProjectRemoved) Text() api.Text {
	return api.Textf("Project %s was removed%s.", e.Project, e.By)
}

// ProjectDefaultsSet says that new projects get other limits.
type ProjectDefaultsSet struct{ By Actor }

func (ProjectDefaultsSet) Kind() string { return "project.default" }

func (e ProjectDefaultsSet) Text() api.Text {
	return api.Textf("The limits of new projects were changed%s.", e.By)
}

// ApprovalRequested says that a booking waits for an operator.
type ApprovalRequested struct {
	Cluster, Project, Reason string
	By                       Actor
}

func (ApprovalRequested) Kind() string { return "approval.pending" }

func (e ApprovalRequested) Text() api.Text {
	return sentences(api.Textf("Approval for cluster %s of project %s was requested%s.", e.Cluster, e.Project, e.By), labelled("Reason", api.Words(e.Reason)))
}

// ApprovalClosed says that a request for approval was decided or withdrawn, or has expired.
type ApprovalClosed struct {
	Cluster, Project string
	State            api.ApprovalState
	Reason           string
	By               Actor
}

func (e ApprovalClosed) Kind() string {
	return "approval." + string(e.State)
}

func (e ApprovalClosed) Text() api.Text {
	return sentences(api.Textf("The request for cluster %s of project %s is %s%s.", e.Cluster, e.Project, e.State, e.By), labelled("Reason", api.Words(e.Reason)))
}

// InvitationCreated says that a person was invited, or has got a new link.
type InvitationCreated struct {
	Project, Person string
	Role            api.ProjectRole
	Again           bool
	By              Actor
}

func (InvitationCreated) Kind() string { return "invitation.created" }

func (e InvitationCreated) Text() api.Text {
	if e.Again {
		return api.Textf("In project %s, %s was given a new link%s.", e.Project, e.Person, e.By)
	}
	return api.Textf("In project %s, %s was invited as %s%s.", e.Project, e.Person, e.Role, e.By)
}

// InvitationAccepted says that the link of an invitation was used.
type InvitationAccepted struct {
	Project, Person string
	By              Actor
}

func (InvitationAccepted) Kind() string { return "invitation.accepted" }

func (e InvitationAccepted) Text() api.Text {
	return api.Textf("In project %s, the link for %s was used%s.", e.Project, e.Person, e.By)
}

// InvitationRevoked says that an invitation was withdrawn.
type InvitationRevoked struct {
	Project, Person string
	By              Actor
}

func (InvitationRevoked) Kind() string { return "invitation.revoked" }

func (e InvitationRevoked) Text() api.Text {
	return api.Textf("The invitation of %s to project %s was revoked%s.", e.Person, e.Project, e.By)
}

// InvitationVoided says that an invitation has ended because of a person. Leaver is empty if its author has lost her role.
type InvitationVoided struct{ Project, Person, Leaver string }

func (InvitationVoided) Kind() string { return "invitation.revoked" }

func (e InvitationVoided) Text() api.Text {
	why := "the person who made it has lost the role manager"
	if e.Leaver != "" {
		why = e.Leaver + " has left the site"
	}
	return api.Textf("The invitation of %s to project %s has ended, because %s.", e.Person, e.Project, why)
}

// MemberAdded says that a person has got a role in a project.
type MemberAdded struct {
	Project, Person string
	Role            api.ProjectRole
	By              Actor
}

func (MemberAdded) Kind() string { return "member.added" }

func (e MemberAdded) Text() api.Text {
	return api.Textf("In project %s, %s was added as %s%s.", e.Project, e.Person, e.Role, e.By)
}

// MemberChanged says that a member has another role.
type MemberChanged struct {
	Project, Person string
	Role            api.ProjectRole
	By              Actor
}

func (MemberChanged) Kind() string { return "member.changed" }

func (e MemberChanged) Text() api.Text {
	return api.Textf("In project %s, the role of %s was changed to %s%s.", e.Project, e.Person, e.Role, e.By)
}

// MemberRemoved says that a person has lost her role in a project.
type MemberRemoved struct {
	Project, Person string
	By              Actor
}

func (MemberRemoved) Kind() string { return "member.removed" }

func (e MemberRemoved) Text() api.Text {
	return api.Textf("In project %s, %s was removed%s.", e.Project, e.Person, e.By)
}

// MemberLeftSite says that a project has lost a member who was removed from the site.
type MemberLeftSite struct {
	Project, Person string
	By              Actor
	BeforeRestore   bool
}

func (MemberLeftSite) Kind() string { return "member.removed" }

func (e MemberLeftSite) Text() api.Text {
	return api.Textf("Project %s has lost %s, who was removed from the site%s%s.", e.Project, e.Person, e.By,
		when(e.BeforeRestore, api.Words(" before the restore")))
}

// MemberLapsed says that a role has ended for lack of a login. Group is set if the role came from that group.
type MemberLapsed struct {
	Project, Person, Group string
	Role                   api.ProjectRole
}

func (MemberLapsed) Kind() string { return "member.changed" }

func (e MemberLapsed) Text() api.Text {
	return api.Textf("In project %s, the role %s of %s has lapsed, because they have not logged in for too long.%s", e.Project, e.Role, e.Person,
		when(e.Group != "", api.Textf(" The role came from the group %s.", e.Group)))
}

// ProjectChange says what was done to a project.
type ProjectChange string

// The changes of a project.
const (
	ProjectCreated   ProjectChange = "created"
	ProjectChanged   ProjectChange = "changed"
	ProjectSuspended ProjectChange = "suspended"
	ProjectResumed   ProjectChange = "resumed"
)
