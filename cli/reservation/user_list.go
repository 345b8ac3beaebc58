package reservation

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/people"
	"vcn/cli/access"
	"vcn/cli/app"
	"vcn/internal/lazyregexp"
)

// listed is a person of a list, with the account that the list's reader gave.
type listed struct {
	Person  string   `json:"person"`
	Mail    string   `json:"mail,omitempty"`
	Account string   `json:"account"`
	Cluster string   `json:"cluster,omitempty"` // one's own
	Keys    []string `json:"keys"`
	Line    int      `json:"line"`
	Note    string   `json:"note,omitempty"`
	Link    string   `json:"link,omitempty"`
	withOneTime
	admin    bool
	linked   bool // gets a personal link
	existing bool // the cluster has the account already, so the list is not its source
	identity api.Identity
	place    people.Place
}

// user returns the account of a person who has keys or gets a link.
func (p listed) user() api.User {
	return api.User{Name: p.Account, Keys: p.Keys, Admin: p.admin, Link: p.linked, Person: p.identity}
}

// userList is a list of people that a command was given.
type userList struct {
	file    string
	people  []listed
	read    people.List // as it was read
	skipped []people.SkippedRow
	notes   []string
	columns []people.Column
	spec    api.Spec // that is booked for them
	left    []string // accounts whose codes end, because their people have left the list
	course  string   // its name, once the links are made
	mails   bool     // the site can mail them
}

// givenList returns the command's list of people. It is empty if the command was given none.
func givenList(a *app.App) *userList {
	if a.Appendix == nil {
		a.Appendix = &userList{}
	}
	return a.Appendix.(*userList)
}

func (l *userList) HasSecrets() bool { return l.codes() > 0 }

func (l *userList) Show(a *app.App) {
	showCodes(a)
	showLinks(a)
}

func (l *userList) AddTo(answer any) any {
	if len(l.people) == 0 {
		return answer
	}
	return withPeople{answer, *l}
}

func listFlag(fl *pflag.FlagSet, to *string, layout *people.Layout) {
	fl.StringVar(to, "users", "", helpOf("users"))
	layoutFlags(fl, layout)
}

// readList reads a list of people beside what is known of their cluster.
func readList(ctx context.Context, a *app.App, file string, accountSize int, known people.Known) (userList, error) {
	out := userList{file: app.FileName(file)}
	known.Apart = known.Links // a link tells its person the account
	list, err := app.Interruptible(ctx, func() (people.List, error) {
		text, dir, err := readListFile(a, file)
		if err != nil {
			return people.List{}, err
		}
		return known.Read(ctx, text, os.DirFS(dir), accountSize)
	})
	var wrong people.Fault
	if errors.As(err, &wrong) {
		p := api.Invalid(out.file+": the list of people cannot be understood", wrong)
		if more := len(wrong) - listFaultsMax; more > 0 {
			p.Errors = append(slices.Clip(wrong[:listFaultsMax]), api.FieldError{Field: fmt.Sprintf("and %d more lines", more), Want: "the same care"})
		}
		p.Next = "Nothing was changed. Correct the list and try again."
		if len(list.Columns) > 0 {
			p.Next += "\nIts columns are " + columnLine(list.Columns) + "\n" + columnAdvice
		}
		return out, p
	} else if err != nil {
		return out, err
	}
	out.read, out.skipped, out.notes, out.columns = list, list.Skipped, list.Notes, list.Columns
	noteUnused(a, out)
	for _, n := range list.Notes {
		a.Note("%s: %s", out.file, app.OneLine(n))
	}
	for _, s := range list.Skipped {
		a.Note("%s: %s", out.file, s)
	}
	for _, p := range list.People {
		note := placeNotes[p.Place]
		if differences := p.Differences(); len(differences) > 0 {
			if e, _ := p.Correction(); p.Recorded.LosesAddress(e.Over(p.Recorded)) {
				differences = append(differences, "a new link replaces the old one")
			}
			note = "is corrected: " + strings.Join(differences, "; ")
		}
		out.people = append(out.people, listed{Person: p.Label(), Mail: p.Mail, Account: p.Account, Keys: append([]string{}, p.Keys...), Line: p.Line,
			Note: note, identity: p.Identity(), place: p.Place, linked: p.Link, existing: p.Place == people.Has})
	}
	return out, nil
}

