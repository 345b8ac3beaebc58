package runcheck

import (
	"path"
	"slices"
	"strings"

	"vcn/api"
	"vcn/internal/lazyregexp"
)

var (
	// namedValue finds NAME=VALUE and --name VALUE, also inside the text of sh -c.
	namedValue = lazyregexp.New(`(?:^|[\s;&|(,'"=])(-{0,2}[A-Za-z_][\w.-]*)(=|\s+)['"]?([^\s'";&|]*)`)
	secretName = lazyregexp.New(`(?i:(password|passwd|passphrase|secret|token|(api|access|secret|private|license)[_-]?key)$)|^[A-Z0-9_]+_(KEY|PASS|PWD)$`)
	// harmlessName matches switches, and the tokens and keys of language models and tables.
	harmlessName = lazyregexp.New(`(?i)(^|[_.-])(no|use|ask|with|max|min|per|num|first|last|start|end|stop|pad|eos|bos|unk|sep|cls|mask|special|sort|join|group|primary|cache|public|label|text|input|output|second)[_-]?(password|secret|token|key|pass)$`)
)

// checkSecrets warns of the variables and options of a command whose names show that their values are secrets.
func (c *checker) checkSecrets(p process, words []string) {
	line := strings.Join(words, " ")
	for {
		m := namedValue.FindStringSubmatchIndex(line)
		if m == nil {
			return
		}
		name, separator, value := line[m[2]:m[3]], line[m[4]:m[5]], line[m[6]:m[7]]
		line = line[m[5]:]
		hasValue := separator == "=" || strings.HasPrefix(name, "-") && !strings.HasPrefix(value, "-")
		isSecret := secretName.MatchString(name) && !harmlessName.MatchString(name)
		if hasValue && isSecret && c.mayBeSecret(value) {
			c.secrets = append(c.secrets, value)
			c.warn(p, "the command has the value of %s, and all members of the project and the audit trail see the command; pass it with --env %s", name, variableFor(name))
		}
	}
}

// hideSecrets returns a text of the command for a warning.
func (c *checker) hideSecrets(text string) string {
	if c.hasSecret(text) {
		return "…"
	}
	return api.HideIn(text)
}

func (c *checker) hasSecret(text string) bool {
	return slices.ContainsFunc(c.secrets, func(secret string) bool { return strings.Contains(text, secret) })
}

// mayBeSecret is false for a value that only says where the secret is, or whether there is one.
func (c *checker) mayBeSecret(value string) bool {
	if value == "" || strings.ContainsAny(value[:1], "$`<>~") || isOneOf(strings.ToLower(value), "true false yes no none 0 1") {
		return false
	}
	return c.lookUp(path.Clean(value)) != regular
}

// variableFor returns the name of a variable for an option, such as API_KEY for --api-key.
func variableFor(name string) string {
	if isAssignment(name + "=") {
		return name
	}
	return strings.ToUpper(strings.NewReplacer("-", "_", ".", "_").Replace(strings.TrimLeft(name, "-")))
}
