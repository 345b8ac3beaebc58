//go:build rooted && scenarios

package e2e

import (
	"regexp"
	"testing"
	"time"

	"vcn/api"
)

// researchMax bounds one script in the directory research. An emulated frontend needs most of it for the environments.
const researchMax = time.Hour

// TestResearchersPrograms runs workflow programs from Debian and conda-forge on a cluster that starts without workers.
func TestResearchersPrograms(t *testing.T) {
	stopChannel := startHostsWithChannel(t, "apptainer", "dask-jobqueue", "ipykernel", "numpy", "parsl", "python=3.13", "submitit")
	alice := newLogin(t)
	reserveBlueprint(t, alice, "lab", "autoscaling", "--up-to", "1", "--memory", "1GiB",
		"--rolls", "slurm,accounting,python,devel,conda", "--packages", "snakemake,ipython3")
	awaitState(t, "lab", api.StateActive, imagesMax+provisionMax)
	ctl(t, "user", "add", "lab", "bob", "--key", newLogin(t).key+".pub")
	ctl(t, "cp", "-i", alice.key, "research", "lab:")
	run := func(script string) bool {
		return step(t, script, func(t *testing.T) {
			t.Log(tail(alice.run(t, researchMax, "lab", api.FrontendName, "cd research && bash -eux "+script+".sh </dev/null\n"), 8))
		})
	}
	if !run("environments") || !run("own-environment") {
		return
	}
	if err := stopChannel(); err != nil {
		t.Fatal(err)
	}
	awaitNoWorker(t, askMax)
	for _, script := range []string{"submitit", "apptainer", "jobs", "activate", "dask", "parsl", "snakemake", "fairshare", "pip", "kernel"} {
		run(script)
	}
	// A cluster without workers is active before their image is built. By now one has run.
	if packages := ctl(t, "image", "packages", "lab"); !regexp.MustCompile(`(?m)^snakemake +\d\S+ +frontend,worker$`).MatchString(packages) {
		t.Errorf("the packages are:\n%s", packages)
	}
}
