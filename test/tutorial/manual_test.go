package tutorial

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// elsewhere has the pages whose commands run on hosts or on the reader's machine, unless vcnctl ssh takes them along.
var elsewhere = strings.Fields(`api builtin-rolls ceph ceph-on-three-servers cli host-storage install networks offer-gpus recover three-servers upgrade`)

// insideAfterAll has, for some of these pages, the heading of a section whose commands do run inside a cluster.
var insideAfterAll = map[string]string{"host-storage": "Share directories with clusters", "networks": "Closed clusters"}

// clients run on the reader's machine. Some need a program on the nodes.
var clients = map[string]string{"vcnctl": "", "vcnd": "", "export": "", "exec": "", "source": "", "xdg-open": "", "rclone": "", "restic": "", "jq": "", "ansible": "", "ansible-playbook": "python3"}

var (
	remote  = regexp.MustCompile(`vcnctl ssh .* -- ([a-z][\w-]*)`)
	inert   = regexp.MustCompile(`'[^']*'|"[^"]*"|#.*|\\\n`)
	command = regexp.MustCompile(`(?m)(?:^|[;|&]) *(?:sudo )?([a-z][\w-]*)(?: |$)`)
	inline  = regexp.MustCompile("`(?:sudo |man |!)?([a-z][\\w-]*)(?: [^`\n]*)?`")
	ourMake = regexp.MustCompile(`\bmake (?:demo|scenarios|update|lab|test|bench|build|install|package|deb|Test)\S*`)
)

// shownInside returns the programs that a page runs inside a cluster. In its sentences only known ones count.
func shownInside(t *testing.T, name, page string, rollOf map[string]string) (programs []string) {
	for _, m := range remote.FindAllStringSubmatch(page, -1) {
		programs = append(programs, m[1])
	}
	if heading, ok := insideAfterAll[name]; ok {
		if page = Page(page).section(heading); page == "" {
			t.Errorf("the page %s has no section %q", name, heading)
		}
	} else if slices.Contains(elsewhere, name) {
		return programs
	}
	page = ourMake.ReplaceAllString(page, "vcnctl")
	for _, b := range block.FindAllStringSubmatch(page, -1) {
		for _, m := range command.FindAllStringSubmatch(strings.ReplaceAll(inert.ReplaceAllString(b[2], ""), ";", "\n"), -1) {
			if needs, client := clients[m[1]]; b[1] == "sh" && (!client || needs != "") {
				programs = append(programs, cmp.Or(needs, m[1]))
			}
		}
	}
	for _, m := range inline.FindAllStringSubmatch(block.ReplaceAllString(page, ""), -1) {
		if rollOf[m[1]] != "" {
			programs = append(programs, m[1])
		}
	}
	return programs
}

func TestEachCommandWorksOnAPlainClusterOrItsPageNamesTheRoll(t *testing.T) {
	rollOf := map[string]string{}
	for roll, programs := range Programs {
		for program := range strings.FieldsSeq(programs) {
			rollOf[program] = roll
		}
	}
	files, _ := filepath.Glob(filepath.Join(dir(t), "..", "*", "*.md"))
	for _, file := range slices.DeleteFunc(files, func(f string) bool { return filepath.Base(filepath.Dir(f)) == "design" }) {
		page, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, program := range shownInside(t, strings.TrimSuffix(filepath.Base(file), ".md"), string(page), rollOf) {
			switch roll := rollOf[program]; {
			case roll == "":
				t.Errorf("%s runs %s: add it to Programs or to clients, or add the page to elsewhere", file, program)
			case roll != "base" && roll != "home" && !regexp.MustCompile("`"+roll+"`|rolls? (\\S+,)?"+roll+`\b`).Match(page):
				t.Errorf("%s runs %s, and does not name the roll %s", file, program, roll)
			}
		}
	}
}
