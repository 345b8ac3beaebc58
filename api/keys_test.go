package api

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"golang.org/x/crypto/ssh"
)

// lineOf is a key of any type as a line of authorized_keys.
func lineOf(t testing.TB, kind string, parts any) string {
	t.Helper()
	blob := append(ssh.Marshal(struct{ Kind string }{kind}), ssh.Marshal(parts)...)
	return kind + " " + base64.StdEncoding.EncodeToString(blob) + " ann@box"
}

func rsaLine(t testing.TB, bits uint) string {
	n := new(big.Int).Lsh(big.NewInt(1), bits-1)
	return lineOf(t, "ssh-rsa", struct{ E, N *big.Int }{big.NewInt(65537), n.Add(n, big.NewInt(1))})
}

func dssLine(t testing.TB) string {
	p := new(big.Int).Lsh(big.NewInt(1), 1023)
	q := new(big.Int).Lsh(big.NewInt(1), 159)
	return lineOf(t, "ssh-dss", struct{ P, Q, G, Y *big.Int }{p, q, big.NewInt(2), big.NewInt(4)})
}

func certLine(t testing.TB) string {
	t.Helper()
	signer, err := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, 32)))
	if err != nil {
		t.Fatal(err)
	}
	c := &ssh.Certificate{Key: signer.PublicKey(), CertType: ssh.UserCert, ValidPrincipals: []string{"alice"}, ValidBefore: ssh.CertTimeInfinity}
	if err := c.SignCert(zeros{}, signer); err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(c)))
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) { clear(b); return len(b), nil }

// plainKey is testKey without its comment.
func plainKey() string { return strings.Join(strings.Fields(testKey)[:2], " ") }

func ssh2(headers, blob string) string {
	var b strings.Builder
	b.WriteString("---- BEGIN SSH2 PUBLIC KEY ----\n" + headers)
	for len(blob) > 40 {
		b.WriteString(blob[:40] + "\n")
		blob = blob[40:]
	}
	return b.String() + blob + "\n---- END SSH2 PUBLIC KEY ----\n"
}

func inUTF16(s string) string {
	out := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune(s)) {
		out = append(out, byte(u), byte(u>>8))
	}
	return string(out)
}

func TestReadKeysTakesWhatSshdTakes(t *testing.T) {
	plain := plainKey()
	blob := strings.Fields(plain)[1]
	for name, c := range map[string]struct{ in, want string }{
		"a line":                            {testKey, testKey},
		"a file, with its line end":         {testKey + "\n", testKey},
		"line ends of Windows":              {testKey + "\r\n\r\n", testKey},
		"a byte-order mark":                 {"\ufeff" + testKey, testKey},
		"UTF-16, as PowerShell writes":      {inUTF16(testKey + "\r\n"), testKey},
		"copied from a web page":            {"\u200b" + strings.Replace(testKey, " ", "\u00a0", 1) + "\u00a0", testKey},
		"comments around it":                {"# mine\n\n" + testKey + "\n#" + testKey, testKey},
		"tabs between the parts":            {strings.ReplaceAll(plain, " ", "\t") + "\tann", plain + " ann"},
		"PuTTY's public format":             {ssh2("Comment: \"ann@box\"\n", blob), plain + " ann@box"},
		"the same with a continued header":  {ssh2("Subject: a\nComment: ann \\\nat the box\n", blob), plain + " ann at the box"},
		"the same without headers, Windows": {strings.ReplaceAll(ssh2("", blob), "\n", "\r\n"), plain},
		"RSA that is long enough":           {rsaLine(t, 1024), rsaLine(t, 1024)},
		"flags in any case":                 {"restrict,PTY,no-X11-Forwarding " + plain, "restrict,PTY,no-X11-Forwarding " + plain},
		"values with spaces and quotes": {`from="10.0.0.0/8,!10.0.0.1",command="echo \"a, b\" c" ` + plain,
			`from="10.0.0.0/8,!10.0.0.1",command="echo \"a, b\" c" ` + plain},
		"all that have values": {`environment="A_1=b",expiry-time="20301201Z",permitopen="[::1]:80",permitopen="a:*",permitlisten="8080",tunnel="0",principals="a" ` + plain,
			`environment="A_1=b",expiry-time="20301201Z",permitopen="[::1]:80",permitopen="a:*",permitlisten="8080",tunnel="0",principals="a" ` + plain},
		"a CA": {"cert-authority " + plain, "cert-authority " + plain},
	} {
		t.Run(name, func(t *testing.T) {
			keys, faults, err := ReadKeys(c.in)
			if err != nil || len(faults) > 0 || len(keys) != 1 || keys[0] != c.want {
				t.Errorf("got %q, %v, %v; want %q", keys, faults, err, c.want)
			}
		})
	}
}

