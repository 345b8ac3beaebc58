package treecopy

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"

	"vcn/internal/shellquote"
	"vcn/rolls/guestapi"
)

// moveRequest moves the entries of its input from one directory below another one. Hard links need no room, and no
// program for each entry.
const moveRequest = `xargs -0 sh -c 'to=$PWD/$0 from=$1; shift; mkdir -p "$to" && CDPATH= cd "$from" && ` +
	`{ cp -al --parents --backup=numbered -t "$to" -- "$@" 2>/dev/null || cp -a --parents --backup=numbered -t "$to" -- "$@"; } && rm -rf -- "$@"' `

// lastUpload is the manifest of a directory on a node.
type lastUpload struct {
	name    string
	entries stamps
}

// readLastUpload returns an upload without entries if there is no manifest, or only a part of one.
func readLastUpload(shell *nodeShell, dir string) (lastUpload, error) {
	file := shellquote.Quote(dir + "/" + manifestFile)
	isWhole := "[ -f " + file + " ] && tail -c 1 " + file + " | grep -qzx '' && [ $(($(tr -dc '\\0' <" + file + " | wc -c) % 3)) = 0 ]"
	listed, _, err := shell.entries(isWhole+" && cat "+file, nil)
	if err != nil || len(listed) == 0 {
		return lastUpload{}, err
	}
	last := lastUpload{name: listed[0].path, entries: make(stamps, len(listed))}
	for _, e := range listed[1:] {
		last.entries[e.path] = e.stamp
	}
	return last, nil
}

// isAsSent reports whether an entry on the node is what the upload of a stamp has left there.
func (e nodeEntry) isAsSent(s stamp) bool {
	switch {
	case e.Mode.Type() != s.Mode.Type():
		return false
	case e.Mode.IsRegular():
		return e.Size == s.Size && time.Unix(0, e.Modified).Unix() == time.Unix(0, s.Modified).Unix()
	}
	return e.Link == s.Link
}

// clearDestination makes the directory on the node, and moves away what must neither be overwritten nor stay. It returns
// the files that are there as they would be sent.
func (s *Send) clearDestination(shell *nodeShell) (current map[string]bool, err error) {
	dir := onNode(s.Destination)
	quoted := shellquote.Quote(dir)
	there, _, err := shell.entries("mkdir -p "+quoted+" && CDPATH= cd "+quoted+" && find . -mindepth 1 "+listingFormat, nil)
	if err != nil || len(there) == 0 {
		return nil, err
	}
	last, err := readLastUpload(shell, dir)
	if err != nil {
		return nil, err
	}
	current, edited, stale := s.compare(there, last)
	if len(edited)+len(stale) == 0 {
		return current, nil
	}
	s.KeptIn = guestapi.KeptDir + s.RunID
	if err := shell.do("move files out of the way", moveRequest+shellescape.QuoteCommand([]string{s.KeptIn, dir}), slices.Concat(edited, stale)); err != nil {
		return nil, err
	}
	s.Edited, s.Stale = edited, stale
	return current, nil
}

// compare sorts the entries of the node, and sets Foreign. No entry of edited or stale lies below another one.
func (s *Send) compare(there []nodeEntry, last lastUpload) (current map[string]bool, edited, stale []string) {
	current = map[string]bool{}
	inUse := map[string]bool{} // directories in which something stays
	// The entries of a directory are decided before it.
	for _, e := range slices.Backward(there) {
		name := path.Clean(e.path)
		now, isSent := s.record.Entries[name]
		before, wasSent := last.entries[name]
		isUnchanged := wasSent && e.isAsSent(before)
		switch {
		case slices.ContainsFunc(levelsOf(name), isPrivate):
		case isSent && e.isAsSent(now):
			now.Mode, before.Mode = now.Mode.Perm(), before.Mode.Perm()
			current[name] = e.Mode.IsRegular() && now == before
		case isSent && isUnchanged && !e.Mode.IsDir():
		case isSent && last.name == s.upload && e.Mode.IsRegular() && e.Size < now.Size: // this upload broke off in it
		case isSent:
			edited = append(edited, name)
		case isUnchanged && !inUse[name] && !s.existsHere(name):
			stale = append(stale, name)
			continue
		case !e.Mode.IsDir():
			s.Foreign = append(s.Foreign, name)
		}
		inUse[path.Dir(name)] = true
	}
	moved := slices.Concat(edited, stale)
	s.Foreign = withoutThoseBelow(s.Foreign, moved)
	return current, withoutThoseBelow(edited, moved), withoutThoseBelow(stale, moved)
}

// existsHere reports whether this machine has an entry. One that is only ignored now may still be needed on the node.
func (s *Send) existsHere(name string) bool {
	_, err := os.Lstat(filepath.Join(s.dir, name))
	return err == nil
}

// withoutThoseBelow returns the names that do not lie below one of some directories, in order.
func withoutThoseBelow(names, dirs []string) []string {
	isDir := map[string]bool{}
	for _, dir := range dirs {
		isDir[dir] = true
	}
	slices.Sort(names)
	return slices.DeleteFunc(names, func(name string) bool {
		for i := strings.LastIndexByte(name, '/'); i > 0; i = strings.LastIndexByte(name[:i], '/') {
			if isDir[name[:i]] {
				return true
			}
		}
		return false
	})
}
