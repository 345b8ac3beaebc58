package httpapi

import (
	"bytes"
	"encoding/json"
	"errors"

	"vcn/api"
	"vcn/rolls/guestapi"
)

// jobsMax bounds the jobs of one answer. The frontend itself lists 300, and the jobs of the account's applications.
const jobsMax = 500

// decodeJobsAnswer reads what a frontend says about jobs. It has passed through an account's own shell, and three
// bytes make a job of 250. So its lists are cut while they are read.
func decodeJobsAnswer(text []byte) (guestapi.JobsAnswer, error) {
	var in struct {
		guestapi.JobsAnswer
		Jobs    boundedList[guestapi.Job]
		Workers boundedList[guestapi.JobSize]
	}
	in.Jobs.countMax, in.Workers.countMax = jobsMax, api.WorkersMax
	if err := json.Unmarshal(text, &in); err != nil {
		return guestapi.JobsAnswer{}, err
	}
	answer := in.JobsAnswer
	answer.Jobs, answer.Workers = in.Jobs.items, in.Workers.items
	answer.More += in.Jobs.skipped
	return answer, nil
}

// boundedList decodes the first items of a JSON array, and counts the others.
type boundedList[T any] struct {
	countMax int
	items    []T
	skipped  int
}

// UnmarshalJSON adds to the list, so a field that is repeated gets no more room.
func (l *boundedList[T]) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return nil
	}
	d := json.NewDecoder(bytes.NewReader(text))
	if open, err := d.Token(); err != nil || open != json.Delim('[') {
		return errors.New("want a list")
	}
	for d.More() && len(l.items) < l.countMax {
		var item T
		if err := d.Decode(&item); err != nil {
			return err
		}
		l.items = append(l.items, item)
	}
	for rest := new(json.RawMessage); d.More(); l.skipped++ {
		if err := d.Decode(rest); err != nil {
			return err
		}
	}
	return nil
}
