package upkeep

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// repackedSuffix ends the version of a package that a roll has rebuilt without some of its dependencies.
const repackedSuffix = "+vcn"

// kernelPrefixes begin the names of packages that belong to one kernel. A node boots the kernel of its image, whatever its disk has.
var kernelPrefixes = []string{"linux-image-", "linux-headers-", "linux-kbuild-"}

type installedPackage struct {
	name, version, source string
	configured            bool
}

// upgrade is a package that apt would install, with its version.
type upgrade struct{ name, to string }

// installed returns the packages that have files on the disk.
func (u updater) installed() (all []installedPackage, err error) {
	out, err := u.output("dpkg-query", "--show", "--showformat", "${Package} ${Version} ${source:Package} ${db:Status-Status}\n")
	for line := range strings.Lines(out) {
		if f := strings.Fields(line); len(f) == 4 && f[3] != "config-files" {
			all = append(all, installedPackage{name: f[0], version: f[1], source: f[2], configured: f[3] == "installed"})
		}
	}
	return all, err
}

// choose pins the packages that must stay as they are, and returns what apt would install then.
func (u updater) choose() ([]upgrade, error) {
	installed, err := u.installed()
	if err != nil {
		return nil, err
	}
	pinned := slices.DeleteFunc(slices.Clone(installed), func(p installedPackage) bool { return !p.comesWithDisk() })
	offered, err := u.simulate(pinned)
	if err != nil {
		return nil, err
	}
	before := len(pinned)
	for _, p := range installed {
		i := slices.IndexFunc(offered, func(o upgrade) bool { return o.name == p.name })
		if i < 0 || !p.configured {
			continue
		}
		why, err := u.whyHeldBack(p, offered[i].to)
		if err != nil {
			return nil, err
		}
		if why != "" {
			fmt.Printf("%s stays at %s: %s\n", p.name, p.version, why)
			pinned = append(pinned, p)
		}
	}
	if len(pinned) == before {
		return offered, nil
	}
	return u.simulate(pinned)
}

// comesWithDisk reports whether only a new image can bring another version of the package.
func (p installedPackage) comesWithDisk() bool {
	isKernel := slices.ContainsFunc(kernelPrefixes, func(prefix string) bool { return strings.HasPrefix(p.name, prefix) })
	return isKernel || strings.HasSuffix(p.version, repackedSuffix)
}

// whyHeldBack says what harm the next version of a package would do, or returns "".
func (u updater) whyHeldBack(p installedPackage, next string) (string, error) {
	if strings.HasPrefix(p.source, "slurm-wlm") && slurmRelease(p.version) != slurmRelease(next) {
		return next + " is another release of Slurm than the other nodes have", nil
	}
	out, err := u.output("dpkg", "--verify", p.name)
	for line := range strings.Lines(out) {
		// dpkg keeps a configuration file, which has a "c" before its path. It overwrites any other one.
		if f := strings.Fields(line); len(f) == 2 && strings.Contains(f[0], "5") {
			return "an update would overwrite the edited file " + f[1], nil
		}
	}
	if out != "" { // some versions of dpkg fail for each difference
		return "", nil
	}
	return "", err
}

// slurmRelease returns 24.11 for the version 24.11.5-4. Within a release all versions work together.
func slurmRelease(version string) string {
	parts := strings.FieldsFunc(version, func(r rune) bool { return r == '.' || r == '-' })
	return strings.Join(parts[:min(2, len(parts))], ".")
}

// simulate returns what an upgrade would install while some packages keep their versions.
func (u updater) simulate(pinned []installedPackage) (all []upgrade, err error) {
	var pins strings.Builder
	for _, p := range pinned {
		fmt.Fprintf(&pins, "Package: %s\nPin: version %s\nPin-Priority: 1001\n\n", p.name, p.version)
	}
	// apt reads this file instead of the owner's main one. It still reads preferences.d.
	if err := u.node.Write(pinsFile, pins.String()+u.node.Text("/etc/apt/preferences"), os.O_TRUNC); err != nil {
		return nil, err
	}
	out, err := u.output(u.aptUpgrade("--simulate")...)
	for line := range strings.Lines(out) {
		// Inst NAME [VERSION] (VERSION SOURCE …), where a new package lacks the first version
		head, next, _ := strings.Cut(line, " (")
		if f := strings.Fields(head); len(f) > 1 && f[0] == "Inst" {
			to, _, _ := strings.Cut(next, " ")
			all = append(all, upgrade{name: f[1], to: to})
		}
	}
	return all, err
}

// bytesNeeded returns the size of packages and their files. dpkg has the old files too, until the new ones are whole.
func (u updater) bytesNeeded(chosen []upgrade) (sum int64, err error) {
	args := []string{"apt-cache", "show"}
	for _, p := range chosen {
		args = append(args, p.name+"="+p.to)
	}
	out, err := u.output(args...)
	units := map[string]int64{"Size": 1, "Installed-Size": 1 << 10}
	for line := range strings.Lines(out) {
		field, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		size, _ := strconv.ParseInt(value, 10, 64)
		sum += size * units[field]
	}
	return sum, err
}
