package api

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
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
	Dates   []WorkspaceDate `json:"dates" doc:"the reservations that have the account and are not over, the earliest first; none after the last date"`

	Opens      bool      `json:"opens,omitempty" doc:"the caller may open the course, in which nothing runs now"`
	OpenFailed bool      `json:"openFailed,omitempty" doc:"the latest opening has failed, within the last hour"`
	Until      time.Time `json:"until,omitzero" doc:"with homes: from then on the person cannot reach the files"`

	EndedJobs bool `json:"endedJobs,omitempty" doc:"the jobs of an earlier date can be listed"`

	Files *FileAccess `json:"files,omitempty" doc:"it is no course, but access to files"`

	Cancelled []time.Time `json:"cancelled,omitempty" doc:"the starts of the dates ahead that were cancelled"`
}

// WorkspaceDate is one reservation of a workspace.
type WorkspaceDate struct {
	Reservation string    `json:"reservation" doc:"its id"`
	Name        string    `json:"name"`
	State       State     `json:"state" enum:"waitlisted,booked,provisioning,ready,active,ending,parked"`
	Start       time.Time `json:"start"`
	End         time.Time `json:"end"`
	Zone        string    `json:"zone,omitempty" doc:"time zone of the slot, where it was given"`
	Usable      bool      `json:"usable,omitempty" doc:"the person can work there now"`
	Address     string    `json:"address,omitempty" doc:"of the frontend, once it is known"`
	BehindNAT   bool      `json:"behindNat,omitempty" doc:"the frontend has no address that plain ssh can reach"`
	DNSName     string    `json:"dnsName,omitempty" doc:"of the frontend, if the site has a zone"`
	HostKey     string    `json:"hostKey,omitempty" doc:"the frontend's ssh public host key, once it is known"`
	Apps        []App     `json:"apps,omitempty" doc:"the web applications that the account may open"`
	Jobs        bool      `json:"jobs,omitempty" doc:"the routes of its accounts' jobs work while it runs"`
	Opening     bool      `json:"opening,omitempty" doc:"it is no date: the frontend runs alone, while somebody works there"`
	Expected    time.Time `json:"expected,omitzero" doc:"while it is provisioned: when it should be usable"`

	Snapshots []HomesSnapshot `json:"snapshots,omitempty" doc:"the snapshots of its homes that the cluster has read-only"`
	Volumes   []VolumeMount   `json:"volumes,omitempty" doc:"its other data volumes, without the homes"`
}

// HomesSnapshot is a snapshot of the homes that a cluster has mounted.
type HomesSnapshot struct {
	Name    string    `json:"name" doc:"of the volume"`
	Mount   string    `json:"mount" doc:"the directory that has a home for each account"`
	Created time.Time `json:"created"`
}

// WorkspaceID returns the id of an account's workspace in a course.
func WorkspaceID(course, account string) string { return course + "_" + account }

// SplitWorkspaceID returns the course and the account of a workspace.
func SplitWorkspaceID(id string) (course, account string) {
	course, account, _ = strings.Cut(id, "_") // ids of courses have none
	return course, account
}

// Course returns the id of the reservation's series or of the course that it opens, or else its own.
func (r Reservation) Course() string { return cmp.Or(r.Series, r.Opens, r.ID) }

// WorkspaceKeysSizeMax bounds the keys that a person sets for an account, in bytes.
const WorkspaceKeysSizeMax = 8 << 10

// ReadWorkspaceKeys reads a [KeyRequest] of at most limit bytes, and returns its keys as lines for
// authorized_keys. An entry may be a whole file, in any form that [ReadKeys] takes. An error is a
// *Problem with one fault, and never repeats a private key.
func ReadWorkspaceKeys(body io.Reader, limit int64) ([]string, error) {
	var req struct {
		Keys *[]string `json:"keys"`
	}
	text, err := io.ReadAll(io.LimitReader(body, limit+1))
	if err == nil && IsPrivateKey(string(text)) {
		return nil, Invalid("this is a private key, which must stay on your computer; give the public one, whose file ends in .pub", nil)
	}
	if err == nil {
		err = ReadStrict(bytes.NewReader(text), limit, &req)
	}
	if err != nil {
		return nil, err
	}
	refuse := func(detail string, f FieldError) ([]string, error) {
		f.Field = "keys"
		return nil, Invalid(detail, []FieldError{f})
	}
	if req.Keys == nil {
		return refuse("", FieldError{Want: "a list of ssh public keys; an empty one removes all"})
	}
	var out []string
	size := 0
	for _, entry := range *req.Keys {
		keys, faults, err := ReadKeys(entry)
		if whole, ok := errors.AsType[FieldError](err); ok {
			faults = append(faults, whole)
		}
		if len(faults) > 0 {
			return refuse("this is no ssh public key that a cluster takes", faults[0])
		}
		for _, k := range keys {
			if !slices.Contains(out, k) {
				out, size = append(out, k), size+len(k)
			}
			if len(out) > KeysMax || size > WorkspaceKeysSizeMax {
				return refuse("these are too many keys", FieldError{Want: fmt.Sprintf("at most %d keys, and %s together", KeysMax, Quantity(WorkspaceKeysSizeMax))})
			}
		}
	}
	return out, nil
}
