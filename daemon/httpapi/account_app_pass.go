package httpapi

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"vcn/daemon/appproxy"
	"vcn/fsm"
)

// pass is the content of a ticket, and of the cookie of an application's origin. It has the token that
// asked for it, which the leader admits anew at each look. So a pass ends with that token's right.
type pass struct {
	Auth                      string // the header Authorization
	Reservation, Account, App string
	PagesHost                 string    `json:",omitempty"`
	Expires                   time.Time `json:",omitzero"` // of a ticket; a cookie has none
}

// passKeys seal passes, and make labels. They come from the CA's key, so every leader has the same.
type passKeys struct {
	box            cipher.AEAD
	nonces, labels []byte
}

func passKeysOf(v *fsm.View) (passKeys, error) {
	meta, _ := v.Meta()
	if len(meta.CAKey) == 0 {
		return passKeys{}, errors.New("make keys for applications: the state has no CA")
	}
	return newPassKeys(meta.CAKey)
}

func newPassKeys(secret []byte) (k passKeys, err error) {
	const size = 32
	keys, err := hkdf.Key(sha256.New, secret, nil, "vcn web applications 1", 3*size)
	if err != nil {
		return k, fmt.Errorf("make keys for applications: %w", err)
	}
	k.nonces, k.labels = keys[size:2*size], keys[2*size:]
	block, err := aes.NewCipher(keys[:size])
	if err == nil {
		k.box, err = cipher.NewGCM(block)
	}
	return k, err
}

func (k passKeys) label(p pass) string {
	return appproxy.Label(k.labels, p.Reservation, p.Account, p.App)
}

// seal returns a text that only a leader can read or make. The nonce is a MAC of the content, so that
// each click of one person gives the same cookie, and hosts keep one visit for it.
func (k passKeys) seal(p pass) string {
	plain, _ := json.Marshal(p) // it is plain data
	mac := hmac.New(sha256.New, k.nonces)
	mac.Write(plain)
	nonce := mac.Sum(nil)[:k.box.NonceSize()]
	return base64.RawURLEncoding.EncodeToString(append(nonce, k.box.Seal(nil, nonce, plain, nil)...))
}

// open returns the pass in a text of seal, unless it has expired.
func (k passKeys) open(text string, now time.Time) (p pass, ok bool) {
	sealed, err := base64.RawURLEncoding.Strict().DecodeString(text)
	n := k.box.NonceSize()
	if err != nil || len(sealed) < n {
		return p, false
	}
	plain, err := k.box.Open(nil, sealed[:n], sealed[n:], nil)
	if err != nil || json.Unmarshal(plain, &p) != nil {
		return p, false
	}
	return p, p.Expires.IsZero() || now.Before(p.Expires)
}
