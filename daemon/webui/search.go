package webui

import (
	"net/http"
	"net/url"
	"strings"

	"vcn/api"
)

// searchBody is the page with the hits of a search.
type searchBody struct {
	Text   string
	Groups []hitGroup
	More   int
}

// hitGroup has the hits of one kind.
type hitGroup struct {
	Title string
	Hits  []linkedHit
}

type linkedHit struct {
	api.SearchHit
	Path string
}

var hitTitles = map[api.HitKind]string{api.HitPerson: "People", api.HitAccount: "Accounts", api.HitCluster: "Clusters", api.HitProject: "Projects"}

// search shows what a text finds. If that is one thing, and the text is its whole name, it leads to that thing's page.
func (s *Server) search(w http.ResponseWriter, r *http.Request, v *visit) error {
	b := searchBody{Text: strings.TrimSpace(r.URL.Query().Get("q"))}
	if b.Text == "" {
		return s.show(w, v, "search", "Search", "", b)
	}
	found, err := v.Search(r.Context(), b.Text)
	if err != nil {
		return err
	}
	if len(found.Items) == 1 && found.Items[0].Exact && v.hasPageOf(found.Items[0]) {
		http.Redirect(w, r, v.pathOfHit(found.Items[0]), http.StatusSeeOther)
		return nil
	}
	for _, h := range found.Items {
		title, known := hitTitles[h.Kind]
		if !known { // the leader is newer
			continue
		}
		if len(b.Groups) == 0 || b.Groups[len(b.Groups)-1].Title != title {
			b.Groups = append(b.Groups, hitGroup{Title: title})
		}
		group := &b.Groups[len(b.Groups)-1]
		group.Hits = append(group.Hits, linkedHit{h, v.pathOfHit(h)})
	}
	b.More = found.More
	return s.show(w, v, "search", "Search for "+b.Text, "", b)
}

// hasPageOf reports whether the visitor can open a page of the hit itself, and not only of where it is.
func (v *visit) hasPageOf(h api.SearchHit) bool {
	return h.Kind == api.HitCluster || h.Kind == api.HitProject || h.Kind == api.HitPerson && v.Supports()
}

func (v *visit) pathOfHit(h api.SearchHit) string {
	switch {
	case h.Kind == api.HitProject:
		return "/projects/" + url.PathEscape(h.ID)
	case h.Kind != api.HitPerson:
		return "/clusters/" + url.PathEscape(h.ID)
	case v.Supports() || len(h.Projects) == 0:
		return "/people/" + url.PathEscape(h.ID)
	}
	return "/projects/" + url.PathEscape(h.Projects[0])
}
