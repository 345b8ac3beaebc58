package runcheck

import (
	"cmp"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"mvdan.cc/sh/v3/shell"

	"vcn/api"
)

// files has contents by name. A name that ends in "*" is executable, and one that ends in "!" is not sent.
type files map[string]string

var project = files{
	"job.sh":        "#!/bin/sh\n#SBATCH --time=1:00:00 --mem=448\nhostname\n",
	"large.sh":      "#!/bin/sh\n#SBATCH --mem=4G\nhostname\n",
	"run.sh*":       "#!/bin/sh\necho run\n",
	"train.py":      "print(1)\r\n",
	"src/model.R":   "1\n",
	"local.sh!":     "#!/bin/sh\n",
	"sim*":          "\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\x3e\x00",
	"mac*":          "\xcf\xfa\xed\xfe\x0c\x00\x00\x01",
	"my job/a b.sh": "#!/bin/sh\n",
}

// runOf returns a run of alice with the defaults of vcnctl and the roll slurm, for an hour. Its directory has project and more.
func runOf(t *testing.T, command string, more files) Run {
	t.Helper()
	words, err := shell.Fields(command, func(string) string { return "" })
	if err != nil {
		t.Fatal(err)
	}
	tree, keptBack := fstest.MapFS{}, map[string]bool{}
	for _, set := range []files{project, more} {
		for marked, content := range set {
			name, mode := strings.TrimRight(marked, "*!"), fs.FileMode(0o644)
			if strings.HasSuffix(marked, "*") {
				mode = 0o755
			}
			tree[name], keptBack[name] = &fstest.MapFile{Data: []byte(content), Mode: mode}, strings.HasSuffix(marked, "!")
		}
	}
	return Run{
		Spec: api.Spec{
			Workers: []api.WorkerGroup{{Count: 1}}, Rolls: []string{"slurm"}, Users: []api.User{{Name: "alice"}},
			Run: &api.Run{Command: words, Dir: "fit"},
		},
		Length: time.Hour, Dir: "/Users/alice/study", Files: tree, IsSent: func(name string) bool { return !keptBack[name] },
	}
}

// example is a run, and parts of its warnings.
type example struct {
	command string // default: sh x.sh
	script  string // x.sh, which is executable
	files   files
	with    func(*Run)
	want    []string
}

func (e example) run(t *testing.T) Run {
	t.Helper()
	more := files{"x.sh*": e.script}
	for name, content := range e.files {
		more[name] = content
	}
	r := runOf(t, cmp.Or(e.command, "sh x.sh"), more)
	if e.with != nil {
		e.with(&r)
	}
	return r
}

func checkExamples(t *testing.T, examples []example) {
	t.Helper()
	for _, e := range examples {
		if got := Warnings(e.run(t)); !slices.EqualFunc(got, e.want, strings.Contains) {
			t.Errorf("-- %s with %q:\n got %q\nwant %q", e.command, e.script, got, e.want)
		}
	}
}

func want(parts ...string) []string { return parts }

func withRolls(names ...string) func(*Run) { return func(r *Run) { r.Spec.Rolls = names } }

func withPackages(r *Run) { r.Spec.Packages = []string{"gromacs"} }

func withKeptHomes(r *Run) { r.KeptHomes = true }

func inDir(dir string) func(*Run) { return func(r *Run) { r.Dir = dir } }

func TestGoodRunsGetNoWarning(t *testing.T) {
	checkExamples(t, []example{
		{command: "sbatch job.sh"},
		{command: "sbatch --parsable -J fit -o out/%j.log --array 1-100 -W job.sh --mem=9G"},
		{command: "sbatch --wrap 'hostname | sort'"},
		{command: "sbatch 'my job/a b.sh'"},
		{command: "'./my job/c d.sh'", files: files{"my job/c d.sh*": "#!/bin/sh\n"}},
		{command: "srun -l sim"},
		{command: "./run.sh --out /tmp/x --max-tokens=5 --pad-token=x --key=2 --token-file=t --password-stdin"},
		{command: "true"},
		{command: "script -qc ./sim log"},
		{script: "source /home/alice/.bashrc"},
		{command: "/bin/hostname"},
		{command: "sh -c 'wc -l *.csv | sort -n >lines'"},
		{command: "cut -d '|' -f 1 job.sh"},
		{command: "grep -c '>' job.sh"},
		{command: "find . -exec ls {} ';'"},
		{command: "python3 train.py", with: withRolls("jupyter")},
		{command: "python3 -m pytest tests", with: withRolls("python@1.2")},
		{command: "make -j4", with: withRolls("openmpi")},
		{command: "./x.sh", script: "echo no first line\n"},
		{command: "./x.sh", script: "#!/usr/bin/perl -w\r\nprint 1;\r\n"},
		{script: "# from Windows\r\ncat >dos.txt <<E\na\r\nE\n"},
		{script: "mkdir -p results\nln -s \"$PWD/w\" results/total\nls -A >results/arrived\nsbatch job.sh\necho a >/dev/stderr\n"},
		{script: "for try in 1 2; do srun test $try = 2 && break; done", files: files{"test*": "\x7fELF\x00"}},
		{script: "sh x.sh"},
		{script: "exit\nsbatch large.sh"},
		{script: "cat <<E\nsbatch large.sh\nE\necho mpirun /Users/alice/study/job.sh"},
	})
}

