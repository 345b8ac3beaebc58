package httpapi_test

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

// Who may make a call, by the names of site.tokens. These lists and the table below are written by
// hand: they must not be derived from the table of rights that they test.
var (
	owners    = []string{"operator", "project"}
	holders   = []string{"operator", "project", "link"} // may use the account alice of {lab}
	operators = []string{"operator"}
	everybody = []string{"none", "operator", "project", "join", "feed", "code", "stranger", "link"}
	people    = []string{"stranger"} // who has logged in, and has no role
)

// call is one request of a route. In its path and body, {lab}, {parked}, {series}, {volume}, {offer},
// {roll} and {project} stand for objects of the project that is aimed at. {mine} is the project that the
// token works for.
type call struct {
	by      []string
	lacking []string // may call the route for their own accounts, and find none
	path    string
	body    string
	status  int    // for those who may
	foreign int    // for a project's token that aims at another project; 0 if the call names nothing of a project
	shows   string // is in the answer for those who may
	header  []string
}

// specOf is the text of a specification with one worker and some more fields.
func specOf(project, more string) string {
	return `{"name":"new","project":"` + project + `","workers":[{"count":1}],"slot":{"start":"asap","for":"1h"},"users":[{"name":"ann","keys":["` + controltest.Key + `"]}]` + more + `}`
}

const providerStep = `{"origin":"https://vcn.example.org","secret":"ABCDEFGHIJKLMNOPQRSTUVWXYZ"}`

var upgrade = []string{"Connection", "Upgrade", "Upgrade", "websocket", "Sec-WebSocket-Version", "13", "Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ=="}

