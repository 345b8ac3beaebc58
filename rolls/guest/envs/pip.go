package envs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
)

// pipPackage is an item of "pip list --verbose --format=json".
type pipPackage struct {
	Name     string `json:"name"`
	Location string `json:"location"` // before pip 21.3, that of an editable package is its project
	Project  string `json:"editable_project_location"`
}

// copyEditables replaces what "pip install -e" has linked by a copy. Other accounts cannot read the admin's home, and an
// edit there would change a version.
func (b builder) copyEditables(ctx context.Context) error {
	if b.find("conda-meta/pip-[0-9]*.json") == nil {
		return nil
	}
	out, err := b.command(ctx, b.python(), "-m", "pip", "list", "--editable", "--verbose", "--format=json", "--disable-pip-version-check").Output()
	var editables []pipPackage
	if err = cmp.Or(err, json.Unmarshal(out, &editables)); err != nil {
		return fmt.Errorf("list the packages of pip: %w", err)
	}
	for i, p := range editables {
		// setuptools would leave a directory of root's in the project, and pack what an earlier build has left there.
		if err := b.node.Write(workDir+".pydistutils.cfg", "[build]\nbuild_base = "+workDir+"build-"+strconv.Itoa(i)+"\n", os.O_TRUNC); err != nil {
			return err
		}
		project := cmp.Or(p.Project, p.Location)
		step := fmt.Sprintf("install a copy of %s in place of a link to %s; later edits there need a new version", p.Name, project)
		if err := b.runStep(ctx, step, b.python(), "-m", "pip", "install", "--no-deps", "--force-reinstall", "--no-input", project); err != nil {
			return err
		}
	}
	return nil
}
