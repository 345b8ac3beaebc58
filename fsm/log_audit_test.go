package fsm

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"vcn/internal/caller"
)

var anna = caller.Origin{Who: `Anna "<A>"`, Person: "p-1", Token: "t", From: "192.0.2.7", Request: "POST /v1/x"}

func TestEveryCommandCarriesItsOriginAndReadsTheSame(t *testing.T) {
	for _, c := range samples() {
		plain, err := Encode(c, epoch)
		if err != nil {
			t.Fatal(err)
		}
		marked, err := WithOrigin(plain, anna)
		if err != nil {
			t.Fatal(err)
		}
		want, _, _ := decode(plain)
		got, stamp, err := decode(marked)
		if err != nil || !stamp.Equal(epoch) || !reflect.DeepEqual(got, want) {
			t.Errorf("%T with an origin is read as %+v, %v", c, got, err)
		}
		if originOf(marked) != anna || originOf(plain) != (caller.Origin{}) {
			t.Errorf("%T: the origin is %+v, and %+v without one", c, originOf(marked), originOf(plain))
		}
	}
}

// The list is written by hand: a command that joins routine must be added here, and to the manual.
func TestNoCommandIsWithoutAWitness(t *testing.T) {
	leftOut := []string{"HostReport", "ClockAdvance", "NotifyDone", "SessionsUse", "JobsNote", "JobUseNote"}
	for _, c := range samples() {
		entry, err := Encode(c, epoch)
		if err != nil {
			t.Fatal(err)
		}
		name := registry[typeOf(c)].name
		if told := len(new(tx).applied(nil, c, entry)) == 1; told == slices.Contains(leftOut, name) {
			t.Errorf("%s: the witness is told: %v", name, told)
		}
		if entry, err = WithOrigin(entry, anna); err != nil || len(new(tx).applied(nil, c, entry)) != 1 {
			t.Errorf("%s of a request: the witness is not told: %v", name, err)
		}
	}
}

func TestOriginsChangeNothingButTheRequesterOfEvents(t *testing.T) {
	for format := FormatFirstRelease; format <= entryFormat; format++ {
		plain, marked := New(quiet()), New(quiet())
		var told []uint64
		marked.SetWitness(func(a Applied) {
			if told = append(told, a.Index); a.Origin != anna || marked.Index() < a.Index {
				t.Errorf("format %d: the witness is told %+v at index %d", format, a, marked.Index())
			}
		})
		var accepted []uint64
		for _, l := range recordings(t, format)[0].Entries {
			if l.Type != raft.LogCommand {
				continue
			}
			bare := l.Data
			if EventFacts.in(l.Data[0]) {
				bare, _ = WithOrigin(l.Data, caller.Origin{Person: anna.Person, Token: anna.Token})
			}
			if plain.ApplyCommand(l.Index, bare).Err == nil {
				accepted = append(accepted, l.Index)
			}
			entry, err := WithOrigin(l.Data, anna)
			if err != nil {
				t.Fatal(err)
			}
			marked.ApplyCommand(l.Index, entry)
		}
		var a, b bytes.Buffer
		if plain.View().WriteSnapshot(&a) != nil || marked.View().WriteSnapshot(&b) != nil || !bytes.Equal(a.Bytes(), b.Bytes()) {
			t.Errorf("format %d: origins have changed the state", format)
		}
		if len(told) == 0 || !slices.Equal(told, accepted) {
			t.Errorf("format %d: the witness is told of %v, and %v were accepted", format, told, accepted)
		}
	}
}
