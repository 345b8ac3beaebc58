package api

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"vcn/internal/lazyregexp"
)

// Limits of a specification.
const (
	NameSizeMax     = 40
	TitleSizeMax    = 100  // characters
	WorkersMax      = 1000 // in all groups together
	WorkerGroupsMax = 100
	AccountsMax     = 1100     // of a cluster: a course of 1 000 people, and those who teach it
	UsersMax        = 200      // the same in old entries of the log, and in the lists that gave old homes their names
	KeysMax         = 50       // of one user
	KeySizeMax      = 16 << 10 // bytes
	RollsMax        = 50
	PackagesMax     = 200
	CPUsMax         = 255 // what a guest's machine type allows

	MemoryMin = 256 * MiB
	MemoryMax = 4 * TiB
	DiskMin   = 4 * GiB
	DiskMax   = 16 * TiB
	HomeMin   = 256 * MiB
)

// Defaults of a specification.
const (
	DefaultCPUs            = 1
	DefaultMemory          = 512 * MiB
	DefaultDisk            = 4 * GiB
	DefaultGroup           = "compute"
	DefaultWorkerAppliance = "worker"
	// LoginAppliance is that of nodes on which people work, and no scheduler starts jobs.
	LoginAppliance = "login"
	// FrontendName is the frontend's node name and its appliance's.
	FrontendName = "frontend"
)

// Defaults returns the specification with every default filled in that does
// not depend on who asks. Sizes get their least defaults; see DefaultsExceptSizes.
// It shares nothing that it changes.
func (s Spec) Defaults() Spec {
	s = s.withScratchGroup()
	s.Frontend = s.Frontend.or(s.DefaultFrontend())
	s.Workers = slices.Clone(s.Workers)
	for i := range s.Workers {
		g := &s.Workers[i]
		g.readExtraOnly()
		g.NodeShape = g.NodeShape.or(smallestShape)
		if g.Name == "" {
			g.Name = DefaultGroup
		}
		if g.Appliance == "" {
			g.Appliance = DefaultWorkerAppliance
		}
		if g.Boot == BootClone {
			g.Boot = "" // stored specifications leave the default out
		}
		if g.Disks == DisksShared {
			g.Disks = ""
		}
	}
	if s.Placement == PlacementSpread {
		s.Placement = ""
	}
	if s.AtEnd != nil {
		s.AtEnd = new(s.AtEnd.Defaults())
	}
	return s
}

// NodeNames is the names of the cluster's nodes: frontend, then each group's
// workers, such as compute-0, compute-1. They are unique in a valid
// specification.
func (s Spec) NodeNames() []string {
	names := []string{FrontendName}
	for _, g := range s.Workers {
		for i := range g.Count {
			names = append(names, g.Name+"-"+strconv.Itoa(i))
		}
	}
	return names
}

var (
	nameShape    = lazyregexp.New(`^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$`)
	groupShape   = lazyregexp.New(`^[a-z]([a-z0-9-]{0,28}[a-z0-9])?$`)
	rollShape    = lazyregexp.New(`^[a-z][a-z0-9-]{0,39}$`)
	versionShape = lazyregexp.New(`^[0-9A-Za-z][0-9A-Za-z.+~-]{0,39}$`)
	packageShape = lazyregexp.New(`^[a-z0-9][a-z0-9+.-]{1,99}$`)
	// architectureShape is what dpkg prints after the name of a package.
	architectureShape = lazyregexp.New(`^:(amd64|arm64|i386|all|any|native)(=.*)?$`)
	userShape         = lazyregexp.New(`^[a-z][a-z0-9_-]{0,30}$`)
)

const (
	wantName    = "1-40 of a-z, 0-9 and '-', starting with a letter, not ending in '-'"
	wantGroup   = "1-30 of a-z, 0-9 and '-', starting with a letter, not ending in '-'"
	wantRoll    = "a roll's name, such as slurm, or name@version, such as slurm@1.2"
	wantPackage = "the name of a Debian package, such as gfortran"
	wantUser    = "1-31 of a-z, 0-9, '_' and '-', starting with a letter"
)

// checker collects field errors, at most FieldErrorsMax.
type checker struct {
	errs   []FieldError
	stored []User // the accounts of the reservation that is changed; their keys were checked when they were stored
	booked bool   // the specification is that of an existing reservation
}

