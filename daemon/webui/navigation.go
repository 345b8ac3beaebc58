package webui

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"vcn/api/wording"
)

// entry is a link of the navigation, or a tab above a page. Its section also names its icon.
type entry struct {
	Section, Text, Path string
	Current             bool
	tabs                []entry
}

// link returns the entry of a section, or none if it is not shown.
func (v view) link(shown bool, section, text string, tabs ...[]entry) []entry {
	if !shown {
		return nil
	}
	e := entry{Section: section, Text: text, Path: "/" + section, tabs: slices.Concat(tabs...)}
	e.Current = section == v.Section || slices.ContainsFunc(e.tabs, func(t entry) bool { return t.Current })
	if section == "projects" && !v.Who.SeesSite() {
		e.Text, e.Path = "Project", "/projects/"+url.PathEscape(v.Who.Token.Project)
	}
	return []entry{e}
}

// Navigation returns the entries of daily work, which are at most seven. Pages that people need seldom are tabs
// of an entry.
func (v view) Navigation() []entry {
	who := v.Who
	if who.Waits() {
		return v.link(true, "workspaces", "My accounts")
	}
	return slices.Concat(
		v.link(true, "overview", "Overview"),
		v.link(true, "clusters", "Clusters"),
		v.link(who.Books(), "reserve", "Reserve"),
		v.link(true, "calendar", "Calendar"),
		v.link(true, "volumes", "Data, software", v.link(true, "volumes", "Volumes"), v.link(true, "rolls", "Software"), v.link(true, "images", "Images")),
		v.link(true, "projects", "Projects",
			v.link(true, "projects", "Projects"), v.link(true, "usage", "Usage"),
			v.link(!who.Operator(), "approvals", "Approvals"), v.link(true, "offers", "Held offers")),
		v.link(!v.administers(), "events", "Events"))
}

// administers reports whether the visitor looks after the site or a project.
func (v view) administers() bool { return v.Who.Supports() || v.Who.Manages(v.Who.Token.Project) }

// Administration returns the entries of those who look after the site or a project.
func (v view) Administration() []entry {
	who := v.Who
	if !v.administers() {
		return nil
	}
	approvals := "Approvals"
	if who.Pending != nil && who.Pending() > 0 {
		approvals = fmt.Sprintf("Approvals (%d)", who.Pending())
	}
	return slices.Concat(
		v.link(who.Operator(), "approvals", approvals),
		v.link(who.Supports(), "hosts", "Hosts"),
		v.link(who.Supports(), "people", "People"),
		v.link(who.Supports(), "policy", "Policy"),
		v.link(who.Manages(who.Token.Project), "tokens", "Tokens"),
		v.link(true, "events", "Events"),
		v.link(who.Audits(), "audit", "Audit trail"))
}

// Help returns the links to the manual and to the site's own help. Either may be missing.
func (v view) Help() (links []entry) {
	own := "Help"
	if manual := v.Site.ManualPage("docs/"); manual != "" {
		links, own = []entry{{Section: "help", Text: "Help", Path: manual}}, "Support"
	}
	if v.Site.Help != "" {
		links = append(links, entry{Section: strings.ToLower(own), Text: own, Path: v.Site.Help})
	}
	return links
}

// Tabs returns the pages that share an entry of the navigation with this one.
func (v view) Tabs() []entry {
	for _, e := range v.Navigation() {
		if e.Current {
			return e.tabs
		}
	}
	return nil
}

// AccountName returns what the account menu calls the visitor. A token that is nobody's session has only its rights.
func (v view) AccountName() string {
	switch who := v.Who; {
	case who.Me != nil:
		return who.Me.Name
	case who.Operator():
		return "Operator"
	case who.Helpdesk():
		return "Helpdesk"
	default:
		return "Project " + who.Token.Project
	}
}

// AccountRights says as what a person is logged in.
func (v view) AccountRights() string {
	switch who := v.Who; {
	case who.Operator():
		return "Operator of the site"
	case who.SeesSite():
		return "Helpdesk of the site"
	case who.Waits():
		return "In no project yet"
	default:
		return wording.Capital(string(who.role(who.Token.Project))) + " of project " + who.Token.Project
	}
}
