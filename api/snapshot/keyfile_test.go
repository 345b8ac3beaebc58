package snapshot

import (
	"strings"
	"testing"

	"vcn/api"
)

var (
	keyLine          = keyPrefix + strings.Repeat("42", 32) + "\n"
	caA, caB, caElse = strings.Repeat("a", 64), strings.Repeat("b", 64), strings.Repeat("e", 64)
)

func TestKeyFileFollowsARotationAndKeepsOtherSites(t *testing.T) {
	f, err := ParseKeyFile([]byte(keyLine))
	if err != nil || f.NamesCA() || string(f.Text()) != keyLine {
		t.Fatalf("a file of one line: %q, %v", f.Text(), err)
	}
	rotated := api.CA{Fingerprint: caB, ReplacedFingerprints: []string{caA}}
	f = f.WithCA(api.CA{Fingerprint: caA}).WithCA(api.CA{Fingerprint: caElse}).WithCA(rotated).WithCA(rotated)
	want := keyLine + "ca " + caB + "\nca " + caElse + "\nreplaced-ca " + caA + "\n"
	if string(f.Text()) != want {
		t.Errorf("%s, want %s", f.Text(), want)
	}
	mailed := []byte(strings.ReplaceAll(want, "\n", " \r\n\r\n"))
	if again, err := ParseKeyFile(mailed); err != nil || string(again.Text()) != want {
		t.Errorf("read again: %+v, %v", again, err)
	}
}

func TestADamagedLineOfAKeyFileIsNotSkipped(t *testing.T) {
	for _, line := range []string{"ca " + caA[1:], "ca", "cb " + caA, keyLine} {
		if _, err := ParseKeyFile([]byte(keyLine + line)); err == nil || !strings.HasPrefix(err.Error(), "line 2: want ca") {
			t.Errorf("%q: %v", line, err)
		}
	}
}
