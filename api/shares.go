package api

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// SharesMax bounds the shares of one cluster.
	SharesMax = 8
	// GrantsMax bounds the shares that one project may use.
	GrantsMax = 100
)

const wantShareMount = "a new directory, such as /data or /mnt/genomes, or /apps"

// ShareMount is a directory of the site that each node of a cluster can read.
type ShareMount struct {
	Name  string `json:"name" doc:"of a share that the operator has granted to the project (vcnctl project show)"`
	Mount string `json:"mount" doc:"where the nodes have it: a new directory, such as /data, or /apps"`
}

// ParseShareMount reads NAME:/MOUNT. It also takes NAME:/MOUNT:ro, as of data volumes.
func ParseShareMount(s string) (ShareMount, error) {
	name, mount, _ := strings.Cut(strings.TrimSuffix(s, ":ro"), ":")
	if name == "" || !strings.HasPrefix(mount, "/") || strings.Contains(mount, ":") {
		return ShareMount{}, FieldError{Value: s, Want: "NAME:/MOUNT, such as genomes:/data; a share is always read-only"}
	}
	return ShareMount{name, mount}, nil
}

// ShareTexts returns the shares in the form that ParseShareMount reads.
func (s Spec) ShareTexts() (texts []string) {
	for _, m := range s.Shares {
		texts = append(texts, m.Name+":"+m.Mount)
	}
	return texts
}

// shares checks the shares of a specification.
func (c *checker) shares(s Spec) {
	if len(s.Shares) > SharesMax {
		c.bad("shares", fmt.Sprintf("%d shares", len(s.Shares)), fmt.Sprintf("at most %d", SharesMax))
		return
	}
	taken := slices.Clip(s.Volumes)
	for i, m := range s.Shares {
		at := fmt.Sprintf("shares[%d]", i)
		if !ValidPoolName(m.Name) {
			c.bad(at+".name", m.Name, WantPoolName)
		} else if slices.ContainsFunc(s.Shares[:i], func(o ShareMount) bool { return o.Name == m.Name }) {
			c.bad(at+".name", m.Name, "each share once")
		}
		if m.Mount == HomeMount || m.Mount != "/apps" && checkMount(m.Mount) != "" {
			c.bad(at+".mount", m.Mount, wantShareMount)
		}
		for _, o := range taken {
			if nested(o.Mount, m.Mount) {
				c.bad(at+".mount", m.Mount, "a directory of its own; "+o.Name+" is mounted at "+o.Mount)
			}
		}
		taken = append(taken, VolumeMount{Name: m.Name, Mount: m.Mount})
	}
}

// nested reports whether one of two directories is the other, or lies in it.
func nested(a, b string) bool {
	return strings.HasPrefix(a+"/", b+"/") || strings.HasPrefix(b+"/", a+"/")
}

// grants checks the shares of a project.
func (c *checker) grants(names []string) {
	if len(names) > GrantsMax {
		c.bad("shares", fmt.Sprintf("%d shares", len(names)), fmt.Sprintf("at most %d", GrantsMax))
		return
	}
	for i, name := range names {
		if !ValidPoolName(name) || name == "none" || slices.Contains(names[:i], name) {
			c.bad(fmt.Sprintf("shares[%d]", i), name, "the name of each share once ("+WantPoolName+"), or an empty list")
		}
	}
}
