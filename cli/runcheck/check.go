package runcheck

import (
	"fmt"
	"io/fs"
	"strings"
	"time"
	"unicode"

	"vcn/api"
)

// Bounds of what is read and said.
const (
	depthMax       = 8 // scripts within scripts
	scriptsMax     = 200
	scriptBytesMax = 256 << 10
	warningsMax    = 20
)

// Run is what is known of a run before its booking.
type Run struct {
	Spec   api.Spec      // with or without defaults; Spec.OS should be the plan's
	Nodes  []api.Node    // of the dry run's plan; nil if there is none
	Rolls  []string      // of the plan, as name@version; nil if there is none
	Length time.Duration // of the slot; 0 if unknown

	Dir       string                 // absolute path of the directory on this machine
	Files     fs.FS                  // its content
	IsSent    func(name string) bool // of a slash-separated path that exists in Files
	EnvFiles  []string               // the env files in Files, which no rule can send
	KeptHomes bool                   // the homes may hold files from earlier, so a file that is not sent may be there

	Variables         []string // names that --env passes
	IgnoresFailedJobs bool     // the command's status alone decides
}

// Warnings returns one line for each reason why the run will not work, each with what would fit.
func Warnings(r Run) []string {
	if r.Spec.Run == nil || len(r.Spec.Run.Command) == 0 {
		return nil
	}
	c := &checker{Run: r, rolls: rollsOf(r), listings: map[string][]string{}, touched: map[string]bool{}, reported: map[string]bool{}}
	p := process{environment: &environment{}}
	for _, name := range r.Variables {
		p.setVariable(name)
	}
	c.checkCommand(p, r.Spec.Run.Command)
	if more := len(c.warnings) - warningsMax; more > 0 {
		return append(c.warnings[:warningsMax], fmt.Sprintf("and %d more warnings", more))
	}
	return c.warnings
}

// checker has what holds for the whole cluster after the commands that were read so far.
type checker struct {
	Run
	rolls    rollSet
	listings map[string][]string // by directory
	warnings []string
	reported map[string]bool // warnings, and subjects that get only one
	secrets  []string        // values in the command that no warning repeats
	scripts  int             // how many were read

	touched       map[string]bool // base names that a command may have written, defined or tested for
	anyFileMade   bool
	anyFileEdited bool
	modesChanged  bool
	installed     bool // software may have been installed or configured
}

// environment is what a command changes for the later ones of its shell, and what its children inherit.
type environment struct {
	dirChanged      bool
	pathChanged     bool
	sbatchVariables bool // they override the lines of a script
}

// process says where and how a simple command runs.
type process struct {
	*environment
	at          position
	stdin       string // the file that is redirected to it, if any
	depth       int    // number of shells around it
	conditional bool   // it may not run, or its failure is expected
	onWorker    bool
	inJob       bool
	searchesDir bool // its launcher also finds programs in the working directory
}

// child returns the process with an environment of its own.
func (p process) child() process {
	p.environment = new(*p.environment)
	return p
}

func (e *environment) setVariable(name string) {
	e.pathChanged = e.pathChanged || name == "PATH" || name == "BASH_ENV"
	e.sbatchVariables = e.sbatchVariables || strings.HasPrefix(name, "SBATCH_")
}

// position is a line of a script. The zero value is the run's command.
type position struct {
	file string
	line int
}

func (at position) String() string {
	if at.file == "" {
		return "the command"
	}
	return fmt.Sprintf("%s:%d", at.file, at.line)
}

func (c *checker) warn(p process, format string, args ...any) {
	line := strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return '?'
		}
		return r
	}, fmt.Sprintf(format, args...))
	if !p.conditional && !c.reported[line] {
		c.reported[line] = true
		c.warnings = append(c.warnings, line)
	}
}

// warnOnce warns unless the subject has a warning already.
func (c *checker) warnOnce(p process, subject, format string, args ...any) {
	if !p.conditional && !c.reported[subject] {
		c.reported[subject] = true
		c.warn(p, format, args...)
	}
}

// isOneOf reports whether a list with blanks between its entries has the name.
func isOneOf(name, list string) bool {
	for entry := range strings.FieldsSeq(list) {
		if entry == name {
			return true
		}
	}
	return false
}
