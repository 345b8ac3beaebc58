package api

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestAdviceForACommandLineCanBePasted(t *testing.T) {
	for line, want := range map[string][]string{
		"make":                        {"make"},
		"sbatch  job.sh":              {"sbatch", "job.sh"},
		`sbatch --wrap "echo it's"`:   {"sbatch", "--wrap", "echo it's"},
		`echo '' a,b - null true 1e3`: {"echo", "", "a,b", "-", "null", "true", "1e3"},
		"sbatch --array=1-100 --time=01:00:00 --mem=4G job.sh": {"sbatch", "--array=1-100", "--time=01:00:00", "--mem=4G", "job.sh"},
		"wc -l *.csv | sort -k '1'":                            {"sh", "-c", "wc -l *.csv | sort -k '1'"},
		`echo "$HOME"`:                                         {"sh", "-c", `echo "$HOME"`},
		"N=1 sbatch job.sh":                                    {"sh", "-c", "N=1 sbatch job.sh"},
	} {
		_, err := ReadSpec(strings.NewReader("run: {command: " + strconv.Quote(line) + "}"))
		p, _ := errors.AsType[*Problem](err)
		if p == nil || len(p.Errors) != 1 {
			t.Fatalf("%s: %v", line, err)
		}
		advised := strings.TrimPrefix(p.Errors[0].Want, "a list: ")
		if s, err := ReadSpec(strings.NewReader("run:\n  command: " + advised)); err != nil || !slices.Equal(s.Run.Command, want) {
			t.Errorf("%s: the advice %s gives %+v; error: %v", line, advised, s.Run, err)
		}
	}
}

func TestProgramWithSpacesGetsAWarning(t *testing.T) {
	if got := (&Run{Command: []string{"sbatch job.sh", "a b"}}).CommandWarning(); !strings.HasSuffix(got, "[sbatch, job.sh, 'a b']") {
		t.Errorf("the warning is %q", got)
	}
	if got := (&Run{Command: []string{"sh", "-c", "a | b"}}).CommandWarning(); got != "" {
		t.Errorf("a command that works has the warning %q", got)
	}
}
