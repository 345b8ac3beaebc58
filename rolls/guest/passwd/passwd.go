package passwd

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
)

const (
	// UserIDMin is the first UID and GID that is not the system's; Debian Policy 9.2.2.
	UserIDMin = 1000
	// spareGIDMax is below the numbers of a cluster's accounts.
	spareGIDMax = 1999
	adminGroup  = "sudo"
	// keyOnlyShadow follows the name in shadow. No password matches "*".
	keyOnlyShadow = ":*:19000:0:99999:7:::"
	// disabledPassword begins the password of an account that was removed and is not deleted yet.
	disabledPassword = "!vcn"
)

// Account is a line of passwd(5).
type Account struct {
	Name                  string
	UID, GID              int
	FullName, Home, Shell string
}

// ParseAccount reads the line of an account that is not the system's.
func ParseAccount(line string) (Account, error) {
	fields := strings.Split(line, ":")
	if len(fields) != 7 || fields[0] == "" {
		return Account{}, errors.New("want name:x:uid:gid:gecos:home:shell")
	}
	uid, uidOK := parseUserID(fields[numberField])
	gid, gidOK := parseUserID(fields[groupField])
	if !uidOK || !gidOK {
		return Account{}, fmt.Errorf("%s: want a UID and a GID of at least %d", fields[0], UserIDMin)
	}
	return Account{Name: fields[0], UID: uid, GID: gid, FullName: fields[4], Home: fields[5], Shell: fields[6]}, nil
}

// parseUserID reads a UID or GID, and reports whether a person may have it.
func parseUserID(text string) (id int, ok bool) {
	id, err := strconv.Atoi(text)
	return id, err == nil && id >= UserIDMin
}

// Database is the accounts of a node, in memory.
type Database struct{ passwd, group, shadow, gshadow Table }

// Load reads the files below a node's root. An absent file counts as empty.
func Load(root fs.FS) (*Database, error) {
	db := &Database{
		passwd:  Table{Path: "etc/passwd", Mode: 0o644},
		group:   Table{Path: "etc/group", Mode: 0o644},
		shadow:  Table{Path: "etc/shadow", Mode: 0o640},
		gshadow: Table{Path: "etc/gshadow", Mode: 0o640},
	}
	for _, t := range db.tables() {
		text, err := fs.ReadFile(root, t.Path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		t.parse(string(text))
	}
	return db, nil
}

func (db *Database) tables() []*Table {
	return []*Table{&db.shadow, &db.gshadow, &db.group, &db.passwd}
}

// Changed returns the files to write. If they are written in this order, an interruption leaves no account
// in passwd that the others lack.
func (db *Database) Changed() []*Table {
	return slices.DeleteFunc(db.tables(), func(t *Table) bool { return !t.changed })
}

// UID returns the number of an account, and whether the node has the account.
func (db *Database) UID(name string) (uid int, ok bool) {
	uid, err := strconv.Atoi(field(db.passwd.line(name), numberField))
	return uid, err == nil
}

// NameOf returns an account that has a UID, or "".
func (db *Database) NameOf(uid int) string { return db.passwd.byNumber[strconv.Itoa(uid)] }

// Add adds an account with a group of its name. The line of an existing account stays, unless its numbers differ.
func (db *Database) Add(a Account) error {
	old := db.passwd.line(a.Name)
	oldUID, isPerson := parseUserID(field(old, numberField))
	if old != "" && !isPerson {
		return fmt.Errorf("the name %s belongs to the system", a.Name)
	}
	gid, err := db.addGroup(a.Name, a.GID)
	if err != nil {
		return err
	}
	if oldUID != a.UID || field(old, groupField) != strconv.Itoa(gid) {
		db.passwd.setLine(fmt.Sprintf("%s:x:%d:%d:%s:%s:%s", a.Name, a.UID, gid, a.FullName, a.Home, a.Shell))
	}
	if !db.shadow.has(a.Name) {
		db.shadow.appendLine(a.Name + keyOnlyShadow)
	}
	if !db.gshadow.has(a.Name) {
		db.gshadow.appendLine(a.Name + ":!::")
	}
	return nil
}

// addGroup makes the group of an account, and returns its GID. That is another than the wanted one if the owner
// has a group with that number: groupadd takes just the number that vcn gives to the next account.
func (db *Database) addGroup(name string, wanted int) (int, error) {
	taken := func(gid int) bool { return db.group.byNumber[strconv.Itoa(gid)] != "" }
	if line := db.group.line(name); line != "" {
		gid, isPerson := parseUserID(field(line, numberField))
		// shadow is written first, so it has the account also after an interruption.
		belongsToAccount := gid == wanted || db.shadow.has(name)
		if !isPerson || !belongsToAccount {
			return 0, fmt.Errorf("the group %s exists with the number %d, want %d", name, gid, wanted)
		}
		return gid, nil
	}
	gid := wanted
	for spare := spareGIDMax; taken(gid); spare-- {
		gid = spare
	}
	if gid < UserIDMin {
		return 0, fmt.Errorf("no number is free for the group %s", name)
	}
	db.group.appendLine(name + ":x:" + strconv.Itoa(gid) + ":")
	return gid, nil
}

// AddAdmins lets accounts use sudo.
func (db *Database) AddAdmins(names []string) error {
	if len(names) > 0 && !db.group.has(adminGroup) {
		return fmt.Errorf("no group %s for the admins", adminGroup)
	}
	for _, t := range []*Table{&db.group, &db.gshadow} {
		members := t.members(adminGroup)
		t.setMembers(adminGroup, append(members, without(names, members)...))
	}
	return nil
}

// RemoveAdmins takes sudo from accounts.
func (db *Database) RemoveAdmins(names []string) {
	for _, t := range []*Table{&db.group, &db.gshadow} {
		t.setMembers(adminGroup, without(t.members(adminGroup), names))
	}
}

func without(names, unwanted []string) []string {
	drop := make(map[string]bool, len(unwanted))
	for _, name := range unwanted {
		drop[name] = true
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return drop[name] })
}

// Disable expires an account, which ends logins also with keys in its home. Its line keeps its length, so the file
// can be overwritten in place without a risk to other lines.
func (db *Database) Disable(name string) {
	const expired = "::::::1:"
	if old := db.shadow.line(name); old != "" {
		head := name + ":" + disabledPassword
		padding := max(0, len(old)-len(head)-len(expired))
		db.shadow.setLine(head + strings.Repeat("!", padding) + expired)
	}
}

// Enable undoes Disable. An account that the owner has locked stays so.
func (db *Database) Enable(name string) {
	if strings.HasPrefix(field(db.shadow.line(name), passwordField), disabledPassword) {
		db.shadow.setLine(name + keyOnlyShadow)
	}
}
