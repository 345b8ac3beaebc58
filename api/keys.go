package api

import (
	"crypto/rsa"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/crypto/ssh"

	"vcn/internal/plaintext"
)

const (
	wantKey     = "one ssh public key as in authorized_keys, such as \"ssh-ed25519 AAAA… alice@studio\""
	wantPublic  = "the public key (the file that ends in .pub), never the private one"
	wantOptions = "options of the key with a comma between them, and without spaces"
	wantNewKey  = "; make another with: ssh-keygen -t ed25519"
	rsaBitsMin  = 1024 // sshd's RequiredRSASize
	ssh2Begin   = "---- BEGIN SSH2 PUBLIC KEY ----"
	ssh2End     = "---- END SSH2 PUBLIC KEY ----"
)

// keyTypes are the keys that let somebody in at sshd as Debian 12 has it (OpenSSH
// 9.2, PubkeyAcceptedAlgorithms).
var keyTypes = []string{ssh.KeyAlgoED25519, ssh.KeyAlgoRSA, ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521,
	ssh.KeyAlgoSKED25519, ssh.KeyAlgoSKECDSA256}

// ReadKeys returns the public keys of a file's text, each as one line for
// authorized_keys. It reads such lines and the format of RFC 4716, which PuTTY
// writes. Lines that sshd would not use are returned as faults, with their line
// number in Field. An error is about the whole text.
func ReadKeys(text string) (keys []string, faults []FieldError, err error) {
	text = plaintext.Visible(string(plaintext.Decode([]byte(text))))
	if IsPrivateKey(text) {
		return nil, nil, FieldError{Want: wantPublic}
	}
	if strings.Contains(text, ssh2Begin) {
		if text, err = fromSSH2(text); err != nil {
			return nil, nil, err
		}
	}
	if head, ok := pemHead(text); ok {
		return nil, nil, FieldError{Want: "an OpenSSH public key, and this is " + head}
	}
	n := 0
	for line := range strings.Lines(text) {
		n++
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		key, want := normalKey(line)
		if want != "" {
			if len(faults) < FieldErrorsMax {
				faults = append(faults, FieldError{Field: fmt.Sprintf("line %d", n), Value: showKey(line), Want: want})
			}
			continue
		}
		keys = append(keys, key)
	}
	return keys, faults, nil
}

// readKey is ReadKeys of a field that holds one key. It says what is wanted
// instead, if the text is none.
func readKey(text string) (key, want string) {
	keys, faults, err := ReadKeys(text)
	switch {
	case err != nil:
		return "", wantOf(err)
	case len(keys)+len(faults) > 1:
		return "", "one key; make each line an item of the list"
	case len(faults) == 1:
		return "", faults[0].Want
	case len(keys) == 0:
		return "", wantKey
	}
	return keys[0], ""
}

// sshKey is a line of authorized_keys in parts.
type sshKey struct {
	options, kind, blob, comment string
	key                          ssh.PublicKey // nil: the blob is damaged
}

// normalKey is a line of authorized_keys as it is stored, or what is wanted
// instead. It judges the line as sshd would.
func normalKey(line string) (normal, want string) {
	k, ok := cutKey(line)
	if !ok {
		options, rest := cutOptions(line)
		if k, ok = cutKey(rest); !ok && strings.HasSuffix(options, ",") {
			return "", wantOptions
		} else if !ok {
			return "", wantKey
		}
		if want := checkKeyOptions(options); want != "" {
			return "", want
		}
		k.options = options
	}
	if want := k.check(); want != "" {
		return "", want
	}
	parts := []string{k.options, k.kind, k.blob, k.comment}
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " "), ""
}

// cutKey reads type, key and comment. It is false where the line does not begin
// with a type that sshd knows.
func cutKey(line string) (k sshKey, ok bool) {
	var rest string
	if k.kind, rest = cutWord(line); !isKeyType(k.kind) || rest == "" {
		return k, false
	}
	k.blob, k.comment = cutWord(rest)
	k.comment = strings.Join(strings.FieldsFunc(k.comment, unicode.IsControl), " ")
	if b, err := base64.StdEncoding.Strict().DecodeString(k.blob); err == nil {
		k.key, _ = ssh.ParsePublicKey(b)
	}
	return k, true
}

// keyTypeDSA is read by sshd and never let in.
const keyTypeDSA = "ssh-dss"

// isKeyType is true of types that sshd reads, whether it lets them in or not.
func isKeyType(s string) bool {
	return slices.Contains(keyTypes, s) || s == keyTypeDSA || strings.HasSuffix(s, "-cert-v01@openssh.com")
}

// cutWord cuts at the first white space.
func cutWord(s string) (word, rest string) {
	i := strings.IndexAny(s, " \t")
	if i < 0 {
		return s, ""
	}
	return s[:i], strings.TrimLeft(s[i:], " \t")
}

