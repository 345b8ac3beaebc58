package blueprint

import (
	"strings"
	"testing"

	"vcn/api"
)

func all(t *testing.T) []Blueprint {
	t.Helper()
	list, err := All()
	if err != nil || len(list) != 8 {
		t.Fatalf("%d blueprints, %v", len(list), err)
	}
	return list
}

// somebody is what whoever reserves adds.
var somebody = []api.User{{Name: "alice", Keys: []string{"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf alice@studio"}}}

func TestBlueprintsAreValidSpecifications(t *testing.T) {
	for _, b := range all(t) {
		if b.Spec.Name != b.Name || len(b.Spec.Users) > 0 || b.Description == "" || strings.Contains(b.Description, "name:") {
			t.Errorf("%s: name %q, users %v, description %q", b.Name, b.Spec.Name, b.Spec.Users, b.Description)
		}
		if len(b.Spec.Workers) != 1 {
			t.Errorf("%s: %d groups of workers, want one: flags such as --workers replace its values", b.Name, len(b.Spec.Workers))
		}
		b.Spec.Users = somebody
		if errs := b.Spec.Defaults().Validate(); len(errs) > 0 {
			t.Errorf("%s: %v", b.Name, errs)
		}
	}
}

// Whoever saves a blueprint follows its comments.
func TestBlueprintsAreValidWithEachOfTheirOptions(t *testing.T) {
	for _, b := range all(t) {
		before, options, _ := strings.Cut(b.Text, "remove its \"#\":\n")
		text := before + "\n"
		for line := range strings.Lines(options) {
			option, is := strings.CutPrefix(line, "#")
			if !is {
				t.Errorf("%s: want an option: %q", b.Name, line)
			}
			text += option
		}
		spec, err := api.ReadSpec(strings.NewReader(text))
		if err != nil {
			t.Errorf("%s: %v\n%s", b.Name, err, text)
			continue
		}
		spec.Users = somebody
		if errs := spec.Defaults().Validate(); len(errs) > 0 || len(spec.Volumes) == 0 {
			t.Errorf("%s: %v, volumes %v", b.Name, errs, spec.Volumes)
		}
	}
}

func TestDescriptionIsTheFirstCommentThatAPersonWrote(t *testing.T) {
	for head, want := range map[string]string{
		"# R with Slurm.\n# more\n":                                                 "R with Slurm",
		"---\n# R with Slurm\n":                                                     "R with Slurm",
		"\ufeff\r\n\r\n# R with Slurm\r\n":                                          "R with Slurm",
		"#\n# Ansible managed\n#\n\n---\n# R with Slurm\n":                          "R with Slurm",
		"# This file is managed by Puppet. DO NOT EDIT.\n# ====\n## R with Slurm\n": "R with Slurm",
		"# Ansible managed\n":                                                       "Ansible managed",
		"title: R\n# two workers\n":                                                 "",
	} {
		if b, err := Read("stats", head+"name: stats\n"); err != nil || b.Description != want {
			t.Errorf("%q gives %q, want %q; error: %v", head, b.Description, want, err)
		}
	}
}

func TestCommentsGiveAnEntryItsIconAndGroup(t *testing.T) {
	b, err := Read("md.yaml", "# icon: molecule\n# Molecular dynamics\n# group: Chemistry: theory\nname: md\n# icon: dna\n")
	want := api.CatalogueEntry{Name: "md", Title: "md", Description: "Molecular dynamics", Icon: "molecule", Group: "Chemistry: theory", Text: b.Text}
	if got := b.Entry(); err != nil || got != want {
		t.Errorf("got %+v, want %+v; error: %v", got, want, err)
	}
}
