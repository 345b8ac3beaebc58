package agent

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops/fake"
	"vcn/rolls"
)

// addedRoll is a roll that an operator has added, packed.
func addedRoll(t *testing.T) (archive []byte, r *rolls.Roll) {
	t.Helper()
	fsys := fstest.MapFS{
		"roll.yaml": {Data: []byte("name: render\nversion: \"1\"\ndescription: for tests\napply:\n  \"*\":\n    seed: [{path: /etc/farm.conf, source: farm.conf}]\n")},
		"farm.conf": {Data: []byte("server {{.Frontend.Name}}\n")},
	}
	archive, err := rolls.Pack(fsys, ".")
	if err != nil {
		t.Fatal(err)
	}
	if r, err = rolls.LoadArchive(archive); err != nil {
		t.Fatal(err)
	}
	return archive, r
}

// TestAHostBuildsAndSeedsWithAddedRolls that it has from a peer, and needs no peer for them later.
func TestAHostBuildsAndSeedsWithAddedRolls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		archive, added := addedRoll(t)
		names := []string{"base@1", "render@1"}
		recipe, err := r.catalog.With(added).Resolve(names, "frontend")
		if err != nil {
			t.Fatal(err)
		}
		build := model.Assignment{Version: 1, Host: "h1", Rolls: []model.RollWork{{ID: "render@1", Digest: added.Digest()}},
			Images: []model.ImageWork{{Recipe: recipe.Digest(), Appliance: "frontend", Rolls: names, Build: true}}}
		r.start()
		defer func() { r.end() }()
		r.peer.set(build)
		image := func() (o model.Object) {
			r.peer.mu.Lock()
			defer r.peer.mu.Unlock()
			if n := len(r.peer.reports); n > 0 {
				for _, o := range r.peer.reports[n-1].Objects {
					if o.ID == recipe.Digest() {
						return o
					}
				}
			}
			return o
		}
		r.await("the build to fail without the roll", func() bool { return strings.Contains(image().Message, "get roll render@1") })
		r.peer.mu.Lock()
		r.peer.rolls = map[string][]byte{added.Digest(): archive}
		r.peer.mu.Unlock()
		r.await("the image", func() bool { return image().State == model.ObjReady })
		r.image.Recipe, r.image.Digest = recipe.Digest(), image().Digest

		// The roll is on disk now.
		r.end()
		r.peer.mu.Lock()
		r.peer.rolls = nil
		r.peer.mu.Unlock()
		r.start()
		as := r.cluster(2, 1)
		c := as.Clusters["res-1"]
		c.Rolls = names
		as.Clusters["res-1"], as.Rolls = c, build.Rolls
		r.peer.set(as)
		r.await("the node to be ready", func() bool { return r.peer.stateOf(model.KindNode) == model.ObjReady })
		seeds, _ := filepath.Glob(filepath.Join(r.dir, "nodes", "res-1", "frontend", "seed-*.iso"))
		if len(seeds) != 1 {
			t.Fatalf("seeds are %v", seeds)
		}
		if b, err := os.ReadFile(seeds[0]); err != nil || !strings.Contains(string(b), "server frontend\n") {
			t.Errorf("the seed lacks the roll's file (%v)", err)
		}

		r.peer.set(model.Assignment{Version: 3, Host: "h1"})
		r.await("the roll to go from the disk", func() bool {
			kept, _ := os.ReadDir(r.agent.rollsDir())
			return len(kept) == 0
		})
	})
}

func TestARollThatIsBeingWrittenIsNotForgotten(t *testing.T) {
	a := &Agent{cfg: Config{DataDir: t.TempDir()}, log: slog.New(slog.DiscardHandler)}
	if err := os.Mkdir(a.rollsDir(), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, age := range map[string]time.Duration{".d1-part": time.Minute, ".d2-part": 2 * time.Hour, "d3": time.Minute, "d4": 2 * time.Hour} {
		path, at := filepath.Join(a.rollsDir(), name), time.Now().Add(-age)
		if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, at, at)); err != nil {
			t.Fatal(err)
		}
	}
	a.forgetRolls(model.Assignment{Rolls: []model.RollWork{{Digest: "d4"}}})
	left, err := os.ReadDir(a.rollsDir())
	if err != nil || len(left) != 2 || left[0].Name() != ".d1-part" || left[1].Name() != "d4" {
		t.Errorf("left are %v (%v), want the part that is being written, and the roll that is named", left, err)
	}
}
