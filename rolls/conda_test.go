package rolls

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/rolls/guestapi"
)

// says runs a script, and checks its exit code and a part of its output.
func (s *shell) says(code int, text, script string, args ...string) {
	s.t.Helper()
	cmd := s.command(script, args...)
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), text) {
		s.t.Errorf("%s %q: %v, want %d and %q:\n%s", filepath.Base(script), args, cmd.ProcessState, code, text, out)
	}
}

// envsShell returns a frontend with stand-ins for the programs that vcn-env runs. TestResearchersPrograms has the real ones.
func envsShell(t *testing.T) (s *shell, vcnEnv, file string) {
	s = newShell(t)
	s.stub("squeue", `cat "$VCN_ROOT/jobs"`)
	s.stub("sync", ":")
	s.stub("micromamba", `for prefix; do :; done
tree=$VCN_ROOT$prefix
case $1 in
create) mkdir -p $tree/conda-meta $tree/share/jupyter/kernels/ir && install -m 4770 /dev/null $tree/conda-meta/r.json
	echo '{"argv": ["'$prefix'/bin/R"], "language": "R"}' >$tree/share/jupyter/kernels/ir/kernel.json ;;
list) echo 'http://mirror/r.conda#12' ;;
shell) echo "export PATH=$prefix/bin:\$PATH R_HOME=$prefix/lib" ;;
esac`)
	s.write("environment.yml", "dependencies: [r-irkernel]")
	return s, s.ability(guestapi.Envs), filepath.Join(s.root, "environment.yml")
}

func TestEnvironmentsGetVersionsThatAreNeverGivenTwice(t *testing.T) {
	s, vcnEnv, file := envsShell(t)
	s.says(0, "Added lab/1", vcnEnv, "add", "lab", file)
	s.want("apps/modules/lab/1.lua", `whatis("a conda environment; its packages are in /apps/envs/lab-1.lock.txt")
prepend_path("PATH", "/home/.apps/envs/lab-1/bin")
pushenv("R_HOME", "/home/.apps/envs/lab-1/lib")
`)
	if info, err := os.Stat(filepath.Join(s.root, "home/.apps/envs/lab-1/conda-meta/r.json")); err != nil || info.Mode() != 0o755 {
		t.Errorf("a file of mode 4770 has become %v, %v", info, err)
	}
	s.says(0, "Added lab/2", vcnEnv, "add", "lab", file)
	s.write("jobs", "7\n")
	s.says(1, "add --force", vcnEnv, "remove", "lab/2")
	s.says(0, "Removed lab/2", vcnEnv, "remove", "lab/2", "--force")
	s.says(0, `"module":"lab/1"`, vcnEnv, "list", "-o", "json")
	kernel := filepath.Join(s.root, "apps/kernels/lab.ir/kernel.json")
	if text, err := os.ReadFile(kernel); !strings.Contains(string(text), `"ir","R"]`) {
		t.Errorf("the kernel is %s, %v", text, err)
	}
	s.says(0, "Removed lab/1", vcnEnv, "remove", "--force", "lab")
	if _, err := os.Stat(kernel); err == nil {
		t.Error("the kernel outlasts the last version")
	}
	s.says(0, "Added lab/3", vcnEnv, "add", "lab", file)
}

func TestEnvironmentThatIsNotBuiltLeavesNothing(t *testing.T) {
	s, vcnEnv, file := envsShell(t)
	s.says(guestapi.ExitUsage, `NAME: "../x"`, vcnEnv, "add", "../x", file)
	s.says(1, "No such file", vcnEnv, "add", "lab", "missing.yml")
	s.write("apps/modules/gcc/14.lua", "")
	s.says(1, "another module gcc", vcnEnv, "add", "gcc", file)
	s.write("home/.apps/envs/.building", "cut-off-1") // as a power cut leaves it
	s.write("home/.apps/envs/cut-off-1/bin/python", "")
	for said, end := range map[string]string{"lab/1 was not added: write it": "exit 1", "interrupted": "kill -INT $PPID; sleep 600"} {
		s.stub("sync", end)
		s.says(1, said, vcnEnv, "add", "lab", file)
		for _, dir := range []string{"apps/envs", "home/.apps/envs", "apps/modules/lab", "var/cache/vcn-env"} {
			if left, _ := os.ReadDir(filepath.Join(s.root, dir)); len(left) > 0 {
				t.Errorf("%s: %s has %v", said, dir, left)
			}
		}
	}
}

