package access

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"vcn/api"
	"vcn/cli/app"
)

// defaultKeys are looked for in ~/.ssh when no key is given.
var defaultKeys = []string{"id_ed25519.pub", "id_ecdsa.pub", "id_rsa.pub"}

// DefaultKey returns the file of the caller's own key; it is empty if there is none.
func DefaultKey(a *app.App) string {
	home := a.Getenv("HOME")
	for _, n := range defaultKeys {
		p := filepath.Join(home, ".ssh", n)
		if _, err := os.Stat(p); err == nil && home != "" {
			return p
		}
	}
	return ""
}

// ReadKeys reads public key files; a value that is a key itself is taken.
func ReadKeys(a *app.App, paths []string) ([]string, error) {
	home := a.Getenv("HOME")
	if own := DefaultKey(a); len(paths) == 0 && own != "" {
		paths = []string{own}
	}
	if len(paths) == 0 {
		return nil, app.Usage("no ssh public key was found in ~/.ssh", "Make one with ssh-keygen, or give one with --key FILE")
	}
	var keys []string
	for _, p := range paths {
		if isKeyText(p) {
			found, err := keysOf(a, p, "")
			if err != nil {
				return nil, err
			}
			keys = append(keys, found...)
			continue
		}
		if rest, ok := strings.CutPrefix(p, "~/"); ok && home != "" {
			p = filepath.Join(home, rest)
		}
		text, err := readKeyFile(p)
		if err != nil {
			return nil, err
		}
		found, err := keysOf(a, text, p)
		if err != nil {
			return nil, err
		}
		keys = append(keys, found...)
	}
	return keys, nil
}

// isKeyText is true of a value that is a key, public or private, and no path.
func isKeyText(value string) bool {
	return strings.ContainsAny(value, "\r\n") || strings.Contains(value, " AAAA") || api.IsPrivateKey(value)
}

func readKeyFile(path string) (string, error) {
	f, err := os.Open(path)
	if err == nil {
		defer f.Close()
		var b []byte
		if b, err = io.ReadAll(io.LimitReader(f, api.SpecSizeMax)); err == nil {
			return string(b), nil
		}
	}
	// The path may be a key by mistake: only what Hide leaves of it is shown.
	var at *fs.PathError
	if errors.As(err, &at) {
		err = fmt.Errorf("%s %s: %w", at.Op, api.Hide(at.Path), at.Err)
	}
	return "", app.Usage("cannot read the ssh public key: "+err.Error(), "Check the path after --key")
}

// keysOf reads the keys of a text. It comes from a file, or is the flag's value
// where path is empty. As sshd does, it passes over lines of no use if there are
// others, and says so.
func keysOf(a *app.App, text, path string) ([]string, error) {
	keys, faults, err := api.ReadKeys(text)
	var f api.FieldError
	switch {
	case errors.As(err, &f) && api.IsPrivateKey(text):
		if strings.Contains(text, "PuTTY") {
			f.Want = "the public key, which PuTTYgen shows, or: puttygen FILE.ppk -L"
		} else if path != "" {
			f.Want = "the public key: " + path + ".pub"
		}
		return nil, app.Usage("a private key was given", "", api.FieldError{Field: "--key", Value: path, Want: f.Want})
	case errors.As(err, &f):
		return nil, app.Usage("invalid ssh public key", "", api.FieldError{Field: "--key", Value: path, Want: forFile(f.Want, path)})
	case err != nil:
		return nil, err
	case len(keys) == 0 && len(faults) == 0:
		return nil, app.Usage("there is no key in the file", "", api.FieldError{Field: "--key", Value: path, Want: "a file with an ssh public key"})
	case len(keys) == 0:
		// Where all lines are wrong, the first cause is that of the file.
		return nil, app.Usage("invalid ssh public key", "", api.FieldError{Field: "--key", Value: path, Want: faults[0].Want})
	}
	for _, f := range faults[:min(len(faults), keyNotesMax)] {
		a.Note("%s of %s is left out, as sshd would not use it: want %s", f.Field, path, f.Want)
	}
	return slices.Clip(keys), nil
}

// keyNotesMax bounds what is said about the lines of one file.
const keyNotesMax = 5

// forFile puts the file's name into a command that was meant for any.
func forFile(want, path string) string {
	if path == "" || strings.ContainsAny(path, " '\"") {
		return want
	}
	return strings.Replace(want, "-f FILE", "-f "+path, 1)
}

// GivenKeys reads keys of somebody else: those of whoever types the command are no default.
func GivenKeys(a *app.App, paths []string) ([]string, error) {
	if len(paths) == 0 {
		return nil, app.Usage("no key was given", "Give the account's ssh public key: --key FILE")
	}
	return ReadKeys(a, paths)
}
