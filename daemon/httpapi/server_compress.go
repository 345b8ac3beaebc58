package httpapi

import (
	"compress/gzip"
	"net/http"
	"path"
	"slices"
	"strings"

	"vcn/api"
)

// compressBytesMin is the size of a reservation of some sixty nodes.
const compressBytesMin = 32 << 10

// compressed sends a large reservation with gzip to callers that take it. Whoever follows a cluster gets all its nodes
// again and again. Other answers stay plain: they are small, are streams, or have secrets that their size could betray.
func compressed(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		takes := strings.Split(strings.ReplaceAll(r.Header.Get("Accept-Encoding"), " ", ""), ",")
		if r.Method != http.MethodGet || path.Dir(r.URL.Path) != api.PathReservations || !slices.Contains(takes, "gzip") {
			next.ServeHTTP(w, r)
			return
		}
		answer := &compressedAnswer{ResponseWriter: w, status: http.StatusOK}
		next.ServeHTTP(answer, r)
		answer.finish()
	})
}

// compressedAnswer holds an answer back until it has compressBytesMin bytes, and compresses it as a stream from then on.
type compressedAnswer struct {
	http.ResponseWriter
	status int
	held   []byte
	zip    *gzip.Writer // nil while the answer is held back
}

func (a *compressedAnswer) WriteHeader(status int)      { a.status = status }
func (a *compressedAnswer) Unwrap() http.ResponseWriter { return a.ResponseWriter }

func (a *compressedAnswer) Write(p []byte) (int, error) {
	if a.zip != nil {
		return a.zip.Write(p)
	}
	if a.held = append(a.held, p...); len(a.held) < compressBytesMin {
		return len(p), nil
	}
	a.Header().Del("Content-Length")
	a.Header().Set("Content-Encoding", "gzip")
	a.ResponseWriter.WriteHeader(a.status)
	a.zip, _ = gzip.NewWriterLevel(a.ResponseWriter, gzip.BestSpeed) // only a wrong level fails
	_, err := a.zip.Write(a.held)
	return len(p), err
}

// finish sends what is left of the answer.
func (a *compressedAnswer) finish() {
	if a.zip != nil {
		a.zip.Close()
		return
	}
	a.ResponseWriter.WriteHeader(a.status)
	a.ResponseWriter.Write(a.held)
}