func TestMicromambaIsFetchedOnceAndOnlyWithItsDigest(t *testing.T) {
	const fetch, program = "builtin/conda/fetch-micromamba", "\x7fELF"
	s := newShell(t)
	s.write("etc/vcn/micromamba", "")
	s.says(78, "nodes.conda", fetch)
	s.write("etc/vcn/micromamba", fmt.Sprintf("%x http://mirror/micromamba\n", sha256.Sum256([]byte(program))))
	s.stub("curl", "echo refused >&2; exit 7")
	s.says(1, "tries again each minute: refused", fetch)
	s.stub("curl", `printf '\177ELF, changed' >download`)
	s.says(78, "does not have the SHA-256", fetch)
	s.stub("curl", `printf '\177ELF' >download`)
	s.says(0, "", fetch)
	s.stub("curl", "exit 7")
	s.says(0, "", fetch)
	s.want("home/.apps/micromamba/micromamba", program)
}

func TestFailedEnvironmentGetsAdviceOnItsFile(t *testing.T) {
	const (
		channels = "channels: pytorch, nvidia: this site offers only conda-forge, bioconda"
		export   = "conda env export --from-history"
		fromMac  = "dependencies:\r\n  - ca-certificates=2024.8.30=hf0a4a13_0\r\n  - openssl=3.3.2=h8359307_0\r\n"
	)
	s, vcnEnv, file := envsShell(t)
	s.stub("micromamba", "exit 1")
	s.write("etc/conda/condarc", "channel_alias: \"http://mirror\"\nchannels:\n  - \"conda-forge\"\n  - \"bioconda\"\ndefault_channels:\n  - \"http://mirror/bioconda\"\n")
	for text, want := range map[string]string{
		"channels:\n- pytorch # for torch\n- defaults\n\n- nvidia/label/cuda-12\ndependencies: [numpy]": channels,
		"channels: [pytorch, 'bioconda']\ndependencies:\n  - nvidia::cuda":                              channels,
		"channels: [conda-forge, nodefaults, 'https://example.org/own']\ndependencies: [nunpy]":         "",

		fromMac: export,
		"\xff\xfe" + strings.Join(strings.Split(fromMac, ""), "\x00"): export,
		fromMac + "  - libgcc=14.1.0=h77fa898_1\r\n":                  "",
	} {
		s.write("environment.yml", text)
		out, _ := s.command(vcnEnv, "add", "lab", file).CombinedOutput()
		_, advice, failed := strings.Cut(string(out), "micromamba: exit status 1\n")
		if !failed || !strings.Contains(advice, want) || strings.Count(advice, "\n") != min(len(want), 1) {
			t.Errorf("%q: want %q:\n%s", text, want, out)
		}
	}
}

func TestLockFileOfAnotherSystemGetsAWarning(t *testing.T) {
	s, vcnEnv, file := envsShell(t)
	s.write("environment.yml", "@EXPLICIT\nhttp://mirror/conda-forge/osx-arm64/r-base-4.4.1-0.conda\n")
	s.says(0, "packages for macOS or Windows", vcnEnv, "add", "lab", file)
}

func TestCondaFindsSharedEnvironmentsAfterTheAccountsOwn(t *testing.T) {
	s := newShell(t)
	s.env = append(s.env, "MAMBA_ROOT_PREFIX="+s.root+"/own")
	for _, name := range []string{"conda", "mamba"} {
		s.stub(name, `exec bash builtin/conda/conda "$@"`)
	}
	s.stub("micromamba", `[ "$1" = shell ] || exec echo "$@"; for last; do :; done; echo "ACTIVE=$last\$not_set"`)
	for _, id := range []string{"lab-2", "lab-10", "lab-x-11", "mine-1"} {
		s.write("home/.apps/envs/"+id+"/.vcn-size", "1")
	}
	s.write("home/.apps/envs/lab-11/bin/python", "") // it is being built
	s.write("own/envs/mine/bin/python", "")
	shared := s.root + "/home/.apps/envs/"
	for command, want := range map[string]string{
		`conda activate lab; echo $ACTIVE`:                    shared + "lab-10\n",
		`mamba activate lab/2; echo $ACTIVE`:                  shared + "lab-2\n",
		`conda activate mine; echo $ACTIVE`:                   "mine\n",
		`conda run --no-capture-output --name=lab ls -n mine`: "run --prefix " + shared + "lab-10 ls -n mine\n",
		`mamba run -n mine ls`:                                "run -n mine ls\n",
	} {
		s.write("job.sh", "set -eu\n. builtin/conda/functions.sh\n"+command)
		if got, _ := s.run(nil, s.root+"/job.sh"); got != want {
			t.Errorf("%s: %q, want %q", command, got, want)
		}
	}
}
