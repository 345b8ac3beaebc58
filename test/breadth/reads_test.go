package breadth

import (
	"slices"
	"strings"
)

// samples turns the pattern of a route or a page into the address of one of the site's objects.
var samples = strings.NewReplacer(
	"/reservations/{id}", "/reservations/{lab}", "/clusters/{id}", "/clusters/{lab}", "/calendar/{id}", "/calendar/{date}",
	"/courses/{id}", "/courses/{lecture}", "/series/{id}", "/series/{lecture}", "/workspaces/{id}", "/workspaces/{workspace}",
	"/volumes/{id}", "/volumes/results", "/projects/{name}", "/projects/"+mainProject, "/people/{who}", "/people/person1",
	"/hosts/{id}", "/hosts/h1", "/approvals/{id}", "/approvals/{approval}", "/rolls/{name}", "/rolls/slurm", "/reserve/{entry}", "/reserve/notebook",
	"/people/{account}/{do}", "/people/student1/remove", "/p/{code}", "/p/{link}", "/file-access/{id}", "/file-access/{lab}",
	"/{node}/", "/compute-0/", "/{$}", "/",
)

// reads has the commands that change nothing, and the requests that need parameters or grow in another way with them.
// Each route and page that is not among them or in a story is requested with GET and without parameters.
//
// The operator and the member both try each line. It must succeed for one of them.
var reads = slices.Concat(
	prefixed("vcnctl ",
		"list", "list --all", "list --all --sort cost", "list -o json", "show lab", "explain lab", "events", "events lab", "node list lab",
		"series list", "series show lecture", "user list {date}", "user links lecture", "inventory lab", "ssh-config lab", "patch lab", "top lab --once",
		"calendar", "calendar --days 60", "calendar --hosts", "calendar --slots", "calendar --ical", "offer list", "approval list", "approval show {approval}",
		"volume list", "volume list --deleted", "volume list --my-files", "volume list --unknown", "volume show results --project project0",
		"volume backups", "volume backups results --project project0", "storage list",
		"blueprint list", "blueprint show farm", "blueprint course Optics --people 30", "roll list", "roll show slurm", "image list", "image updates lab",
		"project list", "project show project0", "project default", "member list --project project0", "member invitations --project project0",
		"member orphans --project project0", "person list", "person show person1", "whoami", "profile", "token list",
		"usage", "usage --by person", "usage --by cluster", "waste", "price list", "audit", "audit --who person1", "search person1", "search lab",
		"status", "doctor", "host list", "host show h1", "host guests h1", "host peer list", "policy show", "pool list", "lease list",
		"ca", "ca status", "snapshot list",
	),
	prefixed("GET /v1/",
		"reservations", "reservations?all=true&brief=true", "reservations?limit=50&sort=-cost&brief=true", "series?brief=true", "series",
		"courses", "courses?all=true&limit=50&sort=-cost", "search?q=person1", "overview", "overview?by=host", "status", "status?health=true",
		"ledger", "ledger?by=person", "doctor", "doctor?passive=true",
	),
	prefixed("GET /",
		"healthz", "metrics", "docs", "openapi.json", "clusters", "clusters?state=all&sort=-cost", "search?q=person1",
		"calendar", "calendar?span=month", "calendar?span=year", "calendar?by=host", "usage", "usage?by=cluster",
		"clusters/{lab}/sure?do=release",
	),
)

func prefixed(prefix string, lines ...string) []string {
	for i := range lines {
		lines[i] = prefix + lines[i]
	}
	return lines
}