func TestNothingIsSaidInDoubt(t *testing.T) {
	checkExamples(t, []example{
		{script: `sbatch "$job"; sbatch $options large.sh; sbatch --mem=$m large.sh; sbatch j*.sh; sh ~/a.sh`},
		{script: `sbatch --mem=4G $smaller job.sh`},
		{script: "cd sub\nsbatch large.sh\n./a.sh"},
		{command: "sbatch --chdir=sub other.sh"},
		{command: "env -C sub ./other.sh"},
		{script: "echo true >made.sh; sh made.sh"},
		{script: "cp run.sh copy.sh; ./copy.sh"},
		{script: "cp -r src gen; sh gen/a.sh"},
		{script: "cp -r src/. .; sh a.sh"},
		{script: "tar xf code.tar; ./configure"},
		{script: "make && ./mac && ./job.sh", with: withRolls("devel")},
		{script: "chmod +x job.sh; ./job.sh"},
		{script: "sed -i s/4G/4M/ *.sh; sbatch large.sh"},
		{script: "./sim --write=large.sh; sbatch large.sh"},
		{script: "if command -v mpirun; then mpirun ./sim; else ./sim; fi"},
		{script: "which mpirun || exit 0; mpirun ./sim"},
		{script: "[ -f site.sh ] && . site.sh"},
		{script: "[[ -f site.sh ]] || exit 0; . site.sh"},
		{script: "module load gcc || true"},
		{script: "module load gcc 2>/dev/null"},
		{script: "srun -n 64 $options ./sim"},
		{command: "/opt/vendor/bin/fit", with: withPackages},
		{script: "case $1 in big) sbatch large.sh;; esac"},
		{script: "big() { sbatch large.sh; }\npython() { true; }\npython"},
		{script: ". ./venv/activate; python train.py", files: files{"venv/activate": "PATH=$V/bin:$PATH"}},
		{script: "python3 -m venv v; . v/bin/activate; python train.py", with: withRolls("python")},
		{script: "export PATH=$PWD:$PATH; run.sh; Rscript src/model.R"},
		{script: "sudo apt-get install -y make; make"},
		{script: "module load R; Rscript src/model.R", with: withRolls("conda")},
		{script: "export SBATCH_MEM_PER_NODE=100; sbatch large.sh"},
		{script: "if (("},
		{script: "sbatch large.sh\n" + strings.Repeat("#\n", scriptBytesMax)},
		{command: "sbatch large.sh", with: func(r *Run) { r.Variables = []string{"SBATCH_MEM_PER_NODE"} }},
		{command: "sbatch --test-only large.sh"},
		{command: "mpirun gmx", with: withPackages},
		{command: "python3 train.py", with: func(r *Run) { r.Spec.OS = "debian-12" }},
		{command: "sbatch -p gpu -C a100 --wrap /opt/site/bin/fit", with: withRolls("site-tools")},
		{command: "sbatch local.sh", with: withKeptHomes},
		{command: "/home/alice/bin/fit", with: withKeptHomes},
		{command: "/data/fit", with: func(r *Run) { r.Spec.Volumes = []api.VolumeMount{{Name: "in", Mount: "/data"}} }},
		{command: "sbatch /home/alice/fit/job.sh", with: inDir("/home/alice/fit")},
		{command: "./sim -o /home/alice/out.txt", with: inDir("/home/alice/study")},
		{command: "sbatch -t 9:00:00 job.sh", with: func(r *Run) { r.Length = 0 }},
	})
}

