package rolls

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

// loginCluster is a cluster of all built-in rolls with one login node and two workers, and
// what renders a file of one of its nodes.
func loginCluster(t *testing.T) (cl Cluster, file func(node, path string) string, recipe func(appliance string) Recipe) {
	t.Helper()
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	recipe = func(appliance string) Recipe { return mustResolve(t, c, appliance, together(c)...) }
	cl = testCluster(t, recipe(ApplianceFrontend), recipe(ApplianceWorker), recipe(ApplianceLogin))
	cl.Nodes[0].Appliance = ApplianceFrontend
	login := &cl.Nodes[1]
	for _, kind := range []string{"base/hostkey/compute-0", "base/hostkey/compute-0.pub"} {
		cl.Secrets[strings.Replace(kind, "compute", "login", 1)] = cl.Secrets[kind]
	}
	login.Name, login.Group, login.Appliance = "login-0", "login", ApplianceLogin
	cl.Nodes[2].Appliance, cl.Nodes[3].Appliance = ApplianceWorker, ApplianceWorker
	file = func(node, path string) string {
		t.Helper()
		i := slices.IndexFunc(cl.Nodes, func(n Node) bool { return n.Name == node })
		r := recipe(cl.Nodes[i].Appliance)
		b, err := Render(cl, node, r, trialManifest(r))
		if err != nil {
			t.Fatal(err)
		}
		return string(member(t, b, strings.TrimPrefix(path, "/")))
	}
	return cl, file, recipe
}

func TestSchedulerStartsNoJobsOnLoginNodes(t *testing.T) {
	cl, file, recipe := loginCluster(t)
	conf := file("login-0", "/etc/slurm/nodes.conf")
	for _, n := range cl.Nodes {
		if file(n.Name, "/etc/slurm/nodes.conf") != conf {
			t.Errorf("nodes.conf of %s is another than the login node's", n.Name)
		}
	}
	var nodes []string
	for line := range strings.Lines(conf) {
		if strings.Contains(line, "login") {
			t.Errorf("nodes.conf names the login node: %s", line)
		}
		if strings.HasPrefix(line, "NodeName=") {
			nodes = append(nodes, strings.Fields(line)[0])
		}
	}
	if !slices.Equal(nodes, []string{"NodeName=compute-[1-2]"}) {
		t.Errorf("compute nodes: %v", nodes)
	}
	if mpi := file("login-0", "/etc/openmpi/workers"); strings.Contains(mpi, "login") || !strings.Contains(mpi, "compute-2 slots=2\n") {
		t.Errorf("mpirun would use:\n%s", mpi)
	}
	if ready := file("frontend", "/etc/vcn/ready.d/"+place(recipe(ApplianceFrontend), "slurm")); !strings.Contains(ready, "slurm-ready 2 alice") {
		t.Errorf("the frontend waits for other nodes than the two workers:\n%s", ready)
	}
	login := recipe(ApplianceLogin)
	for _, e := range append(login.Packages(), login.Enable()...) {
		if strings.HasPrefix(e.Name, "slurmd") || strings.HasPrefix(e.Name, "slurmctld") {
			t.Errorf("a login node has %s", e.Name)
		}
	}
}

