package app

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"sigs.k8s.io/yaml"

	"vcn/api"
	"vcn/api/wording"
)

// Encode is v as a whole document in a form for programs; nil for people.
func Encode(form string, v any) ([]byte, error) {
	switch form {
	case OutputJSON:
		b, err := json.MarshalIndent(v, "", "  ")
		return append(b, '\n'), err
	case OutputYAML:
		return yaml.Marshal(v)
	}
	return nil, nil
}

// encodeNext is v as one document of many: an object on a line, or a YAML
// document after its marker.
func encodeNext(form string, v any) ([]byte, error) {
	if form == OutputYAML {
		b, err := yaml.Marshal(v)
		return append([]byte("---\n"), b...), err
	}
	b, err := json.Marshal(v)
	return append(b, '\n'), err
}

// PrintNext writes v as one document of many.
func (a *App) PrintNext(v any) {
	if b, err := encodeNext(a.Flags.Output, v); err == nil {
		fmt.Fprintf(a.Stdout, "%s", b)
	}
}

// Print writes v in the form asked for; asTable writes it for people.
func (a *App) Print(v any, asTable func()) error {
	if a.Appendix != nil {
		v = a.Appendix.AddTo(v)
	}
	b, err := Encode(a.Flags.Output, v)
	switch {
	case err != nil:
		return fmt.Errorf("encode answer: %w", err)
	case b == nil:
		asTable()
		if a.Appendix != nil {
			a.Appendix.Show(a)
		}
	default:
		fmt.Fprintf(a.Stdout, "%s", b)
	}
	a.printed = true
	return nil
}

// PrintList writes a list: {"items": […]} as the API has it, or a table.
func PrintList[T any](a *App, items []T, header []string, row func(T) []string) error {
	if items == nil {
		items = []T{}
	}
	return a.Print(api.List[T]{Items: items}, func() {
		rows := make([][]string, len(items))
		for i, v := range items {
			rows[i] = row(v)
		}
		fmt.Fprint(a.Stdout, RenderTable(header, rows))
	})
}

// RenderTable is a table without lines, two spaces between columns.
func RenderTable(header []string, rows [][]string) string {
	t := table.NewWriter()
	t.SetStyle(table.Style{
		Name:    "plain",
		Box:     table.BoxStyle{PaddingRight: "  "},
		Options: table.OptionsNoBordersAndSeparators,
	})
	t.SuppressTrailingSpaces()
	t.AppendHeader(tableRow(header))
	for _, r := range rows {
		t.AppendRow(tableRow(r))
	}
	var b strings.Builder
	for line := range strings.Lines(t.Render() + "\n") {
		b.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	return b.String()
}

func tableRow(cells []string) table.Row {
	r := make(table.Row, len(cells))
	for i, c := range cells {
		if c = OneLine(c); c == "" {
			c = "-"
		}
		r[i] = c
	}
	return r
}

// Pairs writes aligned "key: value" lines, and leaves out empty values. A status line needs InReaderZone first.
func (a *App) Pairs(kv ...string) {
	width := 0
	for i := 0; i < len(kv); i += 2 {
		width = max(width, len(kv[i]))
	}
	for i := 0; i+1 < len(kv); i += 2 {
		if kv[i+1] != "" {
			fmt.Fprintf(a.Stdout, "%-*s  %s\n", width+1, kv[i]+":", OneLine(kv[i+1]))
		}
	}
}

// Note says something on the side.
func (a *App) Note(format string, args ...any) {
	fmt.Fprintf(a.Stderr, "vcnctl: "+format+"\n", args...)
}

// warnOnce notes a host's warning, which a preview and its booking both get.
func (a *App) warnOnce(text string) {
	a.NoteOnce("warning: " + a.InReaderZone(text))
}

// NoteOnce is Note for code that may run several times in one command, also at the same time.
func (a *App) NoteOnce(text string) {
	a.notedMu.Lock()
	defer a.notedMu.Unlock()
	if !slices.Contains(a.noted, text) {
		a.noted = append(a.noted, text)
		a.Note("%s", Printable(text))
	}
}

// ClockTime shows a moment in the user's zone, as the API reads it.
func (a *App) ClockTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.In(a.Zone).Format("2006-01-02T15:04Z07:00")
}

// Patience says that a request is slow, once it has been silent for a while
// and then again from time to time. The returned function ends that.
func (a *App) Patience(what string) (stop func()) {
	done := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		start := a.Now()
		timer := time.NewTimer(a.PatienceAfter)
		defer timer.Stop()
		for {
			select {
			case <-done:
				return
			case <-timer.C:
				a.Note("waiting for %s (%s)", what, wording.Elapsed(a.Now().Sub(start)))
				timer.Reset(5 * a.PatienceAfter)
			}
		}
	})
	return sync.OnceFunc(func() { close(done); wg.Wait() })
}

// Zoned is a time in the reader's zone, and any other text as it is.
func (a *App) Zoned(text string) string {
	if t, err := api.ParseTime(text); err == nil {
		return a.ClockTime(t)
	}
	return text
}
