package webui

import (
	"cmp"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/gosimple/unidecode"

	"vcn/api"
	"vcn/api/people"
)

// peopleShown is how many people one page of the table has.
const peopleShown = 50

// peopleBody is the table of a course's people and their invitations.
type peopleBody struct {
	courseAt
	Links          handout
	Mails          bool // the site can mail links
	Rows           []invitee
	Search         string
	Everybody      int    // before the search
	Found          int    // on all pages
	First, Last    int    // of this page, from 1
	Earlier, Later string // addresses of the pages beside this one
	Done           string
}

// invitee is one person of a course.
type invitee struct {
	api.Link
	Address  string // of the personal page
	Keys     string // what the ssh keys are called
	Member   bool
	Code     bool // has a one-time code, and no account yet
	Absent   bool // from the chosen date
	Mailto   string
	SameMail string // another account with this address
}

// Label is what people call the person.
func (p invitee) Label() string { return cmp.Or(p.Person.Name, p.Account) }

// linkStates are the words and the colours of the states of links.
var linkStates = map[api.LinkState]inviteeState{
	api.LinkMade: {"Not opened yet", ""}, api.LinkMailing: {"Mail is on its way", "booked"}, api.LinkMailed: {"Mailed", "booked"},
	api.LinkMailFailed: {"Mail failed", "bad"}, api.LinkUsed: {"Opened", "good"}, api.LinkRevoked: {"Revoked", "warn"},
}

type inviteeState struct{ Text, Class string }

// Status says how far the invitation has come, or how the person gets in without one.
func (p invitee) Status() inviteeState {
	switch {
	case p.Code:
		return inviteeState{"Has a one-time code", ""}
	case p.State != api.LinkNone:
		return linkStates[p.State]
	case p.Member:
		return inviteeState{"Member", "good"}
	case p.Keys != "":
		return inviteeState{"Has an ssh key", "good"}
	}
	return inviteeState{"No link yet", "warn"}
}

// matches reports whether a search finds the person. Commas separate its terms. Case and accents do not count.
func (p invitee) matches(search string) bool {
	plain := func(text string) string { return strings.ToLower(unidecode.Unidecode(text)) }
	text := plain(strings.Join([]string{p.Account, p.Person.Name, p.Person.Mail, p.Person.Login, p.Person.Number}, " , "))
	for term := range strings.SplitSeq(plain(search), ",") {
		if term = strings.TrimSpace(term); term != "" && (strings.Contains(text, term) || strings.HasPrefix(strings.ToLower(p.Status().Text), term)) {
			return true
		}
	}
	return strings.TrimSpace(search) == ""
}

// handout counts the links of a course.
type handout struct {
	Course           string
	Search           string // narrows the CSV and the sheet
	Made, Opened     int
	Unsent, Mailable int      // neither mailed nor opened; those of them that the site can mail
	Missing          []string // accounts that only a link opens, and that have none
}

func handoutOf(c api.Course, links api.Links) handout {
	h, members := handout{Course: c.ID}, map[string]bool{}
	for _, u := range c.Users {
		members[u.Name] = u.Member != ""
	}
	for _, l := range links.Items {
		if l.Path != "" {
			h.Made++
		}
		switch {
		case l.State == api.LinkUsed:
			h.Opened++
		case l.State == api.LinkNone && l.Keys == 0 && !members[l.Account]:
			h.Missing = append(h.Missing, l.Account)
		case l.State == api.LinkMade || l.State == api.LinkMailFailed:
			if h.Unsent++; links.Mails && l.Person.Mail != "" {
				h.Mailable++
			}
		}
	}
	return h
}

func (s *Server) coursePeopleRoutes(mux *http.ServeMux) {
	const table = "/courses/{id}/people"
	mux.HandleFunc("GET "+table, s.coursePage(s.showPeople))
	mux.HandleFunc("GET "+table+"/links.csv", s.coursePage(serveLinksCSV))
	mux.HandleFunc("GET "+table+"/sheet", s.coursePage(s.showSheet))
	mux.HandleFunc("GET "+table+"/limits", s.coursePage(s.showLimits))
	mux.HandleFunc("POST "+table+"/links", s.coursePage(handOut))
	for _, method := range []string{"GET ", "POST "} {
		mux.HandleFunc(method+table+"/add", s.coursePage(s.addPeople))
		mux.HandleFunc(method+table+"/{account}/{do}", s.coursePage(s.changeInvitee))
	}
	mux.HandleFunc("GET /live/clusters/{id}/users", s.liveUsers())
	mux.HandleFunc("GET /clusters/{id}/users", s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		c, _, err := v.Reservation(r.Context(), r.PathValue("id"), 0, 0)
		if err == nil {
			http.Redirect(w, r, "/courses/"+c.Course()+"/people?date="+c.ID, http.StatusSeeOther)
		}
		return err
	}))
}

