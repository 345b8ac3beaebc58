package bugreport

import (
	"fmt"
	"log/slog"
	"os"
	"reflect"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/digitalocean/go-libvirt"

	"vcn/api"
	"vcn/daemon/config"
)

// planted returns a value in which each text is "planted", and each list has one entry.
func planted[T any]() (value T) {
	var fill func(reflect.Value)
	fill = func(v reflect.Value) {
		switch {
		case !v.CanSet():
		case v.Type() == reflect.TypeFor[api.Devices](): // the names of pools are allowed
		case v.Kind() == reflect.String:
			v.SetString("planted")
		case v.CanInt():
			v.SetInt(1)
		case v.Kind() == reflect.Slice:
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			fill(v.Index(0))
		case v.Kind() == reflect.Pointer:
			v.Set(reflect.New(v.Type().Elem()))
			fill(v.Elem())
		case v.Kind() == reflect.Struct:
			for i := range v.NumField() {
				fill(v.Field(i))
			}
		}
	}
	fill(reflect.ValueOf(&value).Elem())
	return value
}

func eachPathAllowsOneText[T any](t *testing.T, paths []string) {
	none, err := allowed(planted[T](), nil)
	if err != nil || strings.Contains(string(none), "planted") {
		t.Errorf("without a list it shows %s, %v", none, err)
	}
	for _, path := range paths {
		one, _ := allowed(planted[T](), []string{path})
		if shown := strings.Count(string(none), leftOut) - strings.Count(string(one), leftOut); shown != 1 {
			t.Errorf("%s allows %d texts of %s", path, shown, reflect.TypeFor[T]())
		}
	}
}

func TestOnlyListedTextsAreShownAndEachListedOneExists(t *testing.T) {
	eachPathAllowsOneText[config.Config](t, configTexts)
	eachPathAllowsOneText[api.Status](t, statusTexts)
	eachPathAllowsOneText[[]api.Host](t, hostTexts)
	eachPathAllowsOneText[[]api.Event](t, eventTexts)
	eachPathAllowsOneText[[]api.Finding](t, findingTexts)
	eachPathAllowsOneText[[]api.HostCheck](t, checkTexts)
}

func TestLogKeepsItsLastLinesWithTheCausesOfErrors(t *testing.T) {
	var kept Log
	var whole strings.Builder
	log := kept.Tee(slog.New(slog.NewTextHandler(&whole, nil))).With("component", "agent", "by", "mara")
	for i := range LinesMax {
		log.Info("filler", "count", i)
	}
	log.Warn("write", "err", fmt.Errorf("the home of mara: %w", syscall.ENOSPC), "people", []string{"mara"})
	log.Warn("start", "err", fmt.Errorf("the cluster of mara: %w", libvirt.Error{Message: "failed to resize memfd"}))
	got := kept.tail(2 * LinesMax)
	for _, want := range []string{"component=agent", "count=2\n", "no space left on device", "failed to resize memfd"} {
		if !strings.Contains(got, want) {
			t.Errorf("the log lacks %q", want)
		}
	}
	if strings.Contains(got, "mara") || strings.Count(got, "\n") != LinesMax || !strings.Contains(whole.String(), "the home of mara") {
		t.Errorf("the log has %d lines, and ends with %s", strings.Count(got, "\n"), kept.tail(2))
	}
}

func TestAFindingKeepsItsSubjectAndCauseWithoutNames(t *testing.T) {
	for _, c := range []struct{ kind, problem, want string }{
		{api.FindingBackup, "the backups of mara/thesis are behind: dial s3.test: connection refused", "the backups of … are behind … connection refused"},
		{api.FindingFailed, "mara's own words", "…"},
		{api.FindingHost, "compute-0 of mara/thesis has lost the share genomes", "compute-0 of … has lost the share genomes"},
		{api.FindingHost, "write /var/lib/vcn: input/output error", "write /var/lib/vcn: input/output error"},
	} {
		if got := publicProblem(api.Finding{Kind: c.kind, Problem: c.problem}); got != strings.ReplaceAll(c.want, "…", leftOut) {
			t.Errorf("%q becomes %q", c.problem, got)
		}
	}
}

func TestThePhrasesOfFindingsAreThoseOfTheManual(t *testing.T) {
	text, err := os.ReadFile("../../docs/reference/doctor.md")
	if err != nil {
		t.Fatal(err)
	}
	manual := strings.Join(strings.Fields(string(text)), " ")
	for _, phrase := range findingPhrases {
		if !strings.Contains(manual, phrase) {
			t.Errorf("the manual lacks %q", phrase)
		}
	}
}

func TestVersionsAreThoseOfInstalledPackages(t *testing.T) {
	if got := packageVersions([]string{"vcn-none", "dpkg"}); !regexp.MustCompile(`^dpkg \d\S+\n$`).MatchString(got) {
		t.Errorf("the versions are %q", got)
	}
}
