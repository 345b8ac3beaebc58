//go:build programs || rooted

package libvirt

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/test/refsite"
)

// referenceDomains returns each kind of domain on a server with KVM and AMD's processors.
func referenceDomains(t *testing.T) map[string]input {
	t.Helper()
	server, kinds := referenceServer(t), map[string]input{}
	add := func(name string, cpus int, memoryBytes int64, change func(*hostops.DomainSpec)) {
		s := nodeSpec()
		s.Node, s.CPUs, s.MemoryBytes = name, cpus, memoryBytes
		change(&s)
		in, l := nodeInput(facts.KVM, s), server
		if err := s.Validate(); err != nil {
			t.Fatal(err)
		}
		if wantsModel(s) {
			in.meta.CPUModel = "model"
		}
		if sockets := s.Dedicated.Sockets; sockets > 0 {
			m := addDedicated(t, &l, sockets, cpus, memoryBytes)
			in.pinning = pinning{m.pinned, m.cells}
			in.quirks = quirks{topoext: true, invtsc: true, caches: cachesFit(s.Dedicated, l.cores, true)}
		} else {
			in.shared = l.threadsFor(addFloating(&l, cpus, memoryBytes))
		}
		kinds[name] = in
	}
	const cpus, memoryBytes = refsite.WorkerCPUs, refsite.WorkerMemoryBytes
	plain := func(*hostops.DomainSpec) {}
	dedicated := func(s *hostops.DomainSpec) { s.Dedicated = topologyOf(refsite.Sockets, s.CPUs) }
	add("frontend", 16, 64*gib, func(s *hostops.DomainSpec) {
		s.HotPlug, s.Data = true, []hostops.DataDisk{{Serial: "homes", Disk: s.Disk}}
	})
	add("worker", cpus, memoryBytes, plain)
	add("largest-model", 255, modelMemoryMax, plain)
	add("dedicated", cpus, memoryBytes, dedicated)
	add("whole-server", 252, 1000*gib, dedicated)
	add("share", cpus, memoryBytes, func(s *hostops.DomainSpec) {
		s.Shares = []hostops.Share{{Name: "genomes", Socket: "/run/genomes"}}
	})
	add("devices", cpus, memoryBytes, func(s *hostops.DomainSpec) {
		dedicated(s)
		for bus := range 8 {
			s.Devices = append(s.Devices, []string{fmt.Sprintf("0000:%x1:00.0", bus)})
		}
	})
	return kinds
}

// libvirt's test driver takes domains for KVM on a machine without it.
func TestReferenceSiteDomainsAreValidForLibvirt(t *testing.T) {
	for name, in := range referenceDomains(t) {
		text, err := buildXML(in)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(t.TempDir(), name+".xml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, err := exec.Command("virsh", "-c", "test:///default", "define", "--validate", path).CombinedOutput(); err != nil {
			t.Errorf("%s: %v: %s", name, err, out)
		}
	}
}
