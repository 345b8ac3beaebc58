package api

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// PackageUpdate is a newer version of a package that a node lacks.
type PackageUpdate struct {
	Name   string    `json:"name"`
	From   string    `json:"from" doc:"the version that the node has"`
	To     string    `json:"to" doc:"the version in the latest edition of its image"`
	Since  time.Time `json:"since" doc:"the date of the first edition with a newer version than the node's"`
	Kernel bool      `json:"kernel,omitempty" doc:"it is the kernel, which comes only with a new disk"`
}

// NodeUpdates compares what a node runs with the latest edition of its image.
type NodeUpdates struct {
	Built      time.Time       `json:"built,omitzero" doc:"the date of the image from which its disk was made, and so of its kernel"`
	Checked    time.Time       `json:"checked,omitzero" doc:"the date of the latest edition that it was compared with. vcn knows of no update that came out later. Absent if no build could read the package sources"`
	Uncompared bool            `json:"uncompared,omitempty" doc:"there is a later edition than that, with which it has not been compared yet"`
	Packages   []PackageUpdate `json:"packages,omitempty" doc:"the updates that it lacks, the kernel first. Those that it has installed in place are not among them"`
	More       int             `json:"more,omitempty" doc:"how many further updates are not listed"`
	Since      time.Time       `json:"since,omitzero" doc:"since when the oldest of them is known"`
	Kernel     bool            `json:"kernel,omitempty" doc:"the kernel is among them"`
}

// Count returns how many updates the node lacks.
func (u NodeUpdates) Count() int { return len(u.Packages) + u.More }

// AdditionKind says what an owner has done to a node.
type AdditionKind string

// The kinds of additions.
const (
	AdditionPackage AdditionKind = "package" // installed by hand, or in another version
	AdditionHeld    AdditionKind = "held"    // a package that is held at its version
	AdditionRemoved AdditionKind = "removed" // a package of the image
	AdditionAccount AdditionKind = "account"
	AdditionCrontab AdditionKind = "crontab"
	AdditionEdited  AdditionKind = "edited"
	AdditionAdded   AdditionKind = "added"
	AdditionDeleted AdditionKind = "deleted"
)

// AdditionKinds returns all kinds, in the order in which they are listed.
func AdditionKinds() []AdditionKind {
	return []AdditionKind{AdditionPackage, AdditionHeld, AdditionRemoved, AdditionAccount, AdditionCrontab, AdditionEdited, AdditionAdded, AdditionDeleted}
}

// Addition is a change of an owner's to a node, which a new disk would not have.
type Addition struct {
	Kind    AdditionKind `json:"kind" enum:"package,held,removed,account,crontab,edited,added,deleted" doc:"the first three are of packages, and the last three of files"`
	Name    string       `json:"name" doc:"of a package or an account, or a path. A path that ends in a slash stands for files below it. The node has said it"`
	Version string       `json:"version,omitempty" doc:"of a package"`
}

func (a Addition) String() string {
	switch a.Kind {
	case AdditionPackage, AdditionAccount:
		return string(a.Kind) + " " + a.Name
	case AdditionHeld:
		return "the hold on package " + a.Name
	case AdditionRemoved:
		return "the removal of package " + a.Name
	case AdditionCrontab:
		return "the crontab of " + a.Name
	}
	return a.Name + " (" + string(a.Kind) + ")"
}

// NodeAdditions is what a node has last said of its owner's additions.
type NodeAdditions struct {
	Known    bool       `json:"known" doc:"the node has answered, and its last answer was no failure"`
	Pending  bool       `json:"pending,omitempty" doc:"vcn waits for a fresh answer"`
	Answered time.Time  `json:"answered,omitzero" doc:"when its answer last changed, or a fresh one came. Hosts ask every ten minutes"`
	Failure  string     `json:"failure,omitempty" doc:"why it could not answer. The items are then those of its answer before"`
	Items    []Addition `json:"items,omitempty"`
	More     int        `json:"more,omitempty" doc:"how many further ones are not listed"`
}

// IsCurrent reports whether the node has answered the last question.
func (a NodeAdditions) IsCurrent() bool { return a.Known && !a.Pending }

// Count returns how many additions the node has named.
func (a NodeAdditions) Count() int { return len(a.Items) + a.More }

// Summary names at most limit additions in one line, and counts the others.
func (a NodeAdditions) Summary(limit int) string {
	var names []string
	for _, item := range a.Items[:min(len(a.Items), limit)] {
		names = append(names, item.String())
	}
	if rest := a.Count() - len(names); rest > 0 {
		names = append(names, fmt.Sprintf("%d more", rest))
	}
	return strings.Join(names, ", ")
}

// ClusterUpdates says what the nodes of a cluster run, what they lack, and what new disks would drop.
type ClusterUpdates struct {
	Name     string        `json:"name"`
	State    State         `json:"state"`
	Imported string        `json:"imported,omitempty" doc:"the imported image that its nodes run. vcn knows neither the packages nor the additions of such nodes"`
	Groups   []UpdateGroup `json:"groups" doc:"its nodes that have disks"`
}

// UpdateGroup is nodes of a cluster that are alike.
type UpdateGroup struct {
	Nodes        []string      `json:"nodes"`
	Netboot      bool          `json:"netboot,omitempty" doc:"they install themselves from the frontend, so a new disk has the image that it serves, and not the latest"`
	BuildFailure string        `json:"buildFailure,omitempty" doc:"why the last attempt at a later edition of their image has failed"`
	Updates      NodeUpdates   `json:"updates"`
	Additions    NodeAdditions `json:"additions" doc:"only counted for those who may not open the cluster's consoles. The time is that of the oldest answer"`
}

// Pending reports whether vcn waits for a node's fresh answer.
func (c ClusterUpdates) Pending() bool {
	return slices.ContainsFunc(c.Groups, func(g UpdateGroup) bool { return g.Additions.Pending })
}

// Of returns the same for some of the nodes.
func (c ClusterUpdates) Of(nodes []string) ClusterUpdates {
	groups := []UpdateGroup{}
	for _, g := range c.Groups {
		if g.Nodes = slices.DeleteFunc(slices.Clone(g.Nodes), func(n string) bool { return !slices.Contains(nodes, n) }); len(g.Nodes) > 0 {
			groups = append(groups, g)
		}
	}
	c.Groups = groups
	return c
}

// AskNodesRequest has nodes say at once what was updated and added in them.
type AskNodesRequest struct {
	Nodes []string `json:"nodes,omitempty" doc:"names of nodes, each once; default: all"`
}

// Validate checks the request. It cannot know whether the nodes exist.
func (r AskNodesRequest) Validate() []FieldError {
	var c checker
	if len(r.Nodes) > 0 {
		c.nodes(r.Nodes)
	}
	return c.errs
}
