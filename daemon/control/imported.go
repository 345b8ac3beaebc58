package control

import (
	"context"
	"errors"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/internal/caller"
)

// ImportRoom returns how many bytes of data a new image may have, or why it cannot be imported. An empty
// project means an image for all.
func (c *Control) ImportRoom(who caller.Caller, project, name string) (int64, error) {
	v := c.cfg.State.View()
	if err := rights.CheckImport(v, who, project, name); err != nil {
		return 0, err
	}
	room, err := v.ImportRoom(project, name)
	return room, importProblem(err, name)
}

// ImportImage records an image that a host has taken from a file.
func (c *Control) ImportImage(ctx context.Context, who caller.Caller, cmd fsm.ImageImport) error {
	if err := rights.CheckImport(c.cfg.State.View(), who, cmd.Project, cmd.Name); err != nil {
		return err
	}
	cmd.By, cmd.Owner = who.Name, who.Owner()
	_, err := c.apply(ctx, cmd)
	return importProblem(err, cmd.Name)
}

// RemoveImage removes an imported image.
func (c *Control) RemoveImage(ctx context.Context, who caller.Caller, project, name string) error {
	v := c.cfg.State.View()
	img, ok := v.ImportedImage(project, name)
	switch {
	case !ok:
		return importProblem(fsm.ErrNotFound, name)
	case img.Imported.Project != project:
		return advise(api.CodeConflict, "the image "+name+" is for all projects", wording.Flag("", "an operator removes it", "with --all"))
	}
	if err := rights.Check(v, who, caller.ManageRolls, "the image "+name, caller.Ownership{Project: project, Owner: img.Imported.Owner}); err != nil {
		return err
	}
	_, err := c.apply(ctx, fsm.ImageRemove{Name: name, Project: project, By: who.Name})
	return importProblem(err, name)
}

func importProblem(err error, name string) error {
	switch {
	case errors.Is(err, fsm.ErrNameTaken):
		return advise(api.CodeConflict, "there is an image "+name+" already", wording.Run("choose another name, or remove that one first", "image remove "+name))
	case errors.Is(err, fsm.ErrImageRoom):
		return advise(api.CodeConflict, reasonOf(err), wording.Run("remove images that nobody needs", "image remove NAME"))
	case errors.Is(err, fsm.ErrImageUsed):
		return refuse(api.CodeConflict, reasonOf(err), "it can be removed when all reservations that have it are over")
	case errors.Is(err, fsm.ErrNotFound):
		return advise(api.CodeNotFound, "there is no imported image "+name, wording.See("image list", "shows those there are, and whose they are"))
	}
	return problem(err)
}
