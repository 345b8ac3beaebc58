package spellings

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// Exception allows today's code to read some cases otherwise than some releases did.
type Exception struct {
	Releases   string // with spaces
	Case       string // a regular expression
	Difference string // a regular expression for "lost FACT", "new FACT" or "refused: ERROR"
	Reason     string
}

// difference is one way in which today's code departs from a recording.
type difference struct{ release, input, text string }

// Recordings has the entries of each release.
type Recordings map[string][]entry

// Load reads the recordings in a directory.
func Load(t *testing.T, dir string) Recordings {
	const suffix = ".jsonl.gz"
	paths, err := filepath.Glob(filepath.Join(dir, "*"+suffix))
	if err != nil || len(paths) == 0 {
		t.Fatalf("%s has no recordings: %v", dir, err)
	}
	all := Recordings{}
	for _, path := range paths {
		all[strings.TrimSuffix(filepath.Base(path), suffix)] = readRecording(t, path)
	}
	return all
}

// Compare fails for each recorded case that a program reads otherwise, and for each exception that is not needed.
func Compare(t *testing.T, p Program, recordings Recordings, exceptions []Exception) {
	found := newReader(t, p).replay(recordings)
	for _, e := range exceptions {
		input, text := regexp.MustCompile(e.Case), regexp.MustCompile(e.Difference)
		for _, release := range strings.Fields(e.Releases) {
			before := len(found)
			found = slices.DeleteFunc(found, func(d difference) bool {
				return d.release == release && input.MatchString(d.input) && text.MatchString(d.text)
			})
			if len(found) == before {
				t.Errorf("release %s does not need the exception %q: remove it", release, e.Reason)
			}
		}
	}
	for _, d := range found {
		t.Errorf("release %s: %s: %s", d.release, d.input, d.text)
	}
}

// replay reads each recorded case once, and returns the differences from each release.
func (r *reader) replay(recordings Recordings) (found []difference) {
	type result struct {
		reading Reading
		err     error
	}
	results := map[string]result{}
	for _, release := range slices.Sorted(maps.Keys(recordings)) {
		for _, e := range recordings[release] {
			input := e.Case.String()
			today, ok := results[input]
			if !ok {
				today.reading, today.err = r.read(e.Case)
				results[input] = today
			}
			if today.err != nil {
				found = append(found, difference{release, input, "refused: " + today.err.Error()})
				continue
			}
			for _, text := range changedFacts(e.Reading, today.reading) {
				found = append(found, difference{release, input, text})
			}
		}
	}
	return found
}

// changedFacts names the facts that are lost, and the new ones of a request that changes something. Other
// new facts do no harm: they are further questions, or the defaults of later fields.
func changedFacts(then, today Reading) (changes []string) {
	then, today = maskRandomNames(then), maskRandomNames(today)
	for _, fact := range then {
		if !slices.Contains(today, fact) && !noise.MatchString(fact) {
			changes = append(changes, "lost "+fact)
		}
	}
	for _, fact := range today {
		if !slices.Contains(then, fact) && writeFact.MatchString(fact) {
			changes = append(changes, "new "+fact)
		}
	}
	return changes
}

// randomName matches the end of the name that "vcnctl run" draws for its volume.
var randomName = regexp.MustCompile(`-run-[a-z2-7]{6}\b`)

func maskRandomNames(facts Reading) (masked Reading) {
	for _, fact := range facts {
		masked = append(masked, randomName.ReplaceAllString(fact, "-run-RANDOM"))
	}
	return masked
}

var writeFact = regexp.MustCompile(`^(body|POST|PUT|PATCH|DELETE|\?dryRun)`)

// noise matches facts that say nothing of the input: long polls, and empty sections of a configuration.
var noise = regexp.MustCompile(`^\?(index|wait)=|^config\.\w+={}$`)

// CheckSamples fails for each flag and field of a program that a recording of it would leave out.
func CheckSamples(t *testing.T, p Program, recordings Recordings) {
	r := newReader(t, p)
	commands := r.commands()
	recorded := recordedFlags(commands[0], recordings)
	for _, c := range commands {
		for _, f := range flagsOf(c) {
			name := commandName(c) + " --" + f.Name
			if recorded[name] {
				continue
			}
			if _, err := r.findUse(c, f, 1); err != nil {
				t.Errorf("%v\nAdd a value to flagSamples, or a line to samples/commands.txt, in test/spellings.", err)
			}
		}
	}
	for name, fileType := range p.FileTypes {
		_, spelt := r.fileCases(name)
		for _, path := range fieldPaths(fileType) {
			if !spelt[path] {
				t.Errorf("no accepted line of test/spellings/samples/%s.txt has the field %s", name, path)
			}
		}
	}
}

// recordedFlags returns the flags that have a case, such as "host drain --rate".
func recordedFlags(root *cobra.Command, recordings Recordings) map[string]bool {
	flags := map[string]bool{}
	for _, entries := range recordings {
		for _, e := range entries {
			if c, _, err := root.Find(e.Args); err == nil {
				flag, _, _ := strings.Cut(e.Args[len(e.Args)-1], "=")
				flags[commandName(c)+" "+flag] = true
			}
		}
	}
	return flags
}
