package app

import (
	"os"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// UnknownZone is the reader's where TZ names one that nobody knows. Times are shown
// in UTC then, as by other programs; none is read without its offset.
var UnknownZone = time.FixedZone("UTC", 0)

// ReaderZone is the zone that times are shown and read in: that of TZ, or the
// machine's. It has its IANA name where that can be found out. TZ may also be a
// rule in the form of POSIX, such as CET-1CEST,M3.5.0,M10.5.0/3, or a file.
func ReaderZone(getenv func(string) string) *time.Location {
	given := strings.TrimPrefix(getenv("TZ"), ":")
	name := given
	if name == "" && time.Local.String() == "UTC" { // TZ is there and empty, or the machine has no zone
		return time.UTC
	}
	if name == "" || name == "/etc/localtime" {
		name, _ = os.Readlink("/etc/localtime")
	}
	if _, file, ok := strings.Cut(name, "zoneinfo/"); ok {
		name = file
	}
	name = strings.TrimPrefix(strings.TrimPrefix(name, "posix/"), "right/") // folders of the same zones
	if strings.EqualFold(name, "UTC") {
		return time.UTC
	}
	if zone, err := api.LoadZone(name); err == nil {
		return zone
	}
	if given == "" || given == "/etc/localtime" {
		return time.Local
	}
	if zone, ok := posixZone(given); ok {
		return zone
	}
	return UnknownZone
}

// posixZone reads a rule as POSIX has it for TZ. The library reads such rules at
// the end of zone files only, so it gets a file that holds nothing else.
func posixZone(rule string) (*time.Location, bool) {
	const noRule = "?" // the name of the file's only zone: it counts where the rule is none
	header := "TZif2" + strings.Repeat("\x00", 15)
	counts := strings.Repeat("\x00", 19) + "\x01" + "\x00\x00\x00\x02" // one zone, two bytes of names
	file := header + strings.Repeat("\x00", 24) + header + counts + strings.Repeat("\x00", 6) + noRule + "\x00\n" + rule + "\n"
	zone, err := time.LoadLocationFromTZData(rule, []byte(file))
	if err != nil || strings.Contains(rule, "\n") {
		return nil, false
	}
	name, _ := time.Unix(0, 0).In(zone).Zone()
	return zone, name != noRule
}

// Reader returns the reader who formats messages for the command line, in the zone of all other times on the screen.
func (a *App) Reader() wording.Reader {
	return wording.Reader{Medium: wording.CommandLine, Zone: a.Zone}
}

// Warnings returns the warnings of an answer as the reader sees them.
func (a *App) Warnings(l api.WarningList) (lines []string) {
	for _, w := range l.AllWarnings() {
		lines = append(lines, a.Reader().Format(w.Text()))
	}
	return lines
}

// InReaderZone formats a message that exists only as a string.
func (a *App) InReaderZone(text string) string { return a.Reader().Stored(text) }

// ZoneName is the IANA name of the reader's zone; empty if it has none.
func (a *App) ZoneName() string {
	if a.Zone == nil || a.Zone == time.Local || a.Zone == UnknownZone {
		return ""
	}
	if _, err := api.LoadZone(a.Zone.String()); err != nil {
		return "" // a rule
	}
	return a.Zone.String()
}

// checkZone refuses a time without an offset where its zone is not known.
func checkZone(field, text string, zone *time.Location) error {
	if zone != UnknownZone || !isLocal(text) {
		return nil
	}
	return Usage("the time zone in TZ is not known, so a time needs its own", "Add --zone, such as --zone Europe/Berlin, or correct TZ",
		api.FieldError{Field: field, Value: text, Want: "an offset, such as " + text + "+01:00, or --zone"})
}

// NamedZone is the zone of a --zone flag, the reader's by default.
func (a *App) NamedZone(flag string) (*time.Location, error) {
	if flag == "" {
		return a.Zone, nil
	}
	zone, err := api.LoadZone(flag)
	if f, ok := err.(api.FieldError); ok {
		return nil, Usage("invalid flag value", "", api.FieldError{Field: "--zone", Value: flag, Want: f.Want})
	}
	return zone, err
}

// isLocal: a time without an offset, whose zone has to be said. What is no time
// at all is left to whoever checks it.
func isLocal(text string) bool {
	_, err := api.ParseTimeIn(text, time.UTC)
	_, errAlone := api.ParseTime(text)
	return err == nil && errAlone != nil
}

// InZone says of which zone a slot's times without an offset are: that of the
// flag, or of the file, or the reader's.
func (a *App) InZone(s *api.Slot, flag string) error {
	if flag != "" {
		s.Zone = flag
		return nil
	}
	texts := []*string{&s.Start, &s.Latest, &s.End}
	local := s.Repeat != ""
	for _, t := range texts {
		local = local || isLocal(*t)
	}
	if s.Zone != "" || !local {
		return nil
	}
	if s.Zone = a.ZoneName(); s.Zone != "" || s.Repeat != "" {
		return nil // a series has to name one; who checks it says so
	}
	for i, t := range texts {
		var err error
		if *t, err = Absolute([]string{"--start", "--latest", "--end"}[i], *t, a.Zone); err != nil {
			return err
		}
	}
	return nil
}

// Absolute gives a time without an offset that of the zone. Anything else is
// left as it is.
func Absolute(field, text string, zone *time.Location) (string, error) {
	if !isLocal(text) {
		return text, nil
	}
	if err := checkZone(field, text, zone); err != nil {
		return "", err
	}
	t, err := api.ParseTimeIn(text, zone)
	if f, ok := err.(api.FieldError); ok {
		return "", Usage("invalid time", "", api.FieldError{Field: field, Value: text, Want: f.Want})
	}
	return t.In(zone).Format(time.RFC3339), err
}

// Moment reads a time of a flag, in the zone if it has no offset; zero if it is
// empty. A date alone is the beginning of that day.
func Moment(field, text string, zone *time.Location) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if day, err := time.ParseInLocation(time.DateOnly, text, zone); err == nil {
		return day, nil
	}
	if err := checkZone(field, text, zone); err != nil {
		return time.Time{}, err
	}
	t, err := api.ParseTimeIn(text, zone)
	if f, ok := err.(api.FieldError); ok {
		return t, Usage("invalid time", "", api.FieldError{Field: field, Value: text, Want: f.Want})
	}
	return t, err
}
