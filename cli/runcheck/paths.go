package runcheck

import (
	"path"
	"slices"
	"strings"

	"vcn/api"
	"vcn/internal/lazyregexp"
)

// systemDirs may have files on a new node.
const systemDirs = "apps bin boot dev etc lib lib64 proc run sbin sys usr var"

var (
	driveLetter = lazyregexp.New(`^[A-Za-z]:[\\/]`)
	homeOfUser  = lazyregexp.New(`^(/home|/Users|[A-Za-z]:/Users)/[^/]+/`)
)

func isAbsolute(word string) bool { return path.IsAbs(word) || driveLetter.MatchString(word) }

func isBelow(name, dir string) bool {
	return strings.HasPrefix(name+"/", strings.TrimSuffix(dir, "/")+"/")
}

func withSlashes(name string) string { return path.Clean(strings.ReplaceAll(name, `\`, "/")) }

// nameInDir returns the relative name for this machine's absolute path of something in the directory.
func (c *checker) nameInDir(word string) (name string, ok bool) {
	name, dir := withSlashes(word), withSlashes(c.Dir)
	if !isAbsolute(word) || !isBelow(name, dir) {
		return name, false
	}
	return path.Clean("./" + strings.TrimPrefix(name, dir)), true
}

// isMounted reports whether an absolute path is on a data volume or a share.
func (c *checker) isMounted(name string) bool {
	return slices.ContainsFunc(c.Spec.Volumes, func(v api.VolumeMount) bool { return v.Mount != "/home" && isBelow(name, v.Mount) }) ||
		slices.ContainsFunc(c.Spec.Shares, func(s api.ShareMount) bool { return isBelow(name, s.Mount) })
}

// mayExist reports whether the cluster may have a file at an absolute path.
func (c *checker) mayExist(word string) bool {
	name := withSlashes(word)
	top, _, _ := strings.Cut(strings.TrimPrefix(name, "/"), "/")
	switch {
	case isOneOf(top, systemDirs), c.isMounted(name), c.rolls.hasForeign():
		return true
	case top == "home" && c.KeptHomes, top == "opt" && len(c.Spec.Packages) > 0:
		return true
	}
	home := homeOfUser.FindString(name)
	if c.mayBeHome(home) && isOneOf(strings.TrimPrefix(name, home), ".bashrc .profile") {
		return true
	}
	dir := strings.TrimPrefix(c.Spec.Run.Dir, "~/")
	if path.IsAbs(dir) {
		return isBelow(name, dir)
	}
	// This machine's path is right if the directory has the same one in the cluster.
	return c.mayBeHome(home) && isBelow(name, path.Join(home, dir))
}

// mayBeHome reports whether a directory, with a slash at its end, may be the home of an account in the cluster.
func (c *checker) mayBeHome(dir string) bool {
	if !strings.HasPrefix(dir, "/home/") {
		return false
	}
	return c.Spec.AllMembers || slices.ContainsFunc(c.Spec.Users, func(u api.User) bool { return u.Name == path.Base(dir) })
}

// checkAbsolute checks the absolute path of a file that a command needs.
func (c *checker) checkAbsolute(p process, word string) {
	switch name, inDir := c.nameInDir(word); {
	case c.mayExist(word):
	case inDir && c.lookUp(name) == regular:
		c.warnOfOwnPath(p, word, name)
	case !c.mayBeMade(word):
		c.warnOnce(p, word, "%s needs %s, which the cluster does not have; put it into the directory, and name it by a relative path", p.at, word)
	}
}

// checkOperands warns of this machine's paths among the arguments of a program.
func (c *checker) checkOperands(p process, words []string) {
	ownHome := homeOfUser.FindString(withSlashes(c.Dir) + "/")
	for _, word := range words {
		if _, value, hasValue := strings.Cut(word, "="); hasValue && strings.HasPrefix(word, "-") {
			word = value
		}
		if !isAbsolute(word) || !isKnown(word) || c.mayExist(word) || c.hasSecret(word) {
			continue
		}
		name, inDir := c.nameInDir(word)
		// A program may write where the cluster has the same directory, as in /tmp or its home.
		isForeignHome := ownHome != "" && isBelow(withSlashes(word), ownHome) && !c.mayBeHome(ownHome)
		switch {
		case inDir && (isForeignHome || c.lookUp(name) == regular):
			c.warnOfOwnPath(p, word, name)
		case isForeignHome:
			c.warnOnce(p, word, "%s has %s, a path of this machine outside the directory that is sent; put it there, and name it by a relative path", p.at, word)
		}
	}
}

func (c *checker) warnOfOwnPath(p process, word, name string) {
	c.warnOnce(p, word, "%s has %s, a path of this machine; write %s", p.at, word, spelledLike("./", name))
}
