package reference

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/rolls"
	"vcn/test/tutorial"
)

func TestFilesOfTheReleasedManualAreRead(t *testing.T) {
	page := tutorial.Released.With(t, shortKey, wholeKey, "sha256: …", "sha256: "+strings.Repeat("ab", 32),
		"```yaml\n  - {name: scratch", "```yaml\nworkers:\n  - {name: compute, count: 1}\n  - {name: scratch", // an entry of a list
		"\nslot: {start: asap, for: 2h}\nslot:", "\n```\n```yaml\nslot: {start: asap, for: 2h}\n```\n```yaml\nslot:", // alternatives
		"as early as it fits\n", "as early as it fits\n```\n```yaml\n")
	for _, text := range page.Blocks("yaml") {
		if strings.HasPrefix(text, "scrape_configs:") || strings.HasPrefix(text, "#cloud-config") {
			continue // other programs read these
		}
		// The manual does not mark the kind of a file. An example of one kind has fields that the others refuse.
		spec, project, roll, vcnd := checkSpec(text), checkProject(text), checkRoll(text), checkConfig(t, text)
		if spec != nil && project != nil && roll != nil && vcnd != nil {
			t.Errorf("%s\nas a specification: %v\nas a project: %v\nas a roll: %v\nas vcnd.yaml: %v", text, spec, project, roll, vcnd)
		}
	}
}

// completed adds to an excerpt of a file each of the lines whose field it lacks.
func completed(excerpt string, lines ...string) string {
	for _, line := range lines {
		if field, _, _ := strings.Cut(line, ":"); !regexp.MustCompile("(?m)^" + field + ":").MatchString(excerpt) {
			excerpt += line + "\n"
		}
	}
	return excerpt
}

func errorOf(wrong []api.FieldError) error {
	if len(wrong) == 0 {
		return nil
	}
	return fmt.Errorf("%v", wrong)
}

func checkSpec(excerpt string) error {
	spec, err := api.ReadSpec(strings.NewReader(completed(excerpt,
		"name: mine", "slot: {start: asap, for: 1h}", "workers: [{count: 1}]", "users: [{name: bob, keys: ["+wholeKey+"]}]")))
	if err != nil {
		return err
	}
	return errorOf(spec.Defaults().Validate())
}

func checkProject(text string) error {
	file, err := api.ReadProjectFile(strings.NewReader(text))
	return errors.Join(err, errorOf(file.Spec.Validate()))
}

func checkRoll(excerpt string) error {
	const key = "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nmDMEAAAA\n-----END PGP PUBLIC KEY BLOCK-----\n"
	text := completed(excerpt, "name: render", `version: "1.0"`, "description: a client", "apply: {worker: {packages: [git]}}")
	files := fstest.MapFS{}
	for name, content := range map[string]string{"roll.yaml": text, "defaults": "x\n", "farm.conf": "x\n",
		"post.sh": "#!/bin/sh\n", "register.sh": "#!/bin/sh\n", "vendor.asc": key, "gpu.gpg": key} {
		files["render/"+name] = &fstest.MapFile{Data: []byte(content)}
	}
	_, err := rolls.Load(files, "render")
	return err
}

func checkConfig(t *testing.T, excerpt string) error {
	file := filepath.Join(t.TempDir(), "vcnd.yaml")
	if err := os.WriteFile(file, []byte(completed(excerpt, "address: 10.0.0.1")), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := config.Load(file)
	return err
}
