package inventory

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"strings"
	"time"

	"vcn/rolls/guest/node"
)

const (
	baselineFile = "/var/lib/vcn/inventory.json"
	lockFile     = "/run/vcn-inventory.lock"
	// firstRunDir gets a file when a first-boot script has succeeded.
	firstRunDir = "/var/lib/vcn/firstrun.done"
	// takenFile is made when a frontend has unpacked what the one before has kept.
	takenFile = "/var/lib/vcn/handover-taken"
	// adoptPatience is how long Adopt waits for a report that is being made.
	adoptPatience = 5 * time.Minute
)

// baseline is what is on a node without any doing of its owner.
type baseline struct {
	// Image has the packages of the image. Adopted has the versions that vcn has installed since; empty for a removal.
	Image, Adopted map[string]string
	// Former has the versions that updates in place have replaced.
	Former   map[string]string `json:",omitempty"`
	Held     map[string]bool
	Accounts map[string]bool
	Files    map[string]fingerprint
	// Booted says that the work of the first-boot scripts has been adopted.
	Booted bool
}

// Record writes the baseline. It is the last step of an image's build.
func Record(n node.Node) error {
	packages, err := readPackages(n)
	if err != nil {
		return err
	}
	b := &baseline{Image: map[string]string{}, Adopted: map[string]string{}, Held: map[string]bool{}, Accounts: map[string]bool{}, Files: map[string]fingerprint{}}
	for name, p := range packages {
		if b.Image[name] = p.version; p.held {
			b.Held[name] = true
		}
	}
	for _, name := range accountNames(n) {
		b.Accounts[name] = true
	}
	s := &survey{node: n, baseline: b, exemptions: exemptions{patterns: systemState}}
	for _, name := range n.Names("/") {
		b.Files["/"+name] = fingerprint{Mode: fs.ModeDir}
	}
	for _, root := range roots {
		s.walk(root, s.adoptFile)
	}
	return b.save(n)
}

func (b *baseline) save(n node.Node) error {
	content, err := json.Marshal(b)
	if err != nil {
		return err
	}
	return n.Replace(baselineFile, node.File{Content: content, Mode: 0o600, UID: os.Getuid(), GID: os.Getgid()})
}

func loadBaseline(n node.Node) (*baseline, error) {
	content, err := os.ReadFile(n.Path(baselineFile))
	if err != nil {
		return nil, fmt.Errorf("%s: %s", baselineFile, node.Reason(err))
	}
	b := &baseline{Adopted: map[string]string{}, Former: map[string]string{}, Accounts: map[string]bool{}, Files: map[string]fingerprint{}}
	if err := json.Unmarshal(content, b); err != nil {
		return nil, fmt.Errorf("%s: %w", baselineFile, err)
	}
	return b, nil
}

// adoptFirstBoot adopts what had been written when the last first-boot script ended. A new disk runs these scripts again.
// The times of files tell that afterwards, so the boot has no work with it.
func (s *survey) adoptFirstBoot() {
	var end time.Time
	for _, name := range s.node.Names(firstRunDir) {
		if at := s.changeTime(firstRunDir + "/" + name); at.After(end) {
			end = at
		}
	}
	byThen := func(path string) bool { return !s.changeTime(path).After(end) }
	handedOver := func(path string) bool {
		return s.node.Exists(takenFile) && !s.changeTime(path).After(s.changeTime(takenFile))
	}
	for name, p := range s.packages {
		if p.version != s.Image[name] && byThen(listFile(s.node, name)) {
			s.Adopted[name] = p.version
		}
	}
	if byThen(passwdFile) {
		s.adoptAccounts(nil)
	}
	for _, root := range s.comparedDirs() {
		s.walk(root, func(path string, info fs.FileInfo) {
			if s.comesAlong(path) || handedOver(path) {
				return // it is the owner's again when it is no longer kept
			}
			if byThen(path) && !s.matchesBaseline(path, info) {
				s.adoptFile(path, info)
			}
		})
	}
	s.Booted = true
}

func (s *survey) changeTime(path string) time.Time {
	info, err := os.Lstat(s.node.Path(path))
	if err != nil {
		return time.Now()
	}
	return time.Unix(node.Stat(info).Ctim.Unix())
}

// adoptAccounts adopts the accounts that are neither vcn's nor among some others.
func (s *survey) adoptAccounts(except map[string]bool) {
	for name := range s.localAccounts() {
		if !except[name] {
			s.Accounts[name] = true
		}
	}
}

// Adopt runs a function that installs updates, and adds what it has changed to the baseline. No report is made meanwhile.
// The updates are installed also if that cannot be done.
func Adopt(n node.Node, install func() error) error {
	lock, err := n.Lock(lockFile, adoptPatience)
	if err != nil {
		return warn(err, install())
	}
	defer lock.Close()
	s, err := newSurvey(n)
	if err != nil {
		return warn(err, install())
	}
	packages, accounts, owners := s.packages, s.localAccounts(), s.changedInEtc()
	outdated := s.outdatedPackages()
	installErr := install()
	if s.packages, err = readPackages(n); err != nil {
		return warn(err, installErr)
	}
	s.adoptPackages(packages)
	s.noteFormerVersions(packages, outdated)
	s.adoptAccounts(accounts)
	s.adoptGenerated(owners)
	return warn(s.save(n), installErr)
}

// warn prints a failure to adopt, and returns the result of the installation.
func warn(failure, result error) error {
	if failure != nil {
		fmt.Fprintln(os.Stderr, "the changes of this update may count as the owner's:", failure)
	}
	return result
}

// adoptPackages adopts the packages that have changed. An update of one that the owner has installed leaves it the owner's.
func (s *survey) adoptPackages(before map[string]installed) {
	for name, was := range before {
		_, adopted := s.Adopted[name]
		vcns := adopted || s.Image[name] != ""
		if now := s.packages[name]; vcns && (now.version != was.version || was.unfinished) {
			s.Adopted[name] = now.version
		}
	}
	for name, now := range s.packages {
		if _, had := before[name]; !had {
			s.Adopted[name] = now.version
		}
	}
}

// changedInEtc returns the paths in /etc that differ from the baseline for no known reason, the missing ones too.
func (s *survey) changedInEtc() map[string]bool {
	changed := map[string]bool{}
	for path := range s.Files {
		if strings.HasPrefix(path, "/etc/") {
			changed[path] = true
		}
	}
	s.walk("/etc", func(path string, info fs.FileInfo) {
		if changed[path] = true; info.IsDir() || s.explained(path, info) {
			delete(changed, path)
		}
	})
	maps.DeleteFunc(changed, func(path string, _ bool) bool { return s.exempt(path) })
	return changed
}

// adoptGenerated adopts what the scripts of packages have changed in /etc. The owner may have worked at the same time.
// So it leaves out what such scripts do not write: files that dpkg, ucf or vcn know, and new regular files.
func (s *survey) adoptGenerated(owners map[string]bool) {
	s.shipped = shippedFiles(s.node, s.packages)
	for path := range s.changedInEtc() {
		_, known := s.Files[path]
		switch info, err := os.Lstat(s.node.Path(path)); {
		case owners[path], s.shipped[path] != "", s.written(path) != "":
		case errors.Is(err, fs.ErrNotExist):
			delete(s.Files, path)
		case err != nil:
		case known, info.Mode().Type() == fs.ModeSymlink:
			s.adoptFile(path, info)
		}
	}
}
