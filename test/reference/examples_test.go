package reference

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
)

// blocks returns the YAML examples of a page.
func blocks(t *testing.T, page string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", page))
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for i, part := range strings.Split(string(text), "```") {
		if body, ok := strings.CutPrefix(part, "yaml\n"); ok && i%2 == 1 {
			out = append(out, body)
		}
	}
	if len(out) == 0 {
		t.Fatalf("%s has no examples", page)
	}
	return out
}

func TestConfigurationsInTheHandbookAreRead(t *testing.T) {
	var texts []string
	for _, page := range []string{"backups", "ceph", "host-storage", "install", "login", "monitor", "networks", "offer-gpus", "update-images"} {
		texts = append(texts, blocks(t, "docs/howto/"+page+".md")...)
	}
	for _, text := range texts {
		if strings.HasPrefix(strings.TrimSpace(text), "scrape_configs:") {
			continue // Prometheus reads this
		}
		if !strings.HasPrefix(text, "address:") {
			text = "address: 10.0.0.1\n" + text
		}
		file := filepath.Join(t.TempDir(), "vcnd.yaml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := config.Load(file); err != nil {
			t.Errorf("%v\n%s", err, text)
		}
	}
}

// Examples show the beginning of a key only.
const (
	shortKey = "ssh-ed25519 AAAA… bob@example"
	wholeKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf bob@example"
)

func TestSpecificationsInPagesAreRead(t *testing.T) {
	first := strings.Replace(blocks(t, "README.md")[0], shortKey, wholeKey, 1)
	texts := []string{first}
	rest := "name: mine\nworkers: [{count: 1}]\nusers: [{name: bob, keys: [" + wholeKey + "]}]\n"
	notify := slices.DeleteFunc(blocks(t, "docs/howto/reserve.md"), func(block string) bool { return !strings.HasPrefix(block, "notify:") })
	if len(notify) == 0 {
		t.Error("docs/howto/reserve.md has no example of notify")
	}
	for _, block := range slices.Concat(blocks(t, "docs/reference/calendar.md"), blocks(t, "docs/howto/data-volumes.md"), notify) {
		for line := range strings.Lines(block) {
			if !strings.HasPrefix(line, "slot:") {
				line = strings.TrimSuffix(line, "\n") + "\n" + "slot: {start: asap, for: 1h}\n"
			}
			texts = append(texts, rest+line)
		}
	}
	for _, text := range texts {
		spec, err := api.ReadSpec(strings.NewReader(text))
		if err != nil {
			t.Errorf("%v\n%s", err, text)
		} else if errs := spec.Defaults().Validate(); len(errs) > 0 {
			t.Errorf("%v\n%s", errs, text)
		}
	}
}
