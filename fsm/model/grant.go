package model

import (
	"time"

	"vcn/api"
)

// GrantKind is a way to have access. Audit trails store these values, so they never change.
type GrantKind string

// The kinds of grants. The comments say what Grant.Object and Grant.Item are.
const (
	GrantToken       GrantKind = "token"        // its id
	GrantSession     GrantKind = "session"      // its id
	GrantHost        GrantKind = "host"         // its id
	GrantSnapshotKey GrantKind = "snapshot key" // nothing
	GrantPeer        GrantKind = "peer"         // the id of a host that may be a Raft peer
	GrantNewPeers    GrantKind = "new peers"    // nothing
	GrantLink        GrantKind = "link"         // the course; the digest of the code
	GrantHome        GrantKind = "home"         // the id of a data volume; it stands for the volume's owners
	GrantMount       GrantKind = "mount"        // the id of a data volume; a co-owner, or nothing for all members
	GrantCourse      GrantKind = "course"       // its id; it stands for the course's owners

	// The object is a person.
	GrantLogin      GrantKind = "login" // the person is not removed from the site
	GrantRoles      GrantKind = "roles" // they have not lapsed
	GrantOperator   GrantKind = "operator"
	GrantGroup      GrantKind = "group"       // its name
	GrantMail       GrantKind = "mail"        // the digest of the verified address
	GrantProfileKey GrantKind = "profile key" // its digest

	// These are of Grant.Project.
	GrantProject      GrantKind = "project"       // it exists, and is not suspended
	GrantMember       GrantKind = "member"        // the person
	GrantGroupRule    GrantKind = "group rule"    // the group
	GrantInvitation   GrantKind = "invitation"    // its name; the digest of its hash
	GrantProjectShare GrantKind = "project share" // the share
	GrantProjectReach GrantKind = "project reach" // Outbound or Inbound

	// The object is a reservation.
	GrantReach      GrantKind = "reach" // Outbound or Inbound
	GrantPort       GrantKind = "port"  // as in Spec.Expose
	GrantShare      GrantKind = "share" // its name
	GrantAllMembers GrantKind = "all members"
	GrantOpening    GrantKind = "opening"
	GrantAccount    GrantKind = "account"
	GrantHolder     GrantKind = "holder" // the digest of a member's id, or of an address, that opens the account
	GrantSudo       GrantKind = "sudo"
	GrantKey        GrantKind = "key"  // its digest
	GrantCode       GrantKind = "code" // the digest of its hash
)

// The directions of firewall rules.
const (
	Outbound = "reach"
	Inbound  = "reachFrom"
)

// Graded reports whether grants of a kind have an Extent, or owners. The others are held or not.
func (k GrantKind) Graded() bool {
	switch k {
	case GrantMember, GrantGroupRule, GrantProjectReach, GrantReach, GrantOpening, GrantHome, GrantCourse:
		return true
	}
	return false
}

// Grant names one piece of access. It holds no secret, and nothing of a list of people but an account's name.
type Grant struct {
	Kind    GrantKind
	Project string `json:",omitempty"`
	Object  string `json:",omitempty"`
	Account string `json:",omitempty"`
	Item    string `json:",omitempty"`
}

// Extent says how far a graded grant goes.
type Extent struct {
	Role    api.ProjectRole `json:",omitempty"`
	Rules   []string        `json:",omitempty"` // none: everything
	Opening Access          `json:",omitzero"`
}

// AccessChange says that a grant was given, changed or taken away.
type AccessChange struct {
	Grant   Grant
	Narrows bool   `json:",omitempty"` // something is no longer allowed
	Left    Extent `json:",omitzero"`

	Suspended   string     `json:",omitempty"` // GrantProject: the reason
	Removed     bool       `json:",omitempty"` // GrantProject
	Host        *Forgotten `json:",omitempty"` // GrantHost
	SnapshotKey string     `json:",omitempty"` // GrantSnapshotKey: the new public key
	PeerBar     *PeerBar   `json:",omitempty"` // GrantPeer
	BarNewPeers bool       `json:",omitempty"` // GrantNewPeers
	Home        *HomeOwner `json:",omitempty"` // GrantHome
	Owners      Owners     `json:",omitzero"`  // GrantHome, as in VolumeOwner; GrantCourse
}

// Revocation is a change of access that a restore has undone, and that is to be repeated.
type Revocation struct {
	Change AccessChange
	// Time is when it was made. It tells a project from a later one of the same name.
	Time time.Time
}