func (c *checker) add(e FieldError) {
	if len(c.errs) < FieldErrorsMax {
		e.Value = Hide(e.Value)
		c.errs = append(c.errs, e)
	}
}

func (c *checker) bad(field, value, want string) {
	c.add(FieldError{Field: field, Value: value, Want: want})
}

// want is bad for a text with typed parts.
func (c *checker) want(field, value, format string, args ...any) {
	c.add(WrongField(field, value, Textf(format, args...)))
}

// unusable refuses a field that has to be left out. The format gives the reason.
func (c *checker) unusable(field, value, format string, args ...any) {
	c.add(UnusableField(field, value, Textf(format, args...)))
}

func (c *checker) number(field string, n, lo, hi int) {
	if n < lo || n > hi {
		c.bad(field, strconv.Itoa(n), fmt.Sprintf("%d to %d", lo, hi))
	}
}

func (c *checker) quantity(field string, q, lo, hi Quantity) {
	if q < lo || q > hi {
		c.bad(field, q.String(), fmt.Sprintf("%s to %s", lo, hi))
	}
}

// diskSize checks the size of a disk or a volume. QEMU cannot copy a disk that is in use unless it consists of whole
// blocks of 4 KiB. Existing reservations keep the sizes that they have.
func (c *checker) diskSize(field string, q, lo, hi Quantity) {
	if inRange := lo <= q && q <= hi; inRange && q%(4*KiB) != 0 && !c.booked {
		c.bad(field, q.String(), fmt.Sprintf("a multiple of 4KiB, such as %s", (q/MiB+1)*MiB))
	}
	c.quantity(field, q, lo, hi)
}

// Validate checks a specification, after Defaults, against every limit that
// needs no clock and no knowledge of the hosts. It returns nil if all is well.
func (s Spec) Validate() []FieldError { return s.validate(checker{}) }

// ValidateBooked is Validate for a reservation that exists. It may have lost its last account, when that
// member left the project.
func (s Spec) ValidateBooked() []FieldError { return s.validate(checker{booked: true}) }

// ValidateChanged is ValidateBooked for a specification that a change has made of a stored one. It does not check the
// stored ssh keys and people again.
func (s Spec) ValidateChanged(stored Spec) []FieldError {
	return s.validate(checker{booked: true, stored: stored.Users})
}

func (s Spec) validate(c checker) []FieldError {
	if !nameShape.MatchString(s.Name) {
		c.bad("name", s.Name, wantName)
	} else if s.Slot.Repeat != "" && len(s.Name) > SeriesNameMax {
		c.bad("name", s.Name, wantSeriesName)
	}
	c.title(s.Title)
	if s.Project != "" && !nameShape.MatchString(s.Project) {
		c.bad("project", s.Project, wantName)
	}
	_, errs := s.Slot.parse()
	for _, e := range errs {
		c.add(e)
	}
	c.shape("frontend", s.Frontend)
	c.workers(s.Workers, s.Run != nil && s.HasNoWorkers())
	c.number("minWorkers", s.MinWorkers, 0, WorkersMax)
	if s.Placement != "" && s.Placement != PlacementSpread && s.Placement != PlacementPack {
		c.bad("placement", s.Placement, PlacementSpread+" or "+PlacementPack)
	}
	c.storageClass("storage", s.Storage)
	c.storageClass("homeStorage", s.HomeStorage)
	c.boot(s.Workers)
	c.system("os", s.OS)
	c.rolls("rolls", s.Rolls)
	c.packages("packages", s.Packages)
	c.keepPaths(s)
	c.imported(s)
	c.homeSizes(s.Home, s.HomeQuota)
	c.homeSchedule("homeSnapshots", s, s.HomeSnapshots)
	c.homeSchedule("homeBackups", s, s.HomeBackups)
	c.keptHomes(s)
	c.scratch(s)
	c.volumes(s)
	c.expose("expose", s.Expose)
	c.reach("reach", s.Reach)
	c.reach("reachFrom", s.ReachFrom)
	c.shares(s)
	needsUsers := !c.booked && len(s.Each) == 0 && !s.AllMembers
	if needsUsers || len(s.Users) > 0 {
		c.users("users", s.Users, true)
	}
	c.each(s)
	c.run(s)
	c.atEnd("atEnd", s.AtEnd)
	c.notify("notify", s.Notify)
	return c.errs
}