// listFaultsMax bounds how many lines one answer names.
const listFaultsMax = 40

func readListFile(a *app.App, file string) (text []byte, dir string, err error) {
	in := a.Stdin
	if file != "-" {
		f, err := os.Open(file)
		if err != nil {
			return nil, "", app.Usage("cannot read the list of people: "+err.Error(), "Check the path after --users")
		}
		defer f.Close()
		in, dir = f, filepath.Dir(file)
	} else {
		dir = "."
	}
	text, err = io.ReadAll(io.LimitReader(in, int64(people.WorkbookSizeMax)+1))
	switch {
	case err != nil:
		return nil, "", app.Usage("cannot read the list of people: "+err.Error(), "Check the path after --users")
	case people.IsWorkbook(text) && len(text) > int(people.WorkbookSizeMax):
		return nil, "", app.Usage(fmt.Sprintf("%s: the workbook is larger than %s", app.FileName(file), people.WorkbookSizeMax), `Save the list's sheet as "CSV UTF-8"`)
	case !people.IsWorkbook(text) && len(text) > api.SpecSizeMax:
		return nil, "", app.Usage(fmt.Sprintf("%s: the list of people is longer than %s", app.FileName(file), api.Quantity(api.SpecSizeMax)), "Is it the right file?")
	}
	return text, dir, nil
}

// needKeys names everybody who has neither a key nor an account nor a code.
func (l userList) needKeys() error {
	var who []string
	account := ""
	for _, p := range l.people {
		if p.place == people.Keyless {
			who = append(who, fmt.Sprintf("line %d: %s", p.Line, app.OneLine(p.Person)))
			account = p.Account
		}
	}
	if len(who) == 0 {
		return nil
	}
	has := "people have"
	if len(who) == 1 {
		has = "person has"
	}
	return &api.Problem{Title: "Usage", Status: 400, Code: api.CodeInvalid, Reasons: who,
		Detail: fmt.Sprintf("%s: %d %s no ssh key", l.file, len(who), has),
		Next: "Nothing was changed. To give them personal links, with which a browser is enough, add --links to vcnctl reserve, apply or user add\n" +
			"Or each of them makes a key with: ssh-keygen -t ed25519\n" +
			"and sends you the file that ends in .pub. Put its text into a column \"key\" of the list,\n" +
			"or save it beside the list under the account's name, such as " + account + ".pub\n" +
			"Or give them codes, with which they set their keys themselves: add --codes to vcnctl reserve, apply or user add"}
}

// addPeople adds the people of a list to the users of a specification. With apply, those who have an
// account on its cluster keep it as it is, unless the list has keys for it.
func addPeople(ctx context.Context, a *app.App, f specFlags, spec *api.Spec) error {
	known := people.Known{}
	var err error
	if f.applied || len(spec.Volumes) > 0 {
		known, err = app.Ask(ctx, a, "the accounts", func(c *client.Client) (people.Known, error) { return knownFor(ctx, c, *spec, f.applied) })
	}
	if err != nil {
		return err
	}
	known.Spec, known.Rekey, known.Links, known.Layout = spec.Users, true, f.links, f.layout
	list, err := readList(ctx, a, f.people, people.AccountSizeMax, known)
	if err != nil {
		return err
	}
	if err := list.check(f.codes, func(account string) string {
		switch {
		case userNamed(spec.Users, account) < 0:
			return wantOwnKey(spec.Name, account)
		case f.file == "":
			return `another name in a column "login": your own account is ` + account + `, too (--user gives you another one)`
		}
		return `another name in a column "login": the specification has an account ` + account + ` with other keys`
	}); err != nil {
		return err
	}
	spec.Users = slices.Clone(spec.Users)
	codes := map[string]bool{}
	for _, k := range known.Codes {
		codes[k.Account] = true
	}
	for _, p := range list.people {
		switch u := p.user(); {
		case p.place == people.New:
			spec.Users = append(spec.Users, u)
		case p.place == people.Has && userNamed(known.Spec, p.Account) < 0:
			had := known.Users[userNamed(known.Users, p.Account)]
			if u.Person, u.Link = had.Person, u.Link || had.Link; len(u.Keys) == 0 {
				u.Keys = had.Keys
			}
			spec.Users = append(spec.Users, u)
		}
		delete(codes, p.Account)
	}
	for _, u := range known.Spec {
		delete(codes, u.Name)
	}
	list.left = slices.Sorted(maps.Keys(codes))
	a.Appendix = &list
	return list.fits(len(spec.Users), list.count(people.Keyless)+list.count(people.Waits))
}

