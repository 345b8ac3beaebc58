package slurmconf

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"vcn/rolls/guest/live"
	"vcn/rolls/guest/node"
	"vcn/rolls/guest/slurm"
)

const (
	dir = "/etc/slurm"
	// MainFile is the file that Slurm reads. Up to version 1.6 of the roll it also has the workers.
	MainFile = dir + "/slurm.conf"
	// NodesFile has the workers, and the settings that follow from the cluster's size.
	NodesFile = dir + "/nodes.conf"
	// MergedFile has NodesFile and the owner's settings. MainFile includes it.
	MergedFile = dir + "/merged.conf"

	localFile     = dir + "/local.conf"
	formerFile    = dir + "/former.conf"
	slotFile      = dir + "/slot.conf"
	clusterIDFile = dir + "/cluster-id"
	// acceptedFile has the owner's latest settings with which a controller has run.
	acceptedFile = "/var/lib/slurm/settings/accepted.conf"

	runDir    = "/run/vcn-slurm-settings"
	stateFile = runDir + "/state"
	// noticeFile has a line for the owner, which the frontend's host reports.
	noticeFile = runDir + "/notice"

	lockTimeout = time.Minute
)

// state is what the commands remember until the next boot.
type state struct {
	Read    string            // the owner's settings when MergedFile was written, or why they cannot be read
	Written string            // the settings that MergedFile has
	Problem string            // why those differ
	Kept    []string          // the partitions that exist only for their jobs
	Trial   *trial            // nil once the controller has run or failed
	Refused map[string]string // why the controller has failed, by the settings that it had
}

// frontend is one run of a command.
type frontend struct {
	node        node.Node
	parser      parser
	main, nodes []entry // of MainFile and NodesFile
	state       state
}

// Start writes MergedFile for a controller that is about to start.
func Start(ctx context.Context, n node.Node) error {
	return locked(n, func(f *frontend) error {
		importErr := f.importFromFormerDisk()
		f.refuseIfFailed()
		if _, err := f.write(ctx, f.writtenPartitions()); err != nil {
			return err
		}
		f.beginTrial(f.state.Written)
		return errors.Join(importErr, f.share())
	})
}

// Prepare writes MergedFile before vcn restarts the controller, which can still say which partitions have jobs.
func Prepare(ctx context.Context, n node.Node) error {
	return locked(n, func(f *frontend) error {
		_, err := f.write(ctx, f.partitionsInUse(ctx))
		return err
	})
}

// Apply has the running controller take the owner's settings. If it refuses them, the earlier ones stay.
func Apply(ctx context.Context, n node.Node) error {
	// Slurm 22.05 cannot take new workers without a restart, which a change of the cluster ends with.
	changes, err := live.Lock(n, lockTimeout)
	if err != nil {
		return err
	}
	defer changes.Close()
	return locked(n, func(f *frontend) error {
		clear(f.state.Refused)
		inUse := f.partitionsInUse(ctx)
		remarks, err := f.write(ctx, inUse)
		if err := cmp.Or(err, f.problem()); err != nil {
			return err
		}
		f.beginTrial(f.state.Written)
		_, reconfigureErr := slurm.Run(ctx, "", n.Path(scontrolProgram), "reconfigure")
		if reconfigureErr == nil {
			reconfigureErr = f.awaitController(ctx)
		}
		if f.refuseIfFailed() {
			_, err := f.write(ctx, inUse)
			return cmp.Or(err, f.problem(), reconfigureErr)
		}
		if reconfigureErr != nil {
			return reconfigureErr
		}
		for _, remark := range append(remarks, f.keptNotices()...) {
			fmt.Fprintln(os.Stderr, "note:", remark)
		}
		return errors.Join(f.accept(), f.share())
	})
}

// Follow accepts the settings with which the controller runs, and brings the notice up to date.
func Follow(ctx context.Context, n node.Node) error {
	return locked(n, func(f *frontend) error {
		if f.state.Trial != nil {
			if err := f.awaitController(ctx); err != nil || f.refuseIfFailed() {
				return err
			}
			if err := f.accept(); err != nil {
				return err
			}
		}
		return f.share()
	})
}

// locked runs a command while no other one runs, and then stores its state and the notice.
func locked(n node.Node, command func(*frontend) error) error {
	lock, err := n.Lock(runDir+"/lock", lockTimeout)
	if err != nil {
		return err
	}
	defer lock.Close()
	f := &frontend{node: n, parser: newParser(n), state: state{Refused: map[string]string{}}}
	_ = json.Unmarshal([]byte(n.Text(stateFile)), &f.state) // it is missing after a boot
	f.main, _ = f.parser.readFile(MainFile, 0)              // Slurm reports mistakes in this file itself
	if f.nodes, err = f.parser.parse(NodesFile, n.Text(NodesFile), 0); err != nil {
		return err
	}
	commandErr := command(f)
	stored, err := json.Marshal(f.state)
	return cmp.Or(commandErr, err, f.replace(stateFile, string(stored)), f.replace(noticeFile, f.notice()))
}

// ownerSettings returns the text of the owner's settings, without comments and includes. It also returns the texts of
// the files that it has read.
func (f *frontend) ownerSettings() (settings string, texts map[string]string, err error) {
	p := f.parser
	p.texts = map[string]string{}
	var all []entry
	for _, name := range []string{formerFile, localFile} {
		if !f.node.Exists(name) {
			continue
		}
		entries, err := p.readFile(name, 0)
		if err != nil {
			return err.Error(), nil, err
		}
		all = append(all, entries...)
	}
	return format(all), p.texts, nil
}