func TestCommandsAreFoundInsideOthers(t *testing.T) {
	large := want("large.sh:2 asks for --mem=4G")
	checkExamples(t, []example{
		{command: "env -u A B=1 nice -n 5 nohup timeout -k 5 1h /usr/bin/sbatch large.sh", want: large},
		{command: "time -p sbatch large.sh", with: withPackages, want: large},
		{command: "bash -euo pipefail -c 'echo a; sbatch \"large\".sh'", want: large},
		{command: "bash -lc 'sbatch <large.sh'", want: large},
		{command: "./x.sh", script: "#!/usr/bin/env bash\n./sim\nid=$(sbatch --parsable -J $n large.sh)", want: large},
		{command: "sbatch x.sh", script: "#!/bin/sh\nsbatch large.sh", want: large},
		{script: "n=$(sed -n 1p list); sbatch large.sh $n", want: large},
		{script: "for i in 1 2; do time sbatch large.sh $i || exit 1; done", want: large},
		{script: "(cd src; ls); mkdir -p out && . ./y.sh", files: files{"y.sh": "exec sbatch large.sh"}, want: large},
		{command: "srun -n1 ./x.sh", script: "#!/bin/sh\nmpirun -np 2 ./smi", want: want("x.sh:2 runs mpirun", "x.sh:2 needs ./smi")},
		{command: "sbatch --wrap='sh rnu.sh'", want: want("did you mean run.sh?")},
	})
}

func TestFilesThatWillNotBeThereAreNamed(t *testing.T) {
	checkExamples(t, []example{
		{command: "sbatch jbo.sh", want: want("the command needs jbo.sh, which is not in the directory; did you mean job.sh?")},
		{command: "./Run.sh", want: want("did you mean ./run.sh?")},
		{command: "Rscript --vanilla Src/model.r", with: withPackages, want: want("did you mean src/model.R?")},
		{command: "python3 -u evaluate.py", with: withRolls("python"), want: want("needs evaluate.py, which is not in the directory; correct")},
		{script: "mkdir out\necho a >out/log\nbash y", want: want("x.sh:3 needs y")},
		{script: "wc -l <data.csv", files: files{"data.csv!": ""}, want: want("add the line !data.csv to .vcnignore")},
		{command: "sbatch ./local.sh", want: want("is not sent; add the line !local.sh to .vcnignore")},
		{command: "./sum.x", files: files{"sum.c": ""}, want: want("build it from sum.c earlier in the run")},
		{script: "ln -s \"$PWD/w\" results/total\nsbatch jbo.sh", want: want("x.sh:2 needs jbo.sh")},
		{script: "./sim\nsh /Users/alice/study/job.sh", want: want("x.sh:2 has /Users/alice/study/job.sh")},
		{command: "sh ../job.sh", want: want("outside the directory")},
		{command: `'.\run.sh'`, want: want("write ./run.sh")},
		{command: "sbatch /Users/alice/study/job.sh", want: want("a path of this machine; write ./job.sh")},
		{command: "sbatch /home/alice/study/job.sh", with: inDir("/home/alice/study"), want: want("write ./job.sh")},
		{command: `sbatch 'C:\study\job.sh'`, with: inDir(`C:\study`), want: want("write ./job.sh")},
		{command: "./sim --in=/Users/alice/study/src/model.R", want: want("write ./src/model.R")},
		{command: "./sim /Users/alice/data.csv", want: want("outside the directory that is sent")},
		{command: "/opt/homebrew/bin/gmx", want: want("needs /opt/homebrew/bin/gmx, which the cluster does not have")},
		{command: "run.sh", with: withPackages, want: want("write ./run.sh")},
		{command: "sim", want: want("write ./sim")},
		{command: "sbtach job.sh", want: want("did you mean sbatch?")},
	})
}

func TestFilesThatCannotStartAreNamed(t *testing.T) {
	checkExamples(t, []example{
		{command: "./job.sh", want: want("run: chmod +x job.sh")},
		{command: "srun mac", want: want("mac is a program for macOS, and nodes have Linux on x86-64; build it in the cluster, with --rolls slurm,devel")},
		{command: "./a.exe", files: files{"a.exe": "MZ\x90\x00PE\x00\x00"}, want: want("for Windows")},
		{command: "./x.sh", script: "\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00", want: want("for ARM")},
		{command: "./x.sh", script: "#!/opt/homebrew/bin/bash\n", want: want("write #!/usr/bin/env bash")},
		{command: "./x.sh", script: "#!/usr/bin/env perl\r\n", want: want("x.sh has the line ends of Windows (CRLF)")},
		{command: "sbatch x.sh", script: "#!/bin/sh\ntrue\n# a\r\n", want: want("dos2unix x.sh")},
		{command: "sbatch x.sh", script: "#!/bin/sh\r\n#SBATCH -N2\r\nls\r\n", want: want("x.sh:2 asks for -N2,", "CRLF")},
		{command: "sbatch x.sh", script: "\ufeff#!/bin/sh\n", want: want("byte order mark")},
		{command: "sbatch x.sh", script: "\n#!/bin/sh\n", want: want("x.sh:1 does not begin with #!")},
		{command: "sbatch sim", want: want("write sbatch --wrap ./sim")},
		{script: "# a\r\n\r\nls\r\n", want: want("CRLF")},
		{script: "\xff\xfel\x00s\x00\r\x00\n\x00", want: want("UTF-16")},
	})
}

