package httpapi_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// sentAgain says, for each operation, when its request is sent again after the leader took
// it and the answer was lost.
var sentAgain = map[string]string{
	"GET /v1/approvals":                                "always",
	"POST /v1/approvals":                               "with a key",
	"GET /v1/approvals/{id}":                           "always",
	"DELETE /v1/approvals/{id}":                        "always",
	"POST /v1/approvals/{id}/approve":                  "always",
	"POST /v1/approvals/{id}/deny":                     "always",
	"GET /v1/login":                                    "always",
	"POST /v1/login/provider":                          "always",
	"POST /v1/login/provider/finish":                   "never",
	"POST /v1/login/device":                            "always",
	"POST /v1/login/invitation":                        "always",
	"POST /v1/login/invitation/accept":                 "never",
	"GET /v1/me":                                       "always",
	"GET /v1/me/files":                                 "always",
	"PUT /v1/me/profile":                               "always",
	"DELETE /v1/me/session":                            "always",
	"GET /v1/me/devices/{code}":                        "always",
	"POST /v1/me/devices/{code}":                       "never",
	"POST /v1/me/projects":                             "never",
	"DELETE /v1/me/projects/{name}":                    "always",
	"GET /v1/projects/{name}/invitations":              "always",
	"POST /v1/projects/{name}/invitations":             "never",
	"DELETE /v1/projects/{name}/invitations/{invitee}": "always",

	"DELETE /v1/offers/{id}":                          "always",
	"DELETE /v1/reservations/{id}":                    "always",
	"DELETE /v1/rolls/{name}":                         "always",
	"DELETE /v1/series/{id}":                          "always",
	"DELETE /v1/tokens/{id}":                          "always",
	"DELETE /v1/volumes/{id}":                         "always",
	"GET /v1/calendar":                                "always",
	"GET /v1/calendar.ics":                            "always",
	"GET /v1/ledger":                                  "always",
	"GET /v1/ledger.csv":                              "always",
	"GET /v1/host-checks":                             "always",
	"POST /v1/host-checks":                            "never",
	"DELETE /v1/host-checks/{id}":                     "always",
	"GET /v1/doctor":                                  "always",
	"GET /v1/doctor/report":                           "always",
	"POST /v1/doctor/fix":                             "always",
	"GET /v1/events":                                  "always",
	"GET /v1/hosts":                                   "always",
	"GET /v1/images":                                  "always",
	"GET /v1/leases":                                  "always",
	"GET /v1/audit":                                   "always",
	"GET /v1/audit.csv":                               "always",
	"GET /v1/offers":                                  "always",
	"GET /v1/offers/{id}":                             "always",
	"GET /v1/overview":                                "always",
	"GET /v1/policy":                                  "always",
	"GET /v1/projects":                                "always",
	"POST /v1/projects":                               "never",
	"GET /v1/projects/{name}":                         "always",
	"PUT /v1/projects/{name}":                         "always",
	"DELETE /v1/projects/{name}":                      "never",
	"POST /v1/projects/{name}/suspend":                "always",
	"POST /v1/projects/{name}/resume":                 "always",
	"GET /v1/projects/{name}/members":                 "always",
	"POST /v1/projects/{name}/members":                "always",
	"DELETE /v1/projects/{name}/members/{who}":        "always",
	"GET /v1/project-default":                         "always",
	"PUT /v1/project-default":                         "always",
	"GET /v1/reservations":                            "always",
	"GET /v1/reservations/{id}":                       "always",
	"GET /v1/reservations/{id}/events":                "always",
	"GET /v1/reservations/{id}/explain":               "always",
	"GET /v1/reservations/{id}/nodes/{node}/console":  "always",
	"GET /v1/reservations/{id}/nodes/{node}/terminal": "always",
	"GET /v1/reservations/{id}/packages":              "always",
	"GET /v1/reservations/{id}/sbom":                  "always",
	"GET /v1/reservations/{id}/usage":                 "always",
	"GET /v1/packages":                                "always",
	"GET /v1/rolls":                                   "always",
	"GET /v1/rolls/{name}":                            "always",
	"GET /v1/series":                                  "always",
	"GET /v1/series/{id}":                             "always",
	"GET /v1/snapshot":                                "always",
	"PUT /v1/snapshot/key":                            "always",
	"GET /v1/snapshots":                               "always",
	"GET /v1/status":                                  "always",
	"GET /v1/tokens":                                  "always",
	"GET /v1/tokens/self":                             "always",
	"GET /v1/volumes":                                 "always",
	"GET /v1/volumes/{id}":                            "always",
	"PATCH /v1/reservations/{id}":                     "with a key",
	"PATCH /v1/series/{id}":                           "with a key",
	"PATCH /v1/volumes/{id}":                          "always",
	"POST /v1/feeds":                                  "never",
	"POST /v1/hosts/{id}/cordon":                      "always",
	"POST /v1/hosts/{id}/forget":                      "always",
	"GET /v1/reboots":                                 "always",
	"POST /v1/reboots":                                "never",
	"DELETE /v1/reboots":                              "always",
	"GET /v1/shutdowns":                               "always",
	"POST /v1/shutdowns":                              "always",
	"DELETE /v1/shutdowns/{id}":                       "always",
	"POST /v1/hosts/{id}/maintenance":                 "never",
	"DELETE /v1/hosts/{id}/maintenance/{maintenance}": "always",
	"GET /v1/hosts/{id}/drain":                        "always",
	"POST /v1/hosts/{id}/drain":                       "always",
	"DELETE /v1/hosts/{id}/drain":                     "always",
	"POST /v1/hosts/{id}/peer/allow":                  "always",
	"POST /v1/hosts/{id}/peer/bar":                    "always",
	"POST /v1/hosts/{id}/uncordon":                    "always",
	"POST /v1/hosts/{id}/restart":                     "never",
	"POST /v1/images":                                 "never",
	"GET /v1/installs":                                "always",
	"POST /v1/installs":                               "always",
	"POST /v1/installs/{mac}/erase":                   "always",
	"DELETE /v1/installs/{mac}":                       "always",
	"GET /v1/join":                                    "always",
	"POST /v1/join":                                   "never",
	"GET /v1/ca":                                      "always",
	"POST /v1/ca/rotate":                              "never",
	"POST /v1/ca/retire":                              "never",
	"GET /v1/pools":                                   "always",
	"POST /v1/pools":                                  "always",
	"POST /v1/pools/gateway":                          "always",
	"POST /v1/pools/retire":                           "always",
	"POST /v1/pools/remove":                           "always",
	"POST /v1/offers":                                 "with a key",
	"POST /v1/reservations":                           "with a key",
	"POST /v1/reservations/{id}/codes":                "never",
	"DELETE /v1/reservations/{id}/codes/{account}":    "always",
	"GET /v1/reservations/{id}/codes":                 "always",
	"GET /v1/prices":                                  "always",
	"POST /v1/prices":                                 "always",
	"DELETE /v1/prices/{from}":                        "never",
	"GET /v1/waste":                                   "always",
	"POST /v1/reservations/{id}/patch":                "always",
	"POST /v1/reservations/{id}/keep":                 "always",
	"POST /v1/reservations/{id}/park":                 "always",
	"POST /v1/reservations/{id}/power":                "with a key",
	"GET /v1/reservations/{id}/updates":               "always",
	"POST /v1/reservations/{id}/updates/ask":          "always",
	"POST /v1/reservations/{id}/reinstall":            "with a key",
	"POST /v1/reservations/{id}/resume":               "with a key",
	"POST /v1/roll-checks":                            "always",
	"POST /v1/rolls":                                  "always",
	"POST /v1/tokens":                                 "never",
	"POST /v1/volumes":                                "with a key",
	"GET /v1/courses/{id}/links":                      "always",
	"POST /v1/courses/{id}/links":                     "never",
	"DELETE /v1/courses/{id}/links/{account}":         "always",
	"POST /v1/courses/{id}/open":                      "always",
	"PATCH /v1/courses/{id}/access":                   "always",
	"PATCH /v1/courses/{id}/people":                   "always",
	"POST /v1/workspaces/{id}/open":                   "always",
	"POST /v1/series/{id}/dates":                      "with a key",
	"GET /v1/workspaces":                              "always",
	"GET /v1/workspaces/{id}":                         "always",
	"GET /v1/workspaces/{id}/jobs":                    "always",
	"GET /v1/reservations/{id}/jobs":                  "always",
	"PUT /v1/workspaces/{id}/keys":                    "always",
	"PUT /v1/key":                                     "never",
	"PUT /v1/policy":                                  "always",
	"GET /v1/key":                                     "always",
	"GET /v1/courses":                                 "always",
	"GET /v1/courses/{id}":                            "always",
	"GET /v1/stores":                                  "always",
	"GET /v1/backups/check":                           "always",
	"POST /v1/backups/check":                          "always",
	"GET /v1/backups":                                 "always",
	"GET /v1/deleted-volumes":                         "always",
	"GET /v1/deleted-volumes/{id}":                    "always",
	"DELETE /v1/deleted-volumes/{id}":                 "always",
	"POST /v1/deleted-volumes/{id}/undelete":          "always",
	"GET /v1/unknown-volumes":                         "always",
	"DELETE /v1/unknown-volumes/{host}/{id}":          "always",
	"POST /v1/unknown-volumes/{host}/{id}/adopt":      "always",
	"POST /v1/volumes/{id}/restore":                   "with a key",
	"POST /v1/volumes/{id}/open":                      "always",
	"GET /v1/search":                                  "always",
	"GET /v1/people":                                  "always",
	"GET /v1/people/self":                             "always",
	"GET /v1/people/{who}":                            "always",
	"POST /v1/people/{who}/remove":                    "always",
	"POST /v1/people/{who}/admit":                     "always",
	"POST /v1/volumes/{id}/share":                     "always",
	"POST /v1/volumes/{id}/unshare":                   "always",
	"GET /v1/orphans":                                 "always",
	"POST /v1/courses/{id}/hand-over":                 "always",
	"PATCH /v1/courses/{id}/co-owners":                "always",
	"PATCH /v1/volumes/{id}/co-owners":                "always",
	"POST /v1/volumes/{id}/hand-over":                 "always",
	"POST /v1/volumes/{id}/backup":                    "always",
	"POST /v1/volumes/{id}/erase":                     "always",
	"POST /v1/volumes/{id}/move":                      "always",
	"DELETE /v1/volumes/{id}/transfer":                "always",
	"GET /v1/hosts/{id}/guests":                       "always",

	"POST /v1/reservations/{id}/accounts/{account}/apps/{app}":   "always",
	"GET /v1/reservations/{id}/ssh":                              notPassedOn,
	"GET /v1/reservations/{id}/accounts/{account}/shell":         notPassedOn,
	"GET /v1/reservations/{id}/accounts/{account}/files":         notPassedOn,
	"POST /v1/reservations/{id}/accounts/{account}/files":        notPassedOn,
	"DELETE /v1/reservations/{id}/accounts/{account}/files":      notPassedOn,
	"GET /v1/reservations/{id}/accounts/{account}/files/content": notPassedOn,
	"PUT /v1/images/imported/{name}":                             notPassedOn,
	"DELETE /v1/images/imported/{name}":                          "never",
	"PUT /v1/reservations/{id}/accounts/{account}/files/content": notPassedOn,

	"GET /v1/reservations/{id}/accounts/{account}/files/archive":    notPassedOn,
	"GET /v1/reservations/{id}/accounts/{account}/files/collection": notPassedOn,
	"POST /v1/reservations/{id}/accounts/{account}/files/material":  notPassedOn,
	"POST /v1/reservations/{id}/accounts/{account}/jobs":            notPassedOn,
	"DELETE /v1/reservations/{id}/accounts/{account}/jobs/{job}":    notPassedOn,
	"POST /v1/reservations/{id}/accounts/{account}/files/rename":    notPassedOn,
	"POST /v1/reservations/{id}/accounts/{account}/files/copy":      notPassedOn,
	"POST /v1/reservations/{id}/accounts/{account}/files/send":      notPassedOn,

	"GET /v1/reservations/{id}/accounts/{account}/files/space":               notPassedOn,
	"OPTIONS /v1/reservations/{id}/accounts/{account}/files/uploads":         notPassedOn,
	"POST /v1/reservations/{id}/accounts/{account}/files/uploads":            notPassedOn,
	"GET /v1/reservations/{id}/accounts/{account}/files/uploads/{upload}":    notPassedOn,
	"PATCH /v1/reservations/{id}/accounts/{account}/files/uploads/{upload}":  notPassedOn,
	"DELETE /v1/reservations/{id}/accounts/{account}/files/uploads/{upload}": notPassedOn,

	"GET /v1/reservations/{id}/accounts/{account}/jobs":              notPassedOn,
	"GET /v1/reservations/{id}/accounts/{account}/jobs/{job}/output": notPassedOn,

	"GET /v1/hosts/{id}/pprof":                                 "always",
	"GET /v1/catalogue":                                        "always",
	"GET /v1/reservations/{id}/usage/accounts":                 "always",
	"DELETE /v1/reservations/{id}/accounts/{account}/programs": "never",
}

