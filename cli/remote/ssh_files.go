package remote

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"vcn/internal/durable"
)

// sshFiles are the files that vcnctl ssh-config writes below a home. Each cluster has
// two in ~/.ssh/vcn: LONGNAME.conf, which ~/.ssh/config includes, and LONGNAME.keys.
type sshFiles struct{ home string }

func (s sshFiles) dir() string               { return filepath.Join(s.home, ".ssh", "vcn") }
func (s sshFiles) config(name string) string { return filepath.Join(s.dir(), name+".conf") }
func (s sshFiles) known(name string) string  { return filepath.Join(s.dir(), name+".keys") }
func (s sshFiles) line() string              { return `Include "` + filepath.Join(s.dir(), "*.conf") + `"` + "\n" }

// find returns the long names of the clusters that are called name, or of all if it is
// empty. Those of which only the host keys are there count too.
func (s sshFiles) find(name string) ([]string, error) {
	entries, err := os.ReadDir(s.dir())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read ssh's settings: %w", err)
	}
	var found []string
	for _, e := range entries {
		long := strings.TrimSuffix(strings.TrimSuffix(e.Name(), ".conf"), ".keys")
		if long == e.Name() || name != "" && long != name && !strings.HasPrefix(long, name+".") {
			continue
		}
		found = append(found, long)
	}
	slices.Sort(found)
	return slices.Compact(found), nil
}

// taken is true if the short name belongs to something else than the cluster long: another
// cluster, or a host in the user's own settings.
func (s sshFiles) taken(short, long string) (bool, error) {
	found, err := s.find(short)
	if err != nil {
		return false, err
	}
	paths := []string{filepath.Join(s.home, ".ssh", "config")}
	for _, name := range found {
		paths = append(paths, s.config(name))
	}
	for _, path := range paths {
		b, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return false, fmt.Errorf("read ssh's settings: %w", err)
		}
		for line := range strings.Lines(string(b)) {
			names := settingOf(line, "Host")
			if slices.Contains(names, short) && !slices.Contains(names, long) {
				return true, nil
			}
		}
	}
	return false, nil
}

// settingOf returns the values of a line of ssh's settings, if it is of that keyword.
func settingOf(line, keyword string) []string {
	words := strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(" \t\r\n=\"", r) })
	if len(words) == 0 || !strings.EqualFold(words[0], keyword) {
		return nil
	}
	return words[1:]
}

// include makes the user's settings include those of the clusters. The line stands at
// their beginning: below a Host line it would belong to that host alone.
func (s sshFiles) include() error {
	return s.edit(func(text string) string {
		for line := range strings.Lines(text) {
			if s.includes(line) {
				return text
			}
		}
		return s.line() + text
	})
}

// includes is true of a line that includes the clusters' settings, in any of the ways
// in which people write it.
func (s sshFiles) includes(line string) bool {
	return slices.ContainsFunc(settingOf(line, "Include"), func(w string) bool {
		return w == "vcn/*.conf" || w == "~/.ssh/vcn/*.conf" || w == filepath.Join(s.dir(), "*.conf")
	})
}

// exclude takes out the line that include put in, wherever it is by now.
func (s sshFiles) exclude() error {
	return s.edit(func(text string) string {
		if rest, ok := strings.CutPrefix(text, s.line()); ok {
			return rest
		}
		return strings.Replace(text, "\n"+s.line(), "\n", 1)
	})
}

// edit changes ~/.ssh/config, where it is if it is a link, and keeps its mode.
func (s sshFiles) edit(change func(string) string) error {
	path, mode := filepath.Join(s.home, ".ssh", "config"), fs.FileMode(0o600)
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	b, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read ssh's settings: %w", err)
	}
	if st, err := os.Stat(path); err == nil {
		mode = st.Mode().Perm()
	}
	text := change(string(b))
	if text == string(b) {
		return nil
	}
	if err := durable.WriteFile(path, []byte(text), mode); err != nil {
		return fmt.Errorf("write ssh's settings: %w", err)
	}
	return nil
}
