package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// importedRecipes returns the recipes of a cluster whose nodes all have one imported image.
func importedRecipes(recipe string) map[string]resolved {
	return digests(map[string]string{api.FrontendName: recipe, api.DefaultWorkerAppliance: recipe})
}

// useImported gives a draft the imported image that its specification names.
func (d *draft) useImported(v *fsm.View, now time.Time) error {
	img, ok := v.ImportedImage(d.spec.Project, d.spec.Image)
	if !ok {
		p := invalid("there is no such image", []api.FieldError{{Field: "image", Value: d.spec.Image, Want: "an image that was imported for this project or for all"}})
		p.Remedies = advice{wording.See("image list", "shows those there are, and vcnctl image import adds one")}
		return p
	}
	d.recipes, d.firmware = importedRecipes(img.Recipe), img.Imported.Firmware
	if err := checkImportedDisks(d.spec, img); err != nil {
		return err
	}
	return checkImageLives(v, img, now)
}

// checkImageLives refuses new disks of an image that no living host has.
func checkImageLives(v *fsm.View, img model.Image, now time.Time) error {
	if v.ImageLives(img, now) {
		return nil
	}
	p := &Refusal{Code: api.CodeConflict, Detail: "no living host has the image " + img.Imported.Name, Remedies: advice{api.Step("import it again, under another name or after you have removed it%s", api.Hint("vcnctl image remove"))}}
	if len(v.ImageHosts(img.Recipe)) > 0 {
		p.Remedies = advice{wording.Do("wait until a host that has it is back, or " + p.Remedies[0].Text)}
	}
	return p
}

// checkImportedDisks refuses disks that are smaller than an image.
func checkImportedDisks(spec api.Spec, img model.Image) error {
	var errs []api.FieldError
	check := func(field string, disk api.Quantity) {
		if need := api.Quantity(img.Imported.DiskBytes); disk < need {
			errs = append(errs, api.FieldError{Field: field, Value: disk.String(),
				Want: fmt.Sprintf("at least %s, the size of the image %s", (need+api.GiB-1)/api.GiB*api.GiB, img.Imported.Name)})
		}
	}
	check("frontend.disk", spec.Frontend.Disk)
	for i, g := range spec.Workers {
		check(fmt.Sprintf("workers[%d].disk", i), g.Disk)
	}
	if len(errs) == 0 {
		return nil
	}
	p := invalid("the image does not fit the disks", errs)
	p.Remedies = advice{wording.Do("ask for larger disks")}
	return p
}

// importedSoftware is changePlan.software for a reservation that keeps its imported image.
func (w *changePlan) importedSoftware() (*draft, error) {
	img, _ := w.v.Image(w.r.Recipes[api.FrontendName])
	if img.Imported == nil {
		return nil, fmt.Errorf("image %q of %s: %w", w.r.Spec.Image, w.r.Name, fsm.ErrUnknownImage)
	}
	return &draft{spec: w.cmd.Spec, recipes: importedRecipes(img.Recipe), firmware: img.Imported.Firmware}, checkImportedDisks(w.cmd.Spec, img)
}

// imported says what a change does to running nodes of an imported image, in which no program of vcn acts.
func (w *changePlan) imported() error {
	if w.r.Spec.Image == "" || !w.r.Running() {
		return nil
	}
	if !slices.Equal(w.r.Spec.Volumes, w.cmd.Spec.Volumes) {
		return w.conflict("nodes of an imported image mount data volumes only when they start", wording.Do("park it, change its data volumes, and resume it"))
	}
	for i := range w.fields {
		switch f := &w.fields[i]; {
		case strings.HasPrefix(f.Field, "users."):
			f.Note, f.NoteParts = api.Textf("a node that runs keeps its accounts and keys until it is restarted%s", api.Hint("vcnctl node restart")).Fields()
		case f.Field == "expose":
			f.Note, f.NoteParts = api.Textf("the frontend keeps its firewall until it is restarted%s", api.Hint("vcnctl node restart")).Fields()
		case f.Field == "workers join":
			f.Note, f.NoteParts = api.Textf("the other nodes learn their names when they are restarted%s", api.Hint("vcnctl node restart")).Fields()
		case f.Field == "workers leave":
			f.Note = "each shuts down without waiting for jobs, since vcn knows no scheduler in an imported image; what is on its disk is deleted"
		}
	}
	if len(w.joining) == 0 {
		return nil
	}
	img, _ := w.v.Image(w.r.Recipes[api.FrontendName])
	return checkImageLives(w.v, img, w.now)
}

// showImported returns what the API says of an imported image, or nil for one that is built.
func showImported(img model.Image) *api.Imported {
	i := img.Imported
	if i == nil {
		return nil
	}
	return &api.Imported{Name: i.Name, Project: i.Project, By: i.By, Firmware: i.Firmware, Disk: max((api.Quantity(i.DiskBytes)+api.GiB-1)/api.GiB*api.GiB, api.DiskMin)}
}
