package config

import (
	"slices"
	"testing"
)

func TestBadSharesAreRefusedByField(t *testing.T) {
	c := Config{DataDir: "/var/lib/vcn", Libvirt: Libvirt{Virtiofsd: "virtiofsd"}, Shares: []Share{
		{Name: "good", Path: "/var/lib/vcn-data", User: "reader"}, {Name: "good", Path: "relative", User: ""}, {Name: "Bad", Path: "/var/", User: "root"},
	}}
	var got []string
	c.checkShares(func(field string, _ any, _ string) { got = append(got, field) })
	want := []string{"libvirt.virtiofsd", "shares[1].name", "shares[1].path", "shares[1].user", "shares[2].name", "shares[2].path", "shares[2].user"}
	if !slices.Equal(got, want) {
		t.Errorf("refused %q, want %q", got, want)
	}
}
