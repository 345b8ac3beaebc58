package accounts

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"vcn/rolls/guest/edits"
	"vcn/rolls/guest/live"
	"vcn/rolls/guest/node"
	"vcn/rolls/guest/passwd"
	"vcn/rolls/guestapi"
)

const (
	loginKeysDir = "/etc/ssh/authorized_keys.d/"
	// clusterKeysFile has each account's key between the nodes. Only the frontend has it.
	clusterKeysFile = "/etc/vcn/account-keys"
)

// syncer is one run of Sync.
type syncer struct {
	node          node.Node
	frontend      bool
	schedulerDown bool
	firstFailure  error
}

// Sync makes the node's accounts those of node.AccountList, and returns the first failure.
func Sync(n node.Node) error {
	if !n.Exists(node.AccountList) {
		return nil
	}
	lock, err := n.Lock(node.AccountList+".lock", time.Minute)
	if err != nil {
		return err
	}
	defer lock.Close()
	db, err := loadDatabase(n)
	if err != nil {
		return err
	}
	s := &syncer{node: n, frontend: n.Exists(clusterKeysFile)}
	latest, gone := latestList(n).Accounts()
	s.revokeAccess(latest, gone)
	revoked := s.firstFailure == nil
	for _, name := range gone {
		if uid, known := db.UID(name); known {
			s.removeAccount(name, uid)
		}
	}
	if granted := grantedAccounts(n, latest, gone); s.registerWithVolumes(db, granted) {
		s.addAccounts(granted, gone)
		if s.frontend {
			s.flushNFSGroups()
			s.noteFailure("a home cannot be made", MakeHomes(n))
		}
	}
	if s.schedulerDown {
		err := runProgram("systemd-run", "--quiet", "--collect", "--on-active=1min", guestapi.Accounts.Path())
		s.noteFailure("the jobs of removed accounts cannot be cancelled later", err)
	}
	if s.firstFailure != nil && revoked && len(gone) > 0 {
		return fmt.Errorf("%w (removed accounts cannot log in)", s.firstFailure)
	}
	return s.firstFailure
}

// SyncAtBoot is Sync, but succeeds if a change is unfinished. A host can try that change again, and
// report its failure, only once the node is ready.
func SyncAtBoot(n node.Node) error {
	if err := Sync(n); err != nil && !live.Unfinished(n) {
		return err
	}
	return nil
}

// latestList returns where the newest list of accounts is. During a change the disk may have had no room for it.
func latestList(n node.Node) node.Node {
	if dir := os.Getenv(live.StagingVariable); dir != "" && node.At(dir).Exists(node.AccountList) {
		return node.At(dir)
	}
	return n
}

// grantedAccounts returns the list on the disk, less what the latest list takes away.
func grantedAccounts(n node.Node, latest []node.Account, gone []string) []node.Account {
	noAdmin := map[string]bool{}
	for _, a := range latest {
		noAdmin[a.Name] = !a.Admin
	}
	granted, _ := n.Accounts()
	for i, a := range granted {
		granted[i].Admin = a.Admin && !noAdmin[a.Name]
	}
	return slices.DeleteFunc(granted, func(a node.Account) bool { return slices.Contains(gone, a.Name) })
}

func (s *syncer) noteFailure(what string, err error) {
	if err != nil {
		err = fmt.Errorf("%s: %s", what, node.Reason(err))
		fmt.Fprintln(os.Stderr, err)
		s.firstFailure = cmp.Or(s.firstFailure, err)
	}
}

// revokeAccess lets nobody log in to the accounts that are gone, and takes sudo from those that are no admins.
func (s *syncer) revokeAccess(present []node.Account, gone []string) {
	for _, name := range gone {
		// With its record left, the file would count as deleted by the owner, and not come back with the account.
		for _, file := range []string{loginKeysDir + name, edits.RecordDir + loginKeysDir + name} {
			if err := os.Remove(s.node.Path(file)); !errors.Is(err, fs.ErrNotExist) {
				s.noteFailure("the keys of "+name+" cannot be removed", err)
			}
		}
	}
	var noAdmins []string
	for _, a := range present {
		if !a.Admin {
			noAdmins = append(noAdmins, a.Name)
		}
	}
	err := s.editDatabase(s.node.ReplaceOrOverwrite, func(db *passwd.Database) {
		for _, name := range gone {
			db.Disable(name)
		}
		db.RemoveAdmins(noAdmins)
	})
	s.noteFailure("removed accounts and former admins keep their access", err)
}

