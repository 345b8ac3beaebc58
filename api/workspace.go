package api

import (
	"strings"
	"time"
)

// Workspace is one account in one course, as its person sees it. A course is a series, or a
// reservation outside any series.
type Workspace struct {
	ID      string          `json:"id"`
	Course  string          `json:"course" doc:"id of the series, or of the reservation"`
	Name    string          `json:"name" doc:"of the course"`
	Title   string          `json:"title,omitempty" doc:"of the course, for people"`
	Project string          `json:"project"`
	Account string          `json:"account"`
	Admin   bool            `json:"admin,omitempty" doc:"may use sudo on the nodes"`
	Person  Identity        `json:"person,omitzero" doc:"whose account it is, if a list of people said it"`
	Keys    []string        `json:"keys,omitempty" doc:"ssh public keys of the account"`
	Member  bool            `json:"member,omitempty" doc:"the account has the keys of a member's profile, and they change only there"`
	Homes   bool            `json:"homes,omitempty" doc:"the home is on a data volume, and outlives each date"`
	Dates   []WorkspaceDate `json:"dates" doc:"the reservations that have the account and are not over, the earliest first"`
}

// WorkspaceDate is one reservation of a workspace.
type WorkspaceDate struct {
	Reservation string    `json:"reservation" doc:"its id"`
	Name        string    `json:"name"`
	State       State     `json:"state" enum:"waitlisted,booked,provisioning,ready,active,ending,parked"`
	Start       time.Time `json:"start"`
	End         time.Time `json:"end"`
	Usable      bool      `json:"usable,omitempty" doc:"the person can work there now"`
	Address     string    `json:"address,omitempty" doc:"of the frontend, once it is known"`
	DNSName     string    `json:"dnsName,omitempty" doc:"of the frontend, if the site has a zone"`
	HostKey     string    `json:"hostKey,omitempty" doc:"the frontend's ssh public host key, once it is known"`
	Apps        []App     `json:"apps,omitempty" doc:"the web applications that the account may open"`
}

// WorkspaceID returns the id of an account's workspace in a course.
func WorkspaceID(course, account string) string { return course + "_" + account }

// SplitWorkspaceID returns the course and the account of a workspace.
func SplitWorkspaceID(id string) (course, account string) {
	course, account, _ = strings.Cut(id, "_") // ids of courses have none
	return course, account
}

// Course returns the id of the reservation's series, or else its own.
func (r Reservation) Course() string {
	if r.Series != "" {
		return r.Series
	}
	return r.ID
}
