package envs

import (
	"fmt"
	"slices"
	"strings"
)

// siteSettings names the site's channels, in the same form as an environment.yml names its own.
const siteSettings = "/etc/conda/condarc"

const exportAdvice = "there, run: conda env export --from-history >environment.yml, which names only the packages that you asked for"

// spec is the text of an environment.yml or of a lock file. micromamba parses it; vcn-env only looks for the causes of
// a failure in it.
type spec string

// newSpec also takes ASCII in UTF-16, in which PowerShell saves an export.
func newSpec(content []byte) spec {
	return spec(strings.ToValidUTF8(strings.NewReplacer("\x00", "", "\ufeff", "").Replace(string(content)), ""))
}

func (s spec) isLock() bool { return strings.Contains(string(s), explicitMark) }

// isForeignLock reports whether a lock file has packages for macOS or Windows. micromamba installs those too.
func (s spec) isForeignLock() bool {
	return s.isLock() && slices.ContainsFunc([]string{"/osx-64/", "/osx-arm64/", "/win-64/", "/win-arm64/"}, func(subdir string) bool {
		return strings.Contains(string(s), subdir)
	})
}

// list returns the words of a list at the top of the YAML, in either of its styles.
func (s spec) list(key string) (words []string) {
	isInside := false
	for line := range strings.Lines(string(s)) {
		line, _, _ = strings.Cut(line, "#")
		if rest, begins := strings.CutPrefix(line, key+":"); begins {
			isInside, line = true, rest
		} else if strings.TrimSpace(line) != "" && !strings.ContainsAny(line[:1], " -]") {
			isInside = false
		}
		if isInside {
			words = append(words, strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(" \t\r\n[],'\"", r) })...)
		}
	}
	return slices.DeleteFunc(words, func(word string) bool { return word == "-" })
}

// isForeignExport reports whether the file lists all packages of an environment on another system. Nobody asks for
// OpenSSL's certificates and version by name, and on Linux they come with libgcc.
func (s spec) isForeignExport() bool {
	packages := s.list("dependencies")
	has := func(prefix string) bool {
		return slices.ContainsFunc(packages, func(p string) bool { return strings.HasPrefix(p, prefix) })
	}
	return has("ca-certificates=") && has("openssl=") && !has("libgcc")
}

// channelsBeyond returns the channels that the file names and a site does not.
func (s spec) channelsBeyond(offered []string) (lacking []string) {
	named := s.list("channels")
	for _, word := range s.list("dependencies") {
		if channel, _, isQualified := strings.Cut(word, "::"); isQualified {
			named = append(named, channel)
		}
	}
	for _, channel := range named {
		name, _, _ := strings.Cut(channel, "/") // without a label
		isKnown := name == "defaults" || name == "nodefaults" || slices.Contains(offered, name)
		if !isKnown && !strings.Contains(channel, "://") && !slices.Contains(lacking, name) {
			lacking = append(lacking, name)
		}
	}
	return lacking
}

// advice returns lines about what may have kept the packages from being installed, each after a newline.
func (s spec) advice(file string, offered []string) (lines string) {
	if lacking := s.channelsBeyond(offered); len(lacking) > 0 && len(offered) > 0 {
		lines += fmt.Sprintf("\n%s: channels: %s: this site offers only %s; take the others out of the file, or ask the operator to add them",
			file, strings.Join(lacking, ", "), strings.Join(offered, ", "))
	}
	if s.isForeignExport() {
		lines += fmt.Sprintf("\n%s looks like an export from macOS or Windows, with packages and builds that Linux lacks; %s", file, exportAdvice)
	}
	return lines
}
