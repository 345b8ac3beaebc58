package envs

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"vcn/rolls/guest/node"
)

const (
	locksDir   = "/apps/envs/"
	modulesDir = "/apps/modules/"
	kernelsDir = "/apps/kernels/"
	// treesDir is locksDir without the symbolic link. micromamba writes the resolved path into files.
	treesDir   = "/home/.apps/envs/"
	lockSuffix = ".lock.txt"
	nameMax    = 40
)

// environment is one version of an environment. Its files never change.
type environment struct {
	name    string
	version int
}

// String returns the name of its module.
func (e environment) String() string { return e.name + "/" + strconv.Itoa(e.version) }

func (e environment) id() string       { return e.name + "-" + strconv.Itoa(e.version) }
func (e environment) prefix() string   { return treesDir + e.id() }
func (e environment) sizeFile() string { return e.prefix() + "/.vcn-size" }
func (e environment) lock() string     { return locksDir + e.id() + lockSuffix }
func (e environment) module() string   { return modulesDir + e.String() + ".lua" }

// everBuilt returns the environments that have a lock file, sorted. That file outlasts a removal, so no version is
// given twice: a script that names one gets the same packages, or none.
func everBuilt(n node.Node) (all []environment) {
	for _, file := range n.Names(locksDir) {
		id, isLock := strings.CutSuffix(file, lockSuffix)
		dash := strings.LastIndexByte(id, '-')
		if version, err := strconv.Atoi(id[dash+1:]); isLock && dash > 0 && err == nil {
			all = append(all, environment{id[:dash], version})
		}
	}
	slices.SortFunc(all, func(a, b environment) int { return cmp.Or(cmp.Compare(a.name, b.name), a.version-b.version) })
	return all
}

// nextVersion returns the environment that is built next under a name.
func nextVersion(n node.Node, name string) (environment, error) {
	next := environment{name, 1}
	if !isValidName(name) {
		return next, fmt.Errorf("%w: NAME: %q: want 1-%d of a-z, 0-9, '_' and '-', such as course", node.ErrUsage, name, nameMax)
	}
	for _, e := range everBuilt(n) {
		if e.name == name {
			next.version = e.version + 1
		}
	}
	hasModule := len(n.Names(modulesDir+name)) > 0 || n.Exists(modulesDir+name+".lua")
	if next.version == 1 && hasModule {
		return next, fmt.Errorf("%s has another module %s: choose another name", modulesDir, name)
	}
	return next, nil
}

func isValidName(name string) bool {
	if name == "" || len(name) > nameMax || name[0] == '-' {
		return false
	}
	return strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_-") == ""
}
