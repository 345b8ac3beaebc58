package cluster

import (
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/crypto/chacha20poly1305"

	"vcn/internal/durable"
)

// sealMark begins all that is sealed. A program that knows no seals stops at it: no command, no
// snapshot and no value of MessagePack begins so.
const sealMark = 0xc1

// ErrSealed says that a host's Raft data cannot be read, because its key is missing or is another one.
var ErrSealed = errors.New("raft data is sealed")

// sealKey encrypts and authenticates what one host keeps of Raft.
type sealKey struct{ aead cipher.AEAD }

// readSealKey reads a file of 64 hexadecimal digits.
func readSealKey(path string) (*sealKey, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	key, err := hex.DecodeString(strings.TrimSpace(string(text)))
	if err != nil || len(key) != chacha20poly1305.KeySize {
		return nil, fmt.Errorf("%s holds no key: want %d hexadecimal digits", path, 2*chacha20poly1305.KeySize)
	}
	aead, err := chacha20poly1305.NewX(key)
	return &sealKey{aead}, err
}

// readOrMakeSealKey makes the file if there is none. It makes no directory: a missing one may be a
// medium that is not mounted.
func readOrMakeSealKey(path string) (*sealKey, error) {
	if k, err := readSealKey(path); !errors.Is(err, fs.ErrNotExist) {
		return k, err
	}
	key := make([]byte, chacha20poly1305.KeySize)
	rand.Read(key) // never fails
	if err := durable.WriteFile(path, []byte(hex.EncodeToString(key)+"\n"), 0o600); err != nil {
		return nil, err
	}
	return readSealKey(path)
}

// seal returns sealMark, a random nonce and the ciphertext. The result opens only at the same index and term.
func (k *sealKey) seal(plain []byte, index, term uint64) []byte {
	out := make([]byte, 1+k.aead.NonceSize(), 1+k.aead.NonceSize()+len(plain)+k.aead.Overhead())
	out[0] = sealMark
	rand.Read(out[1:]) // never fails
	return k.aead.Seal(out, out[1:], plain, position(index, term))
}

// open is the inverse of seal. It overwrites sealed.
func (k *sealKey) open(sealed []byte, index, term uint64) ([]byte, error) {
	head := 1 + k.aead.NonceSize()
	if len(sealed) < head || !isSealed(sealed) {
		return nil, errors.New("it has no seal")
	}
	return k.aead.Open(sealed[head:head], sealed[1:head], sealed[head:], position(index, term))
}

func isSealed(b []byte) bool { return len(b) > 0 && b[0] == sealMark }

func position(index, term uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(make([]byte, 0, 16), index), term)
}
