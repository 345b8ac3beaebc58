package webui_test

import (
	"bufio"
	"testing"

	"vcn/daemon/control/controltest"
)

func TestStreamOfAnUnchangedPageIsNeitherBufferedNorSilent(t *testing.T) {
	s := newStage(t, controltest.Options{})
	res, err := s.visitor(s.Operator).http.Get(s.http.URL + "/live/clusters")
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if got := res.Header.Get("X-Accel-Buffering"); got != "no" {
		t.Errorf("X-Accel-Buffering is %q", got)
	}
	lines := bufio.NewScanner(res.Body)
	for lines.Scan() {
		if lines.Text() == ":" {
			return
		}
	}
	t.Errorf("the stream has no comment: %v", lines.Err())
}