// calls has an entry for each route of the public listener.
var calls = map[string][]call{
	"GET /healthz":      {{by: everybody, path: "/healthz", status: 200}},
	"GET /docs":         {{by: everybody, path: "/docs", status: 200}},
	"GET /openapi.json": {{by: everybody, path: "/openapi.json", status: 200}},
	"GET /metrics":      {{by: []string{"none", "operator", "project"}, path: "/metrics", status: 200}},
	"/":                 {{by: everybody, path: "/nothing", status: 404}},
	"/v1/":              {{by: everybody, path: "/v1/nothing", status: 404}},

	"GET /v1/login":                    {{by: everybody, path: "/v1/login", status: 200}},
	"POST /v1/login/provider":          {{by: everybody, path: "/v1/login/provider", body: providerStep, status: 409}},
	"POST /v1/login/provider/finish":   {{by: everybody, path: "/v1/login/provider/finish", body: providerStep, status: 409}},
	"POST /v1/login/device":            {{by: everybody, path: "/v1/login/device", body: `{"client":"c","secret":"` + strings.Repeat("0", 64) + `"}`, status: 200}},
	"POST /v1/login/invitation":        {{by: everybody, path: "/v1/login/invitation", body: `{"code":"none"}`, status: 409}},
	"POST /v1/login/invitation/accept": {{by: everybody, path: "/v1/login/invitation/accept", body: `{"code":"none"}`, status: 409}},
	"GET /v1/me":                       {{by: people, path: "/v1/me", status: 200, shows: "You are in no project"}},
	"GET /v1/me/files":                 {{by: people, path: "/v1/me/files", status: 200}},
	"PUT /v1/me/profile":               {{by: people, path: "/v1/me/profile", body: `{"account":"sam"}`, status: 200}},
	"DELETE /v1/me/session":            {{by: people, path: "/v1/me/session", status: 204}},
	"GET /v1/me/devices/{code}":        {{by: people, path: "/v1/me/devices/short", status: 422}},
	"POST /v1/me/devices/{code}":       {{by: people, path: "/v1/me/devices/short", status: 422}},
	"DELETE /v1/me/projects/{name}":    {{by: people, path: "/v1/me/projects/none", status: 404}},
	"POST /v1/me/projects":             {{by: people, path: "/v1/me/projects", body: `{"code":"none"}`, status: 409}},

	"GET /v1/projects/{name}/invitations":              {{by: operators, path: "/v1/projects/{project}/invitations", status: 200}},
	"POST /v1/projects/{name}/invitations":             {{by: operators, path: "/v1/projects/{project}/invitations", body: `{"name":"no/name"}`, status: 422}},
	"DELETE /v1/projects/{name}/invitations/{invitee}": {{by: operators, path: "/v1/projects/{project}/invitations/none", status: 404}},

	"GET /v1/status":      {{by: owners, path: "/v1/status", status: 200}},
	"GET /v1/catalogue":   {{by: owners, path: "/v1/catalogue", status: 200}},
	"GET /v1/policy":      {{by: owners, path: "/v1/policy", status: 200}},
	"GET /v1/packages":    {{by: owners, path: "/v1/packages?search=gfortran", status: 200}},
	"GET /v1/tokens/self": {{by: owners, path: "/v1/tokens/self", status: 200}},
	"GET /v1/projects":    {{by: owners, path: "/v1/projects", status: 200, shows: "{project}"}},
	"GET /v1/leases":      {{by: owners, path: "/v1/leases", status: 200, shows: "{lab}"}},
	"GET /v1/images":      {{by: owners, path: "/v1/images", status: 200, shows: "{roll}"}},
	"GET /v1/events": {
		{by: owners, path: "/v1/events", status: 200, shows: "{lab}"},
		{by: owners, path: "/v1/events?last=1000&kind=roll", status: 200, shows: "{roll}"},
	},
	"GET /v1/calendar": {
		{by: owners, path: "/v1/calendar", status: 200, shows: "{lab}"},
		{by: owners, path: "/v1/calendar?project={project}", status: 200, foreign: 403, shows: "{lab}"},
	},
	"GET /v1/ledger": {
		{by: owners, path: "/v1/ledger?by=cluster", status: 200},
		{by: owners, path: "/v1/ledger?project={project}", status: 200, foreign: 403},
	},
	"GET /v1/ledger.csv": {
		{by: owners, path: "/v1/ledger.csv?format=focus", status: 200},
		{by: owners, path: "/v1/ledger.csv?project={project}", status: 200, foreign: 403},
	},
	"GET /v1/overview": {
		{by: owners, path: "/v1/overview?by=host", status: 200, shows: "{lab}"},
		{by: owners, path: "/v1/overview?project={project}", status: 200, foreign: 403, shows: "{lab}"},
	},
	"GET /v1/calendar.ics": {
		{by: owners, path: "/v1/calendar.ics", status: 200, shows: "{lab}"},
		{by: owners, path: "/v1/calendar.ics?project={project}", status: 200, foreign: 403, shows: "{lab}"},
	},
	"POST /v1/feeds": {{by: owners, path: "/v1/feeds", body: `{"project":"{project}"}`, status: 201, foreign: 403}},

	"GET /v1/reservations": {
		{by: owners, path: "/v1/reservations?all=true", status: 200, shows: "{lab}"},
		{by: owners, path: "/v1/reservations?search=lab&limit=5", status: 200, shows: "{lab}"},
		{by: owners, path: "/v1/reservations?project={project}", status: 200, foreign: 403, shows: "{lab}"},
	},
	"POST /v1/reservations": {
		{by: owners, path: "/v1/reservations?dryRun=true", body: specOf("{project}", ""), status: 200, foreign: 403},
		{by: owners, path: "/v1/reservations?dryRun=true", body: specOf("{mine}", `,"rolls":["{roll}"]`), status: 200, foreign: 422},
		{by: owners, path: "/v1/reservations?dryRun=true", body: specOf("{mine}", `,"volumes":[{"name":"{project}-data","mount":"/data"}]`), status: 200, foreign: 422},
		{by: owners, path: "/v1/reservations", body: specOf("{mine}", `,"frontend":{"cpus":16}`), status: 409},
		{by: owners, path: "/v1/reservations", body: specOf("{project}", ""), status: 201, foreign: 403},
		{by: owners, path: "/v1/reservations?offer={offer}", status: 201, foreign: 409},
		{by: owners, path: "/v1/reservations?offer={offer}", status: 201, foreign: 409, header: []string{api.HeaderIdempotencyKey, "k"}},
	},
	"GET /v1/reservations/{id}": {
		{by: owners, path: "/v1/reservations/{lab}", status: 200, foreign: 404, shows: "{lab}"},
		{by: owners, path: "/v1/reservations/{lab}?project={project}", status: 200, foreign: 404, shows: "{lab}"},
	},
	"PATCH /v1/reservations/{id}": {
		{by: owners, path: "/v1/reservations/{lab}?dryRun=true", body: `{"extend":"1h"}`, status: 200, foreign: 404},
		{by: owners, path: "/v1/reservations/{lab}", body: `{"extend":"1h"}`, status: 200, foreign: 404, header: []string{api.HeaderIdempotencyKey, "k"}},
	},
	"DELETE /v1/reservations/{id}":                 {{by: owners, path: "/v1/reservations/{lab}", status: 202, foreign: 404}},
	"GET /v1/reservations/{id}/events":             {{by: owners, path: "/v1/reservations/{lab}/events", status: 200, foreign: 404, shows: "{lab}"}},
	"GET /v1/reservations/{id}/explain":            {{by: owners, path: "/v1/reservations/{lab}/explain", status: 200, foreign: 404}},
	"GET /v1/reservations/{id}/packages":           {{by: owners, path: "/v1/reservations/{lab}/packages", status: 200, foreign: 404}},
	"GET /v1/reservations/{id}/sbom":               {{by: owners, path: "/v1/reservations/{lab}/sbom", status: 200, foreign: 404}},
	"GET /v1/reservations/{id}/usage":              {{by: owners, path: "/v1/reservations/{lab}/usage", status: 200, foreign: 404, shows: "{lab}"}},
	"POST /v1/reservations/{id}/park":              {{by: owners, path: "/v1/reservations/{lab}/park", body: `{}`, status: 202, foreign: 404}},
	"POST /v1/reservations/{id}/patch":             {{by: owners, path: "/v1/reservations/{lab}/patch", body: `{"at":"now"}`, status: 409, foreign: 404, shows: "no restart"}},
	"POST /v1/reservations/{id}/keep":              {{by: owners, path: "/v1/reservations/{lab}/keep", status: 200, foreign: 404}},
	"POST /v1/reservations/{id}/resume":            {{by: owners, path: "/v1/reservations/{parked}/resume", body: `{"start":"asap","for":"1h"}`, status: 200, foreign: 404}},
	"POST /v1/reservations/{id}/power":             {{by: owners, path: "/v1/reservations/{lab}/power", body: `{"action":"stop","nodes":["compute-0"]}`, status: 202, foreign: 404}},
	"GET /v1/reservations/{id}/updates":            {{by: owners, path: "/v1/reservations/{lab}/updates", status: 200, foreign: 404}},
	"POST /v1/reservations/{id}/updates/ask":       {{by: owners, path: "/v1/reservations/{lab}/updates/ask", body: `{}`, status: 202, foreign: 404}},
	"POST /v1/reservations/{id}/reinstall":         {{by: owners, path: "/v1/reservations/{lab}/reinstall", body: `{"nodes":["compute-0"]}`, status: 202, foreign: 404}},
	"GET /v1/reservations/{id}/codes":              {{by: owners, path: "/v1/reservations/{lab}/codes", status: 200, foreign: 404, shows: "{project}-guest"}},
	"POST /v1/reservations/{id}/codes":             {{by: owners, path: "/v1/reservations/{lab}/codes", body: `{"accounts":[{"name":"ben"}]}`, status: 201, foreign: 404}},
	"DELETE /v1/reservations/{id}/codes/{account}": {{by: owners, path: "/v1/reservations/{lab}/codes/{project}-guest", status: 204, foreign: 404}},
	"GET /v1/key": {{by: []string{"code"}, path: "/v1/key", status: 200}},
	"GET /v1/courses/{id}/links": {
		{by: owners, path: "/v1/courses/{lab}/links", status: 200, foreign: 404, shows: api.PathPersonal},
		{by: owners, path: "/v1/courses/{series}/links", status: 200, foreign: 404, shows: "alice"},
	},
	"POST /v1/courses/{id}/links":             {{by: owners, path: "/v1/courses/{series}/links", body: `{}`, status: 200, foreign: 404, shows: api.PathPersonal}},
	"DELETE /v1/courses/{id}/links/{account}": {{by: owners, path: "/v1/courses/{lab}/links/alice", status: 204, foreign: 404}},
	"POST /v1/courses/{id}/open":              {{by: owners, path: "/v1/courses/{series}/open", status: 409, foreign: 404, shows: "nothing to open"}},
	"PATCH /v1/courses/{id}/access":           {{by: owners, path: "/v1/courses/{series}/access", body: `{"weekly":"2h"}`, status: 409, foreign: 404, shows: "nothing to open"}},
	"PATCH /v1/courses/{id}/people":           {{by: owners, path: "/v1/courses/{series}/people", body: `{"people":[{"account":"alice"}]}`, status: 200, foreign: 404, shows: "alice"}},
	"POST /v1/courses/{id}/hand-over": {
		{by: owners, path: "/v1/courses/{lab}/hand-over", body: `{"to":"{project}-person"}`, status: 200, foreign: 404},
		{by: owners, path: "/v1/courses/{series}/hand-over", body: `{"toProject":true}`, status: 200, foreign: 404},
	},
	"PATCH /v1/courses/{id}/co-owners": {{by: owners, path: "/v1/courses/{series}/co-owners", body: `{"add":["{project}-person"]}`, status: 200, foreign: 404}},
	"POST /v1/workspaces/{id}/open":    {{by: holders, lacking: people, path: "/v1/workspaces/{workspace}/open", status: 200, foreign: 404, shows: "{lab}"}},
	"POST /v1/series/{id}/dates":       {{by: owners, path: "/v1/series/{series}/dates", body: `{"start":"asap"}`, status: 201, foreign: 404}},
	"GET /v1/workspaces":               {{by: []string{"operator", "project", "stranger", "link"}, path: "/v1/workspaces", status: 200}},
	"GET /v1/workspaces/{id}":          {{by: holders, lacking: people, path: "/v1/workspaces/{workspace}", status: 200, foreign: 404, shows: "{lab}"}},
	"PUT /v1/workspaces/{id}/keys":     {{by: holders, lacking: people, path: "/v1/workspaces/{workspace}/keys", body: `{"keys":["` + otherKey + `"]}`, status: 200, foreign: 404, shows: otherKey}},
	"PUT /v1/key":                      {{by: []string{"code"}, path: "/v1/key", body: `{"keys":["` + controltest.Key + `"]}`, status: 200}},
	"GET /v1/reservations/{id}/nodes/{node}/console": {
		{by: owners, path: "/v1/reservations/{lab}/nodes/compute-0/console", status: 200, foreign: 404, shows: "{lab}"},
	},
	"GET /v1/reservations/{id}/nodes/{node}/terminal": {
		{by: owners, path: "/v1/reservations/{lab}/nodes/compute-0/terminal", status: 426, foreign: 404},
		{by: owners, path: "/v1/reservations/{lab}/nodes/compute-0/terminal", status: seatTaken, foreign: 404, shows: "{lab}", header: upgrade},
	},
	"GET /v1/reservations/{id}/ssh":                            {{by: holders, lacking: people, path: "/v1/reservations/{lab}/ssh", status: seatTaken, foreign: 404, shows: "{lab}", header: upgrade}},
	"GET /v1/reservations/{id}/accounts/{account}/shell":       {{by: holders, lacking: people, path: "/v1/reservations/{lab}/accounts/alice/shell", status: seatTaken, foreign: 404, shows: "{lab}", header: upgrade}},
	"POST /v1/reservations/{id}/accounts/{account}/apps/{app}": {{by: holders, lacking: people, path: "/v1/reservations/{lab}/accounts/alice/apps/web?host=localhost", status: 200, foreign: 404}},
	"GET /v1/reservations/{id}/usage/accounts":                 {{by: owners, path: "/v1/reservations/{lab}/usage/accounts", status: 200, foreign: 404, shows: "alice"}},
	"DELETE /v1/reservations/{id}/accounts/{account}/programs": {{by: owners, path: "/v1/reservations/{lab}/accounts/alice/programs", status: 204, foreign: 404}},

	"GET /v1/offers":         {{by: owners, path: "/v1/offers", status: 200, shows: "{offer}"}},
	"POST /v1/offers":        {{by: owners, path: "/v1/offers", body: `{"spec":` + specOf("{project}", "") + `}`, status: 200, foreign: 403}},
	"GET /v1/offers/{id}":    {{by: owners, path: "/v1/offers/{offer}", status: 200, foreign: 409, shows: "{offer}"}},
	"DELETE /v1/offers/{id}": {{by: owners, path: "/v1/offers/{offer}", status: 204, foreign: 409}},

	"GET /v1/approvals": {
		{by: owners, path: "/v1/approvals", status: 200, shows: "{approval}"},
		{by: owners, path: "/v1/approvals?project={project}", status: 200, foreign: 403, shows: "{approval}"},
	},
	"POST /v1/approvals":              {{by: owners, path: "/v1/approvals", body: `{"reason":"why","spec":` + specOf("{project}", "") + `}`, status: 409, foreign: 403}},
	"GET /v1/approvals/{id}":          {{by: owners, path: "/v1/approvals/{approval}", status: 200, foreign: 404, shows: "{approval}"}},
	"DELETE /v1/approvals/{id}":       {{by: owners, path: "/v1/approvals/{approval}", status: 200, foreign: 404}},
	"POST /v1/approvals/{id}/approve": {{by: operators, path: "/v1/approvals/{approval}/approve", body: `{}`, status: 200}},
	"POST /v1/approvals/{id}/deny":    {{by: operators, path: "/v1/approvals/{approval}/deny", body: `{"reason":"no"}`, status: 200}},

	"GET /v1/courses": {
		{by: owners, path: "/v1/courses", status: 200, shows: "{series}"},
		{by: owners, path: "/v1/courses?project={project}", status: 200, foreign: 403, shows: "{lab}"},
	},
	"GET /v1/courses/{id}": {
		{by: owners, path: "/v1/courses/{series}", status: 200, foreign: 404, shows: "{series}"},
		{by: owners, path: "/v1/courses/{lab}", status: 200, foreign: 404, shows: "{lab}"},
	},

	"GET /v1/series":         {{by: owners, path: "/v1/series", status: 200, shows: "{series}"}},
	"GET /v1/series/{id}":    {{by: owners, path: "/v1/series/{series}", status: 200, foreign: 404, shows: "{series}"}},
	"PATCH /v1/series/{id}":  {{by: owners, path: "/v1/series/{series}", body: `{"extend":"1h"}`, status: 200, foreign: 404}},
	"DELETE /v1/series/{id}": {{by: owners, path: "/v1/series/{series}", status: 202, foreign: 404}},

	"GET /v1/stores":                   {{by: owners, path: "/v1/stores", status: 200}},
	"GET /v1/backups/check":            {{by: operators, path: "/v1/backups/check", status: 200}},
	"POST /v1/backups/check":           {{by: operators, path: "/v1/backups/check", body: "{}", status: 409}},
	"GET /v1/backups":                  {{by: owners, path: "/v1/backups?project={project}", status: 409, foreign: 403}},
	"POST /v1/volumes/{id}/open":       {{by: owners, path: "/v1/volumes/{volume}/open", status: 409, foreign: 404, shows: "no person"}},
	"POST /v1/volumes/{id}/backup":     {{by: owners, path: "/v1/volumes/{volume}/backup", status: 409, foreign: 404}},
	"POST /v1/volumes/{id}/erase":      {{by: operators, path: "/v1/volumes/{volume}/erase?dryRun=true", status: 200, shows: "{volume}"}},
	"POST /v1/volumes/{id}/share":      {{by: owners, path: "/v1/volumes/{volume}/share", status: 200, foreign: 404}},
	"POST /v1/volumes/{id}/unshare":    {{by: owners, path: "/v1/volumes/{volume}/unshare", status: 200, foreign: 404}},
	"POST /v1/volumes/{id}/hand-over":  {{by: owners, path: "/v1/volumes/{volume}/hand-over", body: `{"toProject":true}`, status: 200, foreign: 404}},
	"PATCH /v1/volumes/{id}/co-owners": {{by: owners, path: "/v1/volumes/{volume}/co-owners", body: `{"add":["{project}-person"]}`, status: 200, foreign: 404}},
	"POST /v1/volumes/{id}/move":       {{by: operators, path: "/v1/volumes/{volume}/move", body: `{"to":"nowhere"}`, status: 422}},
	"DELETE /v1/volumes/{id}/transfer": {{by: owners, path: "/v1/volumes/{volume}/transfer", status: 200, foreign: 404}},
	"POST /v1/volumes/{id}/restore":    {{by: owners, path: "/v1/volumes/{volume}/restore", body: `{"from":"nothing"}`, status: 422, foreign: 404}},
	"GET /v1/deleted-volumes": {
		{by: owners, path: "/v1/deleted-volumes", status: 200, shows: "{deleted}"},
		{by: owners, path: "/v1/deleted-volumes?project={project}", status: 200, foreign: 403, shows: "{deleted}"},
	},
	"GET /v1/deleted-volumes/{id}":               {{by: owners, path: "/v1/deleted-volumes/{project}-old?project={project}", status: 200, foreign: 404, shows: "{deleted}"}},
	"DELETE /v1/deleted-volumes/{id}":            {{by: owners, path: "/v1/deleted-volumes/{deleted}", status: 202, foreign: 404}},
	"POST /v1/deleted-volumes/{id}/undelete":     {{by: owners, path: "/v1/deleted-volumes/{deleted}/undelete", body: `{}`, status: 200, foreign: 404}},
	"GET /v1/unknown-volumes":                    {{by: operators, path: "/v1/unknown-volumes", status: 200}},
	"DELETE /v1/unknown-volumes/{host}/{id}":     {{by: operators, path: "/v1/unknown-volumes/h0/dv-1", status: 404}},
	"POST /v1/unknown-volumes/{host}/{id}/adopt": {{by: operators, path: "/v1/unknown-volumes/h0/dv-1/adopt", body: `{}`, status: 404}},
	"GET /v1/volumes": {
		{by: owners, path: "/v1/volumes", status: 200, shows: "{volume}"},
		{by: owners, path: "/v1/volumes?project={project}", status: 200, foreign: 403, shows: "{volume}"},
	},
	"POST /v1/volumes": {
		{by: owners, path: "/v1/volumes", body: `{"name":"new","project":"{project}","size":"1GiB"}`, status: 201, foreign: 403},
		{by: owners, path: "/v1/volumes", body: `{"name":"new","project":"{mine}","from":"{project}-data"}`, status: 201, foreign: 422},
	},
	"GET /v1/volumes/{id}":    {{by: owners, path: "/v1/volumes/{volume}?project={project}", status: 200, foreign: 404, shows: "{volume}"}},
	"PATCH /v1/volumes/{id}":  {{by: owners, path: "/v1/volumes/{volume}", body: `{"for":"9d"}`, status: 200, foreign: 404}},
	"DELETE /v1/volumes/{id}": {{by: owners, path: "/v1/volumes/{volume}", status: 202, foreign: 404}},

	"GET /v1/rolls":        {{by: owners, path: "/v1/rolls", status: 200, shows: "{roll}"}},
	"GET /v1/rolls/{name}": {{by: owners, path: "/v1/rolls/{roll}", status: 200, foreign: 404, shows: "{roll}"}},
	"POST /v1/rolls":       {{by: owners, path: "/v1/rolls", body: "{archive}", status: 201, foreign: 422}},
	"POST /v1/roll-checks": {{by: owners, path: "/v1/roll-checks", body: "{archive}", status: 200}},
	"PUT /v1/images/imported/{name}": {
		{by: owners, path: "/v1/images/imported/new?project={project}", body: rawDisk, status: 201, foreign: 403},
		{by: operators, path: "/v1/images/imported/shared?all=true", body: rawDisk, status: 201},
	},
	"DELETE /v1/images/imported/{name}": {{by: owners, path: "/v1/images/imported/{project}-image?project={mine}", status: 204, foreign: 404}},
	"DELETE /v1/rolls/{name}": {
		{by: owners, path: "/v1/rolls/{roll}@1", status: 409, foreign: 404}, // its cluster has it
		{by: owners, path: "/v1/rolls/{project}-removed@1", status: 204, foreign: 404},
	},

	"POST /v1/projects":                {{by: operators, path: "/v1/projects", body: `{"name":"new"}`, status: 201}},
	"GET /v1/projects/{name}":          {{by: owners, path: "/v1/projects/{project}", status: 200, foreign: 404, shows: "{project}"}},
	"PUT /v1/projects/{name}":          {{by: operators, path: "/v1/projects/{project}", body: `{"quota":{"cores":1}}`, status: 200}},
	"DELETE /v1/projects/{name}":       {{by: operators, path: "/v1/projects/{project}", status: 409}},
	"POST /v1/projects/{name}/suspend": {{by: operators, path: "/v1/projects/{project}/suspend", body: `{"reason":"unpaid"}`, status: 200}},
	"POST /v1/projects/{name}/resume":  {{by: operators, path: "/v1/projects/{project}/resume", status: 200}},
	"GET /v1/search":                   {{by: owners, path: "/v1/search?q=a", status: 200, shows: "{lab}"}},
	"GET /v1/people":                   {{by: operators, path: "/v1/people", status: 200, shows: "{project}-person"}},
	"GET /v1/people/self":              {{by: people, path: "/v1/people/self", status: 200}},
	"GET /v1/people/{who}":             {{by: operators, path: "/v1/people/{project}-person", status: 200}},
	"POST /v1/people/{who}/remove":     {{by: operators, path: "/v1/people/{project}-person/remove", status: 200}},
	"POST /v1/people/{who}/admit":      {{by: operators, path: "/v1/people/{project}-person/admit", status: 200}},

	"GET /v1/projects/{name}/members":          {{by: owners, path: "/v1/projects/{project}/members", status: 200, foreign: 404, shows: "{project}-person"}},
	"POST /v1/projects/{name}/members":         {{by: operators, path: "/v1/projects/{project}/members", body: `{"who":"new"}`, status: 200}},
	"DELETE /v1/projects/{name}/members/{who}": {{by: operators, path: "/v1/projects/{project}/members/{project}-person", status: 200}},
	"GET /v1/orphans":                          {{by: operators, path: "/v1/orphans?project={project}", status: 200}},
	"GET /v1/project-default":                  {{by: operators, path: "/v1/project-default", status: 200}},
	"PUT /v1/project-default":                  {{by: operators, path: "/v1/project-default", body: `{"quota":{"cores":1}}`, status: 200}},

	"GET /v1/hosts":                                   {{by: operators, path: "/v1/hosts", status: 200}},
	"POST /v1/hosts/{id}/cordon":                      {{by: operators, path: "/v1/hosts/h2/cordon", body: `{"reason":"fan"}`, status: 200}},
	"POST /v1/hosts/{id}/uncordon":                    {{by: operators, path: "/v1/hosts/h2/uncordon", body: `{}`, status: 200}},
	"POST /v1/hosts/{id}/peer/bar":                    {{by: operators, path: "/v1/hosts/h2/peer/bar", body: `{}`, status: 200}},
	"POST /v1/hosts/{id}/peer/allow":                  {{by: operators, path: "/v1/hosts/h2/peer/allow", body: `{}`, status: 200}},
	"POST /v1/hosts/{id}/forget":                      {{by: operators, path: "/v1/hosts/h2/forget?dryRun=true", body: `{}`, status: 200}},
	"POST /v1/hosts/{id}/restart":                     {{by: operators, path: "/v1/hosts/h2/restart", body: `{}`, status: 202}},
	"GET /v1/reboots":                                 {{by: operators, path: "/v1/reboots", status: 200}},
	"POST /v1/reboots":                                {{by: operators, path: "/v1/reboots?dryRun=true", body: `{"all":true}`, status: 200}},
	"DELETE /v1/reboots":                              {{by: operators, path: "/v1/reboots", status: 204}},
	"GET /v1/shutdowns":                               {{by: operators, path: "/v1/shutdowns", status: 200}},
	"POST /v1/shutdowns":                              {{by: operators, path: "/v1/shutdowns?dryRun=true", body: `{"slot":{"start":"asap","for":"1h"},"reason":"mains"}`, status: 200}},
	"DELETE /v1/shutdowns/{id}":                       {{by: operators, path: "/v1/shutdowns/none", status: 404}},
	"POST /v1/hosts/{id}/maintenance":                 {{by: operators, path: "/v1/hosts/h2/maintenance?dryRun=true", body: `{"slot":{"start":"asap","for":"1h"},"reason":"fan","anyway":true}`, status: 200}},
	"DELETE /v1/hosts/{id}/maintenance/{maintenance}": {{by: operators, path: "/v1/hosts/h2/maintenance/none", status: 404}},
	"GET /v1/hosts/{id}/guests":                       {{by: operators, path: "/v1/hosts/h2/guests", status: 200}},
	"GET /v1/hosts/{id}/drain":                        {{by: operators, path: "/v1/hosts/h2/drain", status: 200}},
	"POST /v1/hosts/{id}/drain":                       {{by: operators, path: "/v1/hosts/h2/drain", body: `{"reason":"fan"}`, status: 202}},
	"DELETE /v1/hosts/{id}/drain":                     {{by: operators, path: "/v1/hosts/h2/drain", status: 204}},
	"GET /v1/installs":                                {{by: operators, path: "/v1/installs", status: 200}},
	"POST /v1/installs":                               {{by: operators, path: "/v1/installs", body: `{"mac":"52:54:00:00:00:02"}`, status: 202}},
	"POST /v1/installs/{mac}/erase":                   {{by: operators, path: "/v1/installs/" + installMAC + "/erase", body: `{"disk":"/dev/sda","model":"M","size":"1GiB"}`, status: 200}},
	"DELETE /v1/installs/{mac}":                       {{by: operators, path: "/v1/installs/" + installMAC, status: 204}},
	"GET /v1/ca":                                      {{by: owners, path: "/v1/ca", status: 200}},
	"POST /v1/ca/rotate":                              {{by: operators, path: "/v1/ca/rotate", status: 409}},
	"POST /v1/ca/retire":                              {{by: operators, path: "/v1/ca/retire", status: 409}},
	"GET /v1/pools":                                   {{by: operators, path: "/v1/pools", status: 200}},
	"POST /v1/pools":                                  {{by: operators, path: "/v1/pools", body: `{"vlans":"300-309"}`, status: 200}},
	"POST /v1/pools/retire":                           {{by: operators, path: "/v1/pools/retire", body: `{"vlans":"190-199"}`, status: 200}},
	"POST /v1/pools/gateway":                          {{by: operators, path: "/v1/pools/gateway", body: `{"publicGateway":"192.0.2.254"}`, status: 200}},
	"POST /v1/pools/remove":                           {{by: operators, path: "/v1/pools/remove", body: `{"vlans":"300-309"}`, status: 200}},
	"GET /v1/hosts/{id}/pprof":                        {{by: operators, path: "/v1/hosts/h1/pprof?kind=goroutine", status: 200}},
	"PUT /v1/policy":                                  {{by: operators, path: "/v1/policy", body: `{"holdsMax":3}`, status: 200}},
	"POST /v1/images":                                 {{by: owners, path: "/v1/images", body: `{"rolls":["{roll}"]}`, status: 202, foreign: 422}},
	"GET /v1/tokens":                                  {{by: operators, path: "/v1/tokens", status: 200, shows: "{token}"}},
	"POST /v1/tokens":                                 {{by: operators, path: "/v1/tokens", body: `{"kind":"project","project":"{project}"}`, status: 201}},
	"DELETE /v1/tokens/{id}":                          {{by: operators, path: "/v1/tokens/{token}", status: 204}},
	"GET /v1/snapshot":                                {{by: operators, path: "/v1/snapshot", status: 200}},
	"PUT /v1/snapshot/key":                            {{by: operators, path: "/v1/snapshot/key", body: `{"publicKey":"` + publicKey + `"}`, status: 200}},
	"GET /v1/snapshots":                               {{by: operators, path: "/v1/snapshots", status: 200}},
	"GET /v1/audit":                                   {{by: operators, path: "/v1/audit", status: 200}},
	"GET /v1/audit.csv":                               {{by: operators, path: "/v1/audit.csv", status: 200}},
	"GET /v1/waste":                                   {{by: operators, path: "/v1/waste", status: 200}},
	"GET /v1/host-checks":                             {{by: operators, path: "/v1/host-checks", status: 200}},
	"POST /v1/host-checks":                            {{by: operators, path: "/v1/host-checks", body: `{"hosts":["h2"]}`, status: 202}},
	"DELETE /v1/host-checks/{id}":                     {{by: operators, path: "/v1/host-checks/k", status: 204}},
	"GET /v1/doctor":                                  {{by: operators, path: "/v1/doctor", status: 200}},
	"GET /v1/doctor/report":                           {{by: operators, path: "/v1/doctor/report", status: 200}},
	"POST /v1/doctor/fix":                             {{by: operators, path: "/v1/doctor/fix", status: 202}},
	"GET /v1/join":                                    {{by: []string{"join"}, path: "/v1/join", status: 200}},
	"POST /v1/join":                                   {{by: []string{"join"}, path: "/v1/join", body: "{join}", status: 200}},
}

