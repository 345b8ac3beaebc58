package api

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"vcn/internal/cloudconfig"
	"vcn/internal/lazyregexp"
	"vcn/internal/yamltree"
)

// PathImported is where images are imported: PUT {name} ImageImport, with the file as the body, 201 Image;
// DELETE {name} ImageImport 204. They are listed at PathImages.
const PathImported = "/v1/images/imported"

// Limits of imported images.
const (
	ImportFileMax    = 20 * GiB  // the file
	ImportDiskMax    = 200 * GiB // the disk that the file describes
	ImportProjectMax = 50 * GiB  // the data in all images of one project
	ImportsMax       = 50        // images of one project, and images for all
	UserDataMax      = 16 * KiB
)

// ImageImport names an imported image.
type ImageImport struct {
	Name string
	// Project is the image's owner; default: the caller's project. Without one the image is for all.
	Project string
	// All means the image for all projects. Only operators import and remove those.
	All bool
}

// Validate checks the names.
func (r ImageImport) Validate() []FieldError {
	var c checker
	if !imageShape.MatchString(r.Name) {
		c.bad("name", r.Name, wantImage)
	}
	if r.Project != "" && r.All {
		c.unusable("project", r.Project, "the image is for all projects")
	} else if r.Project != "" && !nameShape.MatchString(r.Project) {
		c.bad("project", r.Project, wantName)
	}
	return c.errs
}

// Imported is what an imported image has instead of rolls.
type Imported struct {
	Name     string   `json:"name" doc:"what a specification calls it"`
	Project  string   `json:"project,omitempty" doc:"the only project that may use it; without it, all may"`
	By       string   `json:"by,omitempty" doc:"who has imported it"`
	Disk     Quantity `json:"disk" doc:"the smallest disk that holds it"`
	Firmware Firmware `json:"firmware,omitempty" doc:"what it has a boot loader for: bios, uefi or both; if it is absent, the image boots by BIOS"`
}

// Firmware says what an imported image has a boot loader for.
type Firmware string

// With FirmwareBoth, workers with devices boot by UEFI, and all other nodes by BIOS.
const (
	FirmwareBIOS Firmware = "bios"
	FirmwareUEFI Firmware = "uefi"
	FirmwareBoth Firmware = "both"
)

// Text returns the firmware for people.
func (f Firmware) Text() string {
	switch f {
	case FirmwareUEFI:
		return "UEFI"
	case FirmwareBoth:
		return "BIOS or UEFI"
	}
	return "BIOS"
}

var (
	imageShape = lazyregexp.New(`^[a-z]([a-z0-9.-]{0,38}[a-z0-9])?$`)
	yamlLine   = lazyregexp.New(`line \d+`)
)

const (
	wantImage    = "1-40 of a-z, 0-9, '.' and '-', starting with a letter, such as rocky-9.4"
	wantUserData = "a cloud-config whose first line is #cloud-config, or a script that begins with #!"
)

