package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/internal/hostroute"
)

// pathLost is the leader's route to any host: POST lostQuery answers lostPart. After a restore, the hosts that have
// the trail need not be Raft peers.
const pathLost = "/internal/audit/lost"

type lostQuery struct {
	Log   model.LostLog
	After []byte // the key of the last record that the leader has got
}

type lostPart struct {
	Records []record // none: that was all
	// Survived says that the host has entries from before the last restore.
	Survived bool
}

// RegisterLost adds the route on which the leader fetches lost commands.
func (t *Trail) RegisterLost(mux *hostroute.Mux) {
	mux.Handle("POST "+pathLost, hostroute.Leader, t.answerInJSON(func(r *http.Request) (any, error) {
		var q lostQuery
		if err := json.NewDecoder(io.LimitReader(r.Body, partBytes)).Decode(&q); err != nil {
			return nil, err
		}
		return t.readLost(q)
	}))
}

func (t *Trail) readLost(q lostQuery) (part lostPart, err error) {
	if err := t.flush(); err != nil {
		return part, err
	}
	err = t.store.eachCommand(nil, func(_ record, oldest *storedEntry) bool {
		part.Survived = oldest.Index < q.Log.Last().Before
		return false
	})
	if err != nil {
		return part, err
	}
	size := 0
	err = t.store.eachCommand(q.After, func(r record, e *storedEntry) bool {
		if q.Log.Has(e.Index) {
			part.Records = append(part.Records, record{bytes.Clone(r.Key), bytes.Clone(r.Value)})
			size += len(r.Value)
		}
		return size < partBytes
	})
	return part, err
}

// FetchLost adds the lost commands in another host's trail to this one. It reports whether that host has a trail
// from before the last restore.
func (t *Trail) FetchLost(ctx context.Context, host string, log model.LostLog) (survived bool, err error) {
	q := lostQuery{Log: log, After: keyAt(log.From())}
	for {
		body, err := json.Marshal(q)
		if err != nil {
			return false, err
		}
		var part lostPart
		err = t.call(ctx, host, http.MethodPost, pathLost, body, &part)
		if err != nil || len(part.Records) == 0 {
			return part.Survived, err
		}
		if slices.ContainsFunc(part.Records, func(r record) bool { return !q.selects(r) }) {
			return false, fmt.Errorf("host %s answers with entries that were not asked for", host)
		}
		if err := t.store.add(part.Records); err != nil {
			return false, err
		}
		q.After = part.Records[len(part.Records)-1].Key
	}
}

func (q lostQuery) selects(r record) bool {
	e, err := r.entry()
	return err == nil && q.Log.Has(e.Index) && bytes.Compare(r.Key, q.After) > 0
}

// CommandsAfter returns the commands after a time that somebody has requested, or that have changed access or bookings.
func (t *Trail) CommandsAfter(from time.Time) (commands []model.AuditedCommand, err error) {
	if err := t.flush(); err != nil {
		return nil, err
	}
	keys := t.cfg.State().Keyring()
	err = t.store.eachCommand(keyAt(from), func(_ record, e *storedEntry) bool {
		if c := e.command(keys); c.Requested || len(c.Access) > 0 || c.Bookings != nil {
			commands = append(commands, c)
		}
		return true
	})
	return commands, err
}
