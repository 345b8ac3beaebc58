package restic

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"vcn/hostops"
)

const (
	tagOurs       = "vcn"
	tagScheduled  = "scheduled"
	tagKeptUntil  = "kept-until" // its value is a time in RFC 3339
	tagFiles      = "files"      // its value is the number of files in /disk
	tagRun        = "run"        // its value counts the backups of a volume
	tagSparse     = "sparse"     // the disk is in /disk.tar
	idsPerCommand = 1000         // a command line is bounded
	// repackMax bounds what one prune rewrites, and so how long it locks the repository. Packs that are wholly unused all go.
	repackMax = "20G"
)

// Repository is hostops.Backups.
type Repository struct {
	Location     string // as restic's --repo takes it
	PasswordFile string
	// EnvironmentFile has lines NAME=VALUE, such as the keys of S3. It may be empty.
	EnvironmentFile string
	CacheDir        string
	NoPrune         bool // Prune does nothing
}

var _ hostops.Backups = Repository{}

// command returns a call of restic. An error of its Wait has to go through explain.
func (r Repository) command(ctx context.Context, args ...string) (*process, error) {
	cmd, err := newProcess(ctx, args...)
	if err != nil {
		return nil, err
	}
	location := r.Location
	if !strings.Contains(location, ":") { // a backup runs in another directory
		if location, err = filepath.Abs(location); err != nil {
			return nil, err
		}
	}
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "TZ=UTC", "RESTIC_REPOSITORY=" + location, "RESTIC_PASSWORD_FILE=" + r.PasswordFile, "RESTIC_CACHE_DIR=" + r.CacheDir}
	if r.EnvironmentFile != "" {
		text, err := os.ReadFile(r.EnvironmentFile)
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(text)) {
			if name, value, ok := strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "export "), "="); ok && !strings.HasPrefix(name, "#") {
				cmd.Env = append(cmd.Env, name+"="+strings.Trim(value, `"'`))
			}
		}
	}
	return cmd, nil
}

// start starts restic without the priority that vcnd has over guests, because restic keeps all processors busy. Its
// session of its own is also a process group, by which one call reaches all its threads.
func start(cmd *process) error {
	if err := cmd.Start(); err != nil {
		return err
	}
	_ = syscall.Setpriority(syscall.PRIO_PGRP, cmd.Process.Pid, 0) // restic may have ended already
	return nil
}

// stackFrame matches the two lines of one call in a stack trace, which restic appends to errors that it does not expect.
var stackFrame = regexp.MustCompile(`(?m)^\S.*\n\t\S+\.(go|s):\d+.*$`)

// interruption matches what restic says when it is told to end, which explains nothing.
var interruption = regexp.MustCompile(`(?m)^.*(signal interrupt received|context canceled).*$`)

// retryNotice matches what restic puts before the cause of each failed request.
var retryNotice = regexp.MustCompile(`(?m)^\S+ returned error, retrying after \S+ `)

// explain adds what restic has said to its failure.
func explain(cmd *process, err error) error {
	if err == nil {
		return nil
	}
	if cmd.killedFromOutside(err) {
		return fmt.Errorf("restic %s: %w", cmd.command, errKilled)
	}
	var text strings.Builder
	for line := range strings.Lines(cmd.Stderr.(*bytes.Buffer).String()) {
		var report struct { // with --json, restic 0.18 writes its errors so
			Message string
			Error   struct{ Message string }
		}
		_ = json.Unmarshal([]byte(line), &report) // any other line is passed on
		text.WriteString(strings.TrimSuffix(cmp.Or(report.Message, report.Error.Message, line), "\n") + "\n")
	}
	causes := text.String()
	for _, noise := range []*regexp.Regexp{stackFrame, interruption, retryNotice} {
		causes = noise.ReplaceAllString(causes, "")
	}
	lines := slices.Compact(strings.Split(causes, "\n"))
	said := strings.Fields(strings.Join(lines, " "))
	if len(said) == 0 {
		return fmt.Errorf("restic %s: %w", cmd.command, err)
	}
	return &failure{command: cmd.command, err: err, said: strings.Join(said[:min(len(said), 40)], " "), stderr: text.String()}
}

// failure is the error of a restic that has said something.
type failure struct {
	command string
	err     error
	said    string // the beginning of stderr, in one line and without noise
	stderr  string
}

func (f *failure) Error() string { return fmt.Sprintf("restic %s: %v: %s", f.command, f.err, f.said) }
func (f *failure) Unwrap() error { return f.err }

// output is run without probes.
func (r Repository) output(ctx context.Context, args ...string) ([]byte, error) {
	cmd, err := r.command(ctx, args...)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	cmd.Stdout = &out
	if args[0] == "prune" || args[0] == "check" {
		err = start(cmd)
	} else {
		err = cmd.Start() // it is short, and somebody waits for it
	}
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = errNoAnswer
	}
	return out.Bytes(), explain(cmd, err)
}

