package bugreport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/digitalocean/go-libvirt"

	"vcn/api"
)

const (
	// LinesMax is how many lines of its log a host keeps.
	LinesMax = 1000
	// LineBytesMax leaves room for a stack.
	LineBytesMax = 4096
)

// logTexts are the allowed attributes. A message is allowed because it is a constant, or a line of Raft or memberlist.
var logTexts = strings.Fields(`level msg component host peer reservation node nodes domain object volume store task route operation
	kind event driver engine accel device link interface appliance digest system version stack`)

// Log keeps the allowed parts of the last lines of a log. Its zero value is ready.
type Log struct {
	mu    sync.Mutex
	lines []string
}

// Tee returns a logger that writes to log, and from the level info on to l too.
func (l *Log) Tee(log *slog.Logger) *slog.Logger {
	return slog.New(slog.NewMultiHandler(log.Handler(), slog.NewTextHandler((*lineWriter)(l), &slog.HandlerOptions{ReplaceAttr: allowedAttr})))
}

type lineWriter Log

func (l *lineWriter) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(last(l.lines, LinesMax-1), string(line[:min(len(line), LineBytesMax)-1])+"\n")
	return len(line), nil
}

func (l *Log) tail(lines int) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(last(l.lines, lines), "")
}

func last(lines []string, n int) []string { return lines[len(lines)-min(len(lines), max(n, 0)):] }

func allowedAttr(_ []string, a slog.Attr) slog.Attr {
	if err, ok := a.Value.Any().(error); ok {
		return slog.String(a.Key, Cause(err))
	}
	if kind := a.Value.Kind(); (kind == slog.KindString || kind == slog.KindAny) && !slices.Contains(logTexts, a.Key) {
		return slog.String(a.Key, leftOut)
	}
	return a
}

// Cause returns the part of an error that cannot quote a user. libvirt knows clusters and volumes by their ids only.
func Cause(err error) string {
	if e, ok := errors.AsType[libvirt.Error](err); ok {
		return "libvirt: " + e.Message
	}
	if e, ok := errors.AsType[syscall.Errno](err); ok {
		return e.Error()
	}
	if e, ok := errors.AsType[*exec.ExitError](err); ok {
		return e.Error()
	}
	if p, ok := errors.AsType[*api.Problem](err); ok {
		return fmt.Sprint(p.Status, " ", p.Code)
	}
	for _, known := range []error{context.DeadlineExceeded, context.Canceled, io.EOF, io.ErrUnexpectedEOF} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	return leftOut
}
