package envfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"vcn/api"
	"vcn/internal/lazyregexp"
	"vcn/internal/plaintext"
)

const (
	variableBytesMax = 128 << 10 // Linux's limit for NAME=VALUE with the NUL behind it
	totalBytesMax    = 512 << 10
	fileBytesMax     = 4 << 20
	messagesMax      = 10 // errors, and warnings, of one call
)

const wantName = "NAME=VALUE or NAME, with a name of letters, digits and '_' that does not begin with a digit"

var readOnlyNames = []string{"BASHOPTS", "BASH_VERSINFO", "EUID", "PPID", "SHELLOPTS", "UID"}

var (
	nameShape = lazyregexp.New(`^[A-Za-z_][A-Za-z0-9_]*$`)
	// usualName matches what is hardly a secret that was given in place of a name.
	usualName = lazyregexp.New(`^[A-Z0-9]{1,15}([_.-][A-Z0-9]{1,15})*$|^[a-z]{1,10}([_.-][a-z]{1,10})+$`)
	// reference matches ${NAME} and $(command), and $NAME where a path or a list would have it.
	reference = lazyregexp.New(`\$\{[A-Za-z_][^}]*\}|\$\([a-z][^)]*\)|(^|[:/])\$[A-Z_][A-Z0-9_]+($|[:/])`)
)

// entry is one variable as it was given.
type entry struct {
	where        string // FILE:LINE, or the flag
	name, value  string
	hasValue     bool
	hasReference bool // its author may expect that a part of the value is expanded
}

type collector struct {
	names    []string
	values   map[string]string
	warnings []string
	errs     []api.FieldError
}

// Collect returns the variables as NAME=VALUE, each name once: those of the files in order, then those of the
// flags, where the later wins. lookup is this machine's environment, for a name without a value.
func Collect(files, flags []string, lookup func(string) (string, bool)) (variables, warnings []string, errs []api.FieldError) {
	c := collector{values: map[string]string{}}
	for _, file := range files {
		for _, e := range c.readFile(file) {
			if !c.add(e, lookup) {
				c.warn(e.where, "has a name without a value, and it is not set here, so it is left out; write NAME=VALUE")
			}
		}
	}
	for i, flag := range flags {
		if e := flagEntry(flag, i); !c.add(e, lookup) {
			c.refuse(e.where, "NAME=VALUE, or the name of a variable that is set and exported here")
		}
	}
	total := 0
	for _, name := range c.names {
		variable := name + "=" + c.values[name]
		variables, total = append(variables, variable), total+len(variable)
	}
	if total > totalBytesMax {
		c.refuse("--env and --env-file", "at most 512KiB of variables in all; put large values into files of the directory")
	}
	if len(c.errs) > 0 {
		variables = nil
	}
	return variables, c.warnings, c.errs
}

func flagEntry(flag string, index int) entry {
	e := entry{where: fmt.Sprintf("--env number %d", index+1)}
	e.name, e.value, e.hasValue = strings.Cut(flag, "=")
	e.hasReference = reference.MatchString(e.value)
	if usualName.MatchString(e.name) || e.hasValue && e.value != "" && e.value != "=" && nameShape.MatchString(e.name) {
		e.where = "--env " + e.name
	}
	return e
}

// add takes an entry, or says what is wrong with it. It returns false if the entry has no value, and lookup has none either.
func (c *collector) add(e entry, lookup func(string) (string, bool)) bool {
	if !nameShape.MatchString(e.name) {
		c.refuse(e.where, wantName)
		return true
	}
	if slices.Contains(readOnlyNames, e.name) {
		c.warn(e.where, "is left out, because bash keeps "+e.name+" read-only; give it another name")
		return true
	}
	if !e.hasValue {
		if e.value, e.hasValue = lookup(e.name); !e.hasValue {
			return false
		}
	}
	switch {
	case strings.ContainsRune(e.value, 0):
		c.refuse(e.where, "a value without the character NUL")
	case len(e.name)+len("=")+len(e.value) >= variableBytesMax:
		c.refuse(e.where, "a variable of less than 128KiB; put a larger value into a file of the directory")
	default:
		if _, isSet := c.values[e.name]; !isSet {
			c.names = append(c.names, e.name)
		}
		c.values[e.name] = e.value
	}
	if e.hasReference {
		c.warn(e.where, "seems to refer to a variable or a command, but nothing is expanded, and the text is passed as it is; write the value itself")
	}
	return true
}

// readFile reads a file once, from its beginning to its end, so it may be a pipe.
func (c *collector) readFile(name string) []entry {
	raw, err := readBounded(name)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err
	}
	switch {
	case err != nil && strings.ContainsAny(name, "=\n"):
		c.refuse("--env-file", "the name of a file that can be read; for NAME=VALUE use --env")
	case err != nil:
		c.refuse("--env-file "+name, fmt.Sprintf("a file that can be read (%v)", err))
	case len(raw) > fileBytesMax:
		c.refuse("--env-file "+name, "a file of at most 4MiB, with a NAME=VALUE on each line")
	default:
		p := parser{file: name, rest: string(plaintext.Decode(raw)), line: 1, refuse: c.refuse}
		return p.readEntries()
	}
	return nil
}

func readBounded(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, fileBytesMax+1))
}

func (c *collector) refuse(where, want string) {
	if len(c.errs) < messagesMax {
		c.errs = append(c.errs, api.FieldError{Field: where, Want: want})
	}
}

func (c *collector) warn(where, text string) {
	if len(c.warnings) < messagesMax {
		c.warnings = append(c.warnings, where+" "+text)
	}
}
