package httpapi_test

import (
	"context"
	"encoding/json"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
)

// oneSnapshot is what the hosts of these tests keep.
func oneSnapshot() httpapi.Snapshots {
	return httpapi.Snapshots{
		Make: func() ([]byte, error) { return []byte("the state"), nil },
		List: func(context.Context) ([]api.SnapshotCopy, error) {
			return []api.SnapshotCopy{{Snapshot: api.Snapshot{Cluster: "lab"}, Host: "h1", Current: true}}, nil
		},
	}
}

func TestOperatorsGetTheWholeState(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	if a := w.op("GET", api.PathSnapshot, nil); a.status != 200 || string(a.body) != "the state" || a.header.Get("Cache-Control") != "no-store" {
		t.Errorf("%d %v %s", a.status, a.header, a.body)
	}
	var list api.List[api.SnapshotCopy]
	if a := w.op("GET", api.PathSnapshots, nil); json.Unmarshal(a.body, &list) != nil || len(list.Items) != 1 || !list.Items[0].Current {
		t.Errorf("%d %s", a.status, a.body)
	}
}
