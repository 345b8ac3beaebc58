//go:build rooted && scenarios

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/rolls"
)

// rollUse is what alice does with a roll on the frontend of a cluster with two workers, and what she reads.
type rollUse struct{ script, says string }

const bothWorkers = "compute-0\ncompute-1\n"

// rollUses has a use of each built-in roll. A script may rely on the rolls that its own requires.
var rollUses = map[string]rollUse{
	"accounting": {`sbatch -W -Q -J counted -o /dev/null --wrap true
until sacct -X -n -P --name counted -o state | grep COMPLETED; do sleep 1; done`, "COMPLETED\n"},
	"base":  {"ssh -n compute-0 getent hosts compute-1.cluster.internal | awk '{ print $2 }'", "compute-1\n"},
	"conda": {"vcn-env list -o json\nssh -n compute-0 micromamba 2>&1 | grep -o nodes.conda", "{\"items\":[]}\nnodes.conda\n"}, // see TestResearchersPrograms
	"containers": {`tar -ch -C / bin/echo lib64/ld-linux-x86-64.so.2 lib/x86_64-linux-gnu/libc.so.6 >echo.tar
ssh -n compute-0 'podman import -q echo.tar localhost/echo >/dev/null && podman run --rm localhost/echo /bin/echo contained'`, "contained\n"},
	"devel": {`echo 'print "(i0)", 6 * 7; end' >answer.f90
gfortran -o answer answer.f90
ssh -n compute-0 ./answer`, "42\n"},
	"files": {`echo listed | sudo tee /etc/listed >/dev/null
sudo vcn-files add /etc/listed >/dev/null
sudo vcn-files push >&2
ssh -n compute-1 cat /etc/listed`, "listed\n"},
	"ganglia": {`grep -o 'HOST NAME="compute-.' </dev/tcp/localhost/8651 | cut -d '"' -f 2 | sort`, bothWorkers},
	"gridengine": {`qsub -N spread -sync y -b y -cwd -pe spread 2 -o spread.out 'cut -d " " -f 1 $PE_HOSTFILE' >/dev/null
sort spread.out`, bothWorkers},
	"home": {"ssh -n compute-0 'echo shared >shared'\nssh -n compute-1 cat shared", "shared\n"},
	"htcondor": {`condor_submit - >/dev/null <<'END'
executable = /bin/sh
arguments = "-c 'echo $(DOLLAR)(hostname) $(DOLLAR)(id -un) $(DOLLAR)PWD'"
requirements = Machine == "compute-$(Process).cluster.internal"
output = each.$(Process)
log = each.log
queue 2
END
condor_wait each.log >/dev/null
cat each.0 each.1`, "compute-0 alice /home/alice\ncompute-1 alice /home/alice\n"},
	"jupyter": {`python3 - <<'END'
import http.cookiejar, json, subprocess, time, urllib.request as web
jar = http.cookiejar.CookieJar()
browser = web.build_opener(web.HTTPCookieProcessor(jar))
browser.addheaders = [("Accept", "*/*")]  # JupyterHub 3.0 fails without it
browser.open(subprocess.run("jupyter-link", capture_output=True, text=True, check=True).stdout.strip())
while "/hub/" in browser.open("http://localhost:8000/user/alice/").url:
    time.sleep(1)
token = [c.value for c in jar if c.name == "_xsrf" and "/hub/" not in c.path][-1]
start = web.Request("http://localhost:8000/user/alice/api/kernels", b"{}", {"X-XSRFToken": token})
print(json.load(browser.open(start))["name"])
END`, "python3\n"},
	"modules": {`echo 'setenv("GREETING", "loaded")' >/apps/modules/greeting.lua
ssh -n compute-0 "bash -lc 'module load greeting && printenv GREETING'"`, "loaded\n"},
	"netboot": {"ssh -n compute-0 ls /var/log/vcn-post-install.log", "/var/log/vcn-post-install.log\n"},
	"oar": {`oarsub -l /network_address=2,walltime=0:10 -O oar.out 'for n in $(sort -u $OAR_NODEFILE); do ssh -n $n hostname; done; touch oar.done' >/dev/null
until [ -e oar.done ]; do sleep 1; done
cat oar.out`, bothWorkers},
	"openmpi": {`mpicc -o hello hello.c
mpirun --hostfile /etc/openmpi/workers ./hello </dev/null | sort`, farmComputesSays},
	"prometheus": {`exec 3<>/dev/tcp/localhost/9090
printf 'GET /consoles/nodes.html HTTP/1.0\r\n\r\n' >&3
sed -n 's|^<td>\(compute-.\)</td>$|\1|p' <&3`, bothWorkers},
	"python": {`ssh compute-0 python3 - <<'END'
import matplotlib.pyplot, pandas, scipy.linalg
matplotlib.pyplot.plot([1, 2])
matplotlib.pyplot.savefig("line.pdf")
print(round(scipy.linalg.det(pandas.DataFrame([[2, 0], [0, 3]]))))
END`, "6\n"},
	"r": {`ssh -n compute-0 "Rscript -e 'writeLines(c(dirname(dirname(.libPaths()[1])), format(det(diag(2:3)))))'"`, "/home/alice/R\n6\n"}, // see TestBiologistPlotsInR
	"scratch": {`ssh -n compute-0 'echo once >/scratch/once'
ssh -n compute-1 cat /scratch/once
mfsfileinfo /scratch/once | grep -c 'copy [0-9]'`, "once\n1\n"},
	"slurm": {"srun -N2 hostname </dev/null | sort", bothWorkers},
	"users": {"ssh -n compute-0 'id -un; sudo -n id -un'", "alice\nroot\n"},
}