func (c *checker) title(text string) {
	breaks := func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp) }
	if !utf8.ValidString(text) || utf8.RuneCountInString(text) > TitleSizeMax || strings.ContainsFunc(text, breaks) {
		c.bad("title", text, fmt.Sprintf("one line of at most %d characters", TitleSizeMax))
	}
}

func (c *checker) shape(at string, n NodeShape) {
	c.number(at+".cpus", n.CPUs, 1, CPUsMax)
	c.quantity(at+".memory", n.Memory, MemoryMin, MemoryMax)
	c.diskSize(at+".disk", n.Disk, DiskMin, DiskMax)
	c.nodeLimits(at+".limits", n.Limits)
}

// workers checks the groups. With frontendAlone, the one that runs jobs is empty.
func (c *checker) workers(groups []WorkerGroup, frontendAlone bool) {
	if len(groups) == 0 {
		c.bad("workers", "", "at least one group, such as {name: compute, count: 4}")
		return
	}
	if len(groups) > WorkerGroupsMax {
		c.bad("workers", fmt.Sprintf("%d groups", len(groups)), fmt.Sprintf("at most %d groups", WorkerGroupsMax))
		return
	}
	seen := map[string]bool{}
	total, countsFine := 0, true
	for i, g := range groups {
		at := fmt.Sprintf("workers[%d]", i)
		c.group(at, g, seen, frontendAlone && g.RunsJobs())
		countsFine = countsFine && g.Most() >= 1 && g.Most() <= WorkersMax
		total += g.Most()
	}
	if !slices.ContainsFunc(groups, WorkerGroup.RunsJobs) {
		c.bad("workers", "login or data nodes alone", "at least one group that jobs run on, such as {name: compute, count: 4}")
	}
	if countsFine && total > WorkersMax {
		c.bad("workers", fmt.Sprintf("%d workers", total), fmt.Sprintf("at most %d workers in all", WorkersMax))
	}
}

// group checks one worker group. seen has the names of those before it.
func (c *checker) group(at string, g WorkerGroup, seen map[string]bool, mayBeEmpty bool) {
	switch {
	case !groupShape.MatchString(g.Name):
		c.bad(at+".name", g.Name, wantGroup)
	case g.Name == FrontendName:
		c.bad(at+".name", g.Name, "another name; frontend is the frontend's")
	case seen[g.Name]:
		c.bad(at+".name", g.Name, "a name no other group has")
	}
	seen[g.Name] = true
	c.counts(at, g, mayBeEmpty)
	c.shape(at, g.NodeShape)
	c.disks(at, g)
	c.hardware(at, g)
	if !nameShape.MatchString(g.Appliance) {
		c.bad(at+".appliance", g.Appliance, wantName)
	} else if g.Appliance == FrontendName {
		c.bad(at+".appliance", g.Appliance, "an appliance for workers, such as worker")
	}
}

func (c *checker) rolls(field string, rolls []string) {
	if len(rolls) > RollsMax {
		c.bad(field, fmt.Sprintf("%d rolls", len(rolls)), fmt.Sprintf("at most %d", RollsMax))
		return
	}
	seen := map[string]bool{}
	for i, r := range rolls {
		at := fmt.Sprintf("%s[%d]", field, i)
		name, version, hasVersion := strings.Cut(r, "@")
		switch {
		case !rollShape.MatchString(name) || hasVersion && !versionShape.MatchString(version):
			c.bad(at, r, wantRoll)
		case seen[name]:
			c.bad(at, r, "each roll once")
		}
		seen[name] = true
	}
}

