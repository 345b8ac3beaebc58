//go:build programs

package cli

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"al.essio.dev/pkg/shellescape"

	"vcn/cli/treecopy"
	"vcn/internal/shellquote"
)

// BenchmarkRunOfSmallFiles sends 20 000 small files of a repository to an sshd on loopback, and fetches as many results.
// In turns, tar does the same through the same ssh. vcnctl's time has all that it does for the files: it asks git, keeps
// copies, and looks through the homes afterwards.
func BenchmarkRunOfSmallFiles(b *testing.B) {
	top, port := b.TempDir(), freePort(b)
	newSSHKey(b, top+"/host")
	hostKey, _ := os.ReadFile(top + "/host") // sshd fails without
	startSSHD(b, "127.0.0.1", port, newSSHKey(b, top+"/key"), hostKey)
	ssh := shellescape.QuoteCommand([]string{"ssh", "-F", "none", "-i", top + "/key", "-p", fmt.Sprint(port), "-o", "StrictHostKeyChecking=no",
		"-o", "UserKnownHostsFile=" + top + "/known", "-o", "LogLevel=error", "127.0.0.1"})
	var byTar, byRun time.Duration
	for b.Loop() {
		byTar += timeRoundTrip(b, func(dir, home string) {
			shell(b, dir, "tar -c --exclude=.git . | "+ssh+" tar -x -C "+home+"/run")
		}, func(dir, home string) {
			shell(b, dir, ssh+" tar -c -C "+home+"/run out | tar -x")
		})
		byRun += timeRoundTrip(b, func(dir, home string) {
			project, err := treecopy.ScanProject(b.Context(), dir, nil)
			project.EarlierResults()
			err = errors.Join(err, project.RecordUpload(b.Context(), "u"))
			send, sendErr := treecopy.NewSend(b.Context(), dir, "u", nil)
			if err := errors.Join(err, sendErr); err != nil {
				b.Fatal(err)
			}
			send.Destination = "run"
			copyThrough(b, ssh, home, send)
			treecopy.CompleteUpload(dir, "u")
		}, func(dir, home string) {
			fetch := &treecopy.Fetch{Source: "run", Dir: dir, Paths: []string{"out"}, Survey: true, Of: treecopy.RunInfo{ID: "r", Name: "r", Upload: "u"}}
			if copyThrough(b, ssh, home, fetch); fetch.Files != smallFiles || !fetch.Surveyed || len(fetch.Left) > 0 {
				b.Fatalf("%d files have arrived, and %d are left", fetch.Files, len(fetch.Left))
			}
		})
	}
	b.ReportMetric(byTar.Seconds()/float64(b.N), "tar-s")
	b.ReportMetric(byRun.Seconds()/float64(b.N), "run-s")
	b.ReportMetric(byRun.Seconds()/byTar.Seconds(), "run/tar")
}

const smallFiles = 20_000

// timeRoundTrip returns the time of send and fetch, in a new repository and a new home.
func timeRoundTrip(b *testing.B, send, fetch func(dir, home string)) time.Duration {
	dir, home := b.TempDir(), b.TempDir()+"/alice"
	timed := func(step func(dir, home string)) time.Duration {
		syscall.Sync()
		began := time.Now()
		step(dir, home)
		return time.Since(began)
	}
	plantSmallFiles(b, dir+"/in")
	shell(b, dir, "git init -q && mkdir -p "+home+"/run "+home+"/.vcn-uploads")
	took := timed(send)
	shell(b, home, "touch .vcn-uploads/u")
	plantSmallFiles(b, home+"/run/out")
	return took + timed(fetch)
}

// plantSmallFiles makes files of up to 4 KiB, a hundred in each directory.
func plantSmallFiles(b *testing.B, dir string) {
	for i := range smallFiles {
		name := filepath.Join(dir, fmt.Sprint(i/100), fmt.Sprint(i, ".txt"))
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			b.Fatal(err)
		}
		write(b, name, strings.Repeat("x", i%4096))
	}
}

func shell(b *testing.B, dir, script string) {
	cmd := exec.CommandContext(b.Context(), "bash", "-o", "pipefail", "-c", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("%s: %v: %s", script, err, out)
	}
}

func copyThrough(b *testing.B, ssh, home string, job treecopy.Copy) {
	cmd := exec.CommandContext(b.Context(), "sh", "-c", "exec "+ssh+" "+shellquote.Quote("HOME="+home+" "+job.Command()))
	to, toErr := cmd.StdinPipe()
	from, fromErr := cmd.StdoutPipe()
	if err := errors.Join(toErr, fromErr, cmd.Start()); err != nil {
		b.Fatal(err)
	}
	report, err := job.Run(from, to)
	if err := errors.Join(err, to.Close(), cmd.Wait()); err != nil || report.Skipped > 0 {
		b.Fatal(err, report)
	}
}