// inviteesOf returns the people of a course by their accounts, and its links with the site's address.
func inviteesOf(r *http.Request, v *visit, c courseAt) ([]invitee, api.Links, error) {
	links, err := v.Links(r.Context(), c.ID)
	if err != nil {
		return nil, links, err
	}
	links.Site = cmp.Or(links.Site, "https://"+r.Host)
	users, present := map[string]api.User{}, map[string]bool{}
	for _, u := range c.Users {
		users[u.Name] = u
	}
	for _, u := range c.Cluster.Spec.Users {
		present[u.Name] = true
	}
	var all []invitee
	shared := links.SharedAddresses()
	for _, l := range links.Items {
		u := users[l.Account]
		p := invitee{Link: l, Keys: keyNames(u.Keys), Member: u.Member != "", Absent: !present[l.Account] && !c.Each, SameMail: shared[l.Account]}
		if l.Path != "" {
			p.Address = links.Site + l.Path
		}
		all = append(all, p)
	}
	codes, err := v.Codes(r.Context(), c.Cluster.ID)
	for _, k := range codes {
		all = append(all, invitee{Link: api.Link{Account: k.Account, Admin: k.Admin, Person: k.Person, State: api.LinkNone}, Code: true})
	}
	return all, links, err
}

// chosenInvitees leaves those that the address asks for: one account, or what a search finds.
func chosenInvitees(all []invitee, q url.Values) []invitee {
	search, account := q.Get("search"), q.Get("account")
	return slices.DeleteFunc(all, func(p invitee) bool { return !p.matches(search) || account != "" && p.Account != account })
}

// withheld reports whether a sheet or a CSV file leaves the person out. These go round in the class.
func (p invitee) withheld(r *http.Request) bool { return p.Staff && r.URL.Query().Get("account") == "" }

func (s *Server) showPeople(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	all, links, err := inviteesOf(r, v, c)
	if err != nil {
		return err
	}
	q := r.URL.Query()
	b := peopleBody{courseAt: c, Links: handoutOf(c.Course, links), Mails: links.Mails, Search: q.Get("search"), Everybody: len(all), Done: takeDone(w, r)}
	b.Links.Search = b.Search
	found := chosenInvitees(all, q)
	page, _ := strconv.Atoi(q.Get("page")) // anything else is the first
	page = max(1, min(page, (len(found)+peopleShown-1)/peopleShown))
	b.Found, b.First, b.Last = len(found), (page-1)*peopleShown+1, min(page*peopleShown, len(found))
	if page > 1 {
		b.Earlier = c.Below("/people", "search", b.Search, "page", strconv.Itoa(page-1))
	}
	if b.Last < b.Found {
		b.Later = c.Below("/people", "search", b.Search, "page", strconv.Itoa(page+1))
	}
	b.Rows = found[b.First-1 : b.Last]
	for i := range b.Rows {
		b.Rows[i].Mailto = mailtoOf(b.Rows[i], c.Label())
	}
	return s.show(w, v, "course-people", "People of "+c.Label(), "clusters", b)
}

// mailtoOf returns the address that opens an invitation in the visitor's own mail program (RFC 6068).
func mailtoOf(p invitee, course string) string {
	if p.Address == "" || p.Person.Mail == "" {
		return ""
	}
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	body := "Hello " + p.Label() + ",\r\n\r\nThis is your own page for " + course + ". It works for every date.\r\n\r\n" +
		p.Address + "\r\n\r\nKeep the link to yourself: whoever has it can work in your account.\r\n"
	return "mailto:" + strings.ReplaceAll(escape(p.Person.Mail), "%40", "@") + "?subject=" + escape("Your link for "+course) + "&body=" + escape(body)
}

func serveLinksCSV(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	all, links, err := inviteesOf(r, v, c)
	if err != nil {
		return err
	}
	var rows []api.Link
	for _, p := range chosenInvitees(all, r.URL.Query()) {
		if !p.withheld(r) {
			rows = append(rows, p.Link)
		}
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": c.Name + "-links.csv"}))
	return people.WriteLinks(w, links.Site, rows, people.Separator(r.Header.Get("Accept-Language")))
}

// handOut makes or mails links: that of one account, or all that lack it. No link is replaced.
func handOut(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	req := api.LinksRequest{Mail: r.PostFormValue("do") == "mail"}
	req.Accounts = r.PostForm["account"]
	if len(req.Accounts) == 0 {
		links, err := v.Links(r.Context(), c.ID)
		if err != nil {
			return err
		}
		if req.Accounts = handoutOf(c.Course, links).Missing; req.Mail {
			req.Accounts = nil
			for _, l := range links.Items {
				if l.Person.Mail != "" && (l.State == api.LinkMade || l.State == api.LinkMailFailed) {
					req.Accounts = append(req.Accounts, l.Account)
				}
			}
		}
	}
	if len(req.Accounts) > 0 { // else the form was sent twice
		if _, err := v.MakeLinks(r.Context(), c.ID, req); err != nil {
			return err
		}
	}
	leadBack(w, r, map[bool]string{true: "mailed", false: "links"}[req.Mail], c.table(r))
	return nil
}

// table returns the address of the part of the table that a request came from.
func (c courseAt) table(r *http.Request) string {
	return c.Below("/people", "search", r.URL.Query().Get("search"), "page", r.URL.Query().Get("page"))
}

// Here returns the address of an action, which leads back to this part of the table.
func (b peopleBody) Here(path ...string) string {
	page := ""
	if b.First > 1 {
		page = strconv.Itoa(b.First/peopleShown + 1)
	}
	return b.Below("/people/"+strings.Join(path, "/"), "search", b.Search, "page", page)
}

// keyNames returns what the owners of keys call them, or else their kinds.
func keyNames(keys []string) string {
	var out []string
	for _, k := range keys {
		if f := strings.Fields(k); len(f) > 2 {
			out = append(out, strings.Join(f[2:], " "))
		} else if len(f) > 0 {
			out = append(out, f[0])
		}
	}
	return strings.Join(out, ", ")
}
