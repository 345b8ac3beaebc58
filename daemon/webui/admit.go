package webui

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"vcn/api"
	"vcn/api/people"
	"vcn/internal/limit"
)

// The API bounds the calls that a page makes. These bounds cover the memory of the page itself.
var (
	// openBounds are in bytes. Each open page counts as pageBytes plus the size of its form.
	openBounds = limit.Bounds{Caller: 8 << 20, Group: 128 << 20, Total: 512 << 20}
	// workbookReads has the workbooks that this process is reading. A few kilobytes can unpack to many megabytes.
	workbookReads = limit.NewGate(limit.Bounds{Caller: 1, Group: 2, Total: 4})
)

const (
	pageBytes       = 64 << 10
	workbookWaitMax = 10 * time.Second
)

var errTooManyPages = &api.Problem{Status: http.StatusTooManyRequests, Code: api.CodeForbidden,
	Detail: "Too many pages are open or loading at once. Nothing was changed.", Next: "Close some tabs, and try again in a moment."}

var errTooManyWorkbooks = errors.New("the host is busy with other workbooks; choose the file again in a moment")

// share returns whose bounds the visitor's pages count against. All tokens of a project are one caller.
func (v *visit) share() limit.Share {
	if v.Operator() {
		return limit.Share{Caller: v.Token.Person, Reserved: true}
	}
	return limit.Share{Group: "project " + v.Token.Project, Caller: v.Token.Person}
}

// share returns whose bounds the pages of a workspace count against. Each personal link is a caller.
func (v *workspaceVisit) share() limit.Share {
	if v.Who != nil {
		return v.Who.share()
	}
	return limit.Share{Group: "project " + v.Project, Caller: v.ID}
}

type shareKey struct{}

// admit counts a request against the bounds of a visitor who is logged in, parses its form, and calls serve.
// Routes that pass a file on are not counted, because the API counts them and they hold no page.
func (s *Server) admit(r *http.Request, share limit.Share, serve func(*http.Request) error) error {
	if _, isPage := r.Body.(formStream); !isPage {
		return serve(r)
	}
	release, err := s.openPages.TryAcquire(share, pageBytes+formBytesOf(r))
	if err != nil {
		return errTooManyPages
	}
	defer release()
	if err := parseForm(r); err != nil {
		return err
	}
	return serve(r.WithContext(context.WithValue(r.Context(), shareKey{}, share)))
}

// formBytesOf returns how much of a request's body may be read into memory.
func formBytesOf(r *http.Request) int64 {
	if r.ContentLength < 0 { // unknown
		return formBytesMax
	}
	return min(r.ContentLength, formBytesMax)
}

// textOfFile returns the text of an uploaded file, as people.Text does. A workbook waits for its turn.
// All visitors without a login count as one caller.
func textOfFile(ctx context.Context, file []byte) (text, note string, err error) {
	if people.IsWorkbook(file) {
		share, _ := ctx.Value(shareKey{}).(limit.Share)
		wait, cancel := context.WithTimeout(ctx, workbookWaitMax)
		defer cancel()
		release, err := workbookReads.Acquire(wait, cmp.Or(share, limit.Share{Group: "no login"}), 1)
		if err != nil {
			return "", "", errTooManyWorkbooks
		}
		defer release()
	}
	return people.TextContext(ctx, file)
}
