package api

import (
	"slices"
	"strings"
	"testing"
)

func TestForIsTheClusterOfOnePerson(t *testing.T) {
	s := good(t)
	s.Name = "lab"
	s.Each = []User{{Name: "ben_b", Keys: []string{testKey}}, {Name: "alice", Keys: []string{testKey}}}
	if errs := s.Defaults().Validate(); errs != nil {
		t.Fatal(errs)
	}
	ben := s.For(s.Each[0])
	if last := ben.Users[len(ben.Users)-1]; ben.Name != "lab-ben-b" || ben.Several() || last.Name != "ben_b" || len(ben.Users) != len(s.Users)+1 {
		t.Errorf("Ben's is %+v", ben)
	}
	if alice := s.For(s.Each[1]); !slices.EqualFunc(alice.Users, s.Users, sameUser) {
		t.Errorf("Alice, who is on all of them, has %+v", alice.Users)
	}
	s.Users = nil
	if errs := s.Defaults().Validate(); errs != nil {
		t.Errorf("without users beside them: %v", errs)
	}
}

func TestEachWantsNamesThatFit(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*Spec)
		want string
	}{
		"two names that are one cluster's": {func(s *Spec) { s.Each[1].Name = "a_b"; s.Each[0].Name = "a-b" }, "each[1].name"},
		"a name that is too long":          {func(s *Spec) { s.Name = strings.Repeat("a", 37) }, "each[0].name"},
		"nobody with a key":                {func(s *Spec) { s.Each[0].Keys, s.Users = nil, nil }, "each[0].keys"},
		"a window":                         {func(s *Spec) { s.Slot = Slot{Start: "asap", Latest: "2040-01-01T00:00Z", For: "1h"} }, "slot.latest"},
	} {
		s := good(t)
		s.Each = []User{{Name: "anna", Keys: []string{testKey}}, {Name: "ben", Keys: []string{testKey}}}
		c.edit(&s)
		if errs := s.Defaults().Validate(); !slices.ContainsFunc(errs, func(e FieldError) bool { return e.Field == c.want }) {
			t.Errorf("%s: got %v, want an error of %s", name, errs, c.want)
		}
	}
}

func TestSameKeyIgnoresOptionsAndComments(t *testing.T) {
	if !SameKey(testKey, `from="10.0.0.1",restrict `+testKey+" home") {
		t.Error("an option makes another key")
	}
	if SameKey("", "") || SameKey("hello", "hello") {
		t.Error("what is no key is the same key")
	}
}
