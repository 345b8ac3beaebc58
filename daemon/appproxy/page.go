package appproxy

import (
	"errors"
	"html/template"
	"net/http"
	"strings"
	"unicode"

	"vcn/api"
)

const (
	retrySeconds = "3"
	goBack       = "Go back to your page, and open the application from there."
)

// notice is a page that says why the visitor does not see the application.
type notice struct {
	status      int
	Title, Text string
	Retries     bool // the browser asks again by itself
}

func (n *notice) Error() string { return n.Title }

var (
	errNoCookie  = &notice{status: http.StatusForbidden, Title: "Please open this from your page", Text: "This address alone lets nobody in. " + goBack}
	errEnded     = &notice{status: http.StatusForbidden, Title: "Your access has ended", Text: "The link or the login that let you in works no longer. " + goBack}
	errForeign   = &notice{status: http.StatusForbidden, Title: "Another site may not use this application", Text: goBack}
	errWorker    = &notice{status: http.StatusForbidden, Title: "A service worker may not serve the whole origin", Text: "Put its script into a directory."}
	errNoPage    = &notice{status: http.StatusNotFound, Title: "There is no such page", Text: goBack}
	errNoAddress = &notice{status: http.StatusBadGateway, Title: "The application cannot log you in", Text: "Its login command has printed no address. Please tell the owner of the cluster."}
	errStarting  = &notice{status: http.StatusServiceUnavailable, Title: "The application is starting", Text: "If this takes more than a few minutes, please tell the owner of the cluster.", Retries: true}
	errSilent    = &notice{status: http.StatusBadGateway, Title: "The application does not answer", Text: "The connection to it was lost.", Retries: true}
	errBusy      = &notice{status: http.StatusTooManyRequests, Title: "Too much is open at once", Text: "Close some tabs of this application.", Retries: true}
)

// noticeOf says an error in the visitor's words.
func noticeOf(err error) *notice {
	if n, ok := errors.AsType[*notice](err); ok {
		return n
	}
	p, ok := errors.AsType[*api.Problem](err)
	switch {
	case errors.Is(err, ErrNotListening):
		return errStarting
	case !ok:
		return errSilent
	case p.Status == http.StatusConflict:
		return &notice{status: p.Status, Title: "The cluster does not run now", Text: "Reason: " + p.Detail + ". Your page shows the next date, if there is one."}
	case p.Status >= http.StatusInternalServerError, p.Status == http.StatusTooManyRequests:
		return &notice{status: p.Status, Title: "The application cannot be reached yet", Text: sentence(p.Detail) + sentence(p.Next), Retries: true}
	}
	return errEnded
}

func sentence(s string) string {
	letters := []rune(strings.TrimSuffix(s, "."))
	if len(letters) == 0 {
		return ""
	}
	letters[0] = unicode.ToUpper(letters[0])
	return string(letters) + ". "
}

var noticePage = template.Must(template.New("").Parse(`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{{.Title}}</title>
<link rel="icon" href="data:,">
<style>
:root { color-scheme: light dark; font: 1.1rem/1.5 system-ui, sans-serif; background: Canvas; color: CanvasText; }
main { max-width: 32rem; margin: 18vh auto 0; padding: 0 1rem; overflow-wrap: anywhere; }
h1 { font-size: 1.5rem; line-height: 1.25; }
progress { width: 100%; }
</style>
<main>
<h1>{{.Title}}</h1>
<p>{{.Text}}</p>
{{if .Retries}}<p><label>This page tries again by itself. <progress></progress></label></p>{{end}}
</main>
</html>
`))

// explain answers with the notice of an error.
func (p *Proxy) explain(w http.ResponseWriter, r *http.Request, err error) {
	p.cfg.Log.Debug("no way to an application", "name", r.Host, "err", err)
	n, h := *noticeOf(err), w.Header()
	// Another method would be repeated as GET.
	if n.Retries = n.Retries && r.Method == http.MethodGet; n.Retries {
		h.Set("Refresh", retrySeconds)
		h.Set("Retry-After", retrySeconds)
	}
	ownHeaders(h)
	h.Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(n.status)
	if err := noticePage.Execute(w, n); err != nil {
		p.cfg.Log.Debug("cannot send notice", "err", err)
	}
}

// ownHeaders sets the headers of the answers that no application has made.
func ownHeaders(h http.Header) {
	h.Set("Cache-Control", "no-store")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'")
}
