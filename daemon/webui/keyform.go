package webui

import (
	"net/http"
	"strings"

	"golang.org/x/crypto/ssh"

	"vcn/api"
)

// keyForm is what the template "key-fields" takes.
type keyForm struct {
	Text    string // what was typed; never a private key
	Problem *api.Problem
}

// readKeyForm returns the ssh public keys of a form, from its text or its file. A refusal is one
// sentence and a remedy.
func readKeyForm(r *http.Request) (keyForm, []string, error) {
	f, _, err := readReserveForm(r)
	if err != nil {
		return keyForm{}, nil, err
	}
	form := keyForm{Text: f.Get("key")}
	if api.IsPrivateKey(form.Text) {
		return keyForm{}, nil, refusedKey("This is your private key, which stays with you. It was not saved.")
	}
	keys, faults, err := api.ReadKeys(form.Text)
	if err != nil || len(faults) > 0 || len(keys) == 0 {
		return form, nil, refusedKey("This is no ssh public key, or a part of it is missing.")
	}
	return form, keys, nil
}

func refusedKey(why string) *api.Problem {
	return &api.Problem{Status: http.StatusBadRequest, Code: api.CodeInvalid, Detail: why, Next: "Choose the file that ends in .pub, or paste all of its text."}
}

// keyName tells a public key from a person's other ones: by its comment, or else by its fingerprint.
func keyName(line string) string {
	key, comment, _, _, err := ssh.ParseAuthorizedKey([]byte(line))
	if err != nil {
		return line
	}
	if comment = strings.TrimSpace(comment); comment != "" {
		return comment
	}
	return ssh.FingerprintSHA256(key)
}
