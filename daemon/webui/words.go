package webui

import (
	"html/template"
	"reflect"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"

	"vcn/api"
	"vcn/api/wording"
)

// functions are what templates may call.
var functions = template.FuncMap{
	"asset":         assetPath,
	"icon":          icon,
	"keyName":       keyName,
	"profileFields": profileFields,
	"at":            wording.Clock,
	"span":          wording.Span,
	"say":           say,
	"drainPlan":     newDrainPlan,
	"rate":          rateWords,
	"size":          wording.Size,
	"persons":       persons,
	"state":         stateWord,
	"command":       command,
	"notices":       nodeNotices,
	"keys":          keyNames,
	"bytes":         api.BytesText,

	"number":  func(n reflect.Value) string { return number(floatOf(n)) },
	"percent": func(share reflect.Value) string { return percentWords(floatOf(share)) },
	"bar":     func(used, total reflect.Value) template.HTML { return usedBar(floatOf(used), floatOf(total)) },
	"hours":   hoursOf,
	"money":   money,
	"plural":  count,
	"amounts": withAmounts,
	"held":    func(h api.Held, n int64, limit *int64) string { return withAmounts(h.Text(n, limit)) },
	"used":    func(total, free int) use { return useOf(int64(total), int64(free), number[int64]) },
	"usedBytes": func(total, free int64) use {
		return useOf(total, free, func(n int64) string { return wording.Size(api.Quantity(n)) })
	},

	"briefCost":     briefCost,
	"budgetLeft":    func(b api.Balance) budgetLeft { return budgetLeft{b} },
	"costView":      costViewOf,
	"homeOf":        wording.HomeOf,
	"whoReads":      wording.WhoReads,
	"stillOpenIn":   wording.StillOpenIn,
	"afterHandOver": func() string { return wording.AfterHandOver },
	"capital":       wording.Capital,
	"system":        func(os string) string { return wording.Capital(strings.ReplaceAll(os, "-", " ")) },
	"sentence":      wording.Sentence,
	"within":        within,
	"join":          strings.Join,
	"sizeOf":        func(bytes int64) string { return wording.Size(api.Quantity(bytes)) },
	"sizes":         wording.Sizes,
}

// Reader returns the reader who formats messages for the page.
func (v view) Reader() wording.Reader { return webReader(v.Zone, v.Now) }

func webReader(zone *time.Location, now time.Time) wording.Reader {
	return wording.Reader{Medium: wording.WebUI, Zone: zone, Now: now}
}

// say writes the times and counts in a text of the hosts as the rest of the page does.
func say(text string, zone *time.Location, now time.Time) string {
	return webReader(zone, now).Stored(withCounts(text))
}

// stateWord says a reservation's state to people who do not know its life.
func stateWord(s api.State) string {
	switch s {
	case api.StateWaitlisted:
		return "waiting for room"
	case api.StateProvisioning:
		return "starting"
	case api.StateActive:
		return "running"
	}
	return string(s)
}

// command joins words to a command that a shell reads as they are.
func command(words ...string) string { return shellescape.QuoteCommand(words) }
