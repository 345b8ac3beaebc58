package breadth

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"

	"vcn/cli"
)

// role is who takes a step.
type role string

const (
	operator  role = "operator"
	manager   role = "manager"   // of mainProject
	member    role = "member"    // of mainProject; owns lab, lecture and results
	student   role = "student"   // has a personal link to lecture
	applicant role = "applicant" // of a project with a quota of one core
	newcomer  role = "newcomer"  // logs in anew for each play of a story
)

// step is a command, such as "vcnctl list", or a request, such as "POST /v1/volumes BODY". Words in braces stand for
// objects of the site: see placeholders.
type step struct {
	by   role
	line string
	// route is the id of an operation that the command requests. It gets a row of its own.
	route string
}

// story is steps that build on each other. It leaves the site much as it was, so that it can be played again.
type story []step

func (s step) isCommand() bool { return strings.HasPrefix(s.line, "vcnctl ") }

// request returns the request of a line that is no command.
func request(line string) *http.Request {
	method, rest, _ := strings.Cut(line, " ")
	path, body, _ := strings.Cut(rest, " ")
	r := httptest.NewRequest(method, "https://vcn.example.org"+path, strings.NewReader(body))
	switch {
	case strings.HasPrefix(body, "{"):
		r.Header.Set("Content-Type", "application/json")
	case body != "":
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	return r
}

// statusError is a request's answer that is no success.
type statusError struct {
	status int
	body   string
}

func (e statusError) Error() string { return fmt.Sprintf("status %d: %.400s", e.status, e.body) }

// send makes a request as a program or as a browser would.
func (s *server) send(token, line string) error {
	r := request(line)
	if strings.HasPrefix(r.URL.Path, "/v1/") || r.URL.Path == "/metrics" {
		r.Header.Set("Authorization", "Bearer "+token)
	} else {
		r.AddCookie(&http.Cookie{Name: "__Host-vcn", Value: token})
	}
	answer := s.serve(r)
	if answer.Code >= http.StatusBadRequest || strings.HasPrefix(answer.Header().Get("Location"), "/login") {
		_, text, isPage := strings.Cut(answer.Body.String(), "<h1")
		if !isPage {
			text = answer.Body.String()
		}
		return statusError{answer.Code, strings.Join(strings.Fields(text), " ")}
	}
	return nil
}

// commandTimeMax ends a command that waits for hosts, which report only between steps.
const commandTimeMax = 30 * time.Second

// exitError is a command that has failed.
type exitError struct {
	code   int
	stderr string
}

func (e exitError) Error() string { return fmt.Sprintf("exit code %d: %.400s", e.code, e.stderr) }

// run runs a command line in this process.
func (s *server) run(ctx context.Context, token, line string) error {
	ctx, cancel := context.WithTimeout(ctx, commandTimeMax)
	defer cancel()
	env := map[string]string{"HOME": s.home, "USER": "person1", "TZ": "UTC", "VCN_HOST": s.url, "VCN_TOKEN": token}
	var stdout, stderr bytes.Buffer
	code := cli.Main(ctx, strings.Fields(line)[1:], strings.NewReader(""), &stdout, &stderr, func(name string) string { return env[name] })
	if hasFindings := line == "vcnctl doctor" && stderr.Len() == 0; code != 0 && !hasFindings {
		return exitError{code, stderr.String()}
	}
	return nil
}
