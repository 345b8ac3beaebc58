package live

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"strings"

	"vcn/rolls/guest/node"
)

const (
	// pendingOnDisk and pendingInMemory list the files that have changed since the last run that succeeded.
	pendingOnDisk   = stateDir + "/reload"
	pendingInMemory = memoryDir + "/reload"
	// pendingLost says that pendingOnDisk is incomplete. It is empty, and so needs no room.
	pendingLost = stateDir + "/reload-lost"
	// finishedDir has a file for each script that has succeeded while another step still fails.
	finishedDir = memoryDir + "/reloaded"
)

// Unfinished reports whether a change has begun and not succeeded.
func Unfinished(n node.Node) bool { return n.Exists(pendingOnDisk) || n.Exists(pendingLost) }

func (c *change) addPending(path string) error {
	if c.node.Write(pendingOnDisk, path+"\n", os.O_APPEND) == nil {
		return nil
	}
	_ = c.node.Write(pendingLost, "", 0) // the change must go on without it
	return c.node.Write(pendingInMemory, path+"\n", os.O_APPEND)
}

// restorePending takes all files for changed if a boot has lost a part of the list.
func (c *change) restorePending() error {
	if !c.node.Exists(pendingLost) || c.node.Exists(pendingInMemory) {
		return nil
	}
	var list strings.Builder
	for _, file := range c.files {
		list.WriteString(file.path + "\n")
	}
	return c.node.Write(pendingInMemory, list.String(), 0)
}

// clearPending ends a change. What it cannot remove only causes a needless reload.
func (c *change) clearPending() {
	for _, name := range []string{pendingOnDisk, pendingLost, pendingInMemory, finishedDir} {
		_ = os.RemoveAll(c.node.Path(name))
	}
}

func (c *change) forgetFinishedReloads() { _ = os.RemoveAll(c.node.Path(finishedDir)) }

// runReloads runs the scripts whose files have changed, and notes their failures.
func (c *change) runReloads() error {
	changed := map[string]bool{}
	for line := range strings.Lines(c.node.Text(pendingOnDisk) + c.node.Text(pendingInMemory)) {
		changed[strings.TrimSuffix(line, "\n")] = true
	}
	if len(changed) == 0 {
		return nil
	}
	scratch := c.node.Path(scratchDir)
	if err := cmp.Or(os.RemoveAll(scratch), os.MkdirAll(scratch, 0o700)); err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	env := append(os.Environ(), "LC_ALL=C")
	if c.diskDiffers {
		for _, file := range c.files {
			if err := c.node.Write(stagingDir+file.path, string(file.Content), 0); err != nil {
				return err
			}
		}
		env = append(env, StagingVariable+"="+c.node.Path(stagingDir))
	}
	for _, script := range c.scripts {
		name := path.Base(script.path)
		finished := finishedDir + "/" + c.digest + "-" + name
		if !concerns(script, changed) || c.node.Exists(finished) {
			continue
		}
		err := c.runScript(script, env)
		if err == nil {
			err = c.node.Write(finished, "", 0)
		}
		_, roll, _ := strings.Cut(name, "-")
		c.noteFailure("roll "+roll, err)
	}
	return nil
}

// concerns reports whether a script is for a changed file. One that names no files is for all.
func concerns(script entry, changed map[string]bool) bool {
	namesFiles := false
	for line := range strings.SplitSeq(string(script.Content), "\n") {
		if file, ok := strings.CutPrefix(line, "# file: "); ok {
			if changed[file] {
				return true
			}
			namesFiles = true
		}
	}
	return !namesFiles
}

// runScript runs a reload script. If that fails, the error is its last line.
func (c *change) runScript(script entry, env []string) error {
	program, log := stagingDir+script.path, scratchDir+"/output"
	if err := c.node.Write(program, string(script.Content), 0); err != nil {
		return err
	}
	// A daemon that the script starts would keep a pipe open.
	output, err := os.Create(c.node.Path(log))
	if err != nil {
		return err
	}
	defer output.Close()
	cmd := exec.Command("/bin/sh", c.node.Path(program))
	cmd.Env, cmd.Stdout, cmd.Stderr = env, output, output
	if err = cmd.Run(); err == nil {
		return nil
	}
	said := strings.TrimSpace(strings.ReplaceAll(c.node.Text(log), c.node.Path(stagingDir), ""))
	if said == "" {
		return err
	}
	fmt.Fprintln(os.Stderr, said)
	return errors.New(said[strings.LastIndexByte(said, '\n')+1:])
}
