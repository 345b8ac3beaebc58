package rescue

import (
	"errors"
	"strings"
	"testing"

	"vcn/cluster"
	"vcn/daemon/identity"
	"vcn/fsm"
)

var errSilent = errors.New("no answer")

func voter(id string) cluster.Server { return cluster.Server{HostID: id, Voter: true} }

func TestRecoveryGoesOnOnlyFromTheNewestStateOfALostGroup(t *testing.T) {
	left := cluster.Remains{Group: "g", Era: 1, Term: 2, Index: 10, Servers: []cluster.Server{voter("a"), voter("b"), voter("c")}}
	silent := func(id string) cluster.Answer { return cluster.Answer{Server: voter(id), Err: errSilent} }
	there := func(id string) cluster.Answer { return cluster.Answer{Server: voter(id), Group: "g", Era: 1} }
	spare := cluster.Answer{Server: cluster.Server{HostID: "d"}, Group: "g", Era: 1, Term: 2, Index: 11}
	for _, tc := range []struct {
		name    string
		answers []cluster.Answer
		older   bool
		want    string // in the error; empty: none
	}{
		{"both other voters are lost", []cluster.Answer{silent("b"), silent("c")}, false, ""},
		{"a voter has lost its state", []cluster.Answer{{Server: voter("b")}, silent("c")}, false, ""},
		{"the others have a majority", []cluster.Answer{there("b"), there("c")}, false, "2 of 3 voters are there"},
		{"this host completes a majority", []cluster.Answer{there("b"), silent("c")}, false, ""},
		{"a host of that majority knows more", []cluster.Answer{there("b"), silent("c"), spare}, false, "start vcnd here, or else run this on d"},
		{"a host leads", []cluster.Answer{{Server: voter("b"), Group: "g", Era: 1, Leads: true}}, false, "host b leads"},
		{"a newer group exists", []cluster.Answer{{Server: voter("b"), Group: "h", Era: 2}}, true, "host b follows a newer group"},
		{"a spare knows more", []cluster.Answer{silent("b"), silent("c"), spare}, false, "host d has a newer state"},
		{"the operator accepts the loss", []cluster.Answer{silent("b"), silent("c"), spare}, true, ""},
	} {
		p := &Plan{state: fsm.New(quiet)}
		err := p.judge(identity.Identity{HostID: "a"}, left, tc.answers, RecoverOptions{Older: tc.older})
		if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) || p.era != 2 {
			t.Errorf("%s: era %d, %v; want era 2 and %q", tc.name, p.era, err, tc.want)
		}
	}
}

func TestRestoreReplacesAWorkingStateOnlyWhenAsked(t *testing.T) {
	answers := []cluster.Answer{{Server: voter("b"), Era: 4, Leads: true}, {Server: voter("c"), Err: errSilent}}
	if err := (&Plan{state: fsm.New(quiet)}).weigh(answers, RestoreOptions{}); !errors.Is(err, ErrNotLost) {
		t.Errorf("without --replace: %v", err)
	}
	p := &Plan{state: fsm.New(quiet), era: 1}
	if err := p.weigh(answers, RestoreOptions{Replace: true}); err != nil || p.era != 5 {
		t.Errorf("with --replace: era %d, %v; want an era after the working one", p.era, err)
	}
}
