package agent

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"sync"

	"vcn/fsm/model"
)

// AccountsFile has the lists of accounts that the records in AssignmentFile name. They are most of a store's
// assignment, and seldom change.
//
// An assignment is written first, with the lists that this file lacks, and this file after it. So the two fit
// together after a crash at any point, and a full disk that refuses this file holds nothing up.
const AccountsFile = "volume-accounts.json"

// keptAccounts knows what AccountsFile has. Its zero value writes the file anew when an assignment has lists.
type keptAccounts struct {
	mu     sync.Mutex // held while both files are written
	folder model.AccountFolder
	stored map[string]bool // digests that the file has for certain
	stale  bool            // it may have others too
}

func accountsPath(assignmentPath string) string {
	return filepath.Join(filepath.Dir(assignmentPath), AccountsFile)
}

// restore returns a kept assignment with its lists. It reports false if some are lost.
func (k *keptAccounts) restore(files Files, path string, as model.Assignment) (_ model.Assignment, whole bool, err error) {
	b, err := files.Read(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return model.Assignment{}, false, fmt.Errorf("read kept accounts: %w", err)
	}
	var lists map[string]model.VolumeAccounts
	if err == nil && json.Unmarshal(b, &lists) != nil {
		lists, k.stale = nil, true
	}
	k.stored = digestsOf(lists)
	if as.Accounts != nil && lists != nil {
		maps.Copy(lists, as.Accounts.Lists)
		as.Accounts.Lists = lists
	}
	as, whole = as.Unfold()
	return as, whole, nil
}

// fold returns an assignment without the lists that the file has, and all its lists.
func (k *keptAccounts) fold(as model.Assignment) (_ model.Assignment, lists map[string]model.VolumeAccounts, err error) {
	if as, err = k.folder.Fold(as); err != nil || as.Accounts == nil {
		return as, nil, err
	}
	lists = maps.Clone(as.Accounts.Lists)
	maps.DeleteFunc(as.Accounts.Lists, func(digest string, _ model.VolumeAccounts) bool { return k.stored[digest] })
	return as, lists, nil
}

// save makes the file have these lists and no others, because a former one may name a person who is erased.
// After a failure, the next assignment tries again.
func (k *keptAccounts) save(files Files, path string, lists map[string]model.VolumeAccounts) {
	wanted := digestsOf(lists)
	if !k.stale && maps.Equal(wanted, k.stored) {
		return
	}
	b, err := json.Marshal(lists)
	if err == nil {
		err = files.Write(path, b)
	}
	if k.stale = err != nil; k.stale { // the file is the old or the new one
		maps.DeleteFunc(wanted, func(digest string, _ bool) bool { return !k.stored[digest] })
	}
	k.stored = wanted
}

func digestsOf(lists map[string]model.VolumeAccounts) map[string]bool {
	digests := make(map[string]bool, len(lists))
	for digest := range lists {
		digests[digest] = true
	}
	return digests
}
