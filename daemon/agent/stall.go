package agent

import (
	"sync"
	"time"
)

// stallAfter is how long a copy to or from the repository may make no progress before its message says so.
const stallAfter = 30 * time.Second

// noteStalls returns a progress function that adds a note to its last text when no other follows. restic waits in
// silence for a server that is down. The caller must call stop.
func noteStalls(progress func(string), first string) (noting func(string), stop func()) {
	var mu sync.Mutex
	last := first
	timer := time.AfterFunc(stallAfter, func() {
		mu.Lock()
		defer mu.Unlock()
		progress(last + "; waiting for the repository")
	})
	noting = func(text string) {
		mu.Lock()
		defer mu.Unlock()
		if text != last { // each try at a locked repository begins with the same text
			last = text
			timer.Reset(stallAfter)
			progress(text)
		}
	}
	progress(first)
	return noting, func() { timer.Stop() }
}
