package runcheck

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/rolls"
)

func TestAMissingRollIsNamed(t *testing.T) {
	checkExamples(t, []example{
		{command: "sbatch job.sh", with: withRolls(), want: want("the command runs sbatch, which comes with the roll slurm; --rolls slurm would fit")},
		{script: "sinfo; srun true", with: func(r *Run) { r.Spec.Rolls, r.Spec.Packages, r.KeptHomes = nil, []string{"jq"}, true }, want: want("--rolls slurm would")},
		{command: "sacct", want: want("--rolls slurm,accounting would")},
		{command: "sbatch x.sh", script: "#!/bin/sh\nmodule load a\npython train.py", want: want("x.sh:2 runs module, which comes with the roll modules")},
		{command: "./x.sh", script: "#!/usr/bin/python3\n", want: want("x.sh:1 runs python3")},
		{command: "python train.py", want: want("write python3, and --rolls slurm,python would fit")},
		{command: "conda run a", want: want("runs conda, which comes with the roll conda")},
		{script: "source activate a; conda deactivate; mamba activate b; python train.py", with: withRolls("conda")},
		{command: "srun make", with: withRolls("slurm", "devel"), want: want("only on the frontend; --packages build-essential would fit")},
		{command: "salloc make", with: withRolls("slurm", "devel")},
		{command: "srun make", with: withRolls("slurm", "nvidia")},
		{command: "Rscript src/model.R", want: want("comes with the roll r;")},
		{command: "srun Rscript src/model.R", with: withRolls("slurm", "r")},
		{command: "srun make", with: withRolls("slurm", "r")},
		{command: "srun make", with: withRolls("slurm", "jupyter")},
		{command: "time ./sim", want: want("--packages time would fit")},
		{command: "snakemake", want: want("which no roll has")},
		{command: "make", with: func(r *Run) { r.Rolls = []string{"base@1.5", "devel@1.0"} }},
	})
}

func TestTheAdvisedRollOrPackageIsEnough(t *testing.T) {
	for _, from := range sources {
		if from.instead != "" || from.roll+from.packages == "" {
			continue
		}
		for program := range strings.FieldsSeq(from.programs) {
			wantAdviceToWork(t, runOf(t, "env "+program, nil), withRolls())
			if from.roll != "slurm" {
				wantAdviceToWork(t, runOf(t, "srun "+program, nil), nil)
			}
		}
	}
}

func TestTheListOfRollsIsThatOfTheCatalog(t *testing.T) {
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	if got := slices.Sorted(maps.Keys(builtinRolls)); !slices.Equal(got, catalog.Names()) {
		t.Errorf("builtinRolls has %q, want %q", got, catalog.Names())
	}
	for _, name := range catalog.Names() {
		recipe, err := catalog.Resolve([]string{name}, api.FrontendName)
		if err != nil {
			t.Fatal(err)
		}
		resolved := map[string]bool{}
		for _, roll := range recipe.Rolls {
			resolved[roll.Name] = true
		}
		got := rollsOf(Run{Spec: api.Spec{Rolls: append([]string{name}, rolls.DefaultRolls...)}})
		if !maps.Equal(got, resolved) {
			t.Errorf("%s brings %v, want %v", name, got, resolved)
		}
	}
}
