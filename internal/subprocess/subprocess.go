package subprocess

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// Output runs a program and returns its standard output. An error has its standard error.
func Output(cmd *exec.Cmd) (string, error) {
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("run %s: %w: %s", strings.Join(cmd.Args, " "), err, bytes.TrimSpace(said.Bytes()))
	}
	return string(out), nil
}

// sudoer returns the person who called sudo, or nil if there is none but root.
func sudoer() *user.User {
	if who, err := user.LookupId(os.Getenv("SUDO_UID")); err == nil && who.Uid != "0" {
		return who
	}
	return nil
}

// CallerHome returns the home directory of the person who called sudo, or else that of this process.
func CallerHome() string {
	if who := sudoer(); who != nil {
		return who.HomeDir
	}
	return os.Getenv("HOME")
}

// OutputAsCaller is Output with the rights of the person who called sudo, if there is one.
func OutputAsCaller(cmd *exec.Cmd) (string, error) {
	if who := sudoer(); who != nil {
		uid, uidErr := strconv.ParseUint(who.Uid, 10, 32)
		gid, gidErr := strconv.ParseUint(who.Gid, 10, 32)
		if err := errors.Join(uidErr, gidErr); err != nil {
			return "", fmt.Errorf("read who called sudo: %w", err)
		}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
		cmd.Env = append(os.Environ(), "HOME="+who.HomeDir)
	}
	return Output(cmd)
}

// Vcnctl runs the vcnctl beside this program, as OutputAsCaller does.
func Vcnctl(ctx context.Context, stdin string, args ...string) (string, error) {
	exe, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find vcnctl: %w", err)
	}
	cmd := exec.CommandContext(ctx, filepath.Join(filepath.Dir(exe), "vcnctl"), args...)
	cmd.Stdin = strings.NewReader(stdin)
	return OutputAsCaller(cmd)
}
