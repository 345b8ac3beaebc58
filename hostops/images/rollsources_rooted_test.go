//go:build rooted

package images

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/rolls"
)

// vendorScript makes the suites signed, unsigned and changed (after it was signed), and the keys of the
// vendor and of somebody else. The suites have a tool, and a later version of a package of the base tree.
// Both note the capabilities of their postinst.
const vendorScript = `export GNUPGHOME=$(mktemp -d)
trap 'gpgconf --kill all; rm -rf "$GNUPGHOME"' EXIT
for who in vendor other; do
	gpg -q --batch --passphrase '' --quick-generate-key $who ed25519 sign never
	gpg --armor --export $who >$who.asc
done
mkdir -p pool dists/signed/main/binary-amd64
for name in probe-tool less; do
	mkdir -p -m 755 $name/DEBIAN $name/usr/share/$name
	printf 'Package: %s\nVersion: 9999\nArchitecture: amd64\nMaintainer: vendor\nDescription: for tests\n' $name >$name/DEBIAN/control
	echo from the vendor >$name/usr/share/$name/word
	printf '#!/bin/sh\ngrep CapEff /proc/self/status >>/usr/share/%s/word\n' $name >$name/DEBIAN/postinst
	chmod 755 $name/DEBIAN/postinst
	dpkg-deb --root-owner-group -b $name pool
done
apt-ftparchive packages pool >dists/signed/main/binary-amd64/Packages
cd dists
apt-ftparchive release -o APT::FTPArchive::Release::Components=main signed >Release && mv Release signed/
cp -r signed unsigned
gpg -u vendor --clearsign -o signed/InRelease signed/Release
cp -r signed changed
sed -i 's/^Components: main/& more/' changed/InRelease
`

// vendor serves a repository, and returns a function that makes a recipe with a suite of it and a key.
func vendor(t *testing.T) func(suite, key string) rolls.Recipe {
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", vendorScript)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("make a repository: %v\n%s", err, out)
	}
	server := httptest.NewServer(http.FileServer(http.Dir(dir)))
	t.Cleanup(server.Close)
	t.Setenv("no_proxy", "127.0.0.1,"+os.Getenv("no_proxy"))
	return func(suite, key string) rolls.Recipe {
		content, err := os.ReadFile(filepath.Join(dir, key))
		if err != nil {
			t.Fatal(err)
		}
		r := withRoll(t, rolls.Apply{Packages: []string{"probe-tool"}, Scripts: []string{"s.sh"}},
			map[string][]byte{key: content, "s.sh": []byte("#!/bin/sh\ncat /usr/share/probe-tool/word\napt-get indextargets --no-release-info --format '$(REPO_URI)' | sort -u >&2\n")})
		r.Rolls[1].Sources = []rolls.Source{{URL: server.URL, Suites: map[string]string{r.System.String(): suite}, Components: []string{"main"}, Key: key}}
		return r
	}
}

func TestARollsSourceServesItsImageAndNoOther(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	s, recipe := sharedStore(ctx, t), vendor(t)("signed", "vendor.asc")
	im, err := s.Build(ctx, hostops.BuildSpec{Recipe: recipe}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Remove(context.WithoutCancel(ctx), im.Digest) }) // no later run has its key
	source := recipe.Sources()[0]
	if m := im.Manifest; m.Packages["less"] != "9999" || !strings.HasPrefix(m.Output, "+ probe@1.0: s.sh\nfrom the vendor\n"+sandboxCapabilities) || !strings.Contains(m.Output, source.URL) {
		t.Errorf("the image has less %s, and its script has printed %q", m.Packages["less"], m.Output)
	}
	name, key := source.KeyFile()
	if got, err := exec.CommandContext(ctx, "debugfs", "-R", "cat "+nodeKeys+"/"+name, im.Root).Output(); err != nil || string(got) != string(key) {
		t.Errorf("nodes have the key %q: %v", got, err)
	}
	for _, pattern := range []string{"apt*/archives/*_9999_*", "apt*/lists/127.0.0.1*" + source.URL[strings.LastIndex(source.URL, ":"):] + "_*", basePrefix + "*/usr/share/less/word"} {
		if found, _ := filepath.Glob(filepath.Join(s.cfg.CacheDir, pattern)); len(found) > 0 {
			t.Errorf("other builds would get %v", found)
		}
	}
}

func TestASourceThatIsNotSignedWithTheRollsKeyIsRefused(t *testing.T) {
	recipe := vendor(t)
	for _, c := range []struct{ suite, key, project, want string }{
		{"signed", "other.asc", "", "which the roll's key file lacks"},
		{"unsigned", "vendor.asc", "", "it is not signed"},
		{"changed", "vendor.asc", "", "its signature is not valid"},
		{"absent", "vendor.asc", "", "it has no signed Release file"},
		{"signed", "vendor.asc", "studio", "no packages of a project's source"},
	} {
		p, err := newPool(t.Context(), t.TempDir(), "")
		if err != nil {
			t.Fatal(err)
		}
		source := recipe(c.suite, c.key).Sources()[0]
		source.Roll.Project = c.project
		err = p.readSource(t.Context(), source)
		if !errors.Is(err, ErrBuild) || !explain(err).Lasting || !strings.Contains(explain(err).Cause, c.want) || !strings.Contains(explain(err).Cause, "roll probe@1.0") {
			t.Errorf("%s with %s: %v, want a lasting failure with %q", c.suite, c.key, err, c.want)
		}
	}
}
