package api

import (
	"slices"
	"testing"
	"time"
)

func TestTextfKeepsTheTypesOfArguments(t *testing.T) {
	end := time.Date(2027, 3, 1, 9, 0, 0, 0, time.UTC)
	got := Textf("%q gets %s of %.3s (100%%) for %s, until %s%s: %s", "a %s", 2*GiB, "abcdef", 90*time.Minute, end, Hint("vcnctl show %s", "lab"), Stored("since 2027-01-01T10:00+01:00"))
	want := Text{{Value: `"a %s" gets `}, {PartSize, "2GiB"}, {Value: " of abc (100%) for 1h30m, until "}, {PartTime, "2027-03-01T09:00:00Z"},
		{PartHint, " (vcnctl show lab)"}, {Value: ": since "}, {PartTime, "2027-01-01T10:00+01:00"}}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", []Part(got), []Part(want))
	}
}

func TestTextsAreNotChangedByTheirUse(t *testing.T) {
	lines := Words("one\ntwo")
	if got := JoinTexts("; ", nil, lines, nil, Textf("%s!", lines)).String(); got != "one\ntwo; one\ntwo!" {
		t.Errorf("joined: %q", got)
	}
	if lines.String() != "one\ntwo" {
		t.Errorf("the argument has become %q", lines)
	}
}

func TestTypedTimestampStaysWordsInTheAPI(t *testing.T) {
	for _, text := range []Text{Textf("Reason: %s", "after 2027-03-01T09:00:00Z"), Textf("until %s", time.Unix(0, 0).UTC()), Words("plain")} {
		if got := TextOf(text.Fields()); !slices.Equal(got, text) {
			t.Errorf("%q arrives as %q", []Part(text), []Part(got))
		}
	}
}
