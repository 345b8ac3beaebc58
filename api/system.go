package api

import (
	"cmp"
	"slices"
	"strings"
)

// The operating systems of clusters that are made of rolls.
const (
	OSDebian12 = "debian-12"
	OSDebian13 = "debian-13"
)

const wantOS = OSDebian13 + " or " + OSDebian12

// Systems returns the operating systems that a specification may name, oldest first.
func Systems() []string { return []string{OSDebian12, OSDebian13} }

// System returns the operating system of a specification that is booked. Earlier releases named none.
// For an imported image it is "image" and that image's name.
func (s Spec) System() string {
	if s.Image != "" {
		return "image " + s.Image
	}
	return cmp.Or(s.OS, OSDebian12)
}

// NormalOS returns the name of a system that is written in another usual way, such as Debian 13 or
// trixie. Other text stays as it is.
func NormalOS(text string) string {
	switch strings.NewReplacer(" ", "", "-", "", "_", "", "debian", "").Replace(strings.ToLower(text)) {
	case "12", "bookworm":
		return OSDebian12
	case "13", "trixie":
		return OSDebian13
	}
	return text
}

func readOS(text string) (normal, want string) {
	if normal = NormalOS(text); normal != "" && !slices.Contains(Systems(), normal) {
		return text, wantOS
	}
	return normal, ""
}

// CheckOS returns what is wrong with the name of a system in a field. The empty name is the default.
func CheckOS(field, name string) []FieldError {
	var c checker
	c.system(field, name)
	return c.errs
}

func (c *checker) system(field, name string) {
	if name != "" && !slices.Contains(Systems(), name) {
		c.bad(field, name, wantOS)
	}
}
