package snapshot

import (
	"bytes"
	"compress/gzip"
	"crypto/ecdh"
	"crypto/hpke"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"

	"vcn/api"
)

// keyPrefix tells a key's text from its public half, and from other secrets.
const keyPrefix = "vcn-snapshot-key-"

// ErrSealed says that a snapshot is sealed, and that its key was not given.
var ErrSealed = errors.New("it is sealed")

// Key opens sealed snapshots. The operator keeps it; hosts know only its public half.
type Key struct{ private *ecdh.PrivateKey }

// NewKey makes a random key.
func NewKey() (*Key, error) {
	private, err := ecdh.X25519().GenerateKey(rand.Reader)
	return &Key{private}, err
}

func parseKeyLine(line string) (*Key, error) {
	digits, ok := strings.CutPrefix(strings.TrimSpace(line), keyPrefix)
	b, err1 := hex.DecodeString(digits)
	private, err2 := ecdh.X25519().NewPrivateKey(b)
	if !ok || err1 != nil || err2 != nil {
		return nil, errors.New("it holds no key of snapshots: want a first line of " + keyPrefix + " and 64 hexadecimal digits")
	}
	return &Key{private}, nil
}

// Text returns the content of a key file that names no CA.
func (k *Key) Text() []byte { return []byte(keyPrefix + hex.EncodeToString(k.private.Bytes()) + "\n") }

// Public returns the half that seals and cannot open, as 64 hexadecimal digits.
func (k *Key) Public() string { return hex.EncodeToString(k.private.PublicKey().Bytes()) }

// CheckPublic returns an error unless snapshots can be sealed to a public key.
func CheckPublic(public string) error {
	_, err := seal(api.Snapshot{SealedTo: public}, nil)
	return err
}

// Seal returns a plain snapshot's file with the state encrypted to a public key (HPKE, RFC 9180). The
// description stays readable, and Open still checks that the file is whole.
func Seal(file []byte, public string) ([]byte, error) {
	about, _, err := Open(file)
	if err != nil {
		return nil, fmt.Errorf("seal snapshot: %w", err)
	}
	if about.SealedTo != "" {
		return nil, fmt.Errorf("seal snapshot: %w already", ErrSealed)
	}
	about.SealedTo = public
	sealed, err := seal(about, file[len(file)-int(about.SizeBytes):])
	if err != nil {
		return nil, fmt.Errorf("seal snapshot: %w", err)
	}
	return Pack(about, func(w io.Writer) error { _, err := w.Write(sealed); return err })
}

func seal(about api.Snapshot, compressed []byte) ([]byte, error) {
	b, err := hex.DecodeString(about.SealedTo)
	if err != nil || hex.EncodeToString(b) != about.SealedTo {
		return nil, errors.New("the public key is not in small hexadecimal digits")
	}
	public, err := hpke.DHKEM(ecdh.X25519()).NewPublicKey(b)
	if err != nil {
		return nil, err
	}
	return hpke.Seal(public, hpke.HKDFSHA256(), hpke.AES256GCM(), sealInfo(about), compressed)
}

// sealInfo binds a sealed state to its description.
func sealInfo(about api.Snapshot) []byte {
	return fmt.Appendf(nil, "vcn snapshot %s %d", about.ClusterID, about.Index)
}

// Unseal is Open for a file that may be sealed. The key may be nil, and a plain file needs none.
func Unseal(file []byte, key *Key) (api.Snapshot, io.ReadCloser, error) {
	about, body, err := Open(file)
	switch {
	case err != nil || about.SealedTo == "":
		return about, body, err
	case key == nil:
		return about, nil, fmt.Errorf("%w to key %.16s", ErrSealed, about.SealedTo)
	case key.Public() != about.SealedTo:
		return about, nil, fmt.Errorf("%w to key %.16s, and the given key is %.16s", ErrSealed, about.SealedTo, key.Public())
	}
	sealed, err := io.ReadAll(body)
	if err != nil {
		return about, nil, ErrDamaged
	}
	private, err := hpke.NewDHKEMPrivateKey(key.private)
	if err != nil {
		return about, nil, err
	}
	compressed, err := hpke.Open(private, hpke.HKDFSHA256(), hpke.AES256GCM(), sealInfo(about), sealed)
	if err != nil {
		return about, nil, ErrDamaged
	}
	z, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return about, nil, ErrDamaged
	}
	return about, z, nil
}
