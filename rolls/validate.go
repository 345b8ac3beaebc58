package rolls

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"vcn/internal/lazyregexp"
)

// The appliances that come with vcn, and the key that means all. On login nodes people
// work, and data nodes serve storage. No scheduler starts jobs on either.
const (
	AnyAppliance      = "*"
	ApplianceFrontend = "frontend"
	ApplianceWorker   = "worker"
	ApplianceLogin    = "login"
	ApplianceData     = "data"
)

// userVar is the one template action that paths and owners may hold.
const userVar = "{{.User.Name}}"

// Debian Policy 5.6.1 for packages; systemd.unit(5) for units; useradd's
// NAME_REGEX for owners.
var (
	reName    = lazyregexp.New(`^[a-z][a-z0-9-]{0,39}$`)
	reVersion = lazyregexp.New(`^[0-9]{1,6}(\.[0-9]{1,6}){0,3}$`)
	rePackage = lazyregexp.New(`^[a-z0-9][a-z0-9+.-]{1,99}$`)
	reUnit    = lazyregexp.New(`^[A-Za-z0-9:_.\\@-]{1,200}\.(service|socket|timer|target|mount|automount|path|swap|slice)$`)
	reAccount = lazyregexp.New(`^[a-z_][a-z0-9_-]{0,31}$`)
	reMode    = lazyregexp.New(`^[01][0-7]{3}$`)
)

const (
	wantName    = "1-40 of a-z, 0-9 and '-', starting with a letter"
	wantVersion = "1-4 numbers with dots, such as 1.2"
)

// checker collects what is wrong with one roll.
type checker struct {
	roll *Roll
	name string
	errs []error
}

// full reports whether the checker has all the faults that it reports.
func (c *checker) full() bool { return len(c.errs) >= faultsMax }

func (c *checker) bad(field, value, want string) {
	if !c.full() {
		c.errs = append(c.errs, &FieldError{Roll: c.name, Field: field, Value: value, Want: want, inRollFile: true})
	}
}

// missingFile reports a name that no file of the roll has. It searches for similar names only if the fault is reported.
func (c *checker) missingFile(field, name string) {
	if !c.full() {
		c.bad(field, name, c.roll.wantFile(name))
	}
}

// validate checks everything that can be known from the roll alone. It reports
// up to faultsMax faults at once.
func (r *Roll) validate(dir string) error {
	c := &checker{roll: r, name: r.Name}
	if c.name == "" {
		c.name = dir
	}
	if !reName.MatchString(r.Name) {
		c.bad("name", r.Name, wantName)
	}
	if !reVersion.MatchString(r.Version) {
		c.bad("version", r.Version, wantVersion)
	}
	if r.Description == "" || len(r.Description) > 500 || strings.ContainsAny(r.Description, "\n\r") {
		c.bad("description", r.Description, "one line of 1-500 characters")
	}
	c.relations()
	c.systems()
	c.sources()
	c.secrets()
	c.apps()
	if len(r.Apply) == 0 {
		c.bad("apply", "", `at least one appliance: "*", frontend, worker`)
	}
	for _, key := range r.Appliances() {
		if key != AnyAppliance && !reName.MatchString(key) {
			c.bad("apply", key, `"*" or an appliance's name: `+wantName)
			continue
		}
		c.apply("apply."+key, r.Apply[key])
	}
	return errors.Join(c.errs...)
}

func (c *checker) relations() {
	c.length("requires", len(c.roll.Requires))
	c.length("conflicts", len(c.roll.Conflicts))
	seen := map[string]bool{}
	for i, s := range c.roll.Requires {
		field := fmt.Sprintf("requires[%d]", i)
		name, _, err := splitRef(s)
		switch {
		case err != nil:
			c.bad(field, s, "name or name@version")
		case name == c.roll.Name:
			c.bad(field, s, "another roll than itself")
		case seen[name]:
			c.bad(field, s, "each roll once")
		}
		seen[name] = true
	}
	for i, s := range c.roll.Conflicts {
		field := fmt.Sprintf("conflicts[%d]", i)
		switch {
		case !reName.MatchString(s):
			c.bad(field, s, "a roll's name, without version")
		case s == c.roll.Name || seen[s]:
			c.bad(field, s, "a roll that it neither is nor requires")
		}
	}
}

