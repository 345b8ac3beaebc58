package stress

import (
	"fmt"

	"vcn/api"
)

// Limits are what the operator has configured. All hosts are alike, and so are the quotas of all projects.
type Limits struct {
	Hosts, HostCores int
	Networks         int // size of the pools of VLANs and of public addresses

	ProjectCores, ProjectClusters int
	ProjectStorage                api.Quantity
}

// checkLimits checks that a listing is within the limits. A stale listing must be, too.
func (j *judge) checkLimits(l *Listing) {
	var clusters []api.Reservation
	for _, r := range l.Clusters {
		if holdsSlot(r) {
			clusters = append(clusters, r)
		}
	}
	for _, r := range clusters { // usage rises only where a slot starts
		j.checkUsageAtStartOf(l, r, clusters)
	}
	j.checkHosts(l, clusters)
	j.checkNetworks(l, clusters)
	j.checkStorage(l)
}

func (j *judge) checkUsageAtStartOf(l *Listing, first api.Reservation, clusters []api.Reservation) {
	var site, project struct{ cores, clusters int }
	for _, r := range clusters {
		if r.Start.After(first.Start) || !r.End.After(first.Start) {
			continue
		}
		site.cores += coresOf(r)
		site.clusters++
		if r.Project == first.Project {
			project.cores += coresOf(r)
			project.clusters++
		}
	}
	const evidence = "%v has %d cores in %d clusters at the start of %s"
	if site.cores > j.limits.Hosts*j.limits.HostCores || site.clusters > j.limits.Networks {
		j.report(OverCapacity, "the site", evidence, l, site.cores, site.clusters, first.Name)
	}
	if project.cores > j.limits.ProjectCores || project.clusters > j.limits.ProjectClusters {
		j.report(OverQuota, first.Project, evidence, l, project.cores, project.clusters, first.Name)
	}
}

func coresOf(r api.Reservation) int {
	cores := r.Spec.Frontend.CPUs
	for _, g := range r.Spec.Workers {
		cores += g.Count * g.CPUs
	}
	return cores
}

// checkHosts checks the cores of the nodes that run on each host.
func (j *judge) checkHosts(l *Listing, clusters []api.Reservation) {
	cores := map[string]int{}
	for _, r := range clusters {
		for _, n := range r.Nodes {
			if n.State != "booting" && n.State != "ready" {
				continue
			}
			cores[n.Host] += n.CPUs
			if cores[n.Host] > j.limits.HostCores {
				j.report(OverCapacity, n.Host, "%v has nodes with at least %d cores on it", l, cores[n.Host])
			}
		}
	}
}

// checkNetworks checks that no two clusters have the same VLAN, subnet or public address.
func (j *judge) checkNetworks(l *Listing, clusters []api.Reservation) {
	holders := map[string]string{}
	for _, r := range clusters {
		for _, lease := range leasesOf(r) {
			if other, taken := holders[lease]; taken {
				j.report(Doubled, lease, "%v has it in %s and %s", l, other, r.Name)
			}
			holders[lease] = r.Name
		}
	}
}

func leasesOf(r api.Reservation) (leases []string) {
	if r.VLAN != 0 {
		leases = append(leases, fmt.Sprint("VLAN ", r.VLAN))
	}
	if r.Subnet != "" {
		leases = append(leases, "subnet "+r.Subnet)
	}
	if r.Frontend != nil && r.Frontend.Address != "" {
		leases = append(leases, "address "+r.Frontend.Address)
	}
	return leases
}

// checkStorage checks the volumes of each project against its quota.
func (j *judge) checkStorage(l *Listing) {
	sizes := map[string]api.Quantity{}
	for _, v := range l.Volumes {
		if v.State == volumeDeleting {
			continue
		}
		sizes[v.Project] += v.Size
		if sizes[v.Project] > j.limits.ProjectStorage {
			j.report(OverQuota, v.Project, "%v has volumes of at least %v", l, sizes[v.Project])
		}
	}
}
