package model

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// usersWithOpenLoopback matches the versions of the roll users in which each account reaches all loopback ports.
	usersWithOpenLoopback = regexp.MustCompile(`^users@1\.[0-4]$`)
	notebookPackage       = regexp.MustCompile(`jupyter|ipykernel|irkernel|^python3-(notebook|spyder-kernels)$|^spyder$`)
)

func isNotebookRoll(roll string) bool {
	return strings.HasPrefix(roll, "jupyter@") || strings.HasPrefix(roll, "conda@")
}

// ExposesKernels reports whether nodes with these rolls and packages have Jupyter's kernels, and let each account read
// the cells of all others.
func ExposesKernels(rolls, packages []string) bool {
	hasKernels := slices.ContainsFunc(rolls, isNotebookRoll) || slices.ContainsFunc(packages, notebookPackage.MatchString)
	return hasKernels && slices.ContainsFunc(rolls, usersWithOpenLoopback.MatchString)
}

// WithLatestUsers returns a list that asks for the same rolls, and for no old version of users.
func WithLatestUsers(rolls []string) []string {
	rolls = slices.DeleteFunc(slices.Clone(rolls), func(roll string) bool { return strings.HasPrefix(roll, "users@") })
	if len(rolls) == 0 {
		return []string{"users"}
	}
	return rolls
}
