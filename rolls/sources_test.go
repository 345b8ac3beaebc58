package rolls

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const publicKey = "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nAAAA\n-----END PGP PUBLIC KEY BLOCK-----\n"

func loadWithKeys(name, fields string) (*Roll, error) {
	return Load(fstest.MapFS{
		"roll.yaml":  {Data: []byte("name: " + name + "\nversion: \"1\"\ndescription: for tests\n" + fields)},
		"vendor.asc": {Data: []byte(publicKey)}, "vendor.gpg": {Data: []byte{0x99, 1, 2}}, "page.html": {Data: []byte("<html>")},
		"secret.asc": {Data: []byte(strings.ReplaceAll(publicKey, "PUBLIC", "PRIVATE"))},
	}, ".")
}

func TestAWrongSourceIsRefusedWithItsField(t *testing.T) {
	const right = "{url: https://vendor.example/apt, suites: {debian-13: trixie}, components: [main], key: vendor.asc}"
	for _, c := range []struct{ from, to, want string }{
		{"https://vendor.example/apt", "file:///srv", "sources[0].url"},
		{"https://", "https://me:hush@", "no password"},
		{"https://vendor.example/apt", `"[trusted=yes] http://vendor.example"`, "sources[0].url"},
		{", key: vendor.asc", "", "a source must be signed"},
		{"vendor.asc", "page.html", "a public OpenPGP key"},
		{"vendor.asc", "secret.asc", "a public OpenPGP key"},
		{"{debian-13: trixie}", "trixie", "a suite for each system"},
		{"{debian-13: trixie}", "{}", "a suite for each system"},
		{"debian-13", "trixie", "debian-12 or debian-13"},
		{"trixie", `"trixie\ndeb x"`, "one word"},
		{"trixie", "./", "without any"},
		{"[main]", "[]", "a suite with components"},
		{"[main]", "[main contrib]", "sources[0].components[0]"},
	} {
		_, err := loadWithKeys("vendor", "apply: {worker: {}}\nsources: ["+strings.Replace(right, c.from, c.to, 1)+"]")
		if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hush") {
			t.Errorf("with %s: %v, want %q", c.to, err, c.want)
		}
	}
}

func TestARecipeHasTheSourcesOfItsSystem(t *testing.T) {
	r, err := loadWithKeys("vendor", `apply: {worker: {}}
sources:
  - {url: "https://vendor.example/apt", suites: {debian-12: old, debian-13: new}, components: [main, gpu], key: vendor.asc}
  - {url: "http://vendor.example:8080/13/", suites: {debian-13: ./}, key: vendor.gpg}
`)
	if err != nil {
		t.Fatal(err)
	}
	for system, want := range map[System]string{
		Debian12: "https://vendor.example/apt old main gpu .asc;",
		Debian13: "https://vendor.example/apt new main gpu .asc;http://vendor.example:8080/13/ ./ .gpg;",
	} {
		got := ""
		for _, s := range (Recipe{System: system, Rolls: []*Roll{r}}).Sources() {
			name, _ := s.KeyFile()
			got += s.Line + " " + name[len(name)-4:] + ";"
		}
		if got != want {
			t.Errorf("%s has %q, want %q", system, got, want)
		}
	}
}

func TestARollsKernelTakesThePlaceOfTheCloudKernel(t *testing.T) {
	catalog, err := Builtin()
	for name, apply := range map[string]string{
		"gpu": "{worker: {kernel: linux-image-amd64}}", "same": "{worker: {kernel: linux-image-amd64}}", "rt": `{"*": {kernel: linux-image-rt-amd64}}`,
	} {
		r, lerr := loadWithKeys(name, "apply: "+apply)
		if err := errors.Join(err, lerr); err != nil {
			t.Fatal(err)
		}
		catalog = catalog.With(r)
	}
	for appliance, want := range map[string]string{ApplianceFrontend: CloudKernel, ApplianceWorker: "linux-image-amd64"} {
		r, err := catalog.Resolve([]string{"gpu", "same"}, appliance)
		kernels := slices.DeleteFunc(r.Packages(), func(e Entry) bool { return !strings.HasPrefix(e.Name, "linux-image") })
		if err != nil || len(kernels) != 1 || kernels[0].Name != want {
			t.Errorf("%s has %v (%v), want %s", appliance, kernels, err, want)
		}
	}
	if _, err := catalog.Resolve([]string{"gpu", "rt"}, ApplianceWorker); !errors.Is(err, ErrClash) || !strings.Contains(err.Error(), "gpu wants the kernel linux-image-amd64 and rt wants") {
		t.Errorf("two kernels: %v", err)
	}
}
