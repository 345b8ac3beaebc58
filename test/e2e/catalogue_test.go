//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/test/testbed"
)

// TestCatalogueIsBuiltAhead books the entry for MPI, whose images nobody has asked for.
func TestCatalogueIsBuiltAhead(t *testing.T) {
	startHosts(t, func(c *testbed.Config) {
		c.Configure = func(c *config.Config) {
			c.Catalogue = config.Catalogue{Hide: []string{"notebook", "r", "autoscaling", "course"}, BuildImages: new(true)}
		}
	})
	until(t, imagesMax, "both images to be built", func(ctx context.Context) (bool, string) {
		all, err := query[api.List[api.Image]](ctx, "image", "list")
		built := slices.DeleteFunc(all.Items, func(i api.Image) bool { return i.State != "ready" || !strings.Contains(fmt.Sprint(i.Rolls), "openmpi") })
		return len(built) == 2, fmt.Sprint(built, err)
	})
	alice := newLogin(t)
	reserveBlueprint(t, alice, "mpi", "mpi")
	awaitState(t, "mpi", api.StateActive, provisionMax)
	script := "cat >hello.c <<'END'\n" + mpiProgram(t) + "\nEND\nmpicc hello.c && srun -N2 ./a.out </dev/null\n"
	if got := alice.run(t, convergeMax, "mpi", api.FrontendName, script); !strings.Contains(got, "compute-1") {
		t.Errorf("the job prints:\n%s", got)
	}
	ctl(t, "user", "add", "mpi", "bob", "--key", newLogin(t).key+".pub")
	step(t, "sockets", func(t *testing.T) { socketsAreGuarded(t, alice, "mpi") })
}
