package transfer

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/internal/hostroute"
)

// shelf has one backup of each project.
type shelf struct {
	fake.Repository
	fails     error
	lists     int
	forgotten []string
}

func (s *shelf) List(_ context.Context, project string) ([]hostops.Backup, error) {
	s.lists++
	return []hostops.Backup{{ID: "b1", Project: project, VolumeID: "dv-1"}}, s.fails
}

func (s *shelf) Forget(_ context.Context, ids []string) error {
	s.forgotten = append(s.forgotten, ids...)
	return s.fails
}

func (s *shelf) Prune(context.Context) error { return s.fails }

func (s *shelf) PruneFully(context.Context) error { return s.fails }

// stores are hosts in memory. Any other host is of a release without the route.
type stores map[string]store

type store struct {
	Server
	otherLeader bool // it follows another leader than the caller
}

func (s stores) RoundTrip(r *http.Request) (*http.Response, error) {
	server, ok := s[r.Host]
	mux, answer := muxFor(hostroute.Sender{Peer: true, Leads: !server.otherLeader}), httptest.NewRecorder()
	if ok {
		server.Register(mux)
	}
	mux.ServeHTTP(answer, r.Clone(r.Context()))
	return answer.Result(), nil
}

func (s stores) remote(hosts string) RemoteBackups {
	return RemoteBackups{Hosts: func() []string { return strings.Fields(hosts) }, HTTPClient: func(string) *http.Client { return &http.Client{Transport: s} }}
}

func TestLeaderReachesBackupsThroughTheFirstHostThatCan(t *testing.T) {
	good, broken := &shelf{}, &shelf{fails: errors.New("wrong password")}
	site := stores{"without": {}, "broken": {Server: Server{Backups: broken}}, "good": {Server: Server{Backups: good}}}
	if _, err := site.remote("old broken broken old broken broken").List(t.Context(), ""); err == nil || !strings.Contains(err.Error(), "wrong password") || broken.lists != repositoryTries {
		t.Errorf("after %d tries: %v", broken.lists, err)
	}
	if _, err := site.remote("").List(t.Context(), ""); err == nil {
		t.Error("without a host the repository passes for empty")
	}
	if err := site.remote("old broken").Prune(t.Context()); !errors.Is(err, errRepository) {
		t.Errorf("Prune: %v", err)
	}
	b := site.remote("old old without broken good")
	if all, err := b.List(t.Context(), "studio"); err != nil || !slices.Equal(all, []hostops.Backup{{ID: "b1", Project: "studio", VolumeID: "dv-1"}}) {
		t.Errorf("List: %+v, %v", all, err)
	}
	if err := b.Forget(t.Context(), []string{"b1"}); err != nil || !slices.Equal(good.forgotten, []string{"b1"}) {
		t.Errorf("Forget: %v, %v", good.forgotten, err)
	}
}

func TestTheLeaderLearnsWhetherAnotherHostHasPrunedFully(t *testing.T) {
	site := stores{"good": {Server: Server{Backups: &shelf{}}}, "sparing": {Server: Server{Backups: &shelf{fails: hostops.ErrNoPrune}}},
		"broken": {Server: Server{Backups: &shelf{fails: errors.New("wrong password")}}}}
	for hosts, want := range map[string]error{"old good": nil, "sparing": hostops.ErrNoPrune, "broken": errRepository} {
		if err := site.remote(hosts).PruneFully(t.Context()); !errors.Is(err, want) {
			t.Errorf("through %s: %v, want %v", hosts, err, want)
		}
	}
}

func TestOnlyTheLeaderListsAndForgetsBackups(t *testing.T) {
	s := &shelf{}
	b := stores{"store": {Server{Backups: s}, true}}.remote("store")
	if _, err := b.List(t.Context(), ""); err == nil || b.Forget(t.Context(), []string{"b1"}) == nil || s.lists+len(s.forgotten) > 0 {
		t.Errorf("another host has reached %+v", s)
	}
	if b.Prune(t.Context()) == nil {
		t.Error("another host may prune")
	}
}

func TestOnlyTheLeaderStoresStatesThroughAnotherHost(t *testing.T) {
	server := Server{Backups: &shelf{}}
	site := stores{"store": {server, false}}
	b := site.remote("old store")
	want := hostops.StateBackup{Site: "here", Index: 7, Content: "c0ffee"}
	id, err := b.SaveState(t.Context(), want, []byte("sealed"))
	if err != nil {
		t.Fatal(err)
	}
	want.ID = id
	if all, err := b.ListStates(t.Context(), "here"); err != nil || !slices.Equal(all, []hostops.StateBackup{want}) {
		t.Errorf("ListStates: %+v, %v", all, err)
	}
	site["store"] = store{server, true}
	if _, err := b.SaveState(t.Context(), want, nil); err == nil {
		t.Error("a host that does not lead has stored a state")
	}
}