func TestEveryRouteIsWalked(t *testing.T) {
	routes, _ := newWorld(t, controltest.Options{}, 1).hosts[controltest.HostID(0)].server.RawPatterns()
	for path, methods := range openapi(t).Paths {
		for method := range methods {
			routes = append(routes, strings.ToUpper(method)+" "+path)
		}
	}
	for _, route := range routes {
		if len(calls[route]) == 0 {
			t.Errorf("%s has no entry in calls: say there who may call it", route)
		}
	}
	for route := range calls {
		if !slices.Contains(routes, route) {
			t.Errorf("calls has an entry for %s, which is no route", route)
		}
	}
}

// Today's tokens have all actions of a project or none, so the walk cannot tell these actions apart.
func TestReadingAndEachWayOfActingAreDifferentRights(t *testing.T) {
	paths, one := openapi(t).Paths, api.PathReservations+"/{id}"
	for path, methods := range paths {
		for method, op := range methods {
			if method != "get" && strings.HasSuffix(string(op.Action), ".read") {
				t.Errorf("%s %s changes something by the action %s", method, path, op.Action)
			}
		}
	}
	first := map[caller.Action]string{}
	for _, op := range []operation{paths[one]["get"], paths[api.PathReservations]["post"], paths[one]["patch"], paths[one]["delete"],
		paths[one+"/power"]["post"], paths[one+"/reinstall"]["post"], paths[one+"/codes"]["post"],
		paths[one+"/nodes/{node}/console"]["get"], paths[one+"/nodes/{node}/terminal"]["get"], paths[api.PathHosts]["get"], paths[api.PathSnapshot]["get"]} {
		if other, shared := first[op.Action]; shared {
			t.Errorf("%s and %s share the action %q", other, op.OperationID, op.Action)
		}
		first[op.Action] = op.OperationID
	}
}

