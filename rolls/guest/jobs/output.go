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

// readOutput returns the end of a job's standard output.
func (q queue) readOutput(ctx context.Context, id string) (a guestapi.JobsAnswer, err error) {
	if a.Path, err = q.outputPath(ctx, id); err != nil {
		return a, err
	}
	file, err := os.OpenFile(q.node.Path(a.Path), os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return a, fmt.Errorf("its output %s cannot be read on the frontend: %s", a.Path, node.Reason(err))
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return a, fmt.Errorf("its output goes to %s, which is no regular file", a.Path)
	}
	a.SkippedBytes = max(info.Size()-outputBytesMax, 0)
	text, err := io.ReadAll(io.NewSectionReader(file, a.SkippedBytes, outputBytesMax))
	a.Text = string(text)
	return a, err
}

func (q queue) outputPath(ctx context.Context, id string) (string, error) {
	out, err := slurm.Run(ctx, "", "scontrol", "show", "job", id)
	if err == nil {
		for line := range strings.Lines(out) {
			if name, ok := strings.CutPrefix(strings.TrimSpace(line), "StdOut="); ok {
				return name, nil
			}
		}
		return "", errors.New("it is an interactive job, whose output is in no file")
	}
	if !strings.Contains(err.Error(), "Invalid job id") {
		return "", err
	}
	if !q.hasAccounting() {
		return "", fmt.Errorf("%w any more; its output is usually slurm-%s.out, in the folder from which it was submitted", errNoJob, id)
	}
	sacct := []string{"sacct", "--noheader", "--parsable2", "--allocations", "--jobs=" + id}
	out, err = slurm.Run(ctx, "", append(sacct, "--expand-patterns", "--format=WorkDir,StdOut")...)
	if err != nil { // Slurm 22.05 does not record the name
		out, err = slurm.Run(ctx, "", append(sacct, "--format=WorkDir")...)
	}
	if out == "" {
		return "", cmp.Or(err, errNoJob)
	}
	first, _, _ := strings.Cut(out, "\n")
	dir, name, _ := strings.Cut(first, "|")
	if path.IsAbs(name) {
		return name, nil
	}
	return path.Join(dir, cmp.Or(name, "slurm-"+id+".out")), nil
}