func (c *checker) secrets() {
	c.length("secrets", len(c.roll.Secrets))
	seen := map[string]bool{}
	for i, s := range c.roll.Secrets {
		f := fmt.Sprintf("secrets[%d].", i)
		if !reName.MatchString(s.Name) {
			c.bad(f+"name", s.Name, wantName)
		}
		if seen[s.Name] {
			c.bad(f+"name", s.Name, "each secret once")
		}
		seen[s.Name] = true
		if !slices.Contains([]string{KindRandom, KindSSH}, s.Kind) {
			c.bad(f+"kind", s.Kind, KindRandom+" or "+KindSSH)
		}
		if s.Kind == KindSSH && s.Bytes != 0 {
			c.bad(f+"bytes", strconv.Itoa(s.Bytes), "nothing with "+KindSSH)
		}
		if s.Bytes < 0 || s.Bytes > SecretBytesMax {
			c.bad(f+"bytes", strconv.Itoa(s.Bytes), fmt.Sprintf("1-%d", SecretBytesMax))
		}
		if !slices.Contains([]string{"", PerCluster, PerNode, PerUser}, s.Per) {
			c.bad(f+"per", s.Per, "cluster, node or user")
		}
	}
}

func (c *checker) apply(field string, a Apply) {
	each := func(name string, list []string, ok func(string) bool, want string) {
		c.length(field+"."+name, len(list))
		for i, s := range list {
			if !ok(s) {
				c.bad(fmt.Sprintf("%s.%s[%d]", field, name, i), s, want)
			}
		}
	}
	const wantPackage = "a Debian package's name in small letters, without version, and commas between names"
	each("packages", a.Packages, rePackage.MatchString, wantPackage)
	for _, name := range slices.Sorted(maps.Keys(a.PackagesOn)) {
		if s, err := ParseSystem(name); err != nil || name == "" {
			c.bad(field+".packagesOn", name, wantSystem())
		} else if !c.roll.WorksOn(s) {
			c.bad(field+".packagesOn", name, "a system that is in systems")
		}
		each("packagesOn."+name, a.PackagesOn[name], rePackage.MatchString, wantPackage)
	}
	if a.Kernel != "" && !rePackage.MatchString(a.Kernel) {
		c.bad(field+".kernel", a.Kernel, "the package of a kernel, such as linux-image-amd64")
	}
	each("enable", a.Enable, reUnit.MatchString, "a systemd unit with its suffix, such as sshd.service")
	each("disable", a.Disable, reUnit.MatchString, "a systemd unit with its suffix, such as cron.service")
	c.scripts(field+".scripts", a.Scripts)
	c.scripts(field+".firstRun", a.FirstRun)
	c.commands(field+".ready", a.Ready)
	c.commands(field+".reload", a.Reload)
	c.abilities(field+".abilities", a.Abilities)
	c.keep(field+".keep", a.Keep)
	for i, u := range a.Enable {
		if slices.Contains(a.Disable, u) {
			c.bad(fmt.Sprintf("%s.enable[%d]", field, i), u, "a unit that is not also in disable")
		}
	}
	c.files(field+".files", a.Files, false)
	c.files(field+".seed", a.Seed, true)
}

func (c *checker) scripts(field string, names []string) {
	c.length(field, len(names))
	for i, name := range names {
		at := fmt.Sprintf("%s[%d]", field, i)
		if b, ok := c.roll.Files[name]; !ok {
			c.missingFile(at, name)
		} else if !bytes.HasPrefix(b, []byte("#!")) {
			c.bad(at, name, "a file with a first line such as #!/bin/sh")
		}
	}
}

func (c *checker) commands(field string, commands []string) {
	c.length(field, len(commands))
	for i, command := range commands {
		at := fmt.Sprintf("%s[%d]", field, i)
		if strings.TrimSpace(command) == "" {
			c.bad(at, command, "a shell command")
		}
		c.template(at, "", command, false)
	}
}

func (c *checker) files(field string, fs []FileSpec, seed bool) {
	c.length(field, len(fs))
	seen := map[string]bool{}
	for i, f := range fs {
		at := fmt.Sprintf("%s[%d].", field, i)
		c.file(at, f, seed)
		if seen[f.Path] {
			c.bad(at+"path", f.Path, "each path once")
		}
		seen[f.Path] = true
	}
}

func (c *checker) file(at string, f FileSpec, seed bool) {
	perUser := f.ForEach == "user"
	// The user's name becomes one path element, so that checking with a
	// plain word in its place checks every user's path.
	subst := func(s string) string {
		if perUser {
			return strings.ReplaceAll(s, userVar, "user")
		}
		return s
	}
	if want := pathFault(subst(f.Path)); want != "" {
		c.bad(at+"path", f.Path, want)
	}
	if perUser && !strings.Contains(f.Path, userVar) {
		c.bad(at+"path", f.Path, "with forEach: user, a path with "+userVar)
	}
	if f.Mode != "" && !reMode.MatchString(f.Mode) {
		c.bad(at+"mode", f.Mode, `four octal digits, "0000"-"1777" (no setuid, no setgid)`)
	}
	if f.Owner != "" {
		u, g, ok := strings.Cut(subst(f.Owner), ":")
		if !ok || !reAccount.MatchString(u) || !reAccount.MatchString(g) {
			c.bad(at+"owner", f.Owner, "user:group, by name")
		}
	}
	if f.When != "" && f.When != "always" {
		c.bad(at+"when", f.When, "nothing, or always")
	}
	if f.Live && (!seed || f.Dir) {
		c.bad(at+"live", "true", "nothing: only files of a seed are rewritten in running nodes")
	}
	c.origin(at, f, seed)
	if !seed && f.ForEach != "" {
		c.bad(at+"forEach", f.ForEach, "nothing: images know no users, only seeds do")
	} else if f.ForEach != "" && !perUser {
		c.bad(at+"forEach", f.ForEach, "nothing, or user")
	}
}