// TestEveryRouteWithEveryToken_NoRace makes each call with each kind of token, aimed at the token's project
// and at another one.
func TestEveryRouteWithEveryToken_NoRace(t *testing.T) {
	var s *site
	for _, route := range slices.Sorted(maps.Keys(calls)) {
		method, _, ok := strings.Cut(route, " ")
		if !ok {
			method = http.MethodGet
		}
		for _, c := range calls[route] {
			if s == nil || s.trace() != s.asMade {
				s = newSite(t)
			}
			s.refusesOthers(method, c)
			s.hidesTheRival(method, c)
			s.servesThoseWhoMay(method, c)
		}
	}
}

// refusesOthers makes a call with the tokens that may not make it.
func (s *site) refusesOthers(method string, c call) {
	for _, token := range everybody {
		if slices.Contains(c.by, token) {
			continue
		}
		status, code := http.StatusForbidden, api.CodeForbidden
		if token == "none" {
			status, code = http.StatusUnauthorized, api.CodeUnauthorized
		} else if slices.Contains(c.lacking, token) {
			status, code = http.StatusNotFound, api.CodeNotFound
		}
		for _, aim := range []objects{s.own.byID, s.rival.byID} {
			if p := s.refused(token, method, c, aim); p.Status != status || p.Code != code {
				s.t.Errorf("%s %s with token %s: %+v, want %d %s", method, c.path, token, p, status, code)
			}
		}
	}
}