// registerWithVolumes has the data volumes learn the numbers of new accounts, and reports whether accounts may be
// added. Until then a new number may own somebody else's files. The volumes also learn whether there are accounts outside
// the project's group, which can change without a new account.
func (s *syncer) registerWithVolumes(db *passwd.Database, accounts []node.Account) bool {
	isNew := func(a node.Account) bool {
		_, known := db.UID(a.Name)
		return !known
	}
	if !s.frontend || s.node.Text("/etc/vcn/volumes") == "" {
		return true
	}
	hasNew := slices.ContainsFunc(accounts, isNew)
	if !hasNew && !s.node.Exists(node.ProjectGroupList) {
		return true
	}
	err := runProgram(s.node.Path(guestapi.Dir+"volumes"), "accounts")
	s.noteFailure("the data volumes cannot list the accounts", err)
	return err == nil || !hasNew
}

func (s *syncer) addAccounts(accounts []node.Account, gone []string) {
	err := s.editDatabase(s.node.Replace, func(db *passwd.Database) {
		s.noteFailure("the project's group cannot be made", s.setProjectGroup(db, accounts, gone))
		var admins []string
		for _, a := range accounts {
			if err := addAccount(db, a); err != nil {
				s.noteFailure("the account "+a.Name+" cannot be made", err)
			} else if a.Admin {
				admins = append(admins, a.Name)
			}
		}
		s.noteFailure("nobody can become an admin", db.AddAdmins(admins))
	})
	s.noteFailure("accounts cannot be added", err)
}

// setProjectGroup gives the project's group the members of node.ProjectGroupList, if the node has that list.
func (s *syncer) setProjectGroup(db *passwd.Database, accounts []node.Account, gone []string) error {
	if !s.node.Exists(node.ProjectGroupList) {
		return nil
	}
	names := slices.Clone(gone)
	for _, a := range accounts {
		names = append(names, a.Name)
	}
	// On a full disk the list may be older than a removal.
	members := slices.DeleteFunc(s.node.ProjectGroup(), func(name string) bool { return slices.Contains(gone, name) })
	return db.SetProjectGroup(members, names)
}

// flushNFSGroups makes the NFS server look up the groups of accounts again. It would keep the old ones for half an hour.
func (s *syncer) flushNFSGroups() {
	const flush = "/proc/net/rpc/auth.unix.gid/flush"
	if s.node.Exists(flush) {
		_ = s.node.Write(flush, fmt.Sprintln(time.Now().Unix()+1), 0) // the cache also expires by itself
	}
}

func addAccount(db *passwd.Database, a node.Account) error {
	db.Enable(a.Name)
	if _, known := db.UID(a.Name); known {
		return nil
	}
	if other := db.NameOf(a.UID); other != "" {
		return fmt.Errorf("the local account %s has its UID %d; change that with usermod --uid", other, a.UID)
	}
	return db.Add(passwd.Account{Name: a.Name, UID: a.UID, GID: a.UID, FullName: a.Name, Home: homesDir + "/" + a.Name, Shell: "/bin/bash"})
}

func loadDatabase(n node.Node) (*passwd.Database, error) { return passwd.Load(os.DirFS(n.Path("/"))) }

// editDatabase edits the files of accounts under their lock, and stores those that have changed with write.
func (s *syncer) editDatabase(write func(string, node.File) error, edit func(*passwd.Database)) error {
	lock, err := s.node.LockPasswd()
	if err != nil {
		return err
	}
	defer lock.Close()
	db, err := loadDatabase(s.node)
	if err != nil {
		return err
	}
	edit(db)
	for _, table := range db.Changed() {
		file := node.File{Content: table.Content(), Mode: table.Mode, UID: os.Getuid(), GID: os.Getgid()}
		if info, err := os.Stat(s.node.Path(table.Path)); err == nil {
			file = node.FileLike(info, file.Content)
		}
		if err := write(table.Path, file); err != nil {
			return fmt.Errorf("/%s: %s", table.Path, node.Reason(err))
		}
	}
	return nil
}
