package webui

import (
	"fmt"
	"net/url"
	"slices"
)

// entry is a link of the navigation, or a tab above a page. Its section also names its icon.
type entry struct {
	Section, Text, Path string
	Current             bool
	tabs                []entry
}

// Navigation returns the visitor's entries. Only operators have more than seven: pages that people need
// seldom are tabs of an entry.
func (v view) Navigation() []entry {
	who := v.Who
	link := func(shown bool, section, text string, tabs ...[]entry) []entry {
		if !shown {
			return nil
		}
		e := entry{Section: section, Text: text, Path: "/" + section, tabs: slices.Concat(tabs...)}
		e.Current = section == v.Section || slices.ContainsFunc(e.tabs, func(t entry) bool { return t.Current })
		if section == "projects" && !who.Operator() {
			e.Text, e.Path = "Project", "/projects/"+url.PathEscape(who.Token.Project)
		}
		return []entry{e}
	}
	own := link(true, "download", "Get vcnctl")
	if who.Me != nil {
		own = link(true, "profile", "Profile", link(true, "profile", "Profile"), own)
	}
	if who.Waits() {
		return append(link(true, "workspaces", "My accounts"), own...)
	}
	approvals := "Approvals"
	if who.Pending != nil && who.Pending() > 0 {
		approvals = fmt.Sprintf("Approvals (%d)", who.Pending())
	}
	return slices.Concat(
		link(true, "overview", "Overview"),
		link(true, "clusters", "Clusters"),
		link(who.Books(), "reserve", "Reserve"),
		link(true, "calendar", "Calendar"),
		link(true, "volumes", "Data, software", link(true, "volumes", "Volumes"), link(true, "rolls", "Software"), link(true, "images", "Images")),
		link(true, "projects", "Projects",
			link(true, "projects", "Projects"), link(true, "usage", "Usage"), link(!who.Operator(), "approvals", approvals),
			link(true, "offers", "Held offers"), link(who.Manages(who.Token.Project), "tokens", "Tokens"),
			link(true, "events", "Events"), link(who.Audits(), "audit", "Audit")),
		link(who.Operator(), "approvals", approvals),
		link(who.Operator(), "hosts", "Hosts"),
		own)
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