// notPassedOn marks what the asked host serves itself. It only asks the leader who may.
const notPassedOn = "not passed on"

func TestEveryOperationIsSentAgainOnlyWhenThatIsSafe(t *testing.T) {
	paths := openapi(t).Paths
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 3)
		leader, other := w.hosts[controltest.HostID(0)], controltest.HostID(2)
		for path, methods := range paths {
			for method := range methods {
				method = strings.ToUpper(method)
				when, known := sentAgain[method+" "+path]
				if !known {
					t.Errorf("%s %s: this table does not say when it is sent again", method, path)
				}
				if when == notPassedOn {
					continue
				}
				for _, c := range []struct {
					name, query, key string
					again            bool
				}{
					{"plain", "", "", when == "always"},
					{"with a key", "", "k", when != "never"},
					{"dry run", "?dryRun=true", "", true},
				} {
					asked := 0
					leader.lost = func(*http.Request) error {
						if asked++; asked == 1 {
							return errors.New("connection reset")
						}
						return nil
					}
					var body any
					if method != http.MethodGet && method != http.MethodDelete {
						body = "{}"
					}
					a := w.ask(other, w.rig.Operator, method, strings.NewReplacer("{id}", "x", "{node}", "n", "{account}", "a").Replace(path)+c.query, body, api.HeaderIdempotencyKey, c.key)
					if again := asked > 1; again != c.again || again == (a.status == http.StatusGatewayTimeout) {
						t.Errorf("%s %s, %s: sent %d times, answered %d; want it sent again: %v", method, path, c.name, asked, a.status, c.again)
					}
				}
			}
		}
	})
}
