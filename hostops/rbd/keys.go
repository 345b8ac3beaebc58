package rbd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"os"
	"regexp"
	"slices"
)

// KeyType is a type of CephX keys, by Ceph's name.
type KeyType string

// Ceph knows AES256K from 19.2.6 and 20.2.4 on, and new clusters allow no other.
const (
	AES     KeyType = "aes"
	AES256K KeyType = "aes256k"
)

const aesBytes = 16

// keyTypes has each type at its number, which is the first byte of a key.
var keyTypes = []KeyType{1: AES, 2: AES256K}

func (c Client) keyType() KeyType { return cmp.Or(c.KeyType, AES) }

// typeOfKey returns the type of a key in base64, or "".
func typeOfKey(text string) KeyType {
	if key, _ := base64.StdEncoding.DecodeString(text); len(key) > 0 && int(key[0]) < len(keyTypes) {
		return keyTypes[key[0]]
	}
	return ""
}

// credentials returns the user and the key of one generation of a volume. Both ends make them of its secret.
func (c Client) credentials(volume string, generation uint64, secret string) (user string, key []byte) {
	seed := []byte(volume + "\x00" + secret)
	sum := sha256.Sum256(seed)
	if key = sum[:aesBytes]; c.keyType() == AES256K {
		long := sha512.Sum512_256(seed) // the user's name shows a part of sum
		key = long[:]
	}
	// The header has the type, the time of the key's making, and its length.
	header := []byte{byte(slices.Index(keyTypes, c.keyType())), 0, 0, 0, 0, 0, 0, 0, 0, 0, byte(len(key)), 0}
	return fmt.Sprintf("%s%s_%d_%s", c.userPrefix(), volume, generation, hex.EncodeToString(sum[aesBytes:aesBytes+4])), append(header, key...)
}

// ownKeyType returns the type of the user's key in the keyring, or "".
func (c Client) ownKeyType() KeyType {
	keyring, _ := os.ReadFile(c.Keyring) // without the file, Ceph's own error says enough
	if m := regexp.MustCompile(`\[client\.` + regexp.QuoteMeta(c.User) + `\][^[]*?key\s*=\s*(\S+)`).FindSubmatch(keyring); m != nil {
		return typeOfKey(string(m[1]))
	}
	return ""
}

// checkKeyType refuses a Ceph that would not take the keys of disks.
func (c Client) checkKeyType(ctx context.Context) error {
	type cipher struct{ Name KeyType }
	var monitors struct {
		Allowed []cipher `json:"auth_allowed_ciphers"`
	}
	if err := c.read(ctx, &monitors, "ceph", "mon", "dump"); err != nil {
		if c.ownKeyType() == AES256K { // older clients only say "I/O error"
			return fmt.Errorf("%w. The key in %s has the type %s, which needs Ceph's clients of 19.2.6, 20.2.4 or later: see docs/howto/ceph.md#key-types", err, c.Keyring, AES256K)
		}
		return err
	}
	if len(monitors.Allowed) == 0 { // this Ceph knows one type only
		monitors.Allowed = []cipher{{AES}}
	}
	if !slices.Contains(monitors.Allowed, cipher{c.keyType()}) {
		return fmt.Errorf("%w: ceph.keyType: %q: want %s, which this Ceph allows: see docs/howto/ceph.md#key-types", ErrPool, c.keyType(), monitors.Allowed[0].Name)
	}
	return nil
}
