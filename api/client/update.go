package client

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"

	"vcn/api"
)

// updateTriesMax bounds the tries of one update. Each try that fails has lost to a change that was made.
const updateTriesMax = 50

type revisionsKey struct{}

// Update runs a function that reads an object and then changes it, both with the context that it gets.
// The hosts make the change only if the object is as it was first read. Otherwise the function runs again.
// It may change one object, once.
func Update(ctx context.Context, readAndChange func(context.Context) error) (err error) {
	for range updateTriesMax {
		err = readAndChange(context.WithValue(ctx, revisionsKey{}, new(sync.Map)))
		if p, ok := errors.AsType[*api.Problem](err); !ok || p.Kind != api.CauseChanged {
			break
		}
	}
	return err
}

// collection returns the kind of the call's object, such as reservations. An object may be read by name, and changed by id.
func (k call) collection() string {
	name, _, _ := strings.Cut(strings.TrimPrefix(k.path, "/v1/"), "/")
	return name
}

func (k call) noteRevision(ctx context.Context, answer http.Header) {
	if read, ok := ctx.Value(revisionsKey{}).(*sync.Map); ok && answer.Get(api.HeaderRevision) != "" {
		read.LoadOrStore(k.collection(), answer.Get(api.HeaderRevision))
	}
}

func (k call) addCondition(ctx context.Context, request http.Header) {
	if read, ok := ctx.Value(revisionsKey{}).(*sync.Map); ok && k.method != http.MethodGet {
		if revision, ok := read.Load(k.collection()); ok {
			request.Set(api.HeaderIfRevision, revision.(string))
		}
	}
}