// imported checks the image and the user data, and refuses what only rolls can do.
func (c *checker) imported(s Spec) {
	if s.Image == "" {
		if s.UserData != "" {
			c.unusable("userData", showUserData(s.UserData), "only imported images have cloud-init")
		}
		return
	}
	if !imageShape.MatchString(s.Image) {
		c.bad("image", s.Image, wantImage)
	}
	if want := userDataFault(s.UserData); want != "" {
		c.bad("userData", showUserData(s.UserData), want)
	}
	without := func(given bool, field, value, why string) {
		if given {
			c.unusable(field, value, "the cluster has an imported image: %s", why)
		}
	}
	without(s.OS != "", "os", s.OS, "it brings its own system")
	without(len(s.Rolls) > 0, "rolls", strings.Join(s.Rolls, " "), "rolls are applied only to images that vcn builds")
	without(len(s.Packages) > 0, "packages", strings.Join(s.Packages, " "), "name them in the user data")
	without(len(s.KeepPaths) > 0, "keepPaths", strings.Join(s.KeepPaths, " "), "the roll base carries them")
	without(s.Home != 0, "home", s.Home.String(), "shared homes need the roll home")
	without(s.HomeQuota != 0, "homeQuota", s.HomeQuota.String(), "quotas need the roll home")
	without(len(s.Shares) > 0, "shares", strings.Join(s.ShareTexts(), " "), "the roll base mounts them")
	without(s.KeptHomes() != "", "atEnd.keepHomes", s.KeptHomes(), "its homes have no disk of their own")
	for i, g := range s.Workers {
		at := fmt.Sprintf("workers[%d]", i)
		if g.Name == ScratchGroup && g.Appliance == DataAppliance {
			without(true, "scratch", s.ScratchSpace().String(), "/scratch needs the roll scratch")
			continue
		}
		without(g.Appliance != DefaultWorkerAppliance, at+".appliance", g.Appliance, "rolls define the kinds of nodes")
		without(g.Netboot(), at+".boot", g.Boot, "installing over the network needs the roll "+NetbootRoll)
	}
	for i, v := range s.Volumes {
		without(v.ReadOnly, fmt.Sprintf("volumes[%d].readOnly", i), "true", "read-only mounts need the roll home")
		if v.Mount == HomeMount {
			c.bad(fmt.Sprintf("volumes[%d].mount", i), v.Mount, "another directory with an imported image: homes on a data volume need the roll home")
		}
	}
}

// userDataFault returns what is wanted instead of user data that cloud-init would ignore. It repeats
// nothing of the text, which may hold secrets.
func userDataFault(text string) string {
	first, _, _ := strings.Cut(text, "\n")
	switch {
	case len(text) > int(UserDataMax):
		return "at most " + UserDataMax.String()
	case !utf8.ValidString(text) || strings.ContainsRune(text, 0):
		return "text in UTF-8"
	case strings.HasPrefix(text, "\ufeff"):
		return "text without a byte-order mark, which hides the first line from cloud-init"
	case strings.HasPrefix(first, "#!") && strings.HasSuffix(first, "\r"):
		return "a script with the line ends of Unix"
	case text == "" || strings.HasPrefix(first, "#!"):
		return ""
	case strings.TrimRight(first, " \r") != "#cloud-config":
		return wantUserData
	}
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(text), &doc); err != nil {
		return strings.TrimSuffix("a cloud-config that is YAML; see "+yamlLine.FindString(err.Error()), "; see ")
	}
	if len(doc.Content) > 0 && doc.Content[0].Kind != yaml.MappingNode {
		return "a cloud-config with keys, such as packages: [git]"
	}
	return ""
}

// userDataLimit bounds a new cloud-config when its aliases are expanded.
const userDataLimit = yamltree.Limit(4 * UserDataMax)

// readUserData refuses a new cloud-config that would be expensive to check. It leaves all other faults to
// [Spec.Validate], which also sees stored reservations.
func readUserData(text string) (normal, want string) {
	if !strings.HasPrefix(text, "#cloud-config") || len(text) > int(UserDataMax) {
		return text, ""
	}
	_, err := yamltree.Parse([]byte(text), userDataLimit)
	if e, ok := errors.AsType[*yamltree.Error](err); ok && e.OverLimit {
		return text, "a cloud-config with " + e.Want
	}
	return text, ""
}

// CheckUserData names what cloud-init would drop of a cloud-config, and warns of what may not be meant. It is
// for new bookings and no part of Validate, because a cluster that stands cannot get other user data.
func (s Spec) CheckUserData() (errs []FieldError, warnings []string) {
	if !strings.HasPrefix(s.UserData, "#cloud-config") || userDataFault(s.UserData) != "" {
		return nil, nil
	}
	found := cloudconfig.Check(s.UserData)
	for _, want := range found.Wants {
		errs = append(errs, FieldError{Field: "userData", Value: showUserData(s.UserData), Want: want})
	}
	return errs, found.Warnings
}

// showUserData returns all that an error may say of user data.
func showUserData(text string) string { return fmt.Sprintf("%d bytes", len(text)) }
