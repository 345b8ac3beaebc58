package doctor

import "vcn/api"

var remedyBubblewrap = api.Textf("run %s there. In a container, also let vcnd mount /proc and use seccomp. vcnd tries again each minute", api.Verbatim("apt install bubblewrap"))

// findUnconfinedBuilds finds hosts that build images without the limit on memory, and hosts of release 0.6 that build
// them without the sandbox. A later host registers with NoBuilds in that case.
//
// Findings of the kind image:
//   - "it builds images without a sandbox": The host has no working bubblewrap, and has not been upgraded yet. The
//     scripts of packages run there with all the rights of root. An upgraded host builds no images in that case.
//   - "it builds images without a limit on memory": vcnd cannot use the memory controller of the kernel, so a build can
//     use up the memory of the host.
func (e *exam) findUnconfinedBuilds() {
	for i := range e.hosts {
		h := &e.hosts[i]
		if h.NoBuilds != "" {
			continue
		}
		faults := e.vitals(h.ID).Sandbox
		if faults.NoBubblewrap != "" && h.Version != e.Version {
			e.find(api.Finding{Kind: api.FindingImage, Host: h.Name,
				Problem: "it builds images without a sandbox, so the scripts of packages run there with all of root's rights: " + faults.NoBubblewrap}.
				WithRemedy("%s", remedyBubblewrap))
		}
		if faults.NoMemoryLimit != "" {
			e.find(api.Finding{Kind: api.FindingImage, Host: h.Name,
				Problem: "it builds images without a limit on memory: " + faults.NoMemoryLimit,
				Remedy:  "boot it without cgroup_disable=memory, and let vcnd write to /sys/fs/cgroup. vcnd tries again each minute"})
		}
	}
}
