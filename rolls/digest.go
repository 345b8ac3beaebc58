package rolls

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// Digest returns the SHA-256 of the roll's canonical content as 64 lower-case
// hex digits. It does not depend on the order in which sets are written
// (requires, conflicts, packages, units, files, secrets); the order of scripts,
// first-run scripts and ready commands counts.
func (r *Roll) Digest() string {
	if r.cachedDigest != nil {
		return r.cachedDigest()
	}
	return r.computeDigest()
}

func (r *Roll) computeDigest() string {
	h := sha256.New()
	io.WriteString(h, "vcn roll 1\n")
	j, err := json.Marshal(canonical(r))
	if err != nil {
		panic("rolls: a roll is plain data: " + err.Error())
	}
	fmt.Fprintf(h, "%d\n%s\n", len(j), j)
	for _, n := range slices.Sorted(maps.Keys(r.Files)) {
		// Lengths stand before content, so that no two rolls run together.
		fmt.Fprintf(h, "%d %s %d\n", len(n), n, len(r.Files[n]))
		h.Write(r.Files[n])
	}
	return hex.EncodeToString(h.Sum(nil))
}

// canonical returns a copy of the roll with its sets sorted.
func canonical(r *Roll) *Roll {
	c := *r
	c.Requires = sorted(r.Requires)
	c.Conflicts, c.Systems = sorted(r.Conflicts), sorted(r.Systems)
	c.Secrets = slices.Clone(r.Secrets)
	slices.SortFunc(c.Secrets, func(a, b SecretSpec) int { return strings.Compare(a.Name, b.Name) })
	c.Apply = make(map[string]Apply, len(r.Apply))
	byPath := func(a, b FileSpec) int { return strings.Compare(a.Path, b.Path) }
	for k, a := range r.Apply {
		a.Packages, a.Enable, a.Disable = sorted(a.Packages), sorted(a.Enable), sorted(a.Disable)
		a.Keep = sorted(a.Keep)
		a.Abilities = slices.Sorted(slices.Values(a.Abilities))
		a.PackagesOn = maps.Clone(a.PackagesOn)
		for system, list := range a.PackagesOn {
			a.PackagesOn[system] = sorted(list)
		}
		a.Files, a.Seed = slices.Clone(a.Files), slices.Clone(a.Seed)
		slices.SortFunc(a.Files, byPath)
		slices.SortFunc(a.Seed, byPath)
		c.Apply[k] = a
	}
	return &c
}

func sorted(s []string) []string {
	c := slices.Clone(s)
	slices.Sort(c)
	return c
}

// Digest names the image content that the recipe asks for: SHA-256 over the
// appliance, the system, the rolls in order, the extra packages and the edition, as 64 lower-case hex digits.
func (r Recipe) Digest() string {
	h := sha256.New()
	fmt.Fprintf(h, "vcn recipe 1\n%s\n", r.Appliance)
	if r.extendsWorker() { // there may be images of earlier programs, which left the worker's part out
		io.WriteString(h, "extends worker\n")
	}
	if r.System != Debian12 { // whose images keep the digests of earlier releases
		fmt.Fprintf(h, "system %s\n", r.System)
	}
	for _, roll := range r.Rolls {
		fmt.Fprintf(h, "%s %s\n", roll.ID(), roll.Digest())
	}
	if len(r.Extra) > 0 { // images without such packages keep the digests of earlier releases
		fmt.Fprintf(h, "packages %s\n", strings.Join(r.Extra, " "))
	}
	if r.Edition != "" {
		fmt.Fprintf(h, "edition %s\n", r.Edition)
	}
	return hex.EncodeToString(h.Sum(nil))
}
