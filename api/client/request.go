package client

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"vcn/api"
)

// ask makes a call that answers one T.
func ask[T any](ctx context.Context, c *Client, k call) (T, error) {
	var out T
	k.out = &out
	_, err := c.do(ctx, k)
	if name := refusedOptional(err); k.query.Has(name) {
		k.query = maps.Clone(k.query)
		k.query.Del(name)
		return ask[T](ctx, c, k)
	}
	return out, err
}

// optionalParameters are the query parameters without which an answer is still usable. The previous release refuses
// them, and may lead a site during an upgrade, so ask then repeats the call without them.
var optionalParameters = []string{"brief", "changeable", "health", "load"}

// refusedOptional returns the name of an optional parameter that a host has refused, or "".
func refusedOptional(err error) string {
	p, refused := errors.AsType[*api.Problem](err)
	if !refused || p.Code != api.CodeInvalid {
		return ""
	}
	for _, e := range p.Errors {
		if slices.Contains(optionalParameters, e.Field) {
			return e.Field
		}
	}
	return ""
}

// askList makes a call that answers a list of T.
func askList[T any](ctx context.Context, c *Client, k call) ([]T, error) {
	l, err := ask[api.List[T]](ctx, c, k)
	return l.Items, err
}

// tell makes a call whose answer is not read.
func (c *Client) tell(ctx context.Context, k call) error {
	_, err := c.do(ctx, k)
	return err
}

func get[T any](ctx context.Context, c *Client, path string, query url.Values) (T, error) {
	return ask[T](ctx, c, call{method: http.MethodGet, path: path, query: query, repeatable: true})
}

func list[T any](ctx context.Context, c *Client, path string, query url.Values) ([]T, error) {
	return askList[T](ctx, c, call{method: http.MethodGet, path: path, query: query, repeatable: true})
}

func keyOr(key string) string {
	if key == "" {
		return NewKey()
	}
	return key
}

// params are optional query parameters. flag, number and instant write a zero value as "".
type params map[string]string

// given returns the parameters that are not empty.
func given(p params) url.Values {
	query := url.Values{}
	for name, value := range p {
		if value != "" {
			query.Set(name, value)
		}
	}
	return query
}

func flag(on bool) string        { return textIf(on, "true") }
func number(n int) string        { return textIf(n != 0, strconv.Itoa(n)) }
func instant(t time.Time) string { return textIf(!t.IsZero(), t.UTC().Format(time.RFC3339)) }

func textIf(set bool, text string) string {
	if set {
		return text
	}
	return ""
}
