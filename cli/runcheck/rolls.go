package runcheck

import (
	"slices"
	"strings"

	"vcn/internal/spelling"
)

// builtinRolls has each built-in roll with those that it requires, but for the ones of every cluster.
var builtinRolls = map[string][]string{
	"accounting": {"slurm"}, "conda": {"modules"}, "jupyter": {"python"}, "openmpi": {"devel"},

	"base": nil, "containers": nil, "devel": nil, "files": nil, "ganglia": nil, "gridengine": nil, "home": nil, "htcondor": nil,
	"modules": nil, "netboot": nil, "nvidia": nil, "oar": nil, "prometheus": nil, "python": nil, "r": nil, "scratch": nil, "slurm": nil, "users": nil,
}

// rollSet has the names of a cluster's rolls.
type rollSet map[string]bool

func rollsOf(r Run) rollSet {
	set := rollSet{}
	for _, id := range slices.Concat(r.Rolls, r.Spec.AllRolls()) {
		name, _, _ := strings.Cut(id, "@")
		set[name] = true
		for _, required := range builtinRolls[name] {
			set[required] = true
		}
	}
	return set
}

// hasForeign reports whether a roll is a site's or a project's own. It may bring anything.
func (s rollSet) hasForeign() bool {
	for name := range s {
		if _, isBuiltin := builtinRolls[name]; !isBuiltin {
			return true
		}
	}
	return false
}

// source says where some programs come from, which a cluster does not have by itself.
type source struct {
	programs string
	roll     string
	packages string // if there is a roll too, it has the programs only on the frontend, and these bring them to workers
	instead  string // the roll has the program only under this name
}

var sources = []source{
	{programs: "sbatch srun salloc squeue sinfo scancel scontrol sbcast sstat seff", roll: "slurm"},
	{programs: "sacct sacctmgr sreport sshare", roll: "accounting"},
	{programs: "mpirun mpiexec", roll: "openmpi"},
	{programs: "mpicc mpicxx mpic++ mpiCC", roll: "openmpi", packages: "build-essential,libopenmpi-dev"},
	{programs: "mpifort mpif77 mpif90", roll: "openmpi", packages: "gfortran,libopenmpi-dev"},
	{programs: "gcc cc g++ c++ make", roll: "devel", packages: "build-essential"},
	{programs: "cmake ctest", roll: "devel", packages: "build-essential,cmake"},
	{programs: "gfortran f95", roll: "devel", packages: "gfortran"},
	{programs: "git", roll: "devel", packages: "git"},
	{programs: "module ml", roll: "modules"},
	{programs: "conda mamba micromamba vcn-env", roll: "conda"},
	{programs: "python3 pip pip3", roll: "python"},
	{programs: "python", roll: "python", instead: "python3"},
	{programs: "jupyter-lab jupyter-execute", roll: "jupyter"},
	{programs: "podman", roll: "containers"},
	{programs: "docker", roll: "containers", instead: "podman"},
	{programs: "nvidia-smi", roll: "nvidia"},
	{programs: "R Rscript", roll: "r"},

	{programs: "java", packages: "default-jre-headless"},
	{programs: "javac", packages: "default-jdk-headless"},
	{programs: "octave octave-cli", packages: "octave"},
	{programs: "gnuplot", packages: "gnuplot-nox"},
	{programs: "csh tcsh", packages: "tcsh"},
	{programs: "clang clang++", packages: "clang"},
	{programs: "cargo", packages: "cargo"},
	{programs: "go", packages: "golang-go"},
	{programs: "jq", packages: "jq"},
	{programs: "parallel", packages: "parallel"},
	{programs: "ruby", packages: "ruby"},
	{programs: "time", packages: "time"},
	{programs: "zip", packages: "zip"},
	{programs: "zsh", packages: "zsh"},

	{programs: "apptainer julia matlab nextflow nvcc poetry singularity snakemake uv"},
}