// check says why nobody could log in with the key.
func (k sshKey) check() string {
	switch {
	case strings.HasSuffix(k.kind, "-cert-v01@openssh.com"):
		return "the public key that the certificate is for (the file without -cert in its name): sshd takes no certificate as a key"
	case k.kind == keyTypeDSA:
		return "a key of another type, as sshd takes no ssh-dss any more" + wantNewKey
	case k.key == nil:
		return "the whole line of the .pub file: the key is cut or damaged"
	case k.key.Type() != k.kind:
		return fmt.Sprintf("%s before the key, which is of that type", k.key.Type())
	}
	if c, ok := k.key.(ssh.CryptoPublicKey); ok {
		if r, ok := c.CryptoPublicKey().(*rsa.PublicKey); ok && r.N.BitLen() < rsaBitsMin {
			return fmt.Sprintf("an RSA key of at least %d bits, not %d, or sshd refuses it%s", rsaBitsMin, r.N.BitLen(), wantNewKey)
		}
	}
	return ""
}

// fromSSH2 makes lines of authorized_keys of keys as RFC 4716 has them. What stands
// around them stays.
func fromSSH2(text string) (string, error) {
	bad := FieldError{Want: "a whole key in the format of RFC 4716; or turn it into OpenSSH's with: ssh-keygen -i -f FILE"}
	var out strings.Builder
	for {
		before, after, more := strings.Cut(text, ssh2Begin)
		out.WriteString(before)
		if !more {
			return out.String(), nil
		}
		body, rest, ended := strings.Cut(after, ssh2End)
		blob, comment := ssh2Body(body)
		b, err := base64.StdEncoding.DecodeString(blob)
		if err != nil || !ended {
			return "", bad
		}
		key, err := ssh.ParsePublicKey(b)
		if err != nil {
			return "", bad
		}
		fmt.Fprintf(&out, "%s %s %s", key.Type(), blob, comment)
		text = rest
	}
}

// ssh2Body is the key and the comment between the markers of RFC 4716. A header
// is a name, a colon and a value; a backslash at its end continues it.
func ssh2Body(body string) (blob, comment string) {
	var key, words strings.Builder
	inHeader, isComment := false, false
	for line := range strings.Lines(body) {
		line = strings.TrimSpace(line)
		name, value, isHeader := strings.Cut(line, ":")
		switch {
		case inHeader:
			value = line
		case isHeader:
			isComment = strings.EqualFold(name, "comment")
		default:
			key.WriteString(line)
			continue
		}
		inHeader = strings.HasSuffix(value, `\`)
		if isComment {
			words.WriteString(strings.TrimSuffix(strings.TrimSpace(value), `\`))
		}
	}
	return key.String(), strings.Trim(words.String(), `"`)
}

// pemHead says what a text in PEM is, and how to get a key from it.
func pemHead(text string) (string, bool) {
	_, after, ok := strings.Cut(text, "-----BEGIN ")
	kind, _, ended := strings.Cut(after, "-----")
	if !ok || !ended {
		return "", false
	}
	switch kind {
	case "PUBLIC KEY":
		return "a key in PKCS8; turn it into one with: ssh-keygen -i -m PKCS8 -f FILE", true
	case "RSA PUBLIC KEY":
		return "a key in PEM; turn it into one with: ssh-keygen -i -m PEM -f FILE", true
	}
	return "something else; ssh-keygen -t ed25519 makes one", true
}

// SameKey is true of two lines of authorized_keys with the same key. Their options and comments
// do not count.
func SameKey(a, b string) bool {
	blob := KeyBlob(a)
	return blob != "" && blob == KeyBlob(b)
}

// KeyBlob returns the key itself of a line of authorized_keys, in base64.
func KeyBlob(line string) string {
	k, ok := cutKey(line)
	if !ok {
		_, rest := cutOptions(line)
		k, _ = cutKey(rest)
	}
	return k.blob
}

// newKey reads a key of a specification. What [Spec.Validate] refuses is left to
// it, so that it is reported with all the rest.
func newKey(text string) (key, want string) {
	if len(text) > 4*KeySizeMax { // UTF-16 and PuTTY's format are longer than a line
		return text, ""
	}
	key, want = readKey(text)
	if want != "" && checkKey(text) != "" {
		return text, ""
	}
	return key, want
}

// checkKey says what is wrong with a public key that is or was stored, or
// nothing. Keys that are new are judged by [ReadStrict], which is stricter: a
// reservation that was made with a key of no use must still be changed.
func checkKey(k string) string {
	if len(k) > KeySizeMax && !IsPrivateKey(k) {
		return fmt.Sprintf("at most %s", Quantity(KeySizeMax))
	}
	oneLine := !strings.ContainsFunc(k, unicode.IsControl)
	_, _, _, _, err := ssh.ParseAuthorizedKey([]byte(k))
	if isKey := err == nil || hasDSAKey(k); isKey && oneLine && !IsPrivateKey(k) {
		return ""
	}
	if _, want := readKey(k); want != "" {
		return want
	}
	return wantKey + ", on one line and without tabs"
}

// hasDSAKey reports whether a line has a DSA key, or a certificate for one. Early releases stored such keys, and package
// ssh does not parse them.
func hasDSAKey(line string) bool {
	for word := range strings.FieldsSeq(line) {
		var key struct {
			Type string
			Rest []byte `ssh:"rest"`
		}
		blob, err := base64.StdEncoding.DecodeString(word)
		if err == nil && ssh.Unmarshal(blob, &key) == nil && strings.HasPrefix(key.Type, keyTypeDSA) {
			return true
		}
	}
	return false
}
