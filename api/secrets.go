package api

import (
	"strings"

	"vcn/internal/lazyregexp"
)

// What answers repeat of a request must not hold secrets: answers end up in
// terminals, logs and tickets. Nobody knows in which field a secret was put by
// mistake, so every value that is repeated goes through Hide.

const (
	hidden  = "…"     // stands for what is not repeated
	hideMax = 4 << 10 // bytes of what is looked through; of longer texts nothing is repeated
)

// privateMarks are texts that files of private keys hold: PEM, PuTTY's, and the
// first bytes of OpenSSH's in base64, where the first line was left out.
var privateMarks = []string{"PRIVATE KEY", "PuTTY-User-Key-File", "Private-Lines:", "Private-MAC:", "b3BlbnNzaC1rZXktdjEA"}

var (
	urlUser   = lazyregexp.New(`(?s)[A-Za-z][A-Za-z0-9+.-]*://.*@`)
	anyUser   = lazyregexp.New(`\S*:\S*@`)
	urlQuery  = lazyregexp.New(`(://[^\s?"']*\?)[^\s"']+`)
	tokenText = lazyregexp.New(`vcn\.(operator|project|join|feed|key|link)\.[0-9A-Za-z.…_-]+`)
	linkPath  = lazyregexp.New(`/p/[a-z2-7]{8,}`)
	base64Run = lazyregexp.New(`[A-Za-z0-9+/]{24,}=*`)
	publicKey = lazyregexp.New(`^(ssh|ecdsa|sk)-[a-z0-9@.-]+ AAAA[A-Za-z0-9+/=]+`)
)

// Hide returns a value without what may be a secret: private keys, tokens, personal links,
// passwords and queries of URLs, and long runs of base64 but those of public keys.
func Hide(value string) string {
	if IsPrivateKey(value) {
		return ""
	}
	if publicKey.MatchString(value) {
		return value
	}
	if len(value) > hideMax {
		return hidden
	}
	if strings.Contains(value, "@") {
		value = urlUser.ReplaceAllString(value, hidden+"@")
	}
	return HideIn(value)
}

// HideIn is Hide of a sentence that may have a value in it: the rest of it stays.
func HideIn(text string) string {
	for _, mark := range privateMarks {
		if i := strings.Index(text, mark); i >= 0 {
			text = text[:i] + hidden
		}
	}
	if strings.Contains(text, "@") {
		text = anyUser.ReplaceAllString(text, hidden+"@")
	}
	text = urlQuery.ReplaceAllString(text, "${1}"+hidden)
	text = tokenText.ReplaceAllString(text, "vcn."+hidden)
	text = linkPath.ReplaceAllString(text, PathPersonal+hidden)
	return base64Run.ReplaceAllStringFunc(text, func(run string) string {
		if isRandom(run) {
			return hidden
		}
		return run
	})
}

// isRandom is true of a run of base64 that is no name, path or number. Capitals,
// small letters and digits change at every second character in what is random, and
// seldom in names such as SimulationsOfMay2030.
func isRandom(run string) bool {
	for part := range strings.SplitSeq(run, "/") {
		turns := 0
		for i := 1; i < len(part); i++ {
			if charClass(part[i]) != charClass(part[i-1]) {
				turns++
			}
		}
		if len(part) >= 20 && turns*5 >= len(part)*2 {
			return true
		}
	}
	return false
}

func charClass(c byte) int {
	switch {
	case c >= 'a' && c <= 'z':
		return 0
	case c >= 'A' && c <= 'Z':
		return 1
	}
	return 2
}

// IsPrivateKey is true of a text that holds a private key of ssh or TLS, or a part
// of one that can be told by its words.
func IsPrivateKey(s string) bool {
	for _, mark := range privateMarks {
		if strings.Contains(s, mark) {
			return true
		}
	}
	return false
}

// showKey is what is repeated of a wrong key: the beginning, if that is a public
// one's, and nothing otherwise.
func showKey(k string) string {
	if IsPrivateKey(k) || !publicKey.MatchString(k) {
		return ""
	}
	return cut(k, keyHeadMax)
}

// showURL is what is repeated of a webhook: its host. Path and query are as good
// as a password at many services.
func showURL(s string) string {
	s = Hide(s)
	host := 0
	if i := strings.Index(s, "://"); i >= 0 {
		host = i + len("://")
	}
	if i := strings.IndexAny(s[host:], "/?#"); i >= 0 && len(s) > host+i+1 {
		return s[:host+i] + "/" + hidden
	}
	return s
}

// WithoutSecrets returns who is told, with no more of a webhook than its host.
func (n Notify) WithoutSecrets() Notify {
	n.Webhook = showURL(n.Webhook)
	return n
}
