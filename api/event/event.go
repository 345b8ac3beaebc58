package event

import (
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"fmt"
	"reflect"

	"vcn/api"
)

// Event is something that has happened. Its fields are its arguments.
type Event interface {
	// Kind returns the dotted word by which programs know the event, such as reservation.ready. Several types may
	// share a kind.
	Kind() string
	api.Texter
}

// Data is an event as the state stores it.
type Data struct {
	Type string
	Args json.RawMessage
}

// types has the type of each event by its name.
var types = map[string]reflect.Type{}

// register makes types of events known to Data.Text.
func register(events ...Event) bool {
	for _, e := range events {
		t := reflect.TypeOf(e)
		types[t.Name()] = t
	}
	return true
}

var jsonOptions = jsonv2.JoinOptions(json.DefaultOptionsV1(), jsonv2.OmitZeroStructFields(true))

// Encode returns the stored form of an event. Only a time beyond the year 9999 cannot be encoded. Such an event loses
// its arguments, because a log entry must not fail for the sake of a message.
func Encode(e Event) Data {
	args, err := jsonv2.Marshal(e, jsonOptions)
	if err != nil {
		args = []byte("{}")
	}
	return Data{Type: reflect.TypeOf(e).Name(), Args: args}
}

// Decode returns the event that Encode was given.
func (d Data) Decode() (Event, error) {
	t, known := types[d.Type]
	if !known {
		return nil, fmt.Errorf("unknown type of event %q", d.Type)
	}
	e := reflect.New(t)
	if err := jsonv2.Unmarshal(d.Args, e.Interface(), jsonOptions); err != nil {
		return nil, fmt.Errorf("decode event %s: %w", d.Type, err)
	}
	return e.Elem().Interface().(Event), nil
}

// Text returns the message of a stored event.
func (d Data) Text() api.Text {
	e, err := d.Decode()
	if err != nil {
		return api.Textf("This version of vcn cannot show the event: %v.", err)
	}
	return e.Text()
}
