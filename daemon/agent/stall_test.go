package agent

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestACopyThatStandsStillSaysSoUntilItGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said []string
		progress, stop := noteStalls(func(text string) { said = append(said, text) }, "saving")
		time.Sleep(stallAfter - time.Second)
		progress("84 %")
		time.Sleep(3 * time.Minute)
		synctest.Wait()
		progress("85 %")
		stop()
		time.Sleep(time.Hour)
		if want := []string{"saving", "84 %", "84 %; waiting for the repository", "85 %"}; !slices.Equal(said, want) {
			t.Errorf("it has said %q, want %q", said, want)
		}
	})
}