// oftenTyped are programs from which no other program of a node differs by one mistake.
var oftenTyped = []string{"sbatch", "salloc", "mpirun", "mpiexec", "python3"}

func sourceOf(program string) (source, bool) {
	i := slices.IndexFunc(sources, func(s source) bool { return isOneOf(program, s.programs) })
	if i < 0 {
		return source{}, false
	}
	return sources[i], true
}

// isCommonProgram reports whether a name means a program of the system, even if the directory has such a file.
func isCommonProgram(name string) bool {
	_, hasSource := sourceOf(name)
	_, isWrapper := wrappers[name]
	return hasSource || isWrapper || isOneOf(name, strings.Join([]string{changesNothing, testsOperands, writesOperands, editsFiles, "git install sed sort"}, " "))
}

// mayHaveOtherPrograms reports whether PATH may lead to more than the programs of built-in rolls.
func (c *checker) mayHaveOtherPrograms(p process) bool {
	return p.pathChanged || c.installed || c.KeptHomes || len(c.Spec.Packages) > 0 || c.rolls.hasForeign()
}

// mayHave reports whether a node may have a program that its roll does not bring.
func (c *checker) mayHave(p process, program string, from source) bool {
	switch {
	case c.touched[program] || c.rolls.hasForeign():
		return true
	case from.roll == "slurm" || from.roll == "accounting": // they need daemons, which no package or home sets up
		return false
	case program == "python3" && c.Spec.OS == "debian-12": // its client of NFS depends on it
		return true
	case p.onWorker && c.rolls["nvidia"] && isOneOf(program, "gcc cc make"):
		return true
	case c.rolls["r"] && isOneOf(program, "gcc cc g++ c++ make gfortran f95 zip"):
		return true
	case c.rolls["jupyter"] && isOneOf(program, "gcc cc g++ c++ make git"):
		return true
	}
	return c.mayHaveOtherPrograms(p)
}

// checkInstalled warns of a program that the node will not have.
func (c *checker) checkInstalled(p process, program string) {
	from, isListed := sourceOf(program)
	if c.mayHave(p, program, from) {
		return
	}
	lacksRoll := from.roll != "" && !c.rolls[from.roll]
	switch {
	case !isListed:
		if near := spelling.Nearest(program, oftenTyped); near != "" && spelling.Distance(program, near) == 1 {
			c.warn(p, "%s runs %s, which the cluster does not have; did you mean %s?", p.at, program, near)
		}
	case from.instead != "" && lacksRoll:
		c.warnOnce(p, "program "+program, "%s runs %s, which no roll has; write %s, and %s would fit", p.at, program, from.instead, c.rollsFlag(from.roll))
	case from.instead != "":
		c.warnOnce(p, "program "+program, "%s runs %s, which no roll has; write %s", p.at, program, from.instead)
	case from.packages != "" && from.roll == "":
		c.warnOnce(p, "program "+program, "%s runs %s, which no roll has; --packages %s would fit", p.at, program, from.packages)
	case from.packages != "" && p.onWorker:
		c.warnOnce(p, "packages "+from.packages, "%s runs %s on a worker, and the roll %s has it only on the frontend; --packages %s would fit", p.at, program, from.roll, from.packages)
	case lacksRoll:
		c.warnOnce(p, "roll "+from.roll, "%s runs %s, which comes with the roll %s; %s would fit", p.at, program, from.roll, c.rollsFlag(from.roll))
	case from.roll == "":
		c.warnOnce(p, "program "+program, "%s runs %s, which no roll has; install it in the run first, or look for --packages with: vcnctl package search %s", p.at, program, program)
	}
}

// rollsFlag returns the flag for the rolls that were asked for, and one more.
func (c *checker) rollsFlag(roll string) string {
	rolls := slices.Clone(c.Spec.Rolls)
	if !c.rolls[roll] {
		rolls = append(rolls, roll)
	}
	return "--rolls " + strings.Join(rolls, ",")
}