func TestSpecRefusesKeysThatSshdWouldNotTake(t *testing.T) {
	plain := plainKey()
	for name, c := range map[string]struct{ key, want string }{
		"a certificate":                 {certLine(t), "the file without -cert in its name"},
		"a certificate with an option":  {"cert-authority " + certLine(t), "the file without -cert"},
		"ssh-dss":                       {dssLine(t), "no ssh-dss any more"},
		"a short RSA key":               {rsaLine(t, 768), "at least 1024 bits, not 768"},
		"a mistyped flag":               {"no-x11-fowarding " + plain, `not no-x11-fowarding before the key; did you mean "no-x11-forwarding"?`},
		"a mistyped flag of several":    {"restrict,ptty " + plain, `did you mean "pty"?`},
		"a flag that has no no-":        {"no-restrict " + plain, "did you mean"},
		"a mistyped option with value":  {`comand="ls" ` + plain, `did you mean "command"?`},
		"a value without quotes":        {"command=ls " + plain, `in quotes: command="…"`},
		"an option without its value":   {"command " + plain, "a value for the key's option command"},
		"an option twice":               {`from="a",from="b" ` + plain, "from only once"},
		"a wrong expiry":                {`expiry-time="tomorrow" ` + plain, "a time such as"},
		"a wrong environment":           {`environment="A-B=c" ` + plain, "NAME=value"},
		"a wrong port":                  {`permitopen="host:0" ` + plain, "host:port"},
		"a wrong tunnel":                {`tunnel="tun0" ` + plain, "a number or any"},
		"a space after a comma":         {`restrict, pty ` + plain, "without spaces"},
		"a line of known_hosts":         {"localhost " + plain, "in known_hosts it is a host"},
		"known_hosts, several hosts":    {"git.example,192.0.2.1 " + plain, "in known_hosts it is a host"},
		"known_hosts, hashed":           {"|1|c2FsdHNhbHRzYWx0c2FsdHNhbHQ=|aGFzaGhhc2hoYXNoaGFzaGhhc2g= " + plain, "in known_hosts it is a host"},
		"known_hosts, of a CA":          {"@cert-authority *.example " + plain, "ssh public key"},
		"a key of another type":         {"ssh-rsa " + strings.Fields(plain)[1], "ssh-ed25519 before the key"},
		"two keys in one":               {testKey + "\n" + testKey, "one key; make each line an item"},
		"a cut key":                     {plain[:50], "cut or damaged"},
		"a key in PKCS8":                {"-----BEGIN PUBLIC KEY-----\nMCow\n-----END PUBLIC KEY-----\n", "ssh-keygen -i -m PKCS8 -f FILE"},
		"half a key in PuTTY's format":  {"---- BEGIN SSH2 PUBLIC KEY ----\nAAAA\n", "ssh-keygen -i -f FILE"},
		"a certificate, with line end":  {certLine(t) + "\n", "the file without -cert"},
		"a private key in PEM":          {"-----BEGIN RSA PRIVATE KEY-----\nc2VjcmV0\n-----END RSA PRIVATE KEY-----", "never the private one"},
		"a private key in PuTTY's form": {"PuTTY-User-Key-File-3: ssh-ed25519\nPrivate-Lines: 1\nc2VjcmV0\n", "never the private one"},
	} {
		t.Run(name, func(t *testing.T) {
			spec := good(t)
			spec.Users[0].Keys = []string{c.key}
			text := jsonOf(t, spec)
			got, err := ReadSpec(strings.NewReader(text))
			if err == nil {
				err = Invalid("", got.Validate())
			}
			var p *Problem
			if !errors.As(err, &p) || len(p.Errors) != 1 || p.Errors[0].Field != "users[0].keys[0]" || !strings.Contains(p.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
			if strings.Contains(p.Error(), "c2Vjcm") || strings.Contains(p.Error(), "c2FsdH") {
				t.Errorf("repeats a secret: %v", p)
			}
		})
	}
}

// A reservation that was made with a key of no use must still be changed.
func TestValidateTakesKeysThatWereStored(t *testing.T) {
	for _, key := range []string{certLine(t), dssLine(t), rsaLine(t, 768), "localhost " + testKey, "no-x11-fowarding " + testKey} {
		spec := good(t)
		spec.Users[0].Keys = []string{key}
		if errs := spec.Validate(); errs != nil {
			t.Errorf("%.30s: %v", key, errs)
		}
		if _, errs := (Change{Workers: map[string]int{"compute": 3}}).Apply(spec); errs != nil {
			t.Errorf("change with %.30s: %v", key, errs)
		}
	}
}

func TestReadKeysTakesSeveralInAnyFormat(t *testing.T) {
	blob := strings.Fields(testKey)[1]
	text := testKey + "\n" + ssh2("Comment: a\n", blob) + ssh2("Comment: b\n", blob) + testKey
	keys, faults, err := ReadKeys(text)
	want := []string{testKey, plainKey() + " a", plainKey() + " b", testKey}
	if err != nil || len(faults) > 0 || !slices.Equal(keys, want) {
		t.Errorf("got %q, %v, %v", keys, faults, err)
	}
}

func TestReadKeysNamesTheLinesThatSshdIgnores(t *testing.T) {
	keys, faults, err := ReadKeys("# old\n" + dssLine(t) + "\n" + testKey + "\n")
	if err != nil || len(keys) != 1 || len(faults) != 1 || faults[0].Field != "line 2" {
		t.Errorf("got %q, %v, %v", keys, faults, err)
	}
}

func TestNothingSecretIsRepeated(t *testing.T) {
	const secret, word = "c2VjcmV0c2VjcmV0U2VjcmV0MTIz", "hunter2"
	token := fmt.Sprintf("vcn.project.c1.t1.%s.%s", strings.Repeat("5e", 32), strings.Repeat("ab", 32))
	for name, text := range map[string]string{
		"a PEM body without its first line":    "users: [{name: a, keys: [" + secret + "]}]",
		"the same as a block":                  "users: [{name: a, keys: [\"" + secret + "\\n" + secret + "\"]}]",
		"a key where a list should be":         "users: [{name: a, keys: " + secret + "}]",
		"a password where a key should be":     "users: [{name: a, keys: " + word + "}]",
		"a webhook as a list":                  "notify: {webhook: [\"https://u:" + word + "@a.example/\"]}",
		"a webhook as a map":                   "notify: {webhook: {url: \"https://u:" + word + "@a.example/\"}}",
		"a password with an at sign":           "notify: {webhook: [\"https://u:x@" + word + "@a.example/\"]}",
		"a webhook whose path is the secret":   "notify: {webhook: [https://a.example/services/" + word + "]}",
		"a URL in another field":               "rolls: [1]\nhome: \"https://u:" + word + "@a.example/\"",
		"a token in another field":             "home: " + token,
		"a key in another field":               "home: " + secret,
		"a private key as a field's name":      "? \"PuTTY-User-Key-File-3: " + word + "\"\n: 1",
		"notify as the address itself":         "notify: \"https://u:" + word + "@a.example/\"",
		"a secret inside something unreadable": "home: {a: [" + secret + "]}",
	} {
		t.Run(name, func(t *testing.T) {
			s, err := ReadSpec(strings.NewReader(text))
			if err == nil {
				err = Invalid("", s.Validate())
			}
			var p *Problem
			if !errors.As(err, &p) || len(p.Errors) == 0 {
				t.Fatalf("got %v", err)
			}
			p.Errors = Short(p.Errors)
			for _, part := range []string{secret[:12], word, "5e5e5e5e"} {
				if strings.Contains(p.Error(), part) {
					t.Errorf("repeats a secret: %v", p)
				}
			}
		})
	}
}

func jsonOf(t testing.TB, v any) string {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestShortShowsOnlyTheHostOfAWebhook(t *testing.T) {
	for value, want := range map[string]string{
		"https://hooks.example.org/services/T0/B0/hunter2": "https://hooks.example.org/…",
		"https://u:p@hooks.example.org?x=hunter2":          "…@hooks.example.org/…",
		"http://127.0.0.1:8080/":                           "http://127.0.0.1:8080/",
	} {
		if got := Short([]FieldError{{Field: "notify.webhook", Value: value}}); got[0].Value != want {
			t.Errorf("%s is shown as %s, want %s", value, got[0].Value, want)
		}
	}
}

func TestHideLeavesWhatIsNoSecret(t *testing.T) {
	for _, s := range []string{
		"2030-12-01T09:00+09:00", "FREQ=WEEKLY;BYDAY=MO,WE;COUNT=20", "America/Argentina/ComodRivadavia", "alice.b@mail.example.org",
		"10:cpus=64,memory=256GiB,classes=compute+storage,storage=4TiB", "0198c2f1-7f3e-7a62-9d5e-3f2a1c0b9e8d", "https://a.example:8443/hooks",
		"/home/ann/SimulationsOfMay2030Final/spec.yaml", "a-very-long-name-of-a-cluster-that-is-refused", testKey,
	} {
		if got := Hide(s); got != s {
			t.Errorf("%q became %q", s, got)
		}
	}
}

func TestExpiredKeysAreThoseOfNoUseInTheSlot(t *testing.T) {
	now := time.Date(2030, 6, 1, 12, 0, 0, 0, time.UTC)
	for options, c := range map[string]struct{ asap, later bool }{ // later: from 2030-12-01
		`expiry-time="20300601"`:               {true, true},
		`restrict,Expiry-Time="203006011201Z"`: {false, true},
		`expiry-time="20310101"`:               {false, false},
		`command="date",pty`:                   {false, false},
	} {
		s := good(t)
		s.Users[0].Keys = []string{testKey, options + " " + testKey}
		for start, want := range map[string]bool{"asap": c.asap, "2030-12-01T09:00Z": c.later} {
			s.Slot = Slot{Start: start, For: "8h"}
			errs := s.ExpiredKeys(now)
			if (len(errs) == 1) != want || want && errs[0].Field != "users[0].keys[1]" {
				t.Errorf("%s from %s: %v", options, start, errs)
			}
		}
	}
}