// buildEarlier returns the latest settings that Slurm takes, when the owner's present ones have a mistake. The edits
// of the former disk's slurm.conf were in effect too, but are not among the accepted settings at first.
func (f *frontend) buildEarlier(ctx context.Context) (settings string, c *config, err error) {
	former, _ := f.parser.readFile(formerFile, 0) // it may be missing, or have the mistake
	accepted := f.node.Text(acceptedFile)
	if edits := format(former); !strings.HasPrefix(accepted, edits) {
		if c, err := f.build(ctx, edits+accepted); err == nil {
			return edits + accepted, c, nil
		}
	}
	c, err = f.build(ctx, accepted)
	return accepted, c, err
}

// write writes MergedFile with the owner's settings, or else with the earlier ones, or else with none.
// The partitions in keep stay in any case. It returns remarks for the owner.
func (f *frontend) write(ctx context.Context, keep []entry) ([]string, error) {
	settings, texts, err := f.ownerSettings()
	f.state.Read, f.state.Problem = settings, ""
	var c *config
	if err == nil {
		c, err = f.build(ctx, settings)
	}
	if err != nil {
		mistake := err
		f.state.Problem = fmt.Sprintf("%s is not applied, and Slurm has the earlier settings: %v", localFile, mistake)
		if settings, c, err = f.buildEarlier(ctx); err != nil {
			settings = ""
			f.state.Problem = fmt.Sprintf("%s is not applied, and Slurm has none of its settings: %v", localFile, mistake)
			c, err = merge(f.nodes, nil)
		}
	}
	if err != nil {
		return nil, err
	}
	remarks := c.remarks
	f.state.Written, f.state.Kept = settings, nil
	for _, partition := range keep {
		if indexOfPartition(slices.Concat(c.partitions, f.main), partition.name()) < 0 {
			c.keepForJobs(partition)
			f.state.Kept = append(f.state.Kept, partition.name())
		}
	}
	// Slurm refuses a second line for a partition that the owner has put into MainFile.
	c.partitions = slices.DeleteFunc(c.partitions, func(e entry) bool { return !isDefaults(e) && indexOfPartition(f.main, e.name()) >= 0 })
	if texts != nil {
		if err := f.saveIncludes(texts); err != nil { // Slurm runs without that copy
			remarks = append(remarks, "a new disk would lack the included files: "+err.Error())
		}
	}
	return remarks, f.replace(MergedFile, c.String())
}

// build merges settings with NodesFile. It fails if Slurm cannot parse the result, or has failed with these settings.
func (f *frontend) build(ctx context.Context, settings string) (*config, error) {
	if cause, refused := f.state.Refused[settings]; refused {
		return nil, errors.New(cause)
	}
	owner, err := f.parser.parse(localFile, settings, 0)
	if err != nil {
		return nil, err
	}
	c, err := merge(f.nodes, owner)
	if err != nil || settings == "" || settings == f.state.Written {
		return c, err
	}
	return c, f.checkSyntax(ctx, c)
}

// writtenPartitions returns the partitions of MergedFile.
func (f *frontend) writtenPartitions() []entry {
	written, _ := f.parser.parse(MergedFile, f.node.Text(MergedFile), 0) // vcn has written it
	return slices.DeleteFunc(written, func(e entry) bool { return !e[0].is(partitionKey) || isDefaults(e) })
}

// partitionsInUse returns the partitions that have jobs. If the controller does not answer, any may have some.
func (f *frontend) partitionsInUse(ctx context.Context) (inUse []entry) {
	written := f.writtenPartitions()
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	out, err := slurm.Run(ctx, "", "squeue", "--noheader", "--all", "--format=%P")
	if err != nil {
		return written
	}
	names := strings.Fields(strings.ReplaceAll(out, ",", " "))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if i := indexOfPartition(written, name); i >= 0 {
			inUse = append(inUse, written[i])
		} else { // it was made with scontrol, or is in MainFile
			inUse = append(inUse, entry{{partitionKey, name}})
		}
	}
	return inUse
}

// problem returns why MergedFile lacks the owner's settings, or nil.
func (f *frontend) problem() error {
	if f.state.Problem == "" {
		return nil
	}
	return errors.New(f.state.Problem)
}

// notice returns what the owner should know of the settings, or "".
func (f *frontend) notice() string {
	if settings, _, _ := f.ownerSettings(); settings != f.state.Read {
		return localFile + " has changed; to apply it, run on the frontend: sudo scontrol reconfigure"
	}
	if f.state.Problem != "" {
		return f.state.Problem
	}
	notices := f.keptNotices()
	if f.node.Exists(formerFile) {
		notices = append(notices, "the edits of the former slurm.conf are in "+formerFile+"; move them to local.conf, and delete that file")
	}
	return strings.Join(notices, "; ")
}

func (f *frontend) keptNotices() (notices []string) {
	for _, name := range f.state.Kept {
		notices = append(notices, fmt.Sprintf("partition %s is not in %s, so it takes no new jobs and stays only for those that it has", name, localFile))
	}
	return notices
}

// replace gives a file a text, unless it has that already. All accounts may read it.
func (f *frontend) replace(name, text string) error {
	if f.node.Exists(name) && f.node.Text(name) == text {
		return nil
	}
	return f.node.ReplaceOrOverwrite(name, node.File{Content: []byte(text), Mode: 0o644, UID: os.Getuid(), GID: os.Getgid()})
}
