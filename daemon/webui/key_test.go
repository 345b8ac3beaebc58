package webui_test

import (
	"context"
	"net/url"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestInvitedPeopleSetTheirKeyInTheBrowser(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("render", 1))
	codes, err := s.api.CreateCodes(context.Background(), c.ID, api.CodesRequest{Accounts: []api.CodeAccount{{Name: "carol"}}})
	if err != nil {
		t.Fatal(err)
	}
	v := s.visitor("") // logged in nowhere
	v.get("/key?code="+url.QueryEscape(codes[0].Code)).wants(t, "carol", "render", codes[0].Code, "ssh-keygen -t ed25519")
	set := func(code, key string) shown { return v.post("/key", url.Values{"code": {code}, "key": {key}}) }
	set(codes[0].Code, "ssh-ed25519 AAAA").wants(t, "This is no ssh public key", codes[0].Code)
	if p := set(codes[0].Code, "-----BEGIN OPENSSH PRIVATE KEY-----\nsecret"); !p.has("This is your private key") || p.has("secret") {
		t.Errorf("a private key gets: %s", p.text)
	}
	v.get("/key?code=hello").wants(t, "This link does not work")
	set(codes[0].Code, otherKey).wants(t, "Your key is set", "carol", "ssh carol@192.0.2.")
	if users := s.now(c.ID).Spec.Users; len(users) != 2 || !strings.HasPrefix(otherKey, users[1].Keys[0][:40]) {
		t.Errorf("the accounts are %+v", users)
	}
	if p := set(codes[0].Code, otherKey); p.has("Your key is set") {
		t.Error("a code works twice")
	}
	v.get("/key?code="+url.QueryEscape(codes[0].Code)).wants(t, "This link does not work")
}
