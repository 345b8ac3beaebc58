package agent

import (
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"vcn/fsm/model"
	"vcn/rolls"
)

// keepIn leaves an assignment in a data directory, as an earlier process would.
func keepIn(dir string, as model.Assignment) error {
	clusters, _ := new(clusterMemos).keep(as, rolls.Site{})
	return saveAssignment(hostFiles{}, filepath.Join(dir, "assignment.json"), as, clusters, new(keptAccounts))
}

func TestAnAssignmentIsKeptWhole(t *testing.T) {
	dir := t.TempDir()
	as := model.Assignment{Version: 7, Host: "h1", Retired: []string{"old"}, Clusters: map[string]model.ClusterWork{}}
	for _, id := range []string{"", "r1", `r"2`} {
		if id != "" {
			as.Clusters[id] = model.ClusterWork{ID: id, Nodes: []model.Node{{Name: "frontend"}}, Secrets: map[string][]byte{"key": {1}}}
		}
		if err := keepIn(dir, as); err != nil {
			t.Fatal(err)
		}
		got, _, err := loadAssignment(hostFiles{}, filepath.Join(dir, "assignment.json"), new(keptAccounts))
		if d := cmp.Diff(as, got); err != nil || d != "" {
			t.Errorf("%v\n%s", err, d)
		}
	}
}

func TestTheSumOfAClusterFollowsEachChange(t *testing.T) {
	var memos clusterMemos
	c := model.ClusterWork{ID: "r1", Subnet: "10.0.0.0/24"}
	kept, sums := memos.keep(model.Assignment{Clusters: map[string]model.ClusterWork{"r1": c}}, rolls.Site{})
	if memos.of(c, rolls.Site{}) != kept["r1"] {
		t.Error("it is computed again for the same cluster")
	}
	if c.Users = []model.User{{Name: "bob"}}; memos.of(c, rolls.Site{}).sum() == sums["r1"] {
		t.Error("a new user leaves it as it was")
	}
}

func TestTheKeyOfANodeThatMovesHereChangesNoOtherNode(t *testing.T) {
	c := model.ClusterWork{Subnet: "10.0.0.0/24", Rolls: []string{"base@1.4"}, Secrets: map[string][]byte{}}
	before := clusterSum(c, rolls.Site{})
	if c.Secrets[model.HostKeys+"compute-0"] = []byte("private"); clusterSum(c, rolls.Site{}) != before {
		t.Error("a private key changes the sum")
	}
	if c.Secrets[model.HostKeys+"compute-0.pub"] = []byte("public"); clusterSum(c, rolls.Site{}) == before {
		t.Error("a public key leaves the sum as it was")
	}
}