// origin checks that exactly one of source, secret and dir is there, and holds.
func (c *checker) origin(at string, f FileSpec, seed bool) {
	n := 0
	for _, is := range []bool{f.Source != "", f.Secret != "", f.Dir} {
		if is {
			n++
		}
	}
	if n != 1 {
		c.bad(at+"source", f.Source, "exactly one of source, secret and dir: true")
		return
	}
	switch {
	case f.Source != "":
		b, ok := c.roll.Files[f.Source]
		if !ok {
			c.missingFile(at+"source", f.Source)
		} else if seed {
			c.template(at+"source", f.Source, string(b), f.ForEach == "user")
		}
	case f.Secret != "" && !seed:
		c.bad(at+"secret", f.Secret, "nothing: images hold no secrets, put the file under seed")
	case f.Secret != "":
		c.secretRef(at+"secret", f.Secret, f.ForEach == "user")
	}
}

// secretRef checks a reference to a secret as far as this roll knows: its own
// must be declared, others' rolls must be required. Render checks the rest.
func (c *checker) secretRef(field, ref string, perUser bool) {
	roll, name := cutSecret(ref, c.roll.Name)
	if roll != c.roll.Name {
		if !reName.MatchString(strings.TrimSuffix(name, ".pub")) || !c.roll.needs(roll) {
			c.bad(field, ref, "name, or roll/name with a roll that it requires")
		}
		return
	}
	spec, ok := c.roll.secret(name)
	switch {
	case !ok:
		c.bad(field, ref, "a secret that the roll declares (name.pub only with "+KindSSH+")")
	case spec.Per == PerUser && !perUser:
		c.bad(field, ref, "forEach: user beside a secret that is per user")
	}
}

// needs reports whether the roll may count on the other's presence.
func (r *Roll) needs(other string) bool {
	return other == BaseRoll || slices.ContainsFunc(r.Requires, func(s string) bool {
		n, _, _ := strings.Cut(s, "@")
		return n == other
	})
}

// secret returns the declaration behind a secret's name, with or without .pub.
func (r *Roll) secret(name string) (SecretSpec, bool) {
	for _, s := range r.Secrets {
		if s.Name == name || (s.Kind == KindSSH && s.Name+".pub" == name) {
			return s, true
		}
	}
	return SecretSpec{}, false
}

func (c *checker) length(field string, n int) {
	if n > ListMax {
		c.bad(field, strconv.Itoa(n), fmt.Sprintf("at most %d entries", ListMax))
	}
}

// pathFault returns what a guest path should be, or "" if it is fine.
func pathFault(p string) string {
	switch {
	case !strings.HasPrefix(p, "/") || path.Clean(p) != p || p == "/" || len(p) > 200:
		return "an absolute path without '..', '.', '//' or an end in '/', up to 200 characters"
	case strings.ContainsFunc(p, func(r rune) bool { return r < ' ' || r == 0x7f || strings.ContainsRune(`{}\`, r) }):
		return "a path without control characters, braces and backslashes"
	case reserved(p):
		return "a path that vcn does not write itself (see docs/reference/rolls.md#what-a-node-finds)"
	}
	return ""
}

func reserved(p string) bool {
	switch p {
	case "/etc/vcn/node.json", "/etc/vcn/net", "/etc/vcn/accounts", "/etc/vcn/admins", "/etc/vcn":
		return true
	}
	for _, dir := range []string{"ready.d", "firstrun.d", "reload.d"} {
		if strings.HasPrefix(p+"/", "/etc/vcn/"+dir+"/") {
			return true
		}
	}
	return false
}

// splitRef splits name or name@version.
func splitRef(s string) (name, version string, err error) {
	name, version, has := strings.Cut(s, "@")
	if !reName.MatchString(name) || (has && !reVersion.MatchString(version)) {
		return name, version, fmt.Errorf("%w: %q: want name or name@version (name: %s; version: %s)", ErrInvalid, s, wantName, wantVersion)
	}
	return name, version, nil
}
