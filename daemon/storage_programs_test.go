//go:build programs

package daemon

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/snapshot"
	"vcn/daemon/rescue"
	"vcn/hostops/restic"
)

func TestTheManualGetsASnapshotBackWhenNoHostIsLeft_Slow(t *testing.T) {
	t.Parallel()
	s, dir, ctx := newSite(t), t.TempDir(), t.Context()
	repository := restic.Repository{Location: filepath.Join(dir, "repository"), PasswordFile: filepath.Join(dir, "password"), CacheDir: filepath.Join(dir, "cache")}
	runCommand := func(line string) {
		cmd := exec.CommandContext(ctx, "sh", "-c", line)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "RESTIC_REPOSITORY="+repository.Location, "RESTIC_PASSWORD_FILE="+repository.PasswordFile, "RESTIC_CACHE_DIR="+repository.CacheDir)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", line, err, out)
		}
	}
	key, err := snapshot.NewKey()
	s.must(err)
	keyFile := filepath.Join(dir, "lab.key")
	s.must(os.WriteFile(keyFile, key.Text(), 0o600))
	s.must(os.WriteFile(repository.PasswordFile, []byte("secret"), 0o600))
	s.backups = repository
	s.start(1)
	s.hosts[1].node.RunAsLeader("snapshots", s.hosts[1].keeper.Run)
	token, operator := s.createToken(api.TokenRequest{Kind: api.TokenOperator}), s.client(1)
	s.until("seal", func() error {
		_, err := operator.SetSnapshotKey(ctx, api.SnapshotKey{PublicKey: key.Public()})
		return err
	})
	s.until("the doctor misses the repository", func() error {
		found, _ := operator.Findings(ctx, client.DoctorQuery{})
		return missing(strings.Contains(fmt.Sprint(found), "the backup of the control state fails"))
	})

	runCommand("restic init")
	s.hosts[1].keeper.Wake()
	s.until("the list names the backup", func() error {
		list, _ := operator.Snapshots(ctx)
		return missing(len(list) > 0 && list[0].Backup != "")
	})
	s.stop(1)
	s.must(os.RemoveAll(s.config(1).DataDir))

	manual, err := os.ReadFile("../docs/howto/recover.md")
	s.must(err)
	for _, line := range regexp.MustCompile(`(?m)^restic .*`).FindAllString(string(manual), -1) {
		runCommand(line)
	}
	plan, err := rescue.PlanRestore(ctx, s.config(2), filepath.Join(dir, "state.vcnsnapshot"), rescue.RestoreOptions{KeyFile: keyFile})
	s.must(err)
	s.must(plan.Do())
	s.start(2)
	s.until("the new machine takes the token", func() error { return missing(s.get(2, token.Secret, api.PathReservations).Code == 200) })
}
