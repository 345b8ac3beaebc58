package people

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"unicode"

	"vcn/api"
	"vcn/internal/lazyregexp"
)

const wantKey = "an ssh public key, such as \"ssh-ed25519 AAAA… anna@laptop\", or the name of a .pub file beside the list"

const ssh2Begin, ssh2End = "---- BEGIN SSH2 PUBLIC KEY ----", "---- END SSH2 PUBLIC KEY ----"

var (
	keyStart = lazyregexp.New(`\b(?:ssh-[a-z0-9]+|ecdsa-sha2-nistp[0-9]+|sk-[a-z0-9-]+@openssh\.com)(?:-cert-v01@openssh\.com)? +AAAA`)
	// bareKey is a key without its type.
	bareKey   = lazyregexp.New(`AAAA[BCEGI][0-9A-Za-z+/]{20}`)
	keyOption = lazyregexp.New(`(?:^|[,;|])(?:restrict|no-[a-zA-Z0-9-]+|cert-authority|verify-required)(?:,|$)`)
	pubFile   = lazyregexp.New(`(?i)[^\s;,|"'<>]+\.pub\b`)
	pathEnd   = lazyregexp.New(`\s*[,;|\n]\s*`)
)

// isKeyText is true of a text that holds a key itself.
func isKeyText(text string) bool {
	return strings.Contains(text, "AAAA") && keyStart.MatchString(text) || strings.Contains(text, ssh2Begin) || api.IsPrivateKey(text)
}

// isKeyLike is true of a text that holds a key, or a part of one.
func isKeyLike(text string) bool {
	return isKeyText(text) || strings.Contains(text, "AAAA") && bareKey.MatchString(text)
}

// isKeyCell is true of a cell with a key, or with the name of a key's file.
func isKeyCell(text string) bool {
	return isKeyLike(text) || strings.HasSuffix(strings.ToLower(text), ".pub") && !strings.Contains(text, "@") && pubFile.FindString(text) == text
}

// keyLines puts each key of a text on a line of its own. A second key on a line would be the comment
// of the first. ok is false if such a key has options, which would be lost.
func keyLines(text string) (lines string, ok bool) {
	var b strings.Builder
	for line := range strings.Lines(text) {
		from := 0
		for i, at := range keyStart.FindAllStringIndex(line, -1) {
			if i == 0 {
				continue
			}
			before := strings.TrimRight(line[from:at[0]], " \t,;|")
			if last := before[strings.LastIndexByte(before, ' ')+1:]; strings.HasSuffix(last, `"`) || keyOption.MatchString(last) {
				return "", false
			}
			b.WriteString(before + "\n")
			from = at[0]
		}
		b.WriteString(line[from:])
	}
	return b.String(), true
}

// nothing is what people write where there is nothing.
var nothing = map[string]bool{"": true, "n a": true, "na": true, "none": true, "no": true, "missing": true, "todo": true, "tbd": true,
	"fehlt": true, "fehlt noch": true, "kein": true, "keiner": true, "keine": true, "nein": true, "aucun": true, "aucune": true, "non": true,
	"ninguno": true, "ninguna": true, "nessuno": true, "nessuna": true,
	"anonymous": true, "anonym": true, "anonyme": true, "anonimo": true, "anoniem": true}

// readKeys returns the keys of a cell: keys themselves, or names of files that hold them.
func (r *reader) readKeys(line int, text string) []string {
	if !isKeyText(text) && nothing[fold(text)] {
		return nil
	}
	if isKeyText(text) {
		lines, ok := keyLines(text)
		if !ok {
			r.bad(line, "", "a key with options on a line of its own")
			return nil
		}
		return r.parseKeys(line, "", lines)
	}
	var keys []string
	for _, name := range pathEnd.Split(strings.TrimSpace(text), -1) {
		if name = strings.Trim(strings.TrimSpace(name), `"'`); name != "" && !r.stopped() {
			keys = append(keys, r.readKeyFile(line, name)...)
		}
	}
	return keys
}

// parseKeys reads keys of a cell or, if name is not empty, of a file.
func (r *reader) parseKeys(line int, name, text string) []string {
	keys, faults, err := api.ReadKeys(text)
	var f api.FieldError
	switch {
	case errors.As(err, &f):
		r.bad(line, name, f.Want)
	case len(faults) > 0 && (name == "" || len(keys) == 0):
		r.bad(line, name, faults[0].Want)
	case len(keys) == 0:
		r.bad(line, name, "a file with an ssh public key")
	case len(keys) > api.KeysMax:
		r.bad(line, name, fmt.Sprintf("at most %d keys", api.KeysMax))
		return nil
	case len(faults) > 0:
		r.note("%s of %s is left out, as sshd would not use it: want %s", faults[0].Field, name, faults[0].Want)
	}
	return keys
}

// readKeyFile reads the keys of a file that a list names.
func (r *reader) readKeyFile(line int, name string) []string {
	if strings.Contains(name, "://") {
		r.bad(line, api.Hide(name), "the key itself, or the name of a .pub file beside the list: nothing is fetched")
		return nil
	}
	file := path.Clean(strings.ReplaceAll(name, `\`, "/"))
	if !strings.EqualFold(path.Ext(file), ".pub") {
		r.bad(line, onlyWords(name), wantKey)
		return nil
	}
	if !fs.ValidPath(file) {
		r.bad(line, name, "a .pub file beside the list, or in a folder there")
		return nil
	}
	text, err := r.readFile(file)
	if err != nil {
		r.bad(line, name, "a .pub file beside the list that can be read ("+cause(err)+")")
		return nil
	}
	return r.parseKeys(line, name, text)
}

// readFile reads a small file beside the list.
func (r *reader) readFile(name string) (string, error) {
	f, err := r.files.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, api.SpecSizeMax))
	return string(b), err
}

// findKeys looks for keys of people whom the list gives none, in files named after their
// accounts. A file does not count for an account that two rows would get.
func (r *reader) findKeys() {
	rows := map[string]int{}
	for _, p := range r.people {
		rows[p.Account]++
	}
	for i := range r.people {
		p := &r.people[i]
		if rows[p.Account] == 1 {
			r.findKeysIn(p, p.Account+".pub")
		}
		if f := p.former; f.account != "" && !f.byOrder && (f.account != p.Account || rows[p.Account] > 1) {
			r.findKeysIn(p, f.account+".pub")
		}
	}
}

func (r *reader) findKeysIn(p *Person, name string) {
	if len(p.Keys) > 0 || r.stopped() {
		return
	}
	if text, err := r.readFile(name); err == nil {
		p.Keys = r.parseKeys(p.Line, name, text)
	} else if !errors.Is(err, fs.ErrNotExist) {
		r.bad(p.Line, name, "a file that can be read ("+cause(err)+")")
	}
}

func cause(err error) string {
	var at *fs.PathError
	if errors.As(err, &at) {
		err = at.Err
	}
	return err.Error()
}

// onlyWords returns a value that is words, and nothing of others: a password may stand where a key
// should be.
func onlyWords(value string) string {
	if len(value) > 40 || strings.ContainsFunc(value, func(r rune) bool { return !unicode.IsLetter(r) && r != ' ' }) {
		return ""
	}
	return value
}
