package webui

import (
	"net/http"
	"strings"

	"vcn/api"
)

// loginBytesMax bounds the form of a login that is read before its request is counted.
const loginBytesMax = 4 << 10

// Token returns the token that a browser shows, in a personal link, its cookie or the form of the login; "" if it
// shows none. The token may be wrong. It says whose requests these are when they are counted.
func Token(r *http.Request) string {
	if rest, ok := strings.CutPrefix(r.URL.Path, api.PathPersonal); ok {
		code, _, _ := strings.Cut(rest, "/")
		return api.LinkToken(code)
	}
	form := r.Header.Get("Content-Type") == "application/x-www-form-urlencoded" && r.ContentLength > 0 && r.ContentLength <= loginBytesMax
	if form && r.URL.Path == "/login" && r.PostFormValue("token") != "" {
		return strings.Join(strings.Fields(r.PostFormValue("token")), "")
	}
	if c, err := r.Cookie(tokenCookie); err == nil {
		return c.Value
	}
	return ""
}
