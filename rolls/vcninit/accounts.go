package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"vcn/rolls/guest/passwd"
)

const (
	accountsPath = "etc/vcn/accounts" // passwd(5) lines of the cluster's users
	adminsPath   = "etc/vcn/admins"   // names, one a line, who may use sudo
	// projectGroupPath has the names of the accounts in the project's group. Older rolls have no such file.
	projectGroupPath = "etc/vcn/project-group"
)

// mergeAccounts adds the seed's accounts to the image's own.
func mergeAccounts(root *os.Root) error {
	text, err := readOptional(root, accountsPath)
	if err != nil || text == "" {
		return err
	}
	admins, err := readOptional(root, adminsPath)
	if err != nil {
		return err
	}
	db, err := passwd.Load(root.FS())
	if err != nil {
		return err
	}
	if err := mergeProjectGroup(root, db, text); err != nil {
		return err
	}
	for i, line := range strings.Split(text, "\n") {
		if strings.TrimSpace(line) == "" {
			continue
		}
		account, err := passwd.ParseAccount(line)
		if err == nil {
			err = db.Add(account)
		}
		if err != nil {
			return fmt.Errorf("%s line %d: %w", accountsPath, i+1, err)
		}
	}
	if err := db.AddAdmins(strings.Fields(admins)); err != nil {
		return err
	}
	for _, table := range db.Changed() {
		uid, gid, mode := ownerOf(root, table.Path, table.Mode)
		if err := replaceFile(root, table.Path, table.Content(), mode, uid, gid); err != nil {
			return err
		}
	}
	return nil
}

// mergeProjectGroup makes the project's group before any login or job can begin without it. accounts is the text of
// accountsPath.
func mergeProjectGroup(root *os.Root, db *passwd.Database, accounts string) error {
	members, err := root.ReadFile(projectGroupPath)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	var names []string
	for line := range strings.Lines(accounts) {
		name, _, _ := strings.Cut(line, ":")
		names = append(names, name)
	}
	if err := db.SetProjectGroup(strings.Fields(string(members)), names); err != nil {
		return fmt.Errorf("make the project's group: %w", err)
	}
	return nil
}

func readOptional(root *os.Root, name string) (string, error) {
	b, err := root.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(bytes.TrimRight(b, "\n")), err
}

// ownerOf returns owner and mode of an existing file, so that replacing it
// keeps them.
func ownerOf(root *os.Root, name string, mode fs.FileMode) (uid, gid int, m fs.FileMode) {
	fi, err := root.Stat(name)
	if err != nil {
		return os.Getuid(), os.Getgid(), mode
	}
	if st, ok := fi.Sys().(*syscall.Stat_t); ok {
		uid, gid = int(st.Uid), int(st.Gid)
	}
	return uid, gid, fi.Mode().Perm()
}
