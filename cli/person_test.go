package cli

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// anaLogsIn returns a session of a manager of studio.
func anaLogsIn(t *testing.T, h *realHost) string {
	h.says(t, "project create studio", 0)
	h.Member("studio", "ana", api.RoleManager)
	session, err := h.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: "ana", Name: "Ana Lind", Mail: "ana@example.org"}, time.Hour)
	noError(t, err)
	return session
}

// wantOutput runs a command with a token, and returns its stdout. Its output must have a text.
func (h *realHost) wantOutput(t *testing.T, token, line, text string) string {
	t.Helper()
	_, stdout, stderr := h.runAs(t.Context(), token, argsOf(line)...)
	if !strings.Contains(stdout+stderr, text) {
		t.Errorf("%s does not say %q:\n%s%s", line, text, stdout, stderr)
	}
	return stdout
}

func TestAPersonIsShownRemovedAndAdmitted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		ana := anaLogsIn(t, h)
		h.wantOutput(t, ana, "reserve lab --workers 1 --for 8h", "lab")
		h.wantOutput(t, ana, "volume create home-ana --size 1GiB --home", "home-ana")
		h.wantOutput(t, ana, "token create --kind project --project studio --note ci", "vcn.project.")
		h.wantOutput(t, ana, "person show", "home-ana of project studio")
		h.wantOutput(t, ana, "person show ana@example.org", "cluster lab of project studio")
		h.wantOutput(t, ana, "person show ben", "only an operator")

		h.says(t, "person list", 0, `^ana +Ana Lind +ana@example.org +ana +\S.* +manager of studio$`)
		h.says(t, "person show ana@exmaple.org", 4, `did you mean p-\w+ \(ana, `)
		h.says(t, "person remove ana", 2, "nobody to ask")
		h.says(t, "person remove ana --dry-run", 0, `^Would end:\n  the role manager of studio\n  all logins`, `^  the project token .* \(ci\)$`)
		h.says(t, "person remove ana -y", 0, `^Ana Lind \(ana\) is removed`, `^  studio: the project has no other manager`,
			`vcnctl volume hand-over home-ana --to PERSON --project studio$`, `vcnctl hand-over lab --to PERSON --project studio$`)
		h.wantOutput(t, ana, "list", "this login has ended")
		h.says(t, "person show ana", 0, `^Roles: +none$`, `^Removed: .*vcnctl person admit p-`, `^Homes:\n  home-ana`)
		h.says(t, "member add ana --project studio", 1, "has removed this person", "vcnctl person admit")
		h.says(t, "person admit ana", 0, "may log in")
		h.says(t, "member add ana --project studio", 0, "is a member")
		h.says(t, "member remove ana --project studio", 0, `^They leave behind:\n  home-ana: .*\n  lab: `)
	})
}

func TestATokenWarnsBeforeItsMakersRoleLapses(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.Apply2(fsm.ProjectSet{Project: model.Project{Name: "studio", Groups: []api.GroupRule{{Group: "staff", Role: api.RoleManager}}}})
		logIn := func(days time.Duration) string {
			claims := fsm.Claims{Issuer: controltest.Issuer, Subject: "ana", Groups: []string{"staff"}, GroupsFor: days * 24 * time.Hour}
			session, err := h.Control.People().LogIn(t.Context(), claims, time.Hour)
			noError(t, err)
			return session
		}
		token := strings.TrimSpace(h.wantOutput(t, logIn(10), "token create --kind project --project studio", "vcn.project."))
		h.wantOutput(t, token, "list", "unless the person who made it logs in before: vcnctl login")
		logIn(90)
		if _, _, stderr := h.runAs(t.Context(), token, "list"); strings.Contains(stderr, "warning") {
			t.Errorf("after a login: %s", stderr)
		}
	})
}

func TestTheHelpdeskFindsAPersonAndEnlargesTheHome(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		ana := anaLogsIn(t, h)
		h.wantOutput(t, ana, "volume create home-ana --size 1GiB --home", "home-ana")
		helpdesk := strings.TrimSpace(h.wantOutput(t, h.Operator, "token create --kind operator --role helpdesk", "vcn.operator."))
		for line, text := range map[string]string{
			"search lind ana":                "Ana Lind",
			"search ana@example.org -o json": `"kind": "person"`,
			"search nobody":                  "nothing was found",
			"person show ana@example.org":    "home-ana of project studio, 1GiB, no snapshot",
			"person show ana":                "last used",
			"volume delete home-ana --yes":   "the helpdesk may only read",
			"person remove ana --yes":        "the helpdesk may only read",
		} {
			h.wantOutput(t, helpdesk, line, text)
		}
		h.wantOutput(t, helpdesk, "volume resize home-ana --project studio --size 2GiB", "2GiB")
	})
}
