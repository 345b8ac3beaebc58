package images

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"vcn/rolls"
)

// Lists that an Archive fetches itself are good for listsLife. After a failure it waits for listsRetry.
const (
	listsLife  = 24 * time.Hour
	listsRetry = 5 * time.Minute
)

// Archives has the Archive of each system. A recipe is judged by that of its system.
type Archives map[rolls.System]*Archive

// NewArchives returns the archives of a host whose images are built by this configuration.
func NewArchives(cfg Config) Archives {
	all := Archives{}
	for _, s := range rolls.Systems() {
		all[s] = newArchive(cfg.CacheDir, cfg.origin(s))
	}
	return all
}

// Check is Archive.Check.
func (as Archives) Check(ctx context.Context, r rolls.Recipe) ([]rolls.PackageProblem, error) {
	return as[r.System].Check(ctx, r)
}

// Installed is Archive.Installed.
func (as Archives) Installed(ctx context.Context, r rolls.Recipe) (int64, error) {
	return as[r.System].Installed(ctx, r)
}

// Sizes is Archive.Sizes.
func (as Archives) Sizes(ctx context.Context, recipes []rolls.Recipe) ([]int64, error) {
	out := make([]int64, len(recipes))
	for _, s := range rolls.Systems() {
		var some []rolls.Recipe
		var places []int
		for i, r := range recipes {
			if r.System == s {
				some, places = append(some, r), append(places, i)
			}
		}
		if len(some) == 0 {
			continue
		}
		sizes, err := as[s].Sizes(ctx, some)
		if err != nil {
			return nil, err
		}
		for i, place := range places {
			out[place] = sizes[i]
		}
	}
	return out, nil
}

// fetched is where an archive keeps the lists that it has fetched itself.
func (a *Archive) fetched() string { return filepath.Join(a.dir(), "fetched") }

// fetch gets the lists of a system that the host's own apt does not follow, unless fresh ones are
// here. Old lists do if that fails.
func (a *Archive) fetch(ctx context.Context) error {
	have, missing := a.newest()
	if a.host != "" || missing == nil && time.Since(have.changed) < listsLife || time.Since(a.tried) < listsRetry {
		return nil
	}
	p, err := a.origin.pool(ctx, a.fetched())
	if err == nil {
		err = p.update(ctx, func(string) {})
	}
	if ctx.Err() == nil { // else the next caller goes on with the download
		a.tried = time.Now()
	}
	if err != nil && missing != nil {
		return fmt.Errorf("it cannot fetch the lists of packages of %s: %w", a.origin.system, err)
	}
	if err == nil && p.stale == nil { // lists that have not changed are fresh, too
		return os.Chtimes(filepath.Join(p.dir, "lists"), a.tried, a.tried)
	}
	return nil
}