// knownFor asks what is known of the cluster of a specification. With applied it may stand already.
func knownFor(ctx context.Context, c *client.Client, spec api.Spec, applied bool) (people.Known, error) {
	if applied {
		r, ok, err := app.ReservationNamed(ctx, c, spec)
		if err != nil {
			return people.Known{}, err
		}
		if ok && (r.State != api.StateEnding || r.ParkedUntil != nil) {
			return people.OfCluster(ctx, c, r)
		}
	}
	return people.OfSpec(ctx, c, spec, false)
}

// keepListed returns the users of a specification that is applied without a list, with the accounts
// that lists have made. To leave the list out by mistake must not end a class's sessions and jobs.
func keepListed(a *app.App, r api.Reservation, users []api.User) []api.User {
	if len(givenList(a).people) > 0 {
		return users
	}
	var kept []string
	for _, u := range r.Spec.Users {
		if u.Person != (api.Identity{}) && userNamed(users, u.Name) < 0 {
			users, kept = append(slices.Clip(users), u), append(kept, u.Name)
		}
	}
	if len(kept) > 0 {
		a.Note("the accounts from a list of people stay: %s. To change them, add --users FILE, or use vcnctl user remove", app.SomeOf(kept))
	}
	return users
}

func userNamed(users []api.User, name string) int {
	return slices.IndexFunc(users, func(u api.User) bool { return u.Name == name })
}

func wantOwnKey(cluster, account string) string {
	return fmt.Sprintf(`another name in a column "login", as the account %[2]s has other keys; or, if only the key is new: vcnctl user key %[1]s %[2]s --key FILE`, cluster, account)
}

// count counts the people of a place.
func (l userList) count(place people.Place) int {
	n := 0
	for _, p := range l.people {
		if p.place == place {
			n++
		}
	}
	return n
}

// fits refuses a list with which a cluster would have too many accounts and codes.
func (l userList) fits(accounts, codes int) error {
	var f api.FieldError
	if errors.As(people.Room(accounts, codes), &f) {
		f.Field = cmp.Or(l.file, "NAME")
		return app.Usage("there are too many people for one cluster", "Nothing was changed.", f)
	}
	return nil
}

// ownAccount returns the account of whoever reserves. With a list of people, or with members, it may be missing.
func ownAccount(a *app.App, f specFlags) ([]api.User, error) {
	if own, ok := f.me.OwnAccount(); ok && len(f.keys) == 0 {
		own.Admin = f.admin
		return []api.User{own}, nil
	}
	forOthers := f.people+f.each != "" || f.members.given() || f.given.AllMembers
	if forOthers && f.user == "" && len(f.keys) == 0 && access.DefaultKey(a) == "" {
		a.Note("you get no account of your own, as there is no ssh public key in ~/.ssh; give one with --key FILE")
		return nil, nil
	}
	keys, err := access.ReadKeys(a, f.keys)
	return []api.User{{Name: cmp.Or(f.user, f.me.Profile.Account, account(a)), Keys: keys, Admin: f.admin}}, err
}

