package agent

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestBuildsTakeTurnsBetweenProjects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q turns
		var order []string
		gone, drop := context.WithCancel(t.Context())
		for _, project := range strings.Fields("a a a a b dropped b c") {
			go func() {
				ctx := t.Context()
				if project == "dropped" {
					ctx = gone
				}
				if end, err := q.await(ctx, project); err == nil {
					order = append(order, project)
					time.Sleep(time.Minute)
					end()
				}
			}()
			synctest.Wait()
		}
		drop()
		time.Sleep(time.Hour)
		synctest.Wait()
		if got, want := strings.Join(order, " "), "a b c a b a a"; got != want || q.busy || len(q.served) > 0 {
			t.Errorf("the order is %q, want %q; afterwards busy %v, served %v", got, want, q.busy, q.served)
		}
	})
}
