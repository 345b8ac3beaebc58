package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAWrongBlueprintIsNamedAndTheOthersAreOffered(t *testing.T) {
	const rest = "\r\nslot: {start: asap, for: 2h}\r\nworkers: [{count: 1}]\r\n"
	c := Catalogue{Hide: []string{"r", "gpu", "course", "autoscaling"}} // the former name of standing-queue
	for _, text := range []string{"\ufeff# R with Slurm.\r\nname: stats\r\ntitle: Statistics", "name: stats", "name: farm", "name: own\nproject: lab", "name: typo\nrols: []"} {
		file := filepath.Join(t.TempDir(), "blueprint.yaml")
		if err := os.WriteFile(file, []byte(text+rest), 0o600); err != nil {
			t.Fatal(err)
		}
		c.Add = append(c.Add, file)
	}
	all, err := c.Entries()
	if len(all) != 3 || all[0].Title != "Statistics" || all[0].Description != "R with Slurm" {
		t.Errorf("the entries are %+v", all)
	}
	for _, want := range []string{`"stats" is taken`, `"farm" is taken`, "project: want nothing", "rols"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v does not say %s", err, want)
		}
	}
}

func TestASitesOwnBlueprintForRStaysAlsoWithAnUnknownIcon(t *testing.T) {
	file := filepath.Join(t.TempDir(), "r.yaml")
	if err := os.WriteFile(file, []byte("# icon: moon\n# group: Biology\nname: r\nslot: {start: asap, for: 2h}\nworkers: [{count: 1}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	all, err := Catalogue{Add: []string{file}, Hide: []string{"notebook", "gpu", "mpi", "standing-queue", "course"}}.Entries()
	if len(all) != 1 || all[0].Group != "Biology" || all[0].Icon != "" {
		t.Errorf("the entries are %+v", all)
	}
	if err == nil || !strings.Contains(err.Error(), `"moon" is unknown; want one of autoscaling, chart`) {
		t.Errorf("the warning is %v", err)
	}
}
