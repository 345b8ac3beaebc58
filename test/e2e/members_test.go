//go:build rooted

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/client"
)

// memberLeaves gives a member an account by her profile, and removes her while she is logged in.
func (l *life) memberLeaves(t *testing.T) {
	mia, _ := inviteMia(t)
	ctl(t, "user", "add", "alpha", "--members", "mia")
	asMia := func(ctx context.Context, line string) error {
		_, err := bed.Vcnctl(ctx, "ssh", "alpha", "--user", "mia", "-i", mia.key, "--", line)
		return err
	}
	open, ended := bounded(t, 2*convergeMax), make(chan error, 1)
	go func() { ended <- asMia(open, "sleep 3600") }()
	until(t, convergeMax, "mia to be logged in", func(context.Context) (bool, string) {
		out := l.run(t, askMax, "alpha", api.FrontendName, "pgrep -c -U mia -x sleep || :\n")
		return out == "1\n", out
	})
	began := time.Now()
	ctl(t, "member", "remove", "mia", "--project", "e2e", "--yes")
	if err := <-ended; open.Err() != nil {
		t.Fatalf("mia has left the project, and her session goes on: %v", err)
	}
	t.Logf("her session ends %v after the command began", time.Since(began).Round(time.Millisecond))
	if asMia(bounded(t, askMax), "true") == nil {
		t.Error("mia has left the project, and can log in")
	}
	until(t, convergeMax, "all nodes to have the change", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "alpha")
		return err == nil && !slices.ContainsFunc(r.Nodes, api.Node.Behind), fmt.Sprint(err, r.Nodes)
	})
}

// inviteMia makes a member of the project e2e, and returns her key and her session.
func inviteMia(t *testing.T) (login, *client.Client) {
	mia, secret := inviteMember(t, "mia")
	return mia, clientWith(t, secret)
}

// inviteMember makes a member of the project e2e with a profile, and returns the key and the secret of the session.
func inviteMember(t *testing.T, name string) (login, string) {
	member := newLogin(t)
	ctl(t, "project", "change", "e2e", "--description", "tests") // only a project with a record invites
	invited := must[api.Invitation](t, "member", "invite", name, "--project", "e2e")
	_, code, _ := strings.Cut(invited.Path, "code=")
	session, err := clientWith(t, "").AcceptInvitation(bounded(t, askMax), code)
	if err == nil {
		_, err = clientWith(t, session.Secret).SetProfile(bounded(t, askMax), api.Profile{Account: name, Keys: []string{member.pub}})
	}
	if err != nil {
		t.Fatal(err)
	}
	return member, session.Secret
}

func clientWith(t *testing.T, token string) *client.Client {
	ca, _ := saved(t)
	c, err := client.New(client.Config{Hosts: []string{"https://" + bed.Hosts[0].API()}, CA: ca, Token: token})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}
