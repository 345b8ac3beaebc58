package httpapi

import (
	"bytes"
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
		answer := &bufferedAnswer{ResponseWriter: w, status: http.StatusOK}
		if next.ServeHTTP(answer, r); answer.body.Len() < compressBytesMin {
			w.WriteHeader(answer.status)
			w.Write(answer.body.Bytes())
			return
		}
		w.Header().Del("Content-Length")
		w.Header().Set("Content-Encoding", "gzip")
		w.WriteHeader(answer.status)
		z, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // only a wrong level fails
		z.Write(answer.body.Bytes())
		z.Close()
	})
}

type bufferedAnswer struct {
	http.ResponseWriter
	status int
	body   bytes.Buffer
}

func (a *bufferedAnswer) WriteHeader(status int)      { a.status = status }
func (a *bufferedAnswer) Write(p []byte) (int, error) { return a.body.Write(p) }
func (a *bufferedAnswer) Unwrap() http.ResponseWriter { return a.ResponseWriter }
