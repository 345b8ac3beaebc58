package treecopy

import (
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"vcn/internal/lazyregexp"
	"vcn/internal/plaintext"
)

// envSampleBytes is how much of a file is searched for an assignment.
const envSampleBytes = 64 << 10

// The patterns for names expect lower case.
var (
	// envName matches .env, .env.local, .env~, .envrc and the like.
	envName = lazyregexp.New(`^#?\.(env|envrc|renviron)([-._~#].*)?$`)
	// possibleEnvPath matches prod.env and .env/prod. Such a file may also be data, or a part of a virtual environment.
	possibleEnvPath = lazyregexp.New(`\.env(~|\.bak|\.local)?$|(^|/)\.envs?/[^/]+$`)
	// templateName matches .env.example and example.env, which show the names of the variables without their values.
	templateName = lazyregexp.New(`(^|[-._])(example|sample|template|dist)(\.env)?$`)
	assignment   = lazyregexp.New(`(?m)^[ \t]*(export[ \t]+)?([A-Za-z_]\w*|[A-Z_][A-Z0-9_]*[ \t]+)=`)

	// secretName matches the usual names of keys and credentials.
	secretName = lazyregexp.New(`\.(pem|key|p12|pfx|ppk|jks|keystore|keytab|kdbx)$|^id_(rsa|dsa|ecdsa|ed25519)|` +
		`^\.(ssh|aws|gnupg|netrc|pgpass|npmrc|pypirc)$|(^|[-._])(secrets?|credentials?|passwords?|token)([-._]|$)`)
)

func hasSecretName(name string) bool { return secretName.MatchString(strings.ToLower(name)) }

// isEnvFile reports whether the entry of a name below dir is an env file by the usual conventions.
func isEnvFile(dir, name string) bool {
	lower := strings.ToLower(name)
	if !strings.Contains(lower, "env") || templateName.MatchString(path.Base(lower)) {
		return false
	}
	if envName.MatchString(path.Base(lower)) {
		return true
	}
	return possibleEnvPath.MatchString(lower) && hasAssignment(filepath.Join(dir, name))
}

// hasAssignment reports whether a file has a line NAME=VALUE near its start.
func hasAssignment(name string) bool {
	if !isRegular(name) { // reading a pipe would take its content
		return false
	}
	file, err := os.Open(name)
	if err != nil {
		return false // a file that cannot be read cannot be sent either
	}
	defer file.Close()
	start, _ := io.ReadAll(io.LimitReader(file, envSampleBytes))
	return assignment.Match(plaintext.Decode(start))
}

// removeEnvFiles removes the env files from the entries of dir. named has the paths of --env-file, and ignored has the
// other names in dir. A file is removed under each of its names, so the target of a link .env is removed too. The result
// has the names that were removed, and the env files among ignored, in order.
func (s stamps) removeEnvFiles(dir string, named, ignored []string) (names []string) {
	paths := slices.Clone(named)
	for _, name := range slices.AppendSeq(slices.Clone(ignored), maps.Keys(s)) {
		if !isEnvFile(dir, name) {
			continue
		}
		file := filepath.Join(dir, name)
		e, isEntry := s[name]
		// A directory or a dead link has no values. A file that was deleted since the booking still has them in its copy.
		if isRegular(file) || isEntry && e.Mode.IsRegular() {
			delete(s, name)
			names, paths = append(names, name), append(paths, file)
		}
	}
	bySize := map[int64][]fs.FileInfo{}
	for _, file := range paths {
		if info, err := os.Stat(file); err == nil {
			bySize[info.Size()] = append(bySize[info.Size()], info)
		}
	}
	for name, e := range s {
		if e.Mode.IsRegular() && isOneOf(dir, name, bySize[e.Size]) {
			delete(s, name)
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// isRegular reports whether a path leads to a regular file.
func isRegular(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular()
}

// isOneOf reports whether the entry of a name below dir is one of some files.
func isOneOf(dir, name string, files []fs.FileInfo) bool {
	return slices.ContainsFunc(files, func(file fs.FileInfo) bool {
		info, err := os.Stat(filepath.Join(dir, name))
		return err == nil && os.SameFile(file, info)
	})
}