// What people do there: log in, find their home, compile, and submit a job.
func TestLoginNodeHasWhatPeopleWorkWith(t *testing.T) {
	cl, file, recipe := loginCluster(t)
	login, worker, frontend := recipe(ApplianceLogin), recipe(ApplianceWorker), recipe(ApplianceFrontend)
	for _, want := range []string{"slurm-client", "munge", "gcc", "gfortran", "cmake", "git", "libopenmpi-dev", "openmpi-bin", "nfs-common", "lmod", "python3-numpy"} {
		if !slices.ContainsFunc(login.Packages(), func(e Entry) bool { return e.Name == want }) {
			t.Errorf("it has no %s", want)
		}
	}
	for _, want := range []string{"vcn-home.service", "munge.service"} {
		if !slices.ContainsFunc(login.Enable(), func(e Entry) bool { return e.Name == want }) {
			t.Errorf("%s is not enabled", want)
		}
	}

	// sbatch asks SlurmctldHost, whose name is in /etc/hosts, and shows munge's key.
	conf, hosts := file("login-0", "/etc/slurm/slurm.conf"), file("login-0", "/etc/hosts")
	if !strings.Contains(conf, "\nSlurmctldHost=frontend\n") || !strings.Contains(hosts, "\n10.1.0.1 frontend ") {
		t.Errorf("sbatch finds no controller:\n%s\n%s", conf, hosts)
	}
	if key := file("login-0", "/etc/munge/munge.key"); key == "" || key != file("frontend", "/etc/munge/munge.key") {
		t.Error("the controller would not believe munge of the login node")
	}
	if ready := file("login-0", "/etc/vcn/ready.d/"+place(login, "slurm")); !strings.Contains(ready, "sinfo") {
		t.Errorf("it is ready before the scheduler answers:\n%s", ready)
	}
	// srun's processes call back to the node where it was started.
	for _, n := range cl.Nodes {
		if !strings.Contains(file(n.Name, "/etc/hosts"), " login-0 ") {
			t.Errorf("%s does not know login-0", n.Name)
		}
	}

	for path, like := range map[string]Recipe{"/usr/lib/vcn/notices": frontend, "/usr/lib/vcn/mount-home": worker, "/etc/systemd/system/vcn-home.service": worker} {
		if !bytes.Equal(content(login, path), content(like, path)) || content(login, path) == nil {
			t.Errorf("%s is not that of the %s", path, like.Appliance)
		}
	}
	if content(frontend, "/usr/lib/vcn/mount-home") != nil {
		t.Error("the frontend mounts homes from itself")
	}
}

// Versions that were released before there were login nodes would leave them without homes.
func TestOldRollsKnowNoLoginNodes(t *testing.T) {
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	_, err = c.Resolve([]string{"base@1.1", "users@1.0", "home@1.0", "slurm@1.1"}, ApplianceLogin)
	if err == nil || !strings.Contains(err.Error(), `"login": these rolls know frontend, worker`) {
		t.Errorf("got %v", err)
	}
}

// A roll's own kind of worker has homes, and runs jobs, without saying anything of them.
func TestAppliancesOfRollsAreWorkersWithMore(t *testing.T) {
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	gpu := mustLoad(t, "name: gpu\nversion: \"1\"\ndescription: d\napply:\n  gpunode:\n    packages: [clinfo]\n", nil)
	if err := c.Try(gpu); err != nil {
		t.Fatal(err)
	}
	c = c.With(gpu)
	r := mustResolve(t, c, "gpunode", "gpu", "slurm")
	for _, want := range []string{"slurmd", "clinfo", "munge"} {
		if !slices.ContainsFunc(r.Packages(), func(e Entry) bool { return e.Name == want }) {
			t.Errorf("it has no %s", want)
		}
	}
	for _, want := range []string{"vcn-home.service", "slurmd.service"} {
		if !slices.ContainsFunc(r.Enable(), func(e Entry) bool { return e.Name == want }) {
			t.Errorf("%s is not enabled", want)
		}
	}
	worker := mustResolve(t, c, ApplianceWorker, "gpu", "slurm")
	if slices.ContainsFunc(worker.Packages(), func(e Entry) bool { return e.Name == "clinfo" }) {
		t.Error("other workers have it too")
	}
	cl := testCluster(t, mustResolve(t, c, ApplianceFrontend, "gpu", "slurm"), worker, r)
	cl.Nodes[3].Appliance, cl.Nodes[3].Group = "gpunode", "gpu"
	b, err := Render(cl, "compute-2", r, trialManifest(r))
	if err != nil {
		t.Fatal(err)
	}
	if conf := string(member(t, b, "etc/slurm/nodes.conf")); !strings.Contains(conf, "\nNodeName=compute-2 ") {
		t.Errorf("Slurm does not know it:\n%s", conf)
	}
}

// content is an image file of a recipe, nil if there is none.
func content(r Recipe, path string) []byte {
	for _, f := range r.Files() {
		if f.Path == path {
			return f.Content()
		}
	}
	return nil
}

// place is the name of a roll's script in a directory of commands.
func place(r Recipe, roll string) string {
	i := slices.IndexFunc(r.Rolls, func(o *Roll) bool { return o.Name == roll })
	return string([]byte{'0' + byte(i/10), '0' + byte(i%10)}) + "-" + roll
}
