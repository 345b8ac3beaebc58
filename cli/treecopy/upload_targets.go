package treecopy

import (
	"archive/tar"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"al.essio.dev/pkg/shellescape"
)

// inspectRequest prints a nodeFile, and then the name, for each path of its input that exists.
const inspectRequest = `xargs -0r sh -c 'exec find "$@" -maxdepth 0 \
	\( -readable -printf r -o -printf - \) \( -writable -printf w -o -printf - \) \
	-printf " %y %Y %m %U %G %D %s:%T@\0%p\0"' sh 2>/dev/null`

// aclRequest succeeds if a path of its input has an access control list.
const aclRequest = `xargs -0r ls -ldnq -- 2>/dev/null | grep -q '^..........+'`

// nodeFile describes what exists at a target on the node.
type nodeFile struct {
	readable, writable bool
	kind, followedKind string // letters of find(1), before and after following a link
	mode               fs.FileMode
	isSetgid           bool
	owner, group       string
	device             string
	sizeAndTime        string
}

func parseNodeFile(text string) (*nodeFile, error) {
	fields := strings.Split(text, " ")
	if len(fields) != 8 {
		return nil, fmt.Errorf("the node describes a file as %.100q", text)
	}
	mode, err := strconv.ParseUint(fields[3], 8, 32)
	return &nodeFile{
		readable: strings.Contains(fields[0], "r"), writable: strings.Contains(fields[0], "w"),
		kind: fields[1], followedKind: fields[2],
		mode: fs.FileMode(mode).Perm(), isSetgid: mode&0o2000 != 0,
		owner: fields[4], group: fields[5], device: fields[6], sizeAndTime: fields[7],
	}, err
}

// asArgument returns a path in a form that no program takes for an option.
func asArgument(name string) string {
	if path.IsAbs(name) {
		return name
	}
	return "./" + name
}

// readFiles reads an answer of inspectRequest, and returns its files by name.
func (u *uploader) readFiles() (files map[string]*nodeFile, status int, err error) {
	files = map[string]*nodeFile{}
	status, err = u.shell.finish(func(description string) error {
		name, err := word(u.shell.in)
		if err == nil {
			files[path.Clean(name)], err = parseNodeFile(description)
		}
		return err
	})
	return files, status, err
}

// inspect adds those of the paths that exist on the node to u.existing.
func (u *uploader) inspect(names []string) error {
	u.shell.start(u.inDir(inspectRequest), names)
	files, _, err := u.readFiles()
	if err != nil {
		return err
	}
	var found []string
	for name, file := range files {
		u.existing[name] = file
		found = append(found, asArgument(name))
	}
	u.shell.start(u.inDir(aclRequest), found)
	status, err := u.shell.finish(nil)
	u.hasACLs = u.hasACLs || status == 0
	return err
}

// checkTargets looks at what exists on the node. It reports and drops the entries that must not replace their targets.
func (u *uploader) checkTargets() error {
	names := []string{"."}
	for _, e := range u.entries {
		names = append(names, asArgument(e.Name))
	}
	if err := u.inspect(names); err != nil {
		return err
	}
	if u.existing["."] == nil {
		return fmt.Errorf("the node cannot inspect %s", u.dir)
	}
	var kept, ontoLinks []*uploadEntry
	refusedDirs := map[string]bool{}
	for _, e := range u.entries {
		old := u.existing[e.Name]
		if refusedDirs[path.Dir(e.Name)] {
			refusedDirs[e.Name] = true
		} else if err := checkKind(e.Typeflag, old); err != nil {
			refusedDirs[e.Name] = true
			u.skip(e.here, err)
		} else if e.Typeflag == tar.TypeReg && old != nil && old.kind == "l" {
			ontoLinks = append(ontoLinks, e)
		} else {
			kept = append(kept, e)
		}
	}
	u.entries = kept
	return u.followLinks(ontoLinks)
}

// checkKind returns why an entry of a type cannot be copied onto what exists. old may be nil.
func checkKind(typeflag byte, old *nodeFile) error {
	switch {
	case old == nil:
		return nil
	case typeflag == tar.TypeDir && old.kind == "d":
		return nil
	case typeflag == tar.TypeDir && old.kind == "l":
		return errTargetLink
	case typeflag == tar.TypeDir:
		return errTargetNotDirectory
	case old.kind == "d":
		return errTargetIsDirectory
	case typeflag == tar.TypeSymlink, old.followedKind == "f":
		return nil
	case old.kind == "l":
		return errTargetDanglingLink
	}
	return errTargetNotFile
}

