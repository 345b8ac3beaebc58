package rolls

import (
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"text/template"
	"time"
)

// With returns a catalog that has these rolls too. One of them takes the place of a roll with its
// name and version.
func (c *Catalog) With(rolls ...*Roll) *Catalog {
	out := &Catalog{rolls: maps.Clone(c.rolls)}
	for _, r := range rolls {
		vs := slices.DeleteFunc(slices.Clone(out.rolls[r.Name]), func(o *Roll) bool { return compareVersions(o.Version, r.Version) == 0 })
		vs = append(vs, r)
		slices.SortFunc(vs, func(a, b *Roll) int { return compareVersions(a.Version, b.Version) })
		out.rolls[r.Name] = vs
	}
	return out
}

// Missing returns the requirements of a roll that the catalog does not have.
func (c *Catalog) Missing(r *Roll) []string {
	return slices.DeleteFunc(slices.Clone(r.Requires), func(s string) bool {
		_, err := c.Get(s)
		return err == nil
	})
}

// Try finds what is wrong with a roll beside those of the catalog: it resolves the roll for each
// appliance that it knows, and renders the nodes of a small cluster with it. Errors are those of
// Resolve and Render; a template that fails is a *FieldError.
func (c *Catalog) Try(r *Roll) error {
	c = c.With(r)
	appliances := []string{ApplianceFrontend, ApplianceWorker}
	// Old versions of the built-in rolls, which it may require, know no login and data nodes.
	for _, a := range []string{ApplianceLogin, ApplianceData} {
		if _, err := c.Resolve([]string{r.ID()}, a); !errors.Is(err, ErrAppliance) {
			appliances = append(appliances, a)
		}
	}
	for _, a := range r.Appliances() {
		if a != AnyAppliance && !slices.Contains(appliances, a) {
			appliances = append(appliances, a)
		}
	}
	recipes := make([]Recipe, len(appliances))
	for i, a := range appliances {
		var err error
		if recipes[i], err = c.Resolve([]string{r.ID()}, a); err != nil {
			return err
		}
	}
	cl, err := trialCluster(recipes)
	if err != nil {
		return err
	}
	for i, recipe := range recipes {
		m := trialManifest(recipe)
		_, err := Render(cl, cl.Nodes[i].Name, recipe, m)
		if err == nil {
			_, err = RenderLive(cl, cl.Nodes[i].Name, recipe, m)
		}
		var failed template.ExecError
		if errors.As(err, &failed) {
			line, expression, want := templateFault(failed)
			if _, isFile := r.Files[failed.Name]; isFile {
				want = atLine(want, line)
			}
			return &FieldError{Roll: r.Name, Field: failed.Name, Value: expression, Want: want}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// trialCluster has a node for each recipe, the frontend first, and two users.
func trialCluster(recipes []Recipe) (Cluster, error) {
	c := Cluster{ID: "trial", Name: "trial", Project: "trial", Subnet: "10.1.0.0/16", End: time.Unix(1<<31, 0).UTC(),
		Users: []User{{Name: "trial-a", UID: UIDMin, Admin: true}, {Name: "trial-b", UID: UIDMin + 1}},
		Site:  Site{Resolvers: []string{"192.0.2.53"}, TimeServers: []string{"192.0.2.123"}, PackageSources: []string{"deb http://192.0.2.80/debian bookworm main"}}}
	for i, r := range recipes {
		n := Node{Name: ApplianceFrontend, Role: ApplianceFrontend, Appliance: r.Appliance, CPUs: 1, MemoryMiB: 1024,
			Private: NIC{MAC: fmt.Sprintf("02:00:00:00:00:%02x", i), Address: fmt.Sprintf("10.1.1.%d/16", i+1)}}
		if i == 0 {
			n.Public = &NIC{MAC: "02:00:00:00:01:00", Address: "192.0.2.10/24", Gateway: "192.0.2.1"}
		} else {
			n.Name, n.Role, n.Group, n.Private.Gateway = fmt.Sprintf("compute-%d", i-1), ApplianceWorker, "compute", "10.1.1.1"
		}
		c.Nodes = append(c.Nodes, n)
	}
	var err error
	c.Secrets, err = MakeSecrets(recipes, nodeNames(c.Nodes), []string{"trial-a", "trial-b"}, rand.Reader)
	return c, err
}

// trialManifest is that of an image with all the accounts that seed files belong to.
func trialManifest(r Recipe) Manifest {
	m := Manifest{Recipe: r.Digest(), Appliance: r.Appliance, Users: map[string]ID{}, Groups: map[string]int{}}
	for _, f := range r.Seed() {
		if f.ForEach == "" {
			u, g := f.UserGroup()
			m.Users[u], m.Groups[g] = ID{}, 0
		}
	}
	return m
}
