package inventory

import (
	"cmp"
	"fmt"
	"iter"
	"os"
	"slices"
	"strings"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const (
	dpkgStatus = "/var/lib/dpkg/status"
	aptStates  = "/var/lib/apt/extended_states"
	// ucfHashes has the MD5 of the configuration files that packages install through ucf.
	ucfHashes = "/var/lib/ucf/hashfile"
)

// installed is a package as dpkg has it.
type installed struct {
	version    string
	held       bool
	unfinished bool   // dpkg was interrupted
	conffiles  string // lines of "PATH MD5"
}

// stanzas yields the paragraphs of a file of dpkg or apt.
func stanzas(text string) iter.Seq[string] { return strings.SplitSeq(text, "\n\n") }

// field returns a field of a stanza, with its continuation lines.
func field(stanza, name string) string {
	_, rest, found := strings.Cut("\n"+stanza, "\n"+name+":")
	if !found {
		return ""
	}
	end := 0
	for line := range strings.Lines(rest) {
		if end > 0 && line[0] != ' ' {
			break
		}
		end += len(line)
	}
	return strings.TrimSpace(rest[:end])
}

// packageName returns the name of a stanza's package. Only a foreign architecture is part of it.
func packageName(stanza string) string {
	if arch := field(stanza, "Architecture"); arch != "all" && arch != "amd64" {
		return field(stanza, "Package") + ":" + arch
	}
	return field(stanza, "Package")
}

// readPackages returns the installed packages by name.
func readPackages(n node.Node) (map[string]installed, error) {
	status, err := os.ReadFile(n.Path(dpkgStatus))
	if err != nil {
		return nil, fmt.Errorf("%s: %s", dpkgStatus, node.Reason(err))
	}
	all := map[string]installed{}
	for stanza := range stanzas(string(status)) {
		words := strings.Fields(field(stanza, "Status")) // what is wanted, a flag, and the state
		if len(words) != 3 || slices.Contains([]string{"not-installed", "config-files"}, words[2]) {
			continue
		}
		all[packageName(stanza)] = installed{version: field(stanza, "Version"), held: words[0] == "hold", unfinished: words[2] != "installed", conffiles: field(stanza, "Conffiles")}
	}
	return all, nil
}

// listFile returns the file that dpkg writes when it unpacks a package.
func listFile(n node.Node, name string) string {
	const dir = "/var/lib/dpkg/info/"
	if multiArch := dir + name + ":amd64.list"; n.Exists(multiArch) {
		return multiArch
	}
	return dir + name + ".list"
}

// shippedFiles returns, by path, the MD5 of each configuration file as its package has brought it.
func shippedFiles(n node.Node, packages map[string]installed) map[string]string {
	sums := map[string]string{}
	for _, p := range packages {
		for line := range strings.Lines(p.conffiles) {
			if words := strings.Fields(line); len(words) >= 2 {
				sums[words[0]] = words[1]
			}
		}
	}
	for line := range strings.Lines(n.Text(ucfHashes)) {
		if words := strings.Fields(line); len(words) == 2 {
			sums[words[1]] = words[0]
		}
	}
	return sums
}

// versions returns guestapi.InventoryReport.Versions. An update counts only when no service runs the former files.
func (s *survey) versions() map[string]string {
	differ, outdated := map[string]string{}, s.outdatedPackages()
	for name, version := range s.Image {
		now := s.packages[name].version
		if outdated[name] {
			now = cmp.Or(s.Former[name], version)
		}
		if now != version {
			differ[name] = now
		}
	}
	return differ
}

// packageAdditions returns what the owner has done to packages. Those that came as dependencies would come again.
func (s *survey) packageAdditions() (all []guestapi.Addition) {
	automatic := map[string]bool{}
	for stanza := range stanzas(s.node.Text(aptStates)) {
		automatic[packageName(stanza)] = field(stanza, "Auto-Installed") == "1"
	}
	for name, p := range s.packages {
		byHand := p.version != s.Image[name] && p.version != s.Adopted[name]
		dependency := automatic[name] && s.Image[name] == ""
		if byHand && !dependency {
			all = append(all, guestapi.Addition{Kind: guestapi.AdditionPackage, Name: name, Version: p.version})
		}
		if p.held && !s.Held[name] {
			all = append(all, guestapi.Addition{Kind: guestapi.AdditionHeld, Name: name})
		}
	}
	for name := range s.Image {
		version, adopted := s.Adopted[name]
		byVCN := adopted && version == ""
		if _, has := s.packages[name]; !has && !byVCN {
			all = append(all, guestapi.Addition{Kind: guestapi.AdditionRemoved, Name: name})
		}
	}
	return all
}
