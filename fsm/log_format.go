package fsm

import (
	"embed"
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
	FormatSecondRelease   = 5
	formatThirdRelease    = 6
	formatFourthRelease   = 7
	formatFifthRelease    = 8
	formatSixthRelease    = 9
	formatSeventhRelease  = 10
)

// FormatUnsaid is the newest format of log entries that a host reads if it does not say which. The
// first release reads it and says nothing.
const FormatUnsaid = FormatFirstRelease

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

// The directory vocabulary has a file for each format that a leader may have to write: all
// commands, and the fields of all structs in them. TestVocabulary writes the newest.
//
//go:embed vocabulary/*.txt
var vocabularyFiles embed.FS

// dispensable lists newer fields that are left out for older programs. A command does its work
// without them. All other newer fields are refused.
var dispensable = []string{
	"fsm.ImageImport.Firmware", // it boots by BIOS; see KnowsFirmware
	"fsm.ImageWant.Unchecked",
	"fsm.ImageWant.Project",                                        // builds take no turns
	"fsm.PolicySet.By", "fsm.TokenCreate.By", "fsm.TokenRevoke.By", // the log of events names nobody
	// The cluster is active from its start on, and not as soon as it is ready.
	"fsm.Reservation.Asap", "fsm.ReservationChange.Asap", "fsm.ReservationClaim.Asap", "fsm.ReservationResume.Asap",
	"api.Offer.name",
	// Only the threads of a dedicated worker count for its sockets.
	"fsm.Reservation.SocketsByMemory",
	"fsm.SessionBegin.Account", "fsm.InvitationAccept.Account", // the profile stays without a name
	"fsm.Claims.GroupsFor", "fsm.Claims.GroupsWithheld", // groups begin to lapse when the format is raised
	"fsm.Claims.ACR",                               // hosts check it only at the login; see SessionACR
	"fsm.Invitation.Maker", "fsm.Invitation.Shown", // the link lasts its seven days
	"fsm.Token.Author", "fsm.Invitation.Author", // they outlast the operator who made them
	"fsm.Token.Replaces",                              // the old token gets its warning all the same
	"fsm.HostCordon.Was", "fsm.HostDrain.Maintenance", // the leader may overrule what an operator did a moment before
	"fsm.Maintenance.SparesLater",                      // later bookings get a needless warning
	"fsm.HostCordon.Maintenance",                       // the reason says it
	"fsm.Node.OverheadBytes", "fsm.bookEntry.Overhead", // nodes book their guests' memory only
	"api.User.person", "fsm.Code.Person", // a later list of people finds the account by its name and keys alone
	"fsm.VolumeDelete.Purge", "fsm.VolumeDelete.Cause", "fsm.VolumeDelete.Modified", "fsm.ReservationRelease.Purge", // what is deleted goes at once

	"api.HostCheck.link",        // the other results of the check stay
	"fsm.Boot.PendingMicrocode", // the host says it again once the format is raised

	"fsm.Reservation.ReplacesDisks", // its workers wait for their stores, as that release has promised
	"fsm.VolumeSchedule.Notify",     // the schedule still has the cause
	"fsm.VolumeCreate.BackupOf",     // no volume has a person or a last cluster yet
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

var vocabularies = sync.OnceValue(func() map[byte]vocabulary {
	out := map[byte]vocabulary{}
	files, err := vocabularyFiles.ReadDir("vocabulary")
	for _, f := range files {
		text, rerr := vocabularyFiles.ReadFile("vocabulary/" + f.Name())
		n, nerr := strconv.ParseUint(strings.TrimSuffix(f.Name(), ".txt"), 10, 8)
		err = errors.Join(err, rerr, nerr)
		v := vocabulary{}
		for line := range strings.Lines(string(text)) {
			words := strings.Fields(line)
			for _, w := range words[1:] {
				v[words[0]+separator(words[0])+w] = true
			}
		}
		out[byte(n)] = v
	}
	if err != nil {
		panic(fmt.Sprintf("fsm: read vocabularies: %v", err))
	}
	return out
})

func separator(of string) string {
	if of == "command" {
		return " "
	}
	return "."
}

// FormatFor returns the newest format that a leader can write for programs that read up to reads.
func FormatFor(reads byte) byte {
	best := byte(FormatUnsaid)
	for n := range vocabularies() {
		if n <= reads && n > best {
			best = n
		}
	}
	return best
}

// fit returns the body of a command as programs of an older format read it. It returns ErrFormat
// if the command, or something that matters in it, is unknown to them.
func fit(cmd Command, body []byte, format byte) ([]byte, error) {
	v, ok := vocabularies()[format]
	if !ok {
		return nil, fmt.Errorf("no vocabulary of log format %d", format)
	}
	if !v["command "+strconv.Itoa(int(typeOf(cmd)))] {
		return nil, fmt.Errorf("it is new with log format %d, and format %d is in use: %w", entryFormat, format, ErrFormat)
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
