//go:build rooted && scenarios

package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// beginnersMistakes are typed into a terminal, which then says why they fail. Each process of the first is smaller than the notebook.
var beginnersMistakes = []struct{ of, command, told string }{
	{"memory", `for i in $(seq 14); do python3 -c 'import time;a=b"x"*100_000_000;time.sleep(900)' & done`, "Memory ran out"},
	{"tasks", `kill $(jobs -p); python3 -c 'import threading as t,time;[t.Thread(target=time.sleep,args=[900]).start() for _ in range(9999)]'`, "too many processes"},
	{"the home", `fallocate -l 3G big; cat /dev/zero >big2`, "write error: Disk quota exceeded"},
	{"/tmp", `fallocate -l 30G /tmp/big`, "Disk quota exceeded"},
}

// oneStudentExhaustsTheFrontend has m-schmidt make mistakes in his terminal, while another student's notebook keeps its
// variables and saves. Then the teacher, who is on the page People, ends his programs.
func oneStudentExhaustsTheFrontend(t *testing.T, date string, greedy, other, teacher *person) {
	says := func(text string) string { return fmt.Sprintf(`%s.includes(%q)`, terminalScreen, text) }
	t.Logf("with one notebook:\n%s", typeIn(t, askMax, t.TempDir(), "vcnctl user top "+date))
	other.RunInNotebook(`kept = b"x" * 100_000_000`)
	greedy.click("#terminal")
	for _, m := range beginnersMistakes {
		greedy.Type("clear\r")
		greedy.Until("!" + says(m.told))
		greedy.Type(m.command + "\r")
		greedy.Until(says(m.told))
		t.Log("a student has exhausted", m.of)
		if got := other.RunInNotebook(`import os; print(len(kept), os.system("seq 99999 | tee /tmp/mine >mine"))`); strings.TrimSpace(got) != "100000000 0" {
			t.Errorf("after a student has exhausted %s, the notebook of another says %q", m.of, got)
		}
	}
	teacher.Press("#limits")
	teacher.Until(`/no room in the home.*Lost a program/.test(document.querySelector("#limits-of-m-schmidt").textContent)`)
	teacher.click("#end-m-schmidt")
	teacher.click("#confirm")
	teacher.Until(`document.querySelector("#done") && !document.querySelector("#end-m-schmidt") && document.querySelector("#end-max-s")`)
	greedy.Until(says("Your programs were ended"))
	teacher.click(".up a")
	teacher.Until(`document.querySelector("#people") && document.querySelector("#limits")`)
}