// hidesTheRival aims a project's token at another project. The answer is the one for a project that
// does not exist.
func (s *site) hidesTheRival(method string, c call) {
	if c.foreign == 0 {
		return
	}
	s.hidesTheRivalFrom("project", method, c)
	if slices.Contains(c.by, "link") {
		s.hidesTheRivalFrom("link", method, c)
	}
}

func (s *site) hidesTheRivalFrom(token, method string, c call) {
	for _, aim := range []objects{s.rival.byID, s.rival.byName} {
		p, none := s.refused(token, method, c, aim), s.refused(token, method, c, aim.missing())
		if p.Status != c.foreign {
			s.t.Errorf("%s %s of another project: %+v, want %d", method, aim.fill(c.path), p, c.foreign)
		}
		if got, want := aim.blank(p.Error()), aim.missing().blank(none.Error()); got != want || p.Status != none.Status || p.Code != none.Code {
			s.t.Errorf("%s %s tells that another project has it: %d %q, but %d %q if nobody has", method, aim.fill(c.path), p.Status, got, none.Status, want)
		}
	}
}

// servesThoseWhoMay makes a call with the tokens that may make it. An operator aims at the other
// project, so that both calls find their object unchanged.
func (s *site) servesThoseWhoMay(method string, c call) {
	for _, token := range c.by {
		of := s.own
		if token == "operator" {
			of = s.rival
		}
		aims := []objects{of.byName}
		if token == "link" { // it cannot look up the names of a project
			aims = []objects{of.byID}
		} else if method == http.MethodGet {
			aims = append(aims, of.byID)
		}
		for _, aim := range aims {
			a := s.send(token, method, c, aim)
			if want := of.byID.fill(c.shows); a.status != c.status || !strings.Contains(string(a.body), want) {
				s.t.Errorf("%s %s with token %s: %d %.300s, want %d with %q", method, aim.fill(c.path), token, a.status, a.body, c.status, want)
			}
		}
	}
}