// packages checks the names of Debian packages. Whether they exist is the hosts' to know.
func (c *checker) packages(field string, packages []string) {
	if len(packages) > PackagesMax {
		c.bad(field, fmt.Sprintf("%d packages", len(packages)), fmt.Sprintf("at most %d", PackagesMax))
		return
	}
	seen := map[string]bool{}
	for i, p := range packages {
		at := fmt.Sprintf("%s[%d]", field, i)
		name, _, versioned := strings.Cut(p, "=")
		plain, _, hasArchitecture := strings.Cut(p, ":")
		switch {
		case hasArchitecture && packageShape.MatchString(plain) && architectureShape.MatchString(p[len(plain):]):
			c.bad(at, p, plain+": no architecture can be chosen, as an image takes the package for that of its nodes")
		case versioned && packageShape.MatchString(name):
			c.bad(at, p, name+": no version can be chosen, as an image takes the one that the host's package sources have when it is built")
		case !packageShape.MatchString(p):
			c.bad(at, p, wantPackageFor(p))
		case seen[p]:
			c.bad(at, p, "each package once")
		}
		seen[p] = true
	}
}

// wantPackageFor returns what is wanted in place of a text that is no package's name. It names
// Debian's spelling, if the text has one.
func wantPackageFor(text string) string {
	names := strings.FieldsFunc(strings.ReplaceAll(strings.ToLower(text), "_", "-"), func(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) })
	switch {
	case strings.EqualFold(text, "r"):
		return "the roll r instead: Debian has no package of this name"
	case len(names) == 0 || len(text) > 200 || slices.ContainsFunc(names, func(n string) bool { return !packageShape.MatchString(n) }):
		return wantPackage
	case len(names) > 1:
		return "one name in each entry, with commas between them: " + strings.Join(names, ",")
	}
	return names[0] + ": the names of packages have small letters, and neither spaces nor '_'. Those for R and Python begin with r-cran-, r-bioc- or python3-"
}

// Token lives.
const (
	tokenLifeMin = "1m"
	tokenLifeMax = "10y"

	wantTokenKind = "operator, project or join"
	wantTokenLife = tokenLifeMin + " to " + tokenLifeMax + ", such as 90d"
)

// Defaults fills in the life of the token by its kind.
func (r TokenRequest) Defaults() TokenRequest {
	if r.For == "" {
		switch r.Kind {
		case TokenJoin:
			r.For = "1h"
		case TokenProject:
			r.For = "90d"
		case TokenOperator:
			r.For = "1y"
		}
	}
	return r
}

// Validate checks a token request after Defaults.
func (r TokenRequest) Validate() []FieldError {
	var c checker
	switch r.Kind {
	case TokenOperator, TokenJoin:
		if r.Project != "" {
			c.unusable("project", r.Project, "only project tokens have a project")
		}
	case TokenProject:
		if !nameShape.MatchString(r.Project) {
			c.bad("project", r.Project, wantName)
		}
	default:
		c.bad("kind", string(r.Kind), wantTokenKind)
	}
	if !r.Kind.Allows(r.Role) {
		c.bad("role", string(r.Role), "viewer, member, manager or metrics for a project's token; helpdesk, metrics or nothing for an operator's")
	}
	if len(r.Note) > 200 || strings.ContainsAny(r.Note, "\r\n\x00") {
		c.bad("note", r.Note, "one line of at most 200 bytes")
	}
	if r.For == "" && len(c.errs) > 0 && c.errs[0].Field == "kind" {
		return c.errs // the kind would have said for how long
	}
	d, err := ParseDuration(r.For)
	lo, _ := ParseDuration(tokenLifeMin)
	hi, _ := ParseDuration(tokenLifeMax)
	if err != nil || d < lo || d > hi {
		c.bad("for", r.For, wantTokenLife)
	}
	return c.errs
}

// Validate checks an image request; which rolls there are is the server's to
// know.
func (r ImageRequest) Validate() []FieldError {
	var c checker
	if len(r.Rolls) == 0 && len(r.Packages) == 0 {
		c.bad("rolls", "", "at least one roll, such as slurm")
	}
	c.system("os", r.OS)
	c.rolls("rolls", r.Rolls)
	c.packages("packages", r.Packages)
	if len(r.Appliances) > RollsMax {
		c.bad("appliances", fmt.Sprintf("%d appliances", len(r.Appliances)), fmt.Sprintf("at most %d", RollsMax))
	}
	for i, a := range r.Appliances {
		if !nameShape.MatchString(a) {
			c.bad(fmt.Sprintf("appliances[%d]", i), a, wantName)
		}
	}
	return c.errs
}
