package spellings

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"

	"sigs.k8s.io/yaml"
)

// answers has the canned host's JSON by path. Any other path has an empty object.
var answers = sync.OnceValue(func() (byPath map[string]json.RawMessage) {
	if err := yaml.Unmarshal([]byte(sample("answers.yaml")), &byPath); err != nil {
		panic(err)
	}
	return byPath
})

// cannedHost answers the requests of one command, and stops it at the first that would change something.
type cannedHost struct {
	stopAtOnce bool

	mu      sync.Mutex
	stopped bool
	reads   Reading
	write   Reading // the last request that is no GET
}

func (h *cannedHost) RoundTrip(req *http.Request) (*http.Response, error) {
	stopped, err := h.note(req)
	if err != nil {
		return nil, err
	}
	status, kind := http.StatusOK, "application/json"
	body := cmp.Or(string(answers()[req.URL.Path]), "{}")
	if body == "null" {
		status, kind = http.StatusNotFound, "application/problem+json"
		body = `{"status": 404, "code": "not_found", "detail": "there is none"}`
	}
	if stopped {
		status, kind = http.StatusForbidden, "application/problem+json"
		body = `{"status": 403, "code": "forbidden", "detail": "the request is recorded"}`
	}
	return &http.Response{
		StatusCode: status,
		Header:     http.Header{"Content-Type": {kind}},
		Body:       io.NopCloser(strings.NewReader(body)),
		Request:    req,
	}, nil
}

// note records a request, and reports whether the command is to stop.
func (h *cannedHost) note(req *http.Request) (stop bool, err error) {
	var body []byte
	if req.Body != nil {
		defer req.Body.Close()
		if body, err = io.ReadAll(req.Body); err != nil {
			return false, err
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.stopped {
		return true, nil
	}
	query := req.URL.Query()
	var facts Reading
	for name, values := range query {
		facts = append(facts, "?"+name+"="+strings.Join(values, ","))
	}
	if project := req.Header.Get("X-Vcn-Project"); project != "" {
		facts = append(facts, "project="+project)
	}
	if req.Method == http.MethodGet {
		h.reads = append(h.reads, facts...)
		h.stopped = h.stopAtOnce || query.Has("wait")
		return h.stopped, nil
	}
	h.write = slices.Concat(facts, factsOfBody(req.URL.Path, body), Reading{req.Method + " " + req.URL.Path})
	h.stopped = !query.Has("dryRun")
	return h.stopped, nil
}

// factsOfBody returns what a request's body means to a host.
func factsOfBody(path string, body []byte) Reading {
	facts := factsOfJSON("body", body)
	endsSchedule := bytes.Contains(body, []byte(`"every":"never"`))
	return slices.DeleteFunc(facts, func(fact string) bool {
		field, value, _ := strings.Cut(fact, "=")
		if path == "/v1/policy" { // hosts lay it over the one that they have, and the canned one has no rates
			return strings.HasPrefix(field, "body.limits.") && strings.Trim(value, `"`) == "0"
		}
		return endsSchedule && strings.HasSuffix(field, ".keep")
	})
}

// facts returns what the command would change, or else what it has asked.
func (h *cannedHost) facts() Reading {
	if h.write == nil {
		return h.reads
	}
	// A command may look a name up in a project, and then send only the id.
	projects := slices.DeleteFunc(h.reads, func(fact string) bool { return !strings.HasPrefix(fact, "?project=") })
	return append(projects, h.write...)
}
