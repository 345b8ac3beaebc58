package envs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"vcn/rolls/guest/node"
)

// remove removes one version, or all versions of a name.
func remove(ctx context.Context, n node.Node, ref string, force bool) error {
	found := findPresent(n, ref)
	if len(found) == 0 {
		return fmt.Errorf("there is no environment %q; see vcn-env list", ref)
	}
	if jobs, _ := exec.CommandContext(ctx, "squeue", "--noheader", "--all", "--format", "%i").Output(); len(jobs) > 0 && !force {
		return fmt.Errorf("jobs run or wait, and those that use %s would fail: wait for them, or add --force", ref)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	for _, e := range found {
		if err := removeFiles(n, e); err != nil {
			return fmt.Errorf("remove %s: %w", e, err)
		}
		fmt.Printf("Removed %s. Its lock file stays: %s\n", e, e.lock())
	}
	return nil
}

// findPresent returns the environments that NAME or NAME/VERSION means.
func findPresent(n node.Node, ref string) []environment {
	return slices.DeleteFunc(everBuilt(n), func(e environment) bool {
		named := ref == e.name || ref == e.String()
		return !named || !n.Exists(e.prefix())
	})
}

// removeFiles removes all of an environment but its lock file. The kernels go with the last version.
func removeFiles(n node.Node, e environment) error {
	err := errors.Join(os.RemoveAll(n.Path(e.module())), os.RemoveAll(n.Path(e.prefix())))
	if len(findPresent(n, e.name)) > 0 {
		return err
	}
	for _, kernel := range n.Names(kernelsDir) {
		if strings.HasPrefix(kernel, e.name+".") {
			err = errors.Join(err, os.RemoveAll(n.Path(kernelsDir+kernel)))
		}
	}
	return err
}
