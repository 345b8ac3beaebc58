package appproxy

import (
	_ "embed"
	"encoding/json"
	"net/http"
)

// An application shows its cluster's notices by loading pathNoticesScript.
const (
	pathNotices       = ownPaths + "notices"
	pathNoticesScript = ownPaths + "notices.js"
	pathMoreTime      = ownPaths + "more-time"
)

//go:embed notices.js
var noticesScript []byte

// Notices are what the users of a cluster are told now, such as that it will end.
type Notices struct {
	Texts []string
	// MoreTime is the page that extends the cluster. It is empty for a visitor who may not.
	MoreTime string
}

// serveNotices serves the paths of notices. Scripts of the application can read them, so the page's address is behind a redirect.
func serveNotices(w http.ResponseWriter, path string, v Visit) error {
	ownHeaders(w.Header())
	switch {
	case path == pathNoticesScript:
		w.Header().Set("Content-Type", "text/javascript; charset=utf-8")
		_, _ = w.Write(noticesScript) // the browser has left
	case path == pathNotices:
		now := v.Notices()
		if now.MoreTime != "" {
			now.MoreTime = pathMoreTime
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(now)
	case path == pathMoreTime && v.Notices().MoreTime != "":
		redirect(w, v.Notices().MoreTime)
	default:
		return errNoPage
	}
	return nil
}
