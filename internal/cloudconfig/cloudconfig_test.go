package cloudconfig

import (
	"strings"
	"testing"
)

func wantFindings(t *testing.T, text string, found []string, want string) {
	t.Helper()
	if got := strings.Join(found, "\n"); !strings.Contains(got, want) || want == "" && got != "" || strings.Contains(got, "hunter2") {
		t.Errorf("%q gives %q, want %q", text, got, want)
	}
}

func TestWhatCloudInitDropsIsRefusedWithItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"---\npackages: [git, [vim, 9]]\n...\n":                       "",
		"runcmd:\n- 'a:\tb' # c\td\n- |\n  a\n  \tb\n- [sleep, 1]\n-": "",
		"write_files:\n- &a {path: /a}\n- <<: *a\n  content: b":       "",
		"packages: [git]\n---\npassword: hunter2":                     "line 3 no second",
		"packages: [git]\n---\n":                                      "line 3 no second",
		"packages:\n- hunter2\t# a":                                   "line 3 spaces",
		"# a\tb\npassword: 'hunter2'\t\nlocale: C":                    "line 3 valid YAML, with spaces",
		"password: \"hunter2\\'\"\nlocale: C":                         "line 2 valid YAML",
		"password: !hunter2":                                          "line 2 quotes",
		"password: {{ hunter2 }}":                                     "line 2 quotes",
		"runcmd:\n- [test, a, =, b]":                                  "line 3 quotes",
		"users:\n- expiredate: 2031-02-30":                            "line 3 quotes",
		"a: &x 1\nb: &x 2":                                            "line 3 an anchor",
		"runcmd:\n- echo hunter2: done":                               "line 3 quotes around the command",
		"bootcmd:\n- yes":                                             "all of bootcmd",
		"runcmd: |\n  ls":                                             "line 2 a list",
		"packages: git vim":                                           "line 2 a list",
		"packages:\n- git: 2":                                         "line 3 a package",
		"write_files:\n- path: /a\n- content: b":                      "line 4 an entry",
		"write_files:\n- path: /a\n  content: {a: 1}":                 "line 4 quotes",
	} {
		wantFindings(t, text, Check("#cloud-config\n"+text).Wants, want)
	}
}

func TestWhatMayNotBeMeantIsAWarning(t *testing.T) {
	for text, want := range map[string]string{
		"manage_etc_hosts: false\ntimezone: UTC":        "",
		"manage_etc_hosts: true":                        "line 2 of the user data: manage_etc_hosts",
		"runcmd: [a]\nruncmd: [b]":                      "the one of line 2",
		"hostname: hunter2":                             "the same name",
		"vendor_data: {enabled: false}":                 "the firewall",
		"hunter2: [ls]":                                 "spelling",
		"write_files:\n- {path: /a, permissions: 644}":  "decimal",
		"write_files:\n- {path: /a, permissions: 0644}": "",
	} {
		wantFindings(t, text, Check("#cloud-config\n"+text).Warnings, want)
	}
}
