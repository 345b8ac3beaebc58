package event

import (
	"strings"

	"github.com/dustin/go-humanize/english"

	"vcn/api"
)

// Size is a number of bytes. Unlike an api.Quantity, it is stored as a number, so that each value can be read again.
type Size int64

// Text returns the size as a typed part.
func (s Size) Text() api.Text { return api.Textf("%s", api.Quantity(s)) }

func (s Size) String() string { return s.Text().String() }

// Actor is the person or token that asked for something, as people know them. It is empty if vcn acted by itself.
type Actor string

// Text returns " by NAME", or nothing.
func (a Actor) Text() api.Text { return when(a != "", api.Words(" by "+string(a))) }

// Names is the beginning of a list, and the number of names that follow. It keeps an event small.
type Names struct {
	First []string
	More  int
}

// Few returns the first four names of a list.
func Few(list []string) Names {
	n := min(len(list), 4)
	return Names{First: list[:n], More: len(list) - n}
}

// Text returns a list such as "a and b", or "a, b, c, d and 3 more".
func (n Names) Text() api.Text {
	if n.More > 0 {
		return api.Textf("%s and %s more", strings.Join(n.First, ", "), api.Number(n.More))
	}
	return api.Words(english.WordSeries(n.First, "and"))
}

func (n Names) String() string { return n.Text().String() }

// count returns a number of things, such as "1 node" or "2 nodes".
func count(n int, thing string) api.Text {
	return api.Textf("%s %s", api.Number(n), english.PluralWord(n, thing, ""))
}

// when returns a text if a condition holds, or else nothing.
func when(condition bool, t api.Text) api.Text {
	if !condition {
		return nil
	}
	return t
}

// sentences joins the sentences that are not empty.
func sentences(all ...api.Text) api.Text { return api.JoinTexts(" ", all...) }

// labelled returns a sentence that quotes a reason, such as "Reason: new disks." It returns nothing for an empty
// reason. The reason may come with its own full stop.
func labelled(label string, reason api.Text) api.Text {
	plain := reason.String()
	if plain == "" {
		return nil
	}
	return api.Textf("%s: %s%s", label, reason, when(!strings.ContainsAny(plain[len(plain)-1:], ".!?"), api.Words(".")))
}
