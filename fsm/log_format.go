package fsm

import (
	_ "embed"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// The formats of log entries, by the programs that write them. log_rules.go says what each has brought.
const (
	FormatFirstRelease    = 3
	formatBetweenReleases = 4 // between the first and the second
	formatSecondRelease   = 5
	formatThirdRelease    = 6
	formatFourthRelease   = 7
	formatFifthRelease    = 8
	formatSixthRelease    = 9
	formatSeventhRelease  = 10
)

// FormatPrevious is the format of the previous release. It is the oldest format that this program writes, so only
// hosts of that release can run beside it. Entries of all earlier formats are still applied.
const FormatPrevious = formatSixthRelease

// FormatReads is the newest format of log entries that this program reads.
var FormatReads = limited()

// formatLimit is set by the linker, to make an older program for a test of upgrades.
var formatLimit string

func limited() byte {
	if n, err := strconv.ParseUint(formatLimit, 10, 8); err == nil {
		return byte(n)
	}
	return entryFormat
}

// ErrFormat refuses a command that programs of the log's format cannot follow.
var ErrFormat = errors.New("not all hosts can follow this yet")

// The directory vocabulary has a file for this release's format and one for FormatPrevious. Each lists all commands,
// and the fields of all structs in them. TestVocabulary writes the newest.
//
//go:embed vocabulary/9.txt
var previousVocabularyText string

// dispensable lists the new fields that are left out for hosts of the previous release. A command does its work
// without them. All other new fields are refused.
var dispensable = []string{
	"fsm.VolumeSchedule.Notify",     // the schedule still has the cause
	"fsm.Policy.LapseOfInvited",     // the roles of invited people always lapse in that release
	"fsm.ReservationChange.Changes", // the event still says that there was a change
	"fsm.MemberSet.KeepManager",     // the leader has checked it, though not against concurrent requests
	"fsm.NotifyDone.Reminded",       // a new leader then begins with the reminders that are due next

	// The roll or the image then belongs to its project, as those of that release do.
	"fsm.AddedRoll.Owner", "fsm.ImageImport.Owner",

	// A finding still has its plain strings.
	"api.Finding.problemParts", "api.Finding.remedyParts", "api.Finding.thingParts",
}

// hostFields are what hosts say about themselves. No newer field of them is ever refused: the older
// program would lose the host. Hosts repeat themselves once the format is raised.
var hostFields = []string{"fsm.HostRegister.", "fsm.Host.", "fsm.HostReport.", "fsm.Object."}

func isDispensable(field string) bool {
	return slices.Contains(dispensable, field) || slices.ContainsFunc(hostFields, func(s string) bool { return strings.HasPrefix(field, s) })
}

// vocabulary is what programs of one format read: "TYPE.field" for each field of a struct, and
// "command N" for each command.
type vocabulary map[string]bool

var previousVocabulary = sync.OnceValue(func() vocabulary {
	v := vocabulary{}
	for line := range strings.Lines(previousVocabularyText) {
		words := strings.Fields(line)
		for _, w := range words[1:] {
			v[words[0]+separator(words[0])+w] = true
		}
	}
	return v
})

func separator(of string) string {
	if of == "command" {
		return " "
	}
	return "."
}

// fit returns the body of a command as hosts of the previous release read it. It returns ErrFormat if they do not know
// the command, or a field of it that matters.
func fit(cmd Command, body []byte) ([]byte, error) {
	v := previousVocabulary()
	if !v["command "+strconv.Itoa(int(typeOf(cmd)))] {
		return nil, fmt.Errorf("it is new with log format %d, and format %d is in use: %w", entryFormat, FormatPrevious, ErrFormat)
	}
	return v.fit(entryType(cmd), body)
}

// entryType returns the type that a command is written as.
func entryType(cmd Command) reflect.Type {
	if typeOf(cmd) == TypeReservationBook {
		return reflect.TypeFor[bookEntry]()
	}
	return reflect.TypeOf(cmd)
}

func (v vocabulary) fit(t reflect.Type, body jsontext.Value) (jsontext.Value, error) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch body.Kind() {
	case '[':
		var all []jsontext.Value
		if err := json.Unmarshal(body, &all); err != nil {
			return nil, err
		}
		for i := range all {
			var err error
			if all[i], err = v.fit(t.Elem(), all[i]); err != nil {
				return nil, err
			}
		}
		return json.Marshal(all)
	case '{':
		return v.fitObject(t, body)
	}
	return body, nil
}

func (v vocabulary) fitObject(t reflect.Type, body jsontext.Value) (jsontext.Value, error) {
	var all map[string]jsontext.Value
	if err := json.Unmarshal(body, &all); err != nil {
		return nil, err
	}
	fields := fieldsOf(t)
	for name, value := range all {
		elem := fields[name]
		if t.Kind() == reflect.Map {
			elem = t.Elem()
		} else if full := storedName(t) + "." + name; !v[full] {
			if !isDispensable(full) {
				return nil, fmt.Errorf("%q is new: %w", name, ErrFormat)
			}
			delete(all, name)
			continue
		}
		var err error
		if all[name], err = v.fit(elem, value); err != nil {
			return nil, err
		}
	}
	return json.Marshal(all, json.Deterministic(true))
}

// storedName returns the name of a type in the vocabularies. These know the rows as types of this package.
func storedName(t reflect.Type) string {
	if t.PkgPath() == "vcn/fsm/model" {
		return "fsm." + t.Name()
	}
	return t.String()
}

// fieldsOf returns the types of a struct's fields by their names in JSON. Fields of embedded
// structs are among them.
func fieldsOf(t reflect.Type) map[string]reflect.Type {
	out := map[string]reflect.Type{}
	if t.Kind() != reflect.Struct {
		return out
	}
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Anonymous && name == "" || name == "-" || !f.IsExported() {
			continue
		}
		if name == "" {
			name = f.Name
		}
		out[name] = f.Type
	}
	return out
}