// followLinks adds files whose targets are links to u.entries, under the names of the files that the links lead to.
func (u *uploader) followLinks(entries []*uploadEntry) error {
	if len(entries) == 0 {
		return nil
	}
	var links, names []string
	for _, e := range entries {
		links = append(links, path.Join(u.dir, e.Name))
	}
	targets, err := u.shell.resolve(links)
	if err != nil {
		return err
	}
	for i, e := range entries {
		e.Name = targets[i]
		if inside, isInside := below(u.dir, e.Name); isInside {
			e.Name = inside
		}
		if err := u.claims.claim(e.Name, e.source, false); err != nil {
			u.skip(e.here, err)
			continue
		}
		u.entries = append(u.entries, e)
		names = append(names, asArgument(e.Name), asArgument(path.Dir(e.Name)))
	}
	return u.inspect(names)
}

// finalMode returns the mode that the copy of a file or a directory has in the end.
func (u *uploader) finalMode(e *uploadEntry) fs.FileMode {
	old := u.existing[e.Name]
	switch {
	case u.Preserve && u.sourceHasModes:
		return e.version.Mode.Perm()
	case old != nil && !u.Progress.isRestricted(u.absolute(e.Name)):
		return old.mode
	}
	const ownerWrite, groupRead, groupWrite = 0o200, 0o040, 0o020
	mode := e.version.Mode.Perm()
	if mode&ownerWrite != 0 && mode&groupRead != 0 && u.isInSharedDirectory(e.Name) {
		mode |= groupWrite
	}
	return mode &^ u.account.umask
}

// isInSharedDirectory reports whether the nearest directory above a name that exists on the node is writable for its
// group, and passes that group on to new files.
func (u *uploader) isInSharedDirectory(name string) bool {
	for parent := path.Dir(name); parent != name; name, parent = parent, path.Dir(parent) {
		if dir := u.existing[parent]; dir != nil {
			return dir.isSetgid && dir.mode&0o020 != 0
		}
	}
	return false
}

// getsSourceMode reports whether a file's copy takes its mode from its source, and not from a file that it replaces.
func (u *uploader) getsSourceMode(e *uploadEntry) bool {
	return u.existing[e.Name] == nil || u.Preserve && u.sourceHasModes
}

// needsAttributes reports whether a file's part must get more than a mode from the file that it replaces: its owner,
// its group or its access control list. That costs several processes on the node, so the other files go without it.
func (u *uploader) needsAttributes(e *uploadEntry) bool {
	old := u.existing[e.Name]
	if old == nil {
		return false
	}
	groupOfPart := u.account.group
	if dir := u.existing[path.Dir(e.Name)]; dir != nil && dir.isSetgid {
		groupOfPart = dir.group
	}
	return u.hasACLs || old.owner != u.account.user || old.group != groupOfPart
}

// attributesScript gives a part the owner, the group and the access control list of the file that it replaces, as far
// as the account may. It removes the part if that would give the group's rights to another group. The arguments come
// from attributeArguments.
const attributesScript = `cp --attributes-only --preserve=mode,ownership "$2" "$1" && chmod "$3" "$1" || { rm -f "$1"; exit 1; }
[ "$4" = any ] || [ "$(stat -c %g "$1")" = "$4" ] ||
	{ printf "%s: it belongs to a group that you are not in, and would lose that group\n" "$2" >&2; rm -f "$1"; exit 1; }`

func (u *uploader) attributeArguments(e *uploadEntry) []string {
	mode, group := u.finalMode(e), "any"
	if groupMatters(mode) {
		group = u.existing[e.Name].group
	}
	return []string{e.part(), asArgument(e.Name), fmt.Sprintf("%o", mode), group}
}

// syncCommand returns a command that syncs each file system that the copy writes to.
func (u *uploader) syncCommand() string {
	byDevice := map[string]string{}
	for name, file := range u.existing {
		if file.kind == "d" && file.readable {
			byDevice[file.device] = asArgument(name)
		}
	}
	for _, file := range u.existing {
		if byDevice[file.device] == "" { // such as a directory that the account may only write
			return "sync"
		}
	}
	words := []string{"sync", "-f"}
	for _, name := range byDevice {
		words = append(words, name)
	}
	return shellescape.QuoteCommand(words)
}

// nodeAccount is what the node's account gives to the files that it makes.
type nodeAccount struct {
	user, group string
	umask       fs.FileMode
}

func parseNodeAccount(text string) (a nodeAccount, err error) {
	if _, err := fmt.Sscanf(text, "%s %s %o", &a.user, &a.group, &a.umask); err != nil {
		return a, errors.New("the node does not tell the ids and the umask of the account")
	}
	return a, nil
}
