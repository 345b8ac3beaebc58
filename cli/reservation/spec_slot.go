package reservation

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/cli/app"
)

// SlotFlags say when.
type SlotFlags struct {
	Start, latest, End, Length, Zone, repeat string
	except                                   []string
}

func (f *SlotFlags) register(fl *pflag.FlagSet) {
	fl.StringVar(&f.Start, "start", "", helpOf("start"))
	fl.StringVar(&f.latest, "latest", "", helpOf("latest"))
	fl.StringVar(&f.Zone, "zone", "", helpOf("zone"))
}

// RegisterEnd is of commands that say when the slot ends.
func (f *SlotFlags) RegisterEnd(fl *pflag.FlagSet) {
	fl.StringVar(&f.End, "end", "", helpOf("end"))
	app.LengthVar(fl, &f.Length, "for", "", helpOf("for"))
}

func (f *SlotFlags) registerRepeat(fl *pflag.FlagSet) {
	fl.StringVar(&f.repeat, "repeat", "", helpOf("repeat"))
	fl.StringSliceVar(&f.except, "except", nil, helpOf("except"))
}

// Apply replaces what was given.
func (f *SlotFlags) Apply(a *app.App, s *api.Slot) error {
	if f.End != "" && f.Length != "" {
		return app.Usage("--end and --for exclude each other", "Give one of them")
	}
	for to, from := range map[*string]string{&s.Start: f.Start, &s.Latest: f.latest, &s.Repeat: f.repeat} {
		if from != "" {
			*to = from
		}
	}
	if f.End != "" || f.Length != "" {
		s.End, s.For = f.End, f.Length
	}
	if len(f.except) > 0 {
		s.Except = f.except
	}
	return a.InZone(s, f.Zone)
}

// rangeOf reads 8h or 4h..8h: what would do at least, and what is wanted.
func rangeOf(text string) (lo, hi string, err error) {
	lo, hi, ranged := strings.Cut(text, "..")
	if !ranged {
		return "", text, nil
	}
	lo, hi = api.NormalLength(lo), api.NormalLength(hi)
	a, errA := api.ParseDuration(lo)
	b, errB := api.ParseDuration(hi)
	if errA != nil || errB != nil || a > b {
		return "", "", api.FieldError{Field: "--for", Value: text, Want: "a length such as 8h, or the shortest and the wanted one, such as 4h..8h"}
	}
	return lo, hi, nil
}

// countRange is a flag: 16, or 8..16 for at least 8 and 16 wanted.
type countRange struct{ lo, hi int }

func (c *countRange) String() string {
	if c.lo != 0 {
		return fmt.Sprintf("%d..%d", c.lo, c.hi)
	}
	return fmt.Sprint(c.hi)
}
func (c *countRange) Type() string { return "count" }
func (c *countRange) Set(s string) error {
	lo, hi, ranged := strings.Cut(s, "..")
	if !ranged {
		lo, hi = "0", lo
	}
	fewest, errLo := strconv.Atoi(strings.TrimSpace(lo))
	wanted, errHi := strconv.Atoi(strings.TrimSpace(hi))
	if errLo != nil || errHi != nil || fewest < 0 || ranged && fewest < 1 || fewest > wanted {
		return api.FieldError{Value: s, Want: "a number such as 16, or the fewest and the wanted one, such as 8..16"}
	}
	*c = countRange{fewest, wanted}
	return nil
}