func TestNoTokenOpensARouteForHosts(t *testing.T) {
	s := newSite(t)
	server := s.hosts[controltest.HostID(0)].server
	_, routes := server.RawPatterns()
	for _, route := range slices.DeleteFunc(routes, func(route string) bool { return route == "/" }) {
		method, path, ok := strings.Cut(route, " ")
		if !ok {
			method, path = http.MethodGet, api.PathStatus // as another host passes it on
		}
		for _, token := range everybody {
			req, rec := httptest.NewRequest(method, path, strings.NewReader("{}")), httptest.NewRecorder()
			req.Header.Set("Authorization", "Bearer "+s.tokens[token])
			if server.Internal().ServeHTTP(rec, req); rec.Code != http.StatusForbidden {
				t.Errorf("%s with token %s and no certificate: %d %s", route, token, rec.Code, rec.Body)
			}
			if a := s.ask(controltest.HostID(0), s.tokens[token], method, path, "{}"); ok && a.status != http.StatusNotFound {
				t.Errorf("%s with token %s on the public listener: %d %s", route, token, a.status, a.body)
			}
		}
	}
	if s.trace() != s.asMade {
		t.Error("a refused call has changed something")
	}
}

func TestGuardRefusesAnOperationWithoutAnAction(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	w.hosts[controltest.HostID(0)].server.AddWithoutAction("/v1/careless")
	for token, want := range map[string]int{"": http.StatusUnauthorized, w.rig.Operator: http.StatusForbidden} {
		if a := w.ask(controltest.HostID(0), token, "GET", "/v1/careless", nil); a.status != want {
			t.Errorf("with token %.12q: %d %s, want %d", token, a.status, a.body, want)
		}
	}
}
