//go:build programs && rooted && scenarios

package restic

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/hosttest"
	"vcn/rolls"
	"vcn/test/ceph"
	"vcn/test/debian"
)

// appendOnly is the policy of a bucket in which the user appender may delete nothing but locks.
const appendOnly = `{"Version": "2012-10-17", "Statement": [
	{"Effect": "Allow", "Principal": {"AWS": ["arn:aws:iam:::user/appender"]}, "Resource": ["arn:aws:s3:::%[1]s", "arn:aws:s3:::%[1]s/*"],
		"Action": ["s3:ListBucket", "s3:GetBucketLocation", "s3:GetObject", "s3:PutObject"]},
	{"Effect": "Allow", "Principal": {"AWS": ["arn:aws:iam:::user/appender"]}, "Resource": ["arn:aws:s3:::%[1]s/locks/*"], "Action": ["s3:DeleteObject"]}]}`

func TestBackupsOnS3(t *testing.T) {
	runProgram(t, "../../deploy/install-deps", "servers")
	cluster, err := ceph.Start(t.Context(), t.TempDir(), netip.MustParseAddr("127.0.0.1"))
	succeeds(t, err)
	t.Cleanup(cluster.Stop)
	server, err := cluster.StartGateway(t.Context())
	succeeds(t, err)
	succeeds(t, cluster.AddS3User(t.Context(), "key", "secret"), cluster.AddS3User(t.Context(), "appender", "secret"))
	for version, system := range map[string]rolls.System{"0.14": rolls.Debian12, "0.18": rolls.Debian13} {
		t.Run(version, func(t *testing.T) {
			t.Setenv("PATH", filepath.Dir(debian.Program(t, system, "/usr/bin/restic"))+":"+os.Getenv("PATH"))
			if got := runProgram(t, "restic", "version"); !strings.HasPrefix(got, "restic "+version) {
				t.Fatalf("this is %s", got)
			}
			bucket := system.Codename()
			r := made(t, "s3:"+server+"/"+bucket)
			t.Run("contract", func(t *testing.T) { hosttest.TestBackups(t, r) })
			t.Run("prune", func(t *testing.T) { checkPrune(t, r) })
			t.Run("locks", func(t *testing.T) { checkSaveWaitsForALock(t, r) })
			t.Run("wrong key", func(t *testing.T) { checkFailsSoon(t, withKey(t, r, "key", "wrong"), "(?i)signature|access denied") })
			t.Run("dead port", func(t *testing.T) {
				closed := httptest.NewServer(nil)
				closed.Close()
				dead := r
				dead.Location = "s3:" + closed.URL + "/" + bucket
				checkFailsSoon(t, dead, "connection refused")
			})
			t.Run("append-only key", func(t *testing.T) {
				runProgram(t, "curl", "-sS", "--fail-with-body", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", "key:secret", "-X", "PUT",
					"-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "--json", fmt.Sprintf(appendOnly, bucket), server+"/"+bucket+"?policy=")
				appender := withKey(t, r, "appender", "secret")
				err := appender.Forget(t.Context(), []string{saveText(t, appender, "stays")})
				wantError(t, err, "(?i)may delete|access ?denied")
			})
		})
	}
}

func succeeds(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, pattern string) {
	t.Helper()
	t.Log(err)
	if text := fmt.Sprint(err); !regexp.MustCompile(pattern).MatchString(text) || strings.Contains(text, "interrupt") {
		t.Errorf("want the cause %q", pattern)
	}
}

func runProgram(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", program, err, out)
	}
	return string(out)
}

func withKey(t *testing.T, r Repository, key, secret string) Repository {
	r.EnvironmentFile = filepath.Join(t.TempDir(), "environment")
	succeeds(t, os.WriteFile(r.EnvironmentFile, []byte("AWS_ACCESS_KEY_ID="+key+"\nAWS_SECRET_ACCESS_KEY="+secret), 0o600))
	return r
}

func saveText(t *testing.T, r Repository, text string) (id string) {
	t.Helper()
	id, err := r.SaveState(t.Context(), hostops.StateBackup{Time: time.Now()}, []byte(text))
	succeeds(t, err)
	return id
}

func countFiles(t *testing.T, r Repository, kind string) int {
	t.Helper()
	out, err := r.run(t.Context(), "list", kind, "--no-lock", "--quiet")
	succeeds(t, err)
	return strings.Count(string(out), "\n")
}

func checkPrune(t *testing.T, r Repository) {
	succeeds(t, r.Forget(t.Context(), []string{saveText(t, r, "goes")}))
	before := countFiles(t, r, "packs")
	for _, r.NoPrune = range []bool{true, false} {
		succeeds(t, r.Prune(t.Context()))
		if after := countFiles(t, r, "packs"); after > before || (after == before) != r.NoPrune {
			t.Errorf("with NoPrune %t, %d packs have become %d", r.NoPrune, before, after)
		}
	}
	_, err := r.run(t.Context(), "check", "--read-data")
	succeeds(t, err)
}

// checkSaveWaitsForALock has "key passwd" hold an exclusive lock, as a prune does, while it waits for its input.
func checkSaveWaitsForALock(t *testing.T, r Repository) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	holder, err := r.command(ctx, "key", "passwd", "--new-password-file", "/dev/stdin")
	succeeds(t, err)
	password, err := holder.StdinPipe()
	succeeds(t, err, holder.Start())
	for countFiles(t, r, "locks") == 0 {
		succeeds(t, ctx.Err())
	}
	var killed atomic.Bool
	timer := time.AfterFunc(10*time.Second, func() { // several tries take less
		killed.Store(true)
		_ = holder.Process.Kill() // its lock stays behind
		_ = holder.Wait()
	})
	defer timer.Stop()
	_, _, err = r.Save(ctx, hostops.Backup{SizeBytes: 1 << 20, Time: time.Now()}, hosttest.SampleDisk(nil))
	password.Close()
	if err != nil || !killed.Load() {
		t.Errorf("Save: %v; it has waited for the lock: %t", err, killed.Load())
	}
}

func checkFailsSoon(t *testing.T, r Repository, cause string) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	doctor, cancelDoctor := context.WithTimeout(ctx, 10*time.Second)
	defer cancelDoctor()
	var calls sync.WaitGroup
	for _, ctx := range []context.Context{ctx, doctor} {
		calls.Go(func() {
			_, err := r.List(ctx, "")
			wantError(t, err, cause)
		})
	}
	calls.Go(func() {
		_, _, err := r.Save(ctx, hostops.Backup{SizeBytes: 1 << 20}, hosttest.SampleDisk(nil))
		wantError(t, err, cause)
	})
	calls.Go(func() { wantError(t, r.Forget(ctx, []string{"0123abcd"}), cause) })
	calls.Go(func() { wantError(t, r.Prune(ctx), cause) })
	calls.Wait()
	succeeds(t, ctx.Err())
}