// check refuses people whose account has other keys and, unless they get codes, those without a key.
// want says what to do about such an account.
func (l userList) check(codes bool, want func(account string) string) error {
	var wrong []api.FieldError
	for _, p := range l.people {
		if p.place == people.Taken {
			wrong = append(wrong, api.FieldError{Field: fmt.Sprintf("line %d", p.Line), Value: p.Person, Want: want(p.Account)})
		}
	}
	if len(wrong) > 0 {
		p := api.Invalid(l.file+": accounts are taken", wrong)
		p.Next = "Nothing was changed."
		return p
	}
	if codes {
		return nil
	}
	return l.needKeys()
}

// tellPeople shows who gets which account, before anything is done. It is a part of the answer
// of a dry run. Programs have it in the answer anyway.
func tellPeople(a *app.App, answer bool) {
	if len(givenList(a).people) == 0 || a.Flags.Output != app.OutputTable {
		return
	}
	w := a.Stderr
	if answer {
		w = a.Stdout
	}
	header, noted := []string{"PERSON", "ACCOUNT", "KEYS"}, slices.ContainsFunc(givenList(a).people, func(p listed) bool { return p.Note != "" })
	mailed := slices.ContainsFunc(givenList(a).people, func(p listed) bool { return p.linked && p.Mail != "" }) // links go there
	if mailed {
		header = append(header, "MAIL")
	}
	if noted {
		header = append(header, "NOTE")
	}
	rows := make([][]string, len(givenList(a).people))
	for i, p := range givenList(a).people {
		rows[i] = []string{p.Person, p.Account, strings.Join(keyComments(p.Keys), ", ")}
		if mailed {
			rows[i] = append(rows[i], p.Mail)
		}
		if noted {
			rows[i] = append(rows[i], p.Note)
		}
	}
	fmt.Fprint(w, columnTable(givenList(a).columns)+app.RenderTable(header, rows)+"\n")
	if len(givenList(a).left) > 0 {
		fmt.Fprintf(w, "These codes end, as their people are not on the list: %s\n\n", strings.Join(givenList(a).left, ", "))
	}
}

// withPeople is an answer that also says who of a list has which account.
type withPeople struct {
	answer any
	list   userList
}

// MarshalJSON adds the fields people, columns, skipped, notes and endedCodes to the answer's own.
func (w withPeople) MarshalJSON() ([]byte, error) {
	answer, err := json.Marshal(w.answer)
	if err != nil {
		return nil, err
	}
	list, err := json.Marshal(struct {
		People  []listed            `json:"people"`
		Columns []people.Column     `json:"columns,omitempty"`
		Skipped []people.SkippedRow `json:"skipped,omitempty"`
		Notes   []string            `json:"notes,omitempty"`
		Ended   []string            `json:"endedCodes,omitempty"`
	}{w.list.people, w.list.columns, w.list.skipped, w.list.notes, w.list.left})
	if err != nil || !bytes.HasSuffix(answer, []byte("}")) {
		return answer, err
	}
	comma := ","
	if string(answer) == "{}" {
		comma = ""
	}
	return fmt.Appendf(nil, "%s%s%s", answer[:len(answer)-1], comma, list[1:]), nil
}

var fieldOfUser = lazyregexp.New(`^(users|each)\[(\d+)\]`)

// ofList names the lines of a list that wrong fields of users came from.
func ofList(a *app.App, errs []api.FieldError, spec api.Spec) []api.FieldError {
	for i, e := range errs {
		m := fieldOfUser.FindStringSubmatch(e.Field)
		if m == nil {
			continue
		}
		users := spec.Users
		if m[1] == "each" {
			users = spec.Each
		}
		n, err := strconv.Atoi(m[2])
		if err != nil || n >= len(users) {
			continue
		}
		for _, p := range givenList(a).people {
			if p.Account == users[n].Name && !p.existing {
				errs[i].Field = fmt.Sprintf("line %d of %s", p.Line, givenList(a).file)
			}
		}
	}
	return errs
}
