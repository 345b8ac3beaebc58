package api

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"vcn/internal/lazyregexp"
	"vcn/internal/spelling"
)

// keyFlags are the options of sshd(8), AUTHORIZED_KEYS FILE FORMAT, that have no
// value. Those that are true may have "no-" before them.
var keyFlags = map[string]bool{
	"restrict": false, "cert-authority": false, "port-forwarding": true, "agent-forwarding": true, "x11-forwarding": true,
	"touch-required": true, "verify-required": true, "pty": true, "user-rc": true,
}

// keyValues are the options that have a value in quotes, and what is wrong with a
// value; those of once may be given once.
var keyValues = map[string]struct {
	once  bool
	check func(string) bool // nil: anything
	want  string
}{
	"command":      {once: true},
	"principals":   {once: true},
	"from":         {once: true},
	"expiry-time":  {check: isExpiry, want: "a time such as 20301201 or 203012010900Z"},
	"environment":  {check: lazyregexp.New(`^[A-Za-z0-9_]+=`).MatchString, want: "NAME=value"},
	"permitopen":   {check: isHostPort, want: "host:port"},
	"permitlisten": {check: isListen, want: "host:port, or a port"},
	"tunnel":       {check: isTunnel, want: "a number or any"},
}

// cutOptions cuts a line of authorized_keys at the first white space that is not
// in quotes.
func cutOptions(line string) (options, rest string) {
	quoted := false
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '\\' && i+1 < len(line) && line[i+1] == '"':
			i++
		case c == '"':
			quoted = !quoted
		case !quoted && (c == ' ' || c == '\t'):
			return line[:i], strings.TrimLeft(line[i:], " \t")
		}
	}
	return line, ""
}

// checkKeyOptions says what sshd does not take of the options before a key. It
// ignores the whole line then. Names do not tell cases apart. Values are never
// repeated, as commands and environments may hold secrets.
func checkKeyOptions(options string) string {
	seen := map[string]bool{}
	for rest := options; ; {
		name := rest[:len(rest)-len(strings.TrimLeft(strings.ToLower(rest), "abcdefghijklmnopqrstuvwxyz0123456789-"))]
		low := strings.ToLower(name)
		rest = rest[len(name):]
		if value, hasValue := strings.CutPrefix(rest, "="); hasValue {
			known, ok := keyValues[low]
			if !ok {
				return unknownOption(name)
			}
			text, after, ok := cutQuoted(value)
			switch {
			case !ok:
				return fmt.Sprintf("the value of the key's option %s in quotes: %s=\"…\"", low, low)
			case known.once && seen[low]:
				return fmt.Sprintf("the key's option %s only once", low)
			case known.check != nil && !known.check(text):
				return fmt.Sprintf("%s as the value of the key's option %s", known.want, low)
			}
			seen[low], rest = true, after
		} else if negatable, ok := keyFlags[strings.TrimPrefix(low, "no-")]; !ok || !negatable && strings.HasPrefix(low, "no-") {
			if _, ok := keyValues[low]; ok {
				return fmt.Sprintf("a value for the key's option %s: %s=\"…\"", low, low)
			}
			return unknownOption(name)
		}
		if rest == "" {
			return ""
		}
		if rest[0] != ',' {
			return unknownOption("")
		}
		if len(rest) == 1 {
			return wantOptions
		}
		rest = rest[1:]
	}
}

// unknownOption names what stands before a key and is no option, unless it may be
// something else, such as a password or the host of a line of known_hosts.
func unknownOption(name string) string {
	var all []string
	for n, negatable := range keyFlags {
		all = append(all, n)
		if negatable {
			all = append(all, "no-"+n)
		}
	}
	for n := range keyValues {
		all = append(all, n)
	}
	low, near, best := strings.ToLower(name), "", min(len(name)/3, 3)+1
	for _, n := range all {
		if d := spelling.Distance(low, n); d < best || d == best && n < near {
			near, best = n, d
		}
	}
	if near != "" {
		return fmt.Sprintf("an option that sshd knows, not %s before the key; did you mean %q?", name, near)
	}
	return "your own public key from its .pub file: what stands before the key here is no option of sshd (in known_hosts it is a host, whose key opens nothing)"
}

// cutQuoted reads a value in quotes; \" in it is a quote.
func cutQuoted(s string) (value, rest string, ok bool) {
	if !strings.HasPrefix(s, `"`) {
		return "", s, false
	}
	for i := 1; i < len(s); i++ {
		switch {
		case s[i] == '\\' && i+1 < len(s) && s[i+1] == '"':
			i++
		case s[i] == '"':
			return strings.ReplaceAll(s[1:i], `\"`, `"`), s[i+1:], true
		}
	}
	return "", s, false
}

// isExpiry is true of YYYYMMDD and YYYYMMDDHHMM[SS], with or without Z or UTC.
func isExpiry(s string) bool {
	_, ok := parseExpiry(s)
	return ok
}

// parseExpiry reads the value of expiry-time. Without a zone it is the image's, UTC.
func parseExpiry(s string) (time.Time, bool) {
	s = strings.TrimSuffix(strings.TrimSuffix(strings.ToUpper(s), "Z"), "UTC")
	for _, layout := range []string{"20060102", "200601021504", "20060102150405"} {
		if t, err := time.Parse(layout, s); err == nil && len(s) == len(layout) {
			return t, true
		}
	}
	return time.Time{}, false
}

var expiryOption = lazyregexp.New(`(?i)(?:^|,)expiry-time="([^"]*)"`)

// ExpiredKeys names the keys that sshd takes no more when the slot begins, or now
// for one that begins as soon as possible.
func (s Spec) ExpiredKeys(now time.Time) []FieldError {
	var c checker
	if slot, _ := s.Slot.parse(); slot.start.After(now) {
		now = slot.start
	}
	c.expired("users", s.Users, now)
	c.expired("each", s.Each, now)
	return c.errs
}

func (c *checker) expired(field string, users []User, now time.Time) {
	for i, u := range users {
		for j, key := range u.Keys {
			options, _ := cutOptions(key)
			for _, m := range expiryOption.FindAllStringSubmatch(options, -1) {
				if end, ok := parseExpiry(m[1]); ok && !end.After(now) {
					c.bad(fmt.Sprintf("%s[%d].keys[%d]", field, i, j), "", "a key that sshd still takes when the slot begins: the expiry-time of this one is "+m[1])
				}
			}
		}
	}
}

var hostPort = lazyregexp.New(`^(\[[^]]*\]|[^][:/]*)[:/](\*|[0-9]+|[A-Za-z][A-Za-z0-9-]*)$`)

// isHostPort is true of host:port and [address]:port. The port is a number, a
// service's name or *.
func isHostPort(s string) bool {
	m := hostPort.FindStringSubmatch(s)
	if m == nil || m[2][0] < '0' || m[2][0] > '9' {
		return m != nil
	}
	n, err := strconv.ParseUint(m[2], 10, 16)
	return err == nil && n > 0
}

// isListen is isHostPort, or the port alone.
func isListen(s string) bool { return isHostPort(s) || !strings.Contains(s, ":") && isHostPort("*:"+s) }

func isTunnel(s string) bool {
	_, err := strconv.ParseUint(s, 10, 31)
	return err == nil || strings.EqualFold(s, "any")
}
