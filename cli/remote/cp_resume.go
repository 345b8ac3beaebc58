package remote

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/treecopy"
	"vcn/internal/pause"
)

const (
	// stalledTimeMax is how long a broken copy is tried again while no more of it arrives.
	stalledTimeMax = 10 * time.Minute
	retryPauseMin  = 250 * time.Millisecond
	retryPauseMax  = 30 * time.Second
)

// impatient lets ssh notice a dead connection within two minutes. A copy loses nothing by a new login.
var impatient = []string{"ServerAliveCountMax=3", "ConnectTimeout=60"}

// copyTrees copies to or from the node, and logs in again after each break.
func copyTrees(ctx context.Context, a *app.App, ssh string, d *door, sides []side, o copyOptions) (err error) {
	o.progress = openProgress(a, d, sides, o.preserve)
	o.ssh.args = append(o.ssh.args, asOptions(impatient)...)
	defer func() {
		if o.progress.Close(err == nil); err != nil && o.progress.DoneBytes.Load() > 0 {
			noteHowToGoOn(a, o.progress)
		}
	}()
	var sources []string
	to := sides[len(sides)-1]
	for _, s := range sides[:len(sides)-1] {
		sources = append(sources, s.path)
	}
	var job treecopy.Copy = treecopy.Download{Sources: sources, Destination: to.path, Preserve: o.preserve, Progress: o.progress}
	if to.at != nil {
		job = treecopy.Upload{Sources: sources, Destination: to.path, Preserve: o.preserve, Progress: o.progress}
	}
	var wait time.Duration
	var stalledSince time.Time
	for mostBytes := int64(-1); ; wait = min(2*wait, retryPauseMax) {
		outcome, err := tryCopy(ctx, a, ssh, d, job, o)
		if err != nil {
			return err
		}
		if done := o.progress.DoneBytes.Load(); done > mostBytes {
			mostBytes, stalledSince, wait = done, time.Now(), retryPauseMin
		}
		mayRetry := o.progress.Resumable && time.Since(stalledSince) < stalledTimeMax
		if !outcome.isBreak() || !mayRetry || hasGone(ctx, a, d.r) {
			return copyEnded(a, outcome)
		}
		if !o.quiet && wait == retryPauseMin {
			a.Note("the connection broke; the copy goes on as soon as %s answers", d.r.Name)
		}
		if !pause.For(ctx, wait) {
			return context.Cause(ctx)
		}
	}
}

// hasGone reports whether the API says that a cluster runs no more, and notes that. No answer is no such word.
func hasGone(ctx context.Context, a *app.App, r api.Reservation) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	now, err := findCluster(ctx, a, r.ID)
	gone := err == nil && (app.IsOver(now.State) || now.State == api.StateParked)
	if gone {
		a.Note("%s is %s", r.Name, now.State)
	}
	return gone
}

func noteHowToGoOn(a *app.App, p *treecopy.Progress) {
	if done, total := p.DoneBytes.Load(), p.TotalBytes.Load(); p.Resumable && done < total {
		a.Note("%s of %s were sent; the same command goes on from what has arrived", wording.Size(api.Quantity(done)), wording.Size(api.Quantity(total)))
	}
}

// openProgress returns the progress of an earlier command that has named the same. The cluster may be a later one with the same homes.
func openProgress(a *app.App, d *door, sides []side, preserve bool) *treecopy.Progress {
	words := []string{d.r.Project, d.user, strconv.FormatBool(preserve)}
	for _, s := range sides {
		if s.at != nil {
			words = append(words, s.at.cluster+"/"+s.at.node+":"+s.path)
			continue
		}
		absolute, _ := filepath.Abs(s.path) // fails only if nothing can be read
		words = append(words, absolute, s.path)
	}
	cache := a.Getenv("XDG_CACHE_HOME")
	if home := a.Getenv("HOME"); cache == "" && home != "" {
		cache = filepath.Join(home, ".cache")
	}
	if cache == "" {
		var err error
		if cache, err = os.UserCacheDir(); err != nil {
			return new(treecopy.Progress)
		}
	}
	return treecopy.OpenProgress(filepath.Join(cache, "vcn", "copies"), words...)
}
