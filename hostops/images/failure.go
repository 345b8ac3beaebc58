package images

import (
	"errors"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"vcn/hostops"
	"vcn/rolls"
)

const (
	causeBytesMax = 160 // of one line of output in a cause
	causeLinesMax = 3   // lines of output that follow a cause
	// exitMax is the highest status with which a shell ends by itself. Higher ones stand for signals.
	exitMax = 128
)

// lastingError is a failure that the recipe causes on every host.
type lastingError struct{ error }

// Unwrap returns the failure.
func (e lastingError) Unwrap() error { return e.error }

// shortage matches what programs say when their machine is at fault.
var shortage = regexp.MustCompile(`(?i)no space left|quota exceeded|cannot allocate memory|out of memory|input/output error|read-only file system|too many open files|temporarily unavailable`)

// ofRecipe marks the failure of a step as lasting, unless a signal or a shortage ended the step. It
// is for steps whose programs come from the recipe.
func ofRecipe(err error, status int) error {
	if status < 1 || status > exitMax || shortage.MatchString(err.Error()) {
		return err
	}
	return lastingError{err}
}

// exitStatus returns the status of the program whose failure err is, or -1.
func exitStatus(err error) int {
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		return exit.ExitCode()
	}
	return -1
}

// added reports whether a roll does not come with vcn. The others are known to work, so their
// failures are put down to the host.
func added(r *rolls.Roll) bool {
	catalog, err := rolls.Builtin()
	if err != nil {
		return true
	}
	own, err := catalog.Get(r.ID())
	return err != nil || own.Digest() != r.Digest()
}

// explain puts the cause of a failure first. The text of err is a line that names the step, and then
// the step's last output. The cause is apt's first error, or else the last line.
func explain(err error) *hostops.BuildError {
	lines := slices.DeleteFunc(strings.Split(err.Error(), "\n"), func(l string) bool { return strings.TrimSpace(l) == "" })
	for i, l := range lines[1:] {
		lines[i+1] = strings.ToValidUTF8(strings.TrimSpace(l[:min(len(l), causeBytesMax)]), "")
	}
	step, output := strings.Replace(lines[0], ErrBuild.Error()+": ", "", 1), lines[1:]
	out := &hostops.BuildError{Cause: step, Lasting: errors.As(err, new(lastingError)), Err: err}
	if len(output) == 0 {
		return out
	}
	at := slices.IndexFunc(output, func(l string) bool { return strings.HasPrefix(l, "E: ") })
	if at < 0 {
		at = len(output) - 1
	}
	out.Cause = strings.TrimPrefix(output[at], "E: ") + " (" + step + ")"
	if at > 0 {
		out.Cause += "\nbefore that: " + strings.Join(output[max(at-causeLinesMax, 0):at], " | ")
	}
	return out
}
