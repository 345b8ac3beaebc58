package api

// PathSearch finds people, clusters and projects: GET SearchResult (?q=).
const PathSearch = "/v1/search"

// SearchHitsMax bounds the hits of each kind in a SearchResult.
const SearchHitsMax = 20

// HitKind is the kind of thing that a search has found.
type HitKind string

// The kinds of hits, in the order of a result.
const (
	HitPerson  HitKind = "person"
	HitAccount HitKind = "account" // of somebody whom the site knows only from a cluster's list of people
	HitCluster HitKind = "cluster"
	HitProject HitKind = "project"
)

// SearchResult has what a search has found among the things that the caller may see.
type SearchResult struct {
	Items []SearchHit `json:"items" doc:"by kind; within a kind the exact ones come first"`
	More  int         `json:"more,omitempty" doc:"how many are left out"`
}

// SearchHit is one thing that a search has found.
type SearchHit struct {
	Kind     HitKind  `json:"kind" doc:"person, account (of somebody who is only on a cluster's list of people), cluster or project. More may come"`
	ID       string   `json:"id" doc:"of the person or the cluster, also for an account; a project's is its name"`
	Name     string   `json:"name"`
	Projects []string `json:"projects,omitempty" doc:"of a person, those that the caller may see"`
	State    State    `json:"state,omitempty" doc:"of a cluster, also for an account"`
	Detail   string   `json:"detail,omitempty" doc:"for people: what tells it from its namesakes"`
	Exact    bool     `json:"exact,omitempty" doc:"the text is all of its id, name, address or account"`
}
