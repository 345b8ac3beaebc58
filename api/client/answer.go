package client

import (
	jsonv1 "encoding/json"
	"encoding/json/v2"
	"fmt"
	"io"
	"reflect"
	"strings"
	"time"
)

// answerOptions read as encoding/json does. They leave out its check of the whole text before the first value,
// which would hold a long list in memory twice.
var answerOptions = json.JoinOptions(jsonv1.DefaultOptionsV1(), jsonv1.ReportErrorsWithLegacySemantics(false))

// answerBody is the body of a success. Each part that arrives postpones the attempt's timeout, so a long answer may
// take its time.
type answerBody struct {
	from    io.Reader
	timeout *time.Timer
	broken  error // why the body has ended early
}

func (b *answerBody) Read(p []byte) (int, error) {
	n, err := b.from.Read(p)
	b.timeout.Reset(attemptTimeout)
	if err != nil && err != io.EOF {
		b.broken = err
	}
	return n, err
}

// decode reads an answer into k.out while it arrives.
func decode(host string, k call, body io.Reader) (err error) {
	switch out := k.out.(type) {
	case nil:
		_, err = io.Copy(io.Discard, body)
	case *string:
		var text strings.Builder
		_, err = io.Copy(&text, body)
		*out = text.String()
	default:
		err = json.UnmarshalRead(body, out, answerOptions)
	}
	if err == nil {
		return nil
	}
	if k.out != nil { // neither the caller nor the next attempt may find a part of this answer
		reflect.ValueOf(k.out).Elem().SetZero()
	}
	return fmt.Errorf("read answer of %s to %s %s: %w", host, k.method, k.path, err)
}