const rollsSpec = `name: %s
project: e2e
os: %s
slot: {start: asap, for: 4h}
frontend: {memory: 2GiB, disk: 8GiB}
workers: [{name: compute, count: 2, cpus: 1, memory: 1GiB, disk: 8GiB%s}]
rolls: [%s]
users: [{name: alice, admin: true, keys: [%q]}]
`

// TestRolls boots each built-in roll on each system where it works, and uses it. A cluster has the
// name of its first roll, as in TestRolls/debian-13/htcondor.
func TestRolls(t *testing.T) {
	startHosts(t)
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range freeRolls(catalog) {
		if _, ok := rollUses[name]; !ok {
			t.Fatalf("rollUses lacks the roll %s", name)
		}
	}
	for _, system := range rolls.Systems() {
		t.Run(system.String(), func(t *testing.T) {
			for _, names := range fewestClusters(t, catalog, system) {
				t.Run(names[0], func(t *testing.T) { useRolls(t, system, names) })
			}
		})
	}
}

// freeRolls leaves out the roll that needs Debian's non-free. It has a test in hostops/images.
func freeRolls(catalog *rolls.Catalog) []string {
	return slices.DeleteFunc(slices.Clone(catalog.Names()), func(name string) bool { return name == "nvidia" })
}

// fewestClusters puts each roll that works on a system into the first cluster where it has no conflict.
func fewestClusters(t *testing.T, catalog *rolls.Catalog, system rolls.System) (clusters [][]string) {
	t.Helper()
	for _, name := range freeRolls(catalog) {
		r, err := catalog.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Contains(catalog.SystemsOf(r), system) {
			continue
		}
		i := slices.IndexFunc(clusters, func(names []string) bool {
			_, err := catalog.Resolve(append(slices.Clone(names), name), rolls.ApplianceFrontend)
			return err == nil
		})
		if i < 0 {
			i, clusters = len(clusters), append(clusters, nil)
		}
		clusters[i] = append(clusters[i], name)
	}
	return clusters
}

func useRolls(t *testing.T, system rolls.System, names []string) {
	alice, here := newLogin(t), t.TempDir()
	cluster, boot := names[0]+"-"+system.String(), ""
	if slices.Contains(names, "netboot") {
		boot = ", boot: network"
	}
	spec := filepath.Join(here, "spec.yaml")
	if err := os.WriteFile(spec, fmt.Appendf(nil, rollsSpec, cluster, system, boot, strings.Join(names, ", "), alice.pub), 0o600); err != nil {
		t.Fatal(err)
	}
	ctl(t, "reserve", "-f", spec)
	releaseLater(t, cluster)
	awaitState(t, cluster, api.StateActive, 2*provisionMax) // with the build of its images
	first := "cat >hello.c <<'END'\n" + mpiProgram(t) + "END\n. /etc/os-release; echo $ID-$VERSION_ID\n"
	if got := alice.run(t, askMax, cluster, api.FrontendName, first); got != system.String()+"\n" {
		t.Fatalf("the cluster runs %s", got)
	}
	for _, name := range names {
		use := rollUse{missingPrograms(name) + rollUses[name].script, rollUses[name].says}
		t.Run(name, func(t *testing.T) { use.check(t, alice, cluster, api.FrontendName) })
	}
	if slices.Contains(names, "htcondor") {
		htcondorKeepsItsPromises(t, alice, cluster)
	}
}

func (u rollUse) check(t *testing.T, who login, cluster, node string) {
	t.Helper()
	// The shell reads all of a group before it starts a command, so none can take the script for its input.
	if got := who.run(t, convergeMax, cluster, node, "set -e; {\n"+u.script+"\n}\n"); got != u.says {
		t.Errorf("%s\nsays:\n%swant:\n%s", u.script, got, u.says)
	}
}
