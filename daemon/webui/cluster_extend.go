package webui

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"vcn/api"
)

// reach is how long a slot could be.
type reach struct {
	Until   time.Time // the latest possible end
	Bounded bool      // by what others hold, and not by how long any slot may be
	Longer  bool      // than now, by a minute or more
	Blocked []string  // what is in the way of more
	Command string    // that has all of it
}

// longer is an extension, with its command.
type longer struct {
	Text    string
	End     time.Time
	Command string
}

// extensions are those that the page offers.
var extensions = []struct {
	text, word string
	by         time.Duration
}{{"1 hour", "1h", time.Hour}, {"4 hours", "4h", 4 * time.Hour}, {"1 day", "1d", 24 * time.Hour}, {"1 week", "1w", 7 * 24 * time.Hour}}

// Longer returns the extensions that are possible, as far as that is known.
func (b clusterBody) Longer() []longer {
	var out []longer
	for _, x := range extensions {
		if end := b.End.Add(x.by); b.Longest == nil || !end.After(b.Longest.Until) {
			out = append(out, longer{x.text, end, command("vcnctl", "extend", b.Name, x.word)})
		}
	}
	return out
}

// clusterLongest says how long a slot could be. The hosts look through their whole calendar for
// it, so the page asks when the rest of it is there.
func (s *Server) clusterLongest(w http.ResponseWriter, r *http.Request, v *visit) error {
	data, err := s.clusterData(r, v)
	if err != nil {
		return err
	}
	body := data.(clusterBody)
	if body.Extends {
		if body.Longest, err = longest(r.Context(), v, body.Reservation); err != nil {
			return err
		}
	}
	if r.Header.Get("HX-Request") == "" {
		s.render(w, http.StatusOK, "cluster", view{Title: body.Heading(), Section: "clusters", Who: v, Zone: v.Zone, Body: body})
		return nil
	}
	s.write(w, http.StatusOK, "cluster", "cluster-longer", view{Who: v, Zone: v.Zone, Now: v.Now, Body: body})
	return nil
}

func longest(ctx context.Context, v *visit, r api.Reservation) (*reach, error) {
	e, err := v.Explain(ctx, r.ID)
	if err != nil || e.Until == nil {
		return nil, err
	}
	return &reach{Until: *e.Until, Bounded: e.Until.Before(r.Start.Add(api.SlotLengthMax - time.Minute)), Longer: e.Until.Sub(r.End) >= time.Minute, Blocked: webReader(v.Zone, v.Now).CauseLines(e.Causes, nil),
		Command: command("vcnctl", "extend", r.Name, "--longest")}, nil
}

// typedTime is how browsers send a date and a time that somebody chose.
const typedTime = "2006-01-02T15:04"

// EndTyped returns the end of the slot as a field for a time takes it.
func (b clusterBody) EndTyped(zone *time.Location) string { return b.End.In(zone).Format(typedTime) }

// changeEnd moves the end of a slot: to the one of a button, or to one that was typed.
func changeEnd(ctx context.Context, v *visit, c api.Reservation, f url.Values) error {
	return changeDates(ctx, v, c, f, api.Change{End: absolute(f.Get("end"), v.Zone)})
}
