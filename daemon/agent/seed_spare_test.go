package agent

import (
	"crypto/rand"
	"strings"
	"testing"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/rolls"
)

func TestFrontendOfARunWithoutWorkersHasASlurmThatStarts(t *testing.T) {
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	recipe, err := catalog.Resolve([]string{"slurm", "accounting", "openmpi", "jupyter", "prometheus", "ganglia", "modules", "python", "files", "conda", "containers", "devel", "netboot"}, api.FrontendName)
	if err != nil {
		t.Fatal(err)
	}
	group := api.Spec{Workers: []api.WorkerGroup{{}}}.Defaults().Workers[0]
	frontend := model.NodeOf(group.NodeShape)
	frontend.Name, frontend.Role, frontend.Appliance = api.FrontendName, api.RoleFrontend, api.FrontendName
	frontend.PrivateIP, frontend.PrivateMAC, frontend.PublicIP, frontend.PublicMAC = "10.1.0.1", "52:54:00:00:00:01", "192.0.2.10", "52:54:00:00:00:02"
	data, err := clusterData(model.ClusterWork{ID: "res-1", Name: "lab", Subnet: "10.1.0.0/24", PublicBits: 24, PublicGateway: "192.0.2.1",
		Nodes: []model.Node{frontend}, Users: []model.User{{Name: "alice", UID: 2001}}, EmptyGroup: &group}, rolls.Site{})
	if err != nil {
		t.Fatal(err)
	}
	seed := renderWithSecrets(t, data, recipe)
	for _, want := range []string{"\nNodeName=compute-0 CPUs=1 RealMemory=448 TmpDisk=4096 Sockets=1 CoresPerSocket=1 ThreadsPerCore=1 State=FUTURE\n", "\nDefMemPerCPU=448\n", "slurm-ready 0 alice", "openmpi-ready 0 alice"} {
		if !strings.Contains(seed, want) {
			t.Errorf("the seed lacks %q", want)
		}
	}
}

// renderWithSecrets returns the frontend's seed, whose tar has its files uncompressed.
func renderWithSecrets(t *testing.T, data rolls.Cluster, recipe rolls.Recipe) string {
	t.Helper()
	var err error
	if data.Secrets, err = rolls.MakeSecrets([]rolls.Recipe{recipe}, []string{api.FrontendName}, []string{"alice"}, rand.Reader); err != nil {
		t.Fatal(err)
	}
	image := rolls.Manifest{Recipe: recipe.Digest(), Appliance: recipe.Appliance, Users: map[string]rolls.ID{}, Groups: map[string]int{}}
	for _, f := range recipe.Seed() {
		if user, group := f.UserGroup(); f.ForEach == "" {
			image.Users[user], image.Groups[group] = rolls.ID{}, 0
		}
	}
	seed, err := rolls.Render(data, api.FrontendName, recipe, image)
	if err != nil {
		t.Fatal(err)
	}
	return string(seed)
}
