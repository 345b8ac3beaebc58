package rolls

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Who may open an application.
const (
	WhoEverybody = "everybody"
	WhoAdmins    = "admins"
)

const (
	appsMax        = 16  // of one roll
	socketBytesMax = 107 // sun_path of unix(7)
)

// App is a web application of a roll. It has exactly one of Port, Socket and Start.
type App struct {
	Name        string `json:"name"`
	Title       string `json:"title"` // the text of its button
	Description string `json:"description,omitempty"`
	Port        int    `json:"port,omitempty"`   // of localhost
	Socket      string `json:"socket,omitempty"` // path of a unix socket
	Path        string `json:"path,omitempty"`   // of its first page; default /
	Who         string `json:"who,omitempty"`    // everybody (default), admins
	// Login is a shell command that runs as the account. Its last line is an address of the
	// application that logs the account in. That address takes the place of Path.
	Login string `json:"login,omitempty"`
	// Start is a shell command that serves one account on the socket $VCN_SOCKET, in a job of that account.
	Start string `json:"start,omitempty"`
}

// RunsAsJob reports whether each account starts the application on a worker.
func (a App) RunsAsJob() bool { return a.Start != "" }

func (c *checker) apps() {
	if n := len(c.roll.Apps); n > appsMax {
		c.bad("apps", strconv.Itoa(n), fmt.Sprintf("at most %d entries", appsMax))
		return
	}
	for i, a := range c.roll.Apps {
		at := fmt.Sprintf("apps[%d].", i)
		if !reName.MatchString(a.Name) {
			c.bad(at+"name", a.Name, wantName)
		} else if slices.ContainsFunc(c.roll.Apps[:i], func(b App) bool { return b.Name == a.Name }) {
			c.bad(at+"name", a.Name, "each application once")
		}
		if strings.TrimSpace(a.Title) == "" || !oneLine(a.Title, 40) {
			c.bad(at+"title", a.Title, "the text of its button: one line of 1-40 characters, such as Open notebook")
		}
		if !oneLine(a.Description, 200) {
			c.bad(at+"description", a.Description, "one line of at most 200 characters")
		}
		if !slices.Contains([]string{"", WhoEverybody, WhoAdmins}, a.Who) {
			c.bad(at+"who", a.Who, WhoEverybody+" or "+WhoAdmins)
		}
		c.appPlace(at, a)
	}
}

// appPlace checks where an application listens, and where a visit begins.
func (c *checker) appPlace(at string, a App) {
	switch {
	case a.RunsAsJob():
		c.appStart(at, a)
	case a.Socket == "" && (a.Port < 1 || a.Port > 65535):
		c.bad(at+"port", strconv.Itoa(a.Port), "a port of the frontend, 1-65535, or a socket")
	case a.Socket != "" && a.Port != 0:
		c.bad(at+"socket", a.Socket, "nothing, because it has a port")
	case a.Socket != "" && (pathFault(a.Socket) != "" || len(a.Socket) > socketBytesMax):
		c.bad(at+"socket", a.Socket, fmt.Sprintf("the absolute path of a unix socket, up to %d characters", socketBytesMax))
	}
	_, err := url.ParseRequestURI(a.Path)
	switch {
	case a.Path == "":
	case a.Login != "":
		c.bad(at+"path", a.Path, "nothing, because login prints the first address")
	case err != nil || a.Path[0] != '/' || strings.HasPrefix(a.Path, "//") || strings.ContainsAny(a.Path, `\ `) || len(a.Path) > 500:
		c.bad(at+"path", a.Path, "the path of its first page, such as /dashboard/")
	}
	if a.Login != "" && (strings.TrimSpace(a.Login) == "" || !oneLine(a.Login, 500)) {
		c.bad(at+"login", a.Login, "a shell command: one line of at most 500 characters")
	}
}

func (c *checker) appStart(at string, a App) {
	switch {
	case a.Port != 0, a.Socket != "":
		c.bad(at+"start", a.Start, "nothing, because it has a port or a socket")
	case strings.TrimSpace(a.Start) == "", !oneLine(a.Start, 500):
		c.bad(at+"start", a.Start, "a shell command that listens on $VCN_SOCKET: one line of at most 500 characters")
	}
}

func oneLine(s string, charactersMax int) bool {
	return utf8.RuneCountInString(s) <= charactersMax && !strings.ContainsFunc(s, unicode.IsControl)
}

// appClashes refuses two rolls that give one name to their applications.
func (r Recipe) appClashes() error {
	owner := map[string]*Roll{}
	for _, roll := range r.Rolls {
		for _, a := range roll.Apps {
			if o := owner[a.Name]; o != nil {
				return &ResolveError{Kind: ErrClash, Detail: fmt.Sprintf("%s and %s both have a web application %s", o.Name, roll.Name, a.Name)}
			}
			owner[a.Name] = roll
		}
	}
	return nil
}

// addedApps returns the applications that may trust the header X-Vcn-Account. No built-in one reads it.
func (r Recipe) addedApps() (apps []App) {
	for _, roll := range r.Rolls {
		if !roll.builtin {
			apps = append(apps, roll.Apps...)
		}
	}
	return slices.DeleteFunc(apps, App.RunsAsJob) // only their own account reaches them
}

// Apps returns the applications of rolls that are named as name@version. It passes over rolls that
// the catalog lacks.
func (c *Catalog) Apps(ids []string) (apps []App) {
	for _, r := range c.rollsByID(ids) {
		apps = append(apps, r.Apps...)
	}
	return apps
}

func (c *Catalog) rollsByID(ids []string) (found []*Roll) {
	for _, id := range ids {
		name, version, _ := strings.Cut(id, "@")
		for _, r := range c.rolls[name] {
			if r.Version == version {
				found = append(found, r)
			}
		}
	}
	return found
}
