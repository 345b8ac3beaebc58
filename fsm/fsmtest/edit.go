package fsmtest

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"strings"

	"vcn/fsm"
)

// EditTable replaces the rows of a table, each a line of JSON, by way of a snapshot. It is for states
// that commands would take too long to make, or cannot make. The state's snapshot must have the table.
func EditTable(f *fsm.FSM, table string, edit func(rows []string) []string) error {
	var saved strings.Builder
	if err := f.View().WriteSnapshot(&saved); err != nil {
		return err
	}
	lines := strings.Split(saved.String(), "\n")
	lines = lines[:len(lines)-2] // without the checksum
	head := fmt.Sprintf(`{"Table":%q`, table)
	at := slices.IndexFunc(lines, func(l string) bool { return strings.HasPrefix(l, head) })
	if at < 0 {
		return fmt.Errorf("the snapshot has no table %s", table)
	}
	end := at + 1
	for end < len(lines) && !strings.HasPrefix(lines[end], `{"Table":`) {
		end++
	}
	rows := edit(slices.Clone(lines[at+1 : end]))
	lines[at] = fmt.Sprintf(`%s,"Rows":%d}`, head, len(rows))
	text := []byte(strings.Join(slices.Replace(lines, at+1, end, rows...), "\n") + "\n")
	return f.Restore(io.NopCloser(bytes.NewReader(fmt.Appendf(text, `{"SHA256":"%x"}`+"\n", sha256.Sum256(text)))))
}
