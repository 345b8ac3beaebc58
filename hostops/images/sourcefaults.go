package images

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"vcn/internal/pause"
	"vcn/internal/vitals"
	"vcn/rolls"
)

const (
	// sourceFaultLife is how long after the last build a fault counts. By then the site may have left that system.
	sourceFaultLife   = 60 * 24 * time.Hour
	sourcesRetryEvery = 15 * time.Minute
	sourcesRetryMax   = 5 * time.Minute // builds wait meanwhile
)

// sourceFault records that a build went on with old lists of packages.
type sourceFault struct {
	Build  time.Time `json:"build"`
	Reason string    `json:"reason"`
}

func (s *Store) sourceFaultPath(system rolls.System) string {
	return filepath.Join(s.cfg.Dir, ".sources-"+system.Codename()+".json")
}

var (
	aptErrorLine = regexp.MustCompile(`(?m)^E: (.*)`)
	urlUser      = regexp.MustCompile(`://[^/ ]*@`)
)

// noteSources records why a system's sources could not be read. A nil failure ends the fault.
func (s *Store) noteSources(system rolls.System, failure error) error {
	if failure == nil {
		return os.RemoveAll(s.sourceFaultPath(system))
	}
	reason, _, _ := strings.Cut(failure.Error(), "\n")
	if apt, ok := errors.AsType[*aptError](failure); ok {
		if m := aptErrorLine.FindStringSubmatch(apt.output); m != nil {
			reason = m[1]
		}
	}
	reason = fmt.Sprintf("%.250s", urlUser.ReplaceAllString(reason, "://")) // it travels by gossip
	return writeJSON(s.sourceFaultPath(system), sourceFault{Build: time.Now(), Reason: reason})
}

func (s *Store) readSourceFault(system rolls.System) (f sourceFault, counts bool) {
	err := readJSON(s.sourceFaultPath(system), &f)
	return f, err == nil && time.Since(f.Build) < sourceFaultLife
}

// SourceFaults returns the systems whose package sources the last build could not read, and which are still unreadable.
func (s *Store) SourceFaults() (out []vitals.SourceFault) {
	for _, system := range rolls.Systems() {
		if f, counts := s.readSourceFault(system); counts {
			out = append(out, vitals.SourceFault{System: system.String(), Reason: f.Reason})
		}
	}
	return out
}

// watchSources tries the sources that have a fault until ctx ends. The next build may be weeks away, or on another host.
func (s *Store) watchSources(ctx context.Context) {
	for ctx.Err() == nil {
		for _, system := range rolls.Systems() {
			if err := s.retrySources(ctx, system); err != nil {
				s.log.Debug("package sources still cannot be read", "system", system, "err", err)
			}
		}
		pause.For(ctx, sourcesRetryEvery)
	}
}

// retrySources ends the fault of a system's sources if they can be read again.
func (s *Store) retrySources(ctx context.Context, system rolls.System) error {
	if _, counts := s.readSourceFault(system); !counts {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, sourcesRetryMax)
	defer cancel()
	unlock, err := lockDir(ctx, s.cfg.CacheDir, func() {})
	if err != nil {
		return err
	}
	defer unlock()
	p, err := s.updatePool(ctx, system, func(string) {})
	if err != nil {
		return err
	}
	if p.stale != nil {
		return p.stale
	}
	return s.noteSources(system, nil)
}
