package agent

import (
	"context"
	"encoding/base64"
	"fmt"
	"regexp"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/rolls"
)

const (
	// noticesFile, among a node's files, holds the digest of the notices that
	// it shows. It is absent until that is known.
	noticesFile = "notices"
	noticesNone = "none"
	// noticesMax and noticeBytesMax bound what users are told at once.
	noticesMax     = 64
	noticeBytesMax = 4096
)

var reNoticeID = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// showsNotices reports whether people log in to a node.
func showsNotices(n model.NodeWork) bool {
	return n.Frontend || n.Appliance == rolls.ApplianceLogin
}

// diffNotices has the frontends and login nodes here show their cluster's notices.
func diffNotices(in diffInput) []action {
	var acts []action
	for _, n := range in.assign.Nodes {
		if !showsNotices(n) || !in.answers(n) {
			continue
		}
		notices := in.assign.Clusters[n.Reservation].Notices
		want := noticesNone
		if len(notices) > 0 {
			want = digest(notices)
		}
		have := in.seen.notices[nodeKey(n.Reservation, n.Node)]
		if have == want {
			continue
		}
		act := action{key: "notices/" + nodeKey(n.Reservation, n.Node), what: "show notices " + want, pool: askSteps}
		// A node that has run before may still show the notices of that time.
		if tidy := in.tidyAt(n); len(notices) == 0 && have == "" && n.Generation == 1 && tidy.After(in.now) {
			act.due = tidy
		} else {
			act.run = showNotices(n, notices, have, want)
		}
		acts = append(acts, act)
	}
	return acts
}

func showNotices(n model.NodeWork, notices []model.NoticeWork, have, want string) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		_, err := a.inGuest(ctx, n, noticeLines(notices), noticesProgram, "sync")
		if err != nil && !(have == "" && want == noticesNone && absent(err)) { // an older release's node shows none
			return fmt.Errorf("show notices on %s: %w", n.Node, err)
		}
		dir, _ := a.nodeFiles(n.Reservation, n.Node)
		return writeWord(a.cfg.Files, dir, noticesFile, want)
	}
}

// noticeLines is what the guest's program reads: ID TEXT-IN-BASE64.
func noticeLines(notices []model.NoticeWork) []byte {
	var b strings.Builder
	for _, w := range notices[:min(len(notices), noticesMax)] {
		id := w.ID
		if !reNoticeID.MatchString(id) {
			id = digest(id)
		}
		w.Text = localText(w)
		text := strings.Map(func(r rune) rune {
			if r < ' ' && r != '\n' || r == 0x7f {
				return ' ' // a terminal must not be told anything but text
			}
			return r
		}, strings.ToValidUTF8(w.Text[:min(len(w.Text), noticeBytesMax)], ""))
		fmt.Fprintf(&b, "%s %s\n", id, base64.StdEncoding.EncodeToString([]byte(text)))
	}
	return []byte(b.String())
}

var reInstant = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(Z|[+-]\d\d:\d\d)`)

// localText returns a notice's text with its times as the readers' clocks show them.
func localText(w model.NoticeWork) string {
	zone, err := api.LoadZone(w.Zone)
	if err != nil {
		zone = time.UTC
	}
	return reInstant.ReplaceAllStringFunc(w.Text, func(text string) string {
		if t, err := time.Parse(time.RFC3339, text); err == nil {
			return t.In(zone).Format("15:04 MST on Mon 2 Jan")
		}
		return text
	})
}
