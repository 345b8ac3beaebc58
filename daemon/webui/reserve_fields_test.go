package webui

import (
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"vcn/api"
)

// notInForm has the fields of a specification that only a file or vcnctl sets.
var notInForm = []string{"slot.latest", "slot.end", "slot.except", "workers[0].name", "workers[0].appliance", "workers[0].boot",
	"workers[0].extraOnly", "userData", "run.command", "run.user", "run.dir", "run.fetch", "run.upload", "run.variables", "run.ignoreFailedJobs",
	"atEnd.parkFor", "atEnd.warn", "notify.webhook", "notify.mail"}

// specPaths lists the fields of a type as errors name them.
func specPaths(t reflect.Type, path string) []string {
	switch {
	case t.Kind() == reflect.Pointer:
		return specPaths(t.Elem(), path)
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct:
		return specPaths(t.Elem(), path+"[0]")
	case t.Kind() != reflect.Struct:
		return []string{path}
	}
	var out []string
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		out = append(out, specPaths(f.Type, strings.Trim(path+"."+name, "."))...)
	}
	return out
}

func TestEachFieldOfASpecificationIsInTheFormOrLeftOutOnPurpose(t *testing.T) {
	for _, path := range specPaths(reflect.TypeFor[api.Spec](), "") {
		name := fieldOfPath(path)
		inForm := slices.ContainsFunc(formFields, func(f formField) bool { return f.name == name })
		if inForm == slices.Contains(notInForm, path) {
			t.Errorf("%s must either have an Input in api/option, or be in notInForm", path)
		}
	}
}

func TestEachFieldOfTheFormIsOnThePage(t *testing.T) {
	var page []byte
	for _, file := range []string{"pages/reserve.html", "pages/shared/reserve.html"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		page = append(page, text...)
	}
	for _, f := range formFields {
		if !regexp.MustCompile(`(name=|\.Input "[a-z-]+" )"` + f.name + `"`).Match(page) {
			t.Errorf("pages/reserve.html has no input %q", f.name)
		}
		if f.preset && f.values == nil {
			t.Errorf("%s is preset, and has no values", f.name)
		}
	}
}

func TestAnErrorIsShownAtTheFieldThatItCameFrom(t *testing.T) {
	for path, want := range map[string]string{
		"spec.workers[0].cpus": "cpus", "users[0].keys[1]": "key", "users[0].name": "user", "users[3].keys[0]": "people",
		"packages[2]": "packages", "volumes[1].mount": "volumes", "workers[1].cpus": "workers[1].cpus",
	} {
		if got := fieldOfPath(path); got != want {
			t.Errorf("%s is shown at %s, want %s", path, got, want)
		}
	}
}
