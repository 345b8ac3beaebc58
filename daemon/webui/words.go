package webui

import (
	"html/template"
	"reflect"
	"slices"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"

	"vcn/api"
	"vcn/api/warning"
	"vcn/api/wording"
)

// functions are what templates may call.
var functions = template.FuncMap{
	"asset":         assetPath,
	"icon":          icon,
	"keyName":       keyName,
	"label":         wording.FieldLabel,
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
	"limit":   limitWords,
	"used":    func(total, free int) use { return useOf(int64(total), int64(free), number[int64]) },
	"usedBytes": func(total, free int64) use {
		return useOf(total, free, func(n int64) string { return wording.Size(api.Quantity(n)) })
	},

	"briefCost":   briefCost,
	"budgetLeft":  func(b api.Balance) budgetLeft { return budgetLeft{b} },
	"costView":    costViewOf,
	"ownedVolume": ownedVolume,
	"capital":     wording.Capital,
	"system":      func(os string) string { return wording.Capital(strings.ReplaceAll(os, "-", " ")) },
	"sentence":    wording.Sentence,
	"within":      within,
	"join":        strings.Join,
	"sizeOf":      func(bytes int64) string { return wording.Size(api.Quantity(bytes)) },
	"text":        api.TextOf,
	"sentenceOf":  sentenceOf,
	"statusLine":  warning.StatusLine,
	"checkLine":   warning.CheckLine,
	"withCode":    withCode,
}

// Reader returns the reader who formats messages for the page.
func (v view) Reader() wording.Reader { return webReader(v.Zone, v.Now) }

func webReader(zone *time.Location, now time.Time) wording.Reader {
	return wording.Reader{Medium: wording.WebUI, Zone: zone, Now: now}
}

// Show formats a text for the page. Commands and settings are marked up as code.
func (v view) Show(t api.Text) template.HTML {
	var b strings.Builder
	for _, p := range t {
		words := template.HTMLEscapeString(v.Reader().Format(api.Text{p}))
		if p.Kind == api.PartCode {
			words = `<code class="typed">` + words + `</code>`
		}
		b.WriteString(words)
	}
	return template.HTML(b.String())
}

// sentenceOf is wording.Sentence for a text. It changes no command, and puts no full stop after one.
func sentenceOf(t api.Text) api.Text {
	if t = slices.Clone(t); len(t) == 0 {
		return nil
	}
	if t[0].Kind == api.PartWords {
		t[0].Value = wording.Capital(t[0].Value)
	}
	if last := t[len(t)-1]; last.Kind == api.PartCode || strings.LastIndexAny(last.Value, ".:?!") == len(last.Value)-1 {
		return t
	}
	return append(t, api.Part{Value: "."})
}

// say formats the times in a status line, which exists only as a string.
func say(text string, zone *time.Location, now time.Time) string {
	return webReader(zone, now).Stored(text)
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

// withCode returns a stored line in which one command is marked as code.
func withCode(line, code string) api.Text { return api.Stored(line).With(api.Verbatim("%s", code)) }
