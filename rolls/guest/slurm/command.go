package slurm

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// Run returns the output of a command. The defaults in an account's environment do not apply, and times are Unix times.
func Run(ctx context.Context, input string, args ...string) (string, error) {
	out, _, err := RunWithWarnings(ctx, input, args...)
	return out, err
}

// RunWithWarnings is like Run, but also returns the standard error of a command that succeeds.
func RunWithWarnings(ctx context.Context, input string, args ...string) (output, warnings string, err error) {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, strings.ToUpper(args[0])+"_") })
	if args[0] != "sbatch" { // a job would inherit them
		cmd.Env = append(cmd.Env, "SLURM_TIME_FORMAT=%s", "SLURM_BITSTR_LEN=0")
	}
	var stdout, stderr strings.Builder
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &stdout, &stderr
	switch err = cmd.Run(); {
	case err == nil:
		return stdout.String(), stderr.String(), nil
	case ctx.Err() != nil:
		return "", "", fmt.Errorf("%s does not answer", args[0])
	}
	return "", "", fmt.Errorf("%.500s", cmp.Or(strings.ReplaceAll(strings.TrimSpace(stderr.String()), "\n", "; "), args[0]+": "+err.Error()))
}
