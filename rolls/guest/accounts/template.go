package accounts

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"vcn/rolls/guest/node"
)

// homeFile is a file, directory or link of a new home.
type homeFile struct {
	path    string // within the home, with a leading slash
	mode    fs.FileMode
	content string // of a link: its target
}

// create makes the file in a home. It fails if the name is taken.
func (f homeFile) create(home string) error {
	path := home + f.path
	switch f.mode.Type() {
	case fs.ModeSymlink:
		return os.Symlink(f.content, path)
	case fs.ModeDir:
		return os.Mkdir(path, f.mode.Perm())
	}
	// os.OpenFile makes five more system calls, which a course of 1 000 people feels in its first boot.
	fd, err := syscall.Open(path, syscall.O_WRONLY|syscall.O_CREAT|syscall.O_EXCL|syscall.O_CLOEXEC, uint32(f.mode.Perm()))
	if err != nil {
		return err
	}
	file := os.NewFile(uintptr(fd), path)
	_, err = file.WriteString(f.content)
	return cmp.Or(err, file.Close())
}

// homeTemplate is what new homes are made of.
type homeTemplate struct {
	skeleton []homeFile        // parents first
	keys     map[string]string // by account: a line with the public key, and then the private key
}

func loadTemplate(n node.Node) (*homeTemplate, error) {
	t := &homeTemplate{keys: map[string]string{}}
	account := ""
	for line := range strings.Lines(n.Text(clusterKeysFile)) {
		if name, ok := strings.CutPrefix(line, "account "); ok {
			account = strings.TrimSpace(name)
		} else {
			t.keys[account] += line
		}
	}
	if n.Exists("/etc/skel") {
		if err := t.readSkeleton(os.DirFS(n.Path("/etc/skel"))); err != nil {
			return nil, err
		}
	}
	if n.Exists(homesDir + "/Material") { // what a teacher hands out
		t.skeleton = append(t.skeleton, homeFile{"/Material", fs.ModeSymlink, "../Material"})
	}
	return t, nil
}

func (t *homeTemplate) readSkeleton(dir fs.FS) error {
	return fs.WalkDir(dir, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		file := homeFile{path: "/" + name, mode: info.Mode()}
		switch file.mode.Type() {
		case fs.ModeDir:
		case fs.ModeSymlink:
			file.content, err = fs.ReadLink(dir, name)
		case 0:
			var content []byte
			content, err = fs.ReadFile(dir, name)
			file.content = string(content)
		default:
			return nil
		}
		t.skeleton = append(t.skeleton, file)
		return err
	})
}

// filesOf returns the files of an account's home, parents first. Its keys go before those of the skeleton.
func (t *homeTemplate) filesOf(account string) ([]homeFile, error) {
	public, private, ok := strings.Cut(t.keys[account], "\n")
	if !ok {
		return nil, errors.New("its key cannot be read")
	}
	own := []homeFile{{"/.ssh", fs.ModeDir | 0o700, ""}, {privateKeyFile, 0o600, private}, {publicKeyFile, 0o644, public + "\n"}}
	files := slices.Clone(own)
	for _, file := range t.skeleton {
		if !slices.ContainsFunc(own, func(f homeFile) bool { return f.path == file.path }) {
			files = append(files, file)
		}
	}
	return files, nil
}