func tagsOf(b hostops.Backup) string {
	tags := tagOurs + ",site=" + b.Site + ",project=" + b.Project + ",volume=" + b.Volume + ",size=" + strconv.FormatInt(b.SizeBytes, 10)
	if b.VolumeID != "" {
		tags += ",id=" + b.VolumeID
	}
	if b.Scheduled {
		tags += "," + tagScheduled
	}
	if !b.KeptUntil.IsZero() {
		tags += "," + tagKeptUntil + "=" + b.KeptUntil.UTC().Format(time.RFC3339)
	}
	return tags
}

// idPattern keeps out the other ways in which restic names snapshots, such as "latest".
var idPattern = regexp.MustCompile(`^[0-9a-f]{8,64}$`)

// Forget is hostops.Backups. It fails while another process has a lock on the repository.
func (r Repository) Forget(ctx context.Context, ids []string) error {
	for _, id := range ids {
		if !idPattern.MatchString(id) {
			return fmt.Errorf("forget backup %q: %w", id, hostops.ErrInvalid)
		}
	}
	for some := range slices.Chunk(ids, idsPerCommand) {
		if err := r.unlock(ctx); err != nil {
			return err
		}
		if _, err := r.run(ctx, append([]string{"forget", "--quiet"}, some...)...); err != nil {
			return err
		}
	}
	return r.checkForgotten(ctx, ids)
}

// checkForgotten is needed because restic 0.17 and 0.18.0 end with status 0 if they may not delete.
func (r Repository) checkForgotten(ctx context.Context, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	left, err := r.snapshots(ctx)
	for _, s := range left {
		if slices.ContainsFunc(ids, func(id string) bool { return strings.HasPrefix(s.ID, id) }) {
			return fmt.Errorf("restic forget has left backup %.8s in the repository: check that its key may delete", s.ID)
		}
	}
	return err
}

// Prune is hostops.Backups.
func (r Repository) Prune(ctx context.Context) error {
	if r.NoPrune {
		return nil
	}
	return r.prune(ctx, "--max-repack-size", repackMax)
}

// PruneFully is hostops.Backups. By default, restic keeps unused data in packs that other backups use too.
func (r Repository) PruneFully(ctx context.Context) error {
	if r.NoPrune {
		return hostops.ErrNoPrune
	}
	return r.prune(ctx, "--max-unused", "0")
}

func (r Repository) prune(ctx context.Context, limits ...string) error {
	return r.retryWhileLocked(ctx, func() error {
		_, err := r.run(ctx, append([]string{"prune", "--quiet"}, limits...)...)
		return err
	})
}

// List is hostops.Backups.
func (r Repository) List(ctx context.Context, project string) ([]hostops.Backup, error) {
	tags := tagOurs
	if project != "" {
		tags += ",project=" + project
	}
	snapshots, err := r.snapshots(ctx, "--tag", tags)
	return backupsAmong(snapshots), err
}

// snapshot is an entry of restic's list.
type snapshot struct {
	ID   string    `json:"id"`
	Time time.Time `json:"time"`
	Tags []string  `json:"tags"`
	Tree string    `json:"tree"`
}

// tagValues returns the tags NAME=VALUE by name.
func (s snapshot) tagValues() map[string]string {
	tags := map[string]string{}
	for _, tag := range s.Tags {
		name, value, _ := strings.Cut(tag, "=")
		tags[name] = value
	}
	return tags
}

func (r Repository) snapshots(ctx context.Context, filter ...string) (out []snapshot, err error) {
	text, err := r.run(ctx, append([]string{"snapshots", "--json", "--no-lock"}, filter...)...)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &out); err != nil {
		return nil, fmt.Errorf("read restic's snapshots: %w", err)
	}
	return out, nil
}

// backupsAmong returns the backups of volumes, the oldest first.
func backupsAmong(snapshots []snapshot) (out []hostops.Backup) {
	for _, s := range snapshots {
		tags := s.tagValues()
		if size, err := strconv.ParseInt(tags["size"], 10, 64); err == nil {
			keptUntil, _ := time.Parse(time.RFC3339, tags[tagKeptUntil]) // without a valid tag it is zero
			out = append(out, hostops.Backup{ID: s.ID, Site: tags["site"], Project: tags["project"], Volume: tags["volume"], VolumeID: tags["id"], SizeBytes: size,
				Time: s.Time.UTC(), Scheduled: slices.Contains(s.Tags, tagScheduled), KeptUntil: keptUntil.UTC()})
		}
	}
	slices.SortStableFunc(out, func(a, b hostops.Backup) int { return a.Time.Compare(b.Time) })
	return out
}
