package plan

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func TestASeriesChangeTouchesOnlyTheTimesThatItNames(t *testing.T) {
	berlin := Zone("Europe/Berlin")
	var term []model.Reservation // the clocks go back after the second date
	for _, slot := range [][2]string{{"10-15T10:00", "10-15T12:00"}, {"10-22T10:00", "10-22T12:00"}, {"10-29T10:00", "10-29T16:00"}, {"11-07T14:00", "11-07T16:00"}} {
		start, _ := api.ParseTimeIn("2030-"+slot[0], berlin)
		end, _ := api.ParseTimeIn("2030-"+slot[1], berlin)
		term = append(term, model.Reservation{ID: slot[0], Name: slot[0], Start: start, End: end})
	}
	for name, c := range map[string]struct {
		change api.Change
		first  int
		want   string
	}{
		"a start alone moves":     {api.Change{Start: new("10:15")}, 0, "10:15-12:15 10:15-12:15 10:15-16:15 14:00-16:00"},
		"the ends are kept":       {api.Change{Start: new("10:15"), End: new(api.EndKeep)}, 0, "10:15-12:00 10:15-12:00 10:15-16:00 14:00-16:00"},
		"a form leaves the end":   {api.Change{Start: new("2030-10-15T10:15"), End: new("2030-10-15T12:00")}, 0, "10:15-12:00 10:15-12:00 10:15-16:00 14:00-16:00"},
		"an end alone":            {api.Change{End: new("13:00")}, 0, "10:00-13:00 10:00-13:00 10:00-13:00 14:00-16:00"},
		"an end on the next day":  {api.Change{End: new("2030-10-16T01:00")}, 0, "10:00-01:00 10:00-01:00 10:00-01:00 14:00-16:00"},
		"a length is for all":     {api.Change{Extend: new("1h")}, 0, "10:00-13:00 10:00-13:00 10:00-17:00 14:00-17:00"},
		"the moved date is named": {api.Change{Start: new("15:00")}, 3, "15:00-17:00"},
		"another day":             {api.Change{Start: new("2030-10-16T10:00")}, 0, "start"},
		"an end and a length":     {api.Change{End: new("13:00"), For: new("1h")}, 0, "end"},
	} {
		series, dates := model.Series{Spec: api.Spec{Slot: api.Slot{Zone: berlin.String()}}}, term[c.first:]
		var got []string
		meaning, err := NewSeriesChange(series, dates, dates[0].ID, c.change)
		if err != nil {
			got, dates = []string{err.(*Refusal).Errors[0].Field}, nil
		}
		for _, r := range dates {
			ch, err := meaning.Of(&r)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			start, end, _, err := ch.ResolveSlot(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), r.Start, r.End, berlin)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			got = append(got, start.In(berlin).Format("15:04-")+end.In(berlin).Format("15:04"))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %s", name, got, c.want)
		}
	}
}