func TestWindowsNeedsNoExecutableBit(t *testing.T) {
	hasModes = false
	t.Cleanup(func() { hasModes = true })
	checkExamples(t, []example{{command: "./job.sh"}})
}

func TestWordsForAShellGetACommandThatWorks(t *testing.T) {
	for command, advice := range map[string]string{
		"'sbatch job.sh'":              "sbatch job.sh",
		"'./run.sh src/model.R'":       "./run.sh src/model.R",
		"'N=1 sbatch job.sh'":          "sh -c 'N=1 sbatch job.sh'",
		"'ls|wc'":                      "sh -c 'ls|wc'",
		"ls -l '|' wc":                 "sh -c 'ls -l | wc'",
		"echo 'a b' '>' out":           `sh -c 'echo '\''a b'\'' > out'`,
		"./sim '&&' sbatch job.sh '&'": "sh -c './sim && sbatch job.sh &'",
	} {
		got := Warnings(runOf(t, command, nil))
		if len(got) != 1 || !strings.HasSuffix(got[0], "; write -- "+advice) {
			t.Errorf("-- %s: got %q, want the advice %s", command, got, advice)
		}
		if got := Warnings(runOf(t, advice, nil)); len(got) > 0 {
			t.Errorf("-- %s: got %q", advice, got)
		}
	}
	checkExamples(t, []example{{command: "N=1 M='a b' sbatch jbo.sh", want: want("--env N=1 before", "--env 'M=a b' before", "jbo.sh")}})
}

func TestSecretsAreNamedAndNeverRepeated(t *testing.T) {
	for command, variable := range map[string]string{
		"env API_KEY=s3cReT sbatch job.sh":             "API_KEY",
		"PGPASSWORD=s3cReT sbatch job.sh":              "PGPASSWORD",
		"'HF_TOKEN=s3cReT sbatch job.sh'":              "HF_TOKEN",
		"./sim --password=s3cReT '|' wc":               "PASSWORD",
		"./sim --api-key s3cReT":                       "API_KEY",
		"./sim --token=/Users/alice/s3cReT":            "TOKEN",
		"sbatch --export=ALL,OPENAI_KEY=s3cReT job.sh": "OPENAI_KEY",
		`sh -c 'export db_secret="s3cReT"; ./sim'`:     "db_secret",
	} {
		got := strings.Join(Warnings(runOf(t, command, nil)), "\n")
		if !strings.Contains(got, "audit trail see the command; pass it with --env "+variable) || strings.Contains(got, "s3cReT") {
			t.Errorf("-- %s: got %q", command, got)
		}
	}
	checkExamples(t, []example{
		{command: `sh -c './sim --password="$PASSWORD" --token $TOKEN'`},
		{command: "env SORT_KEY=name USE_TOKEN=always ./sim --no-password x --secret=job.sh --token --verbose"},
	})
}

func TestAnIgnoredJobMustBeWaitedFor(t *testing.T) {
	ignoring := func(r *Run) { r.IgnoresFailedJobs = true }
	checkExamples(t, []example{
		{command: "nice sbatch job.sh", with: ignoring, want: want("sbatch --wait")},
		{command: "sbatch --wait job.sh", with: ignoring},
		{command: "sbatch -vW job.sh", with: ignoring},
		{command: "sbatch x.sh", script: "#!/bin/sh\n#SBATCH --wait\n", with: ignoring},
		{script: "sbatch job.sh; ./sim", with: ignoring},
	})
}

func TestManyWarningsAreCutOff(t *testing.T) {
	got := Warnings(example{script: strings.Repeat("srun -N2 true\n", 25)}.run(t))
	if len(got) != 21 || got[20] != "and 5 more warnings" {
		t.Errorf("got %q", got)
	}
}

func FuzzEachWarningIsOneLine(f *testing.F) {
	f.Add("sbatch\x00x.sh", "#!/bin/sh\n#SBATCH -N2-4 -n 9 --gres=gpu:a:2 --mem-per-cpu=9999999T -t 1-2\nsrun -c2 'a\nb/c' <x")
	f.Add("A=1\x00sh\x00-c\x00. x.sh", "f() { [[ -f $(x) ]]; }; for i in {1..9}; do env -- a=b; done")
	f.Fuzz(func(t *testing.T, command, script string) {
		r := example{script: script}.run(t)
		r.Spec.Run.Command = strings.Split(command, "\x00")
		for _, line := range Warnings(r) {
			if strings.ContainsAny(line, "\r\n\x1b") {
				t.Errorf("got %q", line)
			}
		}
	})
}
