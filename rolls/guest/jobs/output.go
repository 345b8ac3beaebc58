package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strings"
	"syscall"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/slurm"
	"vcn/rolls/guestapi"
)

const outputBytesMax = 64 << 10

// readOutput returns the end of a job's standard output, and of its standard error if that goes to another file.
func (q queue) readOutput(ctx context.Context, id string) (a guestapi.JobsAnswer, err error) {
	var errorsPath string
	if a.Path, errorsPath, err = q.outputPaths(ctx, id); err != nil {
		return a, err
	}
	a.Text, a.SkippedBytes, err = q.readEnd(a.Path)
	if errorsPath == "" || errorsPath == a.Path {
		return a, err
	}
	if a.Path == os.DevNull { // such a job still has errors to show
		err = nil
	}
	e := guestapi.JobErrors{Path: errorsPath}
	var unread error
	if e.Text, e.SkippedBytes, unread = q.readEnd(errorsPath); unread != nil {
		e.Unread = unread.Error()
	}
	a.Errors = &e
	return a, err
}

// readEnd returns the last bytes of a file, and how many come before them.
func (q queue) readEnd(name string) (text string, skippedBytes int64, err error) {
	file, err := os.OpenFile(q.node.Path(name), os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return "", 0, fmt.Errorf("its output %s cannot be read on the frontend: %s", name, node.Reason(err))
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return "", 0, fmt.Errorf("its output goes to %s, which is no regular file", name)
	}
	skippedBytes = max(info.Size()-outputBytesMax, 0)
	end, err := io.ReadAll(io.NewSectionReader(file, skippedBytes, outputBytesMax))
	return string(end), skippedBytes, err
}

// outputPaths returns the files of a job's standard output and standard error. The second is empty if it is not known.
func (q queue) outputPaths(ctx context.Context, id string) (stdout, stderr string, err error) {
	out, err := slurm.Run(ctx, "", "scontrol", "show", "job", id)
	if err != nil && strings.Contains(err.Error(), "Invalid job id") {
		return q.recordedPaths(ctx, id)
	} else if err != nil {
		return "", "", err
	}
	field := func(prefix string) string {
		for line := range strings.Lines(out) {
			if name, ok := strings.CutPrefix(strings.TrimSpace(line), prefix); ok {
				return name
			}
		}
		return ""
	}
	if field("StdOut=") == "" {
		return "", "", errors.New("it is an interactive job, whose output is in no file")
	}
	return field("StdOut="), field("StdErr="), nil
}

// recordedPaths is outputPaths for a job that only the accounting still knows.
func (q queue) recordedPaths(ctx context.Context, id string) (stdout, stderr string, err error) {
	if !q.hasAccounting() {
		return "", "", fmt.Errorf("%w any more; its output is usually slurm-%s.out, in the folder from which it was submitted", errNoJob, id)
	}
	sacct := []string{"sacct", "--noheader", "--parsable2", "--allocations", "--jobs=" + id}
	out, err := slurm.Run(ctx, "", append(sacct, "--expand-patterns", "--format=WorkDir,StdOut,StdErr")...)
	if err != nil { // Slurm 22.05 does not record the names
		out, err = slurm.Run(ctx, "", append(sacct, "--format=WorkDir")...)
	}
	if out == "" {
		return "", "", cmp.Or(err, errNoJob)
	}
	first, _, _ := strings.Cut(out, "\n")
	dir, names, _ := strings.Cut(first, "|")
	stdout, stderr, _ = strings.Cut(names, "|")
	absolute := func(name string) string {
		if name == "" || path.IsAbs(name) {
			return name
		}
		return path.Join(dir, name)
	}
	return absolute(cmp.Or(stdout, "slurm-"+id+".out")), absolute(stderr), nil
}
