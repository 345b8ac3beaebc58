package httpapi_test

import "strings"

// The routes for jobs all have the same rights in the walk over calls.
func init() {
	for request, body := range map[string]string{"GET ": "", "POST ": `{"app":"web"}`, "GET /{job}/output": "", "DELETE /{job}": ""} {
		method, route, _ := strings.Cut(request, " ")
		path := "/v1/reservations/{lab}/accounts/alice/jobs" + strings.Replace(route, "{job}", "1", 1)
		want := call{by: holders, lacking: people, path: path, body: body, status: seatTaken, foreign: 404}
		if body != "" {
			want.status = 422 // that application runs on the frontend
		}
		calls[method+" /v1/reservations/{id}/accounts/{account}/jobs"+route] = []call{want}
	}
	calls["GET /v1/reservations/{id}/jobs"] = []call{{by: owners, path: "/v1/reservations/{lab}/jobs", status: 200, foreign: 404}}
	calls["GET /v1/workspaces/{id}/jobs"] = []call{{by: holders, lacking: people, path: "/v1/workspaces/{lab}_alice/jobs", status: 404, foreign: 404}}
}
