//go:build rooted && scenarios

package bench

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/test/testbed"
)

// firstUseImages counts the image for access to files, and the notebook's two.
const firstUseImages = 3

// BenchmarkFirstUse lets a new site build ahead, and then starts its first notebook and its first access to files. The
// catalogue has only the notebook, and builds begin at once instead of after a quarter of an hour.
func BenchmarkFirstUse(b *testing.B) {
	bed.use(b, testbed.Default(), func(c *testbed.Config) {
		c.Images, c.Golden = "", ""
		c.Configure = func(c *config.Config) {
			c.Catalogue = config.Catalogue{Hide: []string{"r", "gpu", "mpi", "standing-queue"}, BuildImages: new(true)}
		}
	})
	m := newMetered(b)
	began := time.Now()
	check(b, testbed.Wait(b.Context(), 4*imagesMax, "the images", func() (bool, string) {
		time.Sleep(2 * time.Second) // each question takes the processor from the build
		images := m.images()
		if i := slices.IndexFunc(images, func(img api.Image) bool { return img.State == "failed" }); i >= 0 {
			b.Fatalf("an image was not built: %s", images[i].Message)
		}
		unbuilt := slices.ContainsFunc(images, func(img api.Image) bool { return img.State != "ready" })
		return len(images) == firstUseImages && !unbuilt, fmt.Sprint(images)
	}))
	ahead := time.Since(began)

	m.ctl("volume", "create", "homes", "--project", "bench", "--size", "1GiB")
	id, notebook := m.untilFrontendBoots("reserve", "notebook", "--project", "bench", "--blueprint", "notebook", "--volume", "homes:/home", "--user", "alice", "--key", m.key+".pub")
	m.await(id, "the notebook to be ready", func(r api.Reservation) bool { return r.State == api.StateActive })
	m.ctl("release", id)
	m.await(id, "the notebook to end", func(r api.Reservation) bool { return r.State == api.StateEnded })
	_, files := m.untilFrontendBoots("series", "open", id)

	builds := len(m.images()) - firstUseImages
	b.ReportMetric(ahead.Seconds(), "ahead-s")
	b.ReportMetric(float64(builds), "builds")
	b.ReportMetric(notebook.Seconds(), "notebook-s")
	b.ReportMetric(files.Seconds(), "files-s")
	note("A new site has built ahead for %.0f s. Its first notebook boots after %.1f s, and its first access to files after %.1f s. They need %d builds.",
		ahead.Seconds(), notebook.Seconds(), files.Seconds(), builds)
}

func (m *metered) images() []api.Image {
	all, err := query[api.List[api.Image]](m.b.Context(), m.t, "image", "list")
	check(m.b, err)
	return all.Items
}

// untilFrontendBoots runs a command that books a cluster without workers. It returns the cluster's id, and the time
// until its frontend boots.
func (m *metered) untilFrontendBoots(args ...string) (id string, took time.Duration) {
	began := time.Now()
	r, err := query[api.Reservation](m.b.Context(), m.t, args...)
	check(m.b, err)
	m.await(r.ID, "the frontend to boot", func(r api.Reservation) bool {
		return slices.ContainsFunc(r.Nodes, func(n api.Node) bool { return n.State == "booting" || n.State == "ready" })
	})
	return r.ID, m.lastEvent(r.ID, "node.booting").Sub(began)
}
