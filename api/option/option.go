package option

import (
	"cmp"
	"slices"
	"strings"
)

// Option is one thing that can be said of a cluster.
type Option struct {
	Flag  string // without dashes
	Label string // what the pages call it
	Group Group

	Path       string // the field of a specification, as errors name it; empty if there is none
	Parent     string // a field around Path whose errors are also this option's
	ChangePath string // the field of a change, where that is not Path

	Help       string // for the commands that book; empty if they have no such flag
	ChangeHelp string // for the commands that change; empty if they have no such flag

	Input  string // the name of its field in the form that reserves; empty if the form has none
	Preset bool   // a blueprint fills that field in

	BesideFile   bool // the flag may be given with a specification file, and replaces what that says
	IgnoresEmpty bool // an empty value leaves what the file or the blueprint says

	Syntax Syntax
	Value  Value // nil if the command and the form read it by code of their own
}

// Group is a heading in the help.
type Group string

// The groups.
const (
	General  Group = "Name and project"
	Time     Group = "Time"
	Workers  Group = "Workers"
	Frontend Group = "Frontend"
	Software Group = "Software"
	Storage  Group = "Homes and data"
	Network  Group = "Network"
	People   Group = "Accounts"
	End      Group = "The end, and notifications"
)

// Groups returns the groups in the order of the help.
func Groups() []Group {
	return []Group{General, Time, Workers, Frontend, Software, Storage, Network, People, End}
}

// Syntax says how a value is typed, where its Go type does not.
type Syntax int

// The syntaxes.
const (
	Plain     Syntax = iota
	Length           // of time, or a list of such
	System           // an operating system
	CopyCount        // how many copies a schedule keeps
	Names            // a list that people also part by spaces
	Choices          // a list that a form shows as check boxes
	Ports
	Rules // of a firewall
)

// All returns the table. Callers do not change it.
func All() []Option { return table }

// Named returns the option of a flag. It panics if there is none: callers name flags by constants.
func Named(flag string) Option {
	i := slices.IndexFunc(table, func(o Option) bool { return o.Flag == flag })
	if i < 0 {
		panic("option: no flag " + flag)
	}
	return table[i]
}

// OfField returns the option that a field of a specification is, or is a part of.
func OfField(field string) (Option, bool) {
	return first(func(o Option) bool { return isWithin(field, o.Path) || o.Parent != "" && field == o.Parent })
}

// OfChangeField is OfField for a field of a change.
func OfChangeField(field string) (Option, bool) {
	return first(func(o Option) bool {
		if o.ChangeHelp == "" {
			return false
		}
		return isWithin(field, cmp.Or(o.ChangePath, o.Path)) || o.Parent != "" && field == o.Parent
	})
}

func first(match func(Option) bool) (Option, bool) {
	if i := slices.IndexFunc(table, match); i >= 0 {
		return table[i], true
	}
	return Option{}, false
}

// isWithin reports whether a field is the one at path, or an entry or a part of it.
func isWithin(field, path string) bool {
	rest, ok := strings.CutPrefix(field, path)
	if !ok || path == "" {
		return false
	}
	return rest == "" || rest[0] == '[' || rest[0] == '.'
}

// Under reports whether the option is a field of a specification or of a change at or below path.
func (o Option) Under(path string) bool {
	return isWithin(o.Path, path) || isWithin(o.ChangePath, path)
}
