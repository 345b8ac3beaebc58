package images

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestABuildsCgroupIsBelowTheNearestThatLimitsMemory(t *testing.T) {
	unified := fstest.MapFS{
		"cgroup.subtree_control":                           {Data: []byte("cpu memory pids\n")},
		"system.slice/cgroup.subtree_control":              {Data: []byte("memory pids\n")},
		"system.slice/vcnd.service/cgroup.subtree_control": {},
	}
	legacy := fstest.MapFS{"memory/memory.limit_in_bytes": {}, "memory/jobs/memory.limit_in_bytes": {}}
	for name, c := range map[string]struct {
		files     fstest.MapFS
		own, want string // want is empty for an error
		v1        bool
	}{
		"a service":                   {unified, "0::/system.slice/vcnd.service\n", "system.slice", false},
		"no systemd":                  {unified, "0::/\n", ".", false},
		"version 1":                   {legacy, "5:cpu,cpuacct:/\n4:memory:/jobs\n0::/other\n", "memory/jobs", true},
		"version 1 in a container":    {legacy, "4:memory:/docker/12ab\n", "memory", true},
		"the controller is disabled":  {fstest.MapFS{"cgroup.subtree_control": {Data: []byte("cpu pids\n")}}, "0::/\n", "", false},
		"the cgroups are not mounted": {fstest.MapFS{}, "0::/system.slice/vcnd.service\n", "", false},
	} {
		root := t.TempDir()
		if err := os.CopyFS(root, c.files); err != nil {
			t.Fatal(err)
		}
		dir, v1, err := findCgroupParent(root, c.own)
		if c.want == "" {
			if err == nil {
				t.Errorf("%s: %s, want an error", name, dir)
			}
		} else if dir != filepath.Join(root, c.want) || v1 != c.v1 {
			t.Errorf("%s: %q, version 1 %t, %v; want %s", name, dir, v1, err, c.want)
		}
	}
}
