package ownership

import (
	"context"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
)

// Kind describes objects of one kind to the commands. T is what the API answers for such an object.
type Kind[T any] struct {
	Noun    string // such as "data volume"
	Command string // the words before "hand-over" and "co-owner", such as "vcnctl volume"
	Example string // the name of an object in the examples

	HandOverHelp string // what goes with the object
	CoOwnerHelp  string // what co-owners can do with it

	HandOver       func(c *client.Client, ctx context.Context, ref, project string, r api.HandOver) (T, error)
	ChangeCoOwners func(c *client.Client, ctx context.Context, ref, project string, r api.CoOwnerChange) (T, error)
	Owners         func(T) Owners
	// NoteAccess prints who still has access after a hand-over or after the removal of a co-owner.
	NoteAccess func(context.Context, T)
	// NoteReceiver prints what the new owner still lacks after a hand-over. It may be nil.
	NoteReceiver func(T)
	// Complete offers the objects that the caller may hand over. These include all that the caller co-owns.
	Complete cobra.CompletionFunc
}
