package rbd

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestKeysOfDisksHaveTheConfiguredType(t *testing.T) {
	released := sha256.Sum256([]byte("v\x00secret"))
	if _, key := (Client{}).credentials("v", 1, "secret"); !slices.Equal(key, append([]byte{1, 10: 16, 11: 0}, released[:16]...)) {
		t.Errorf("the default key is %x, which is not that of earlier releases", key)
	}
	_, key := Client{KeyType: AES256K}.credentials("v", 1, "secret")
	if !slices.Equal(key[:12], []byte{2, 10: 32, 11: 0}) || len(key) != 12+32 || typeOfKey(base64.StdEncoding.EncodeToString(key)) != AES256K {
		t.Errorf("a key of %s is %x", AES256K, key)
	}
}

// Debian packages no Ceph that knows aes256k, so a script answers in its place.
func TestKeyTypeThatCephForbidsIsRefusedWithTheRightOne(t *testing.T) {
	const (
		older = `{"epoch": 1}`
		both  = `{"auth_allowed_ciphers": [{"name": "aes", "value": 1}, {"name": "aes256k", "value": 2}]}`
		newer = `{"auth_allowed_ciphers": [{"name": "aes256k", "value": 2}]}`
	)
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "ceph"), []byte("#!/bin/sh\necho \"$MON_DUMP\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	for _, c := range []struct {
		dump      string
		set, want KeyType
	}{{older, "", ""}, {older, AES256K, AES}, {both, "", ""}, {both, AES256K, ""}, {newer, "", AES256K}, {newer, AES256K, ""}} {
		t.Setenv("MON_DUMP", c.dump)
		err := Client{KeyType: c.set}.checkKeyType(t.Context())
		if (err == nil) != (c.want == "") || err != nil && (!errors.Is(err, ErrPool) || !strings.Contains(err.Error(), "want "+string(c.want)+",")) {
			t.Errorf("%q with %s: %v", c.set, c.dump, err)
		}
	}
}
