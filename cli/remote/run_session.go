package remote

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync"

	"al.essio.dev/pkg/shellescape"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cli/treecopy"
	"vcn/internal/pause"
	"vcn/rolls/guestapi"
)

// errDisconnected says that ssh has ended, which a later login may mend.
var errDisconnected = errors.New("the connection to the frontend has ended")

// runSession is a login that follows a run. While it lasts, the cluster waits for files to come and go.
type runSession struct {
	app     *app.App
	door    *door
	ssh     string
	options passedOn
	events  *bufio.Scanner
	input   io.Writer
	close   func()
}

// openSession logs in to a frontend that has the homes of the run.
func (f *follower) openSession(ctx context.Context, at api.Reservation) (*runSession, error) {
	run := f.r.Spec.Run
	s := &runSession{app: f.app, options: passedOn{via: f.via}}
	var err error
	if s.ssh, err = findSSH(f.app); err != nil {
		return nil, err
	}
	if s.door, err = doorTo(ctx, f.app, at, target{user: run.User}, f.Identity, s.options); err != nil {
		return nil, err
	}
	dir, err := s.door.pin()
	if err != nil {
		return nil, err
	}
	ctx, hangUp := context.WithCancel(ctx)
	command := shellescape.QuoteCommand([]string{guestapi.Run.Path(), "attach", f.r.ID, run.User, run.Upload, strconv.FormatInt(f.shown, 10)})
	cmd := s.door.process(ctx, f.app, s.ssh, s.options, command)
	input, inputErr := cmd.StdinPipe()
	output, outputErr := cmd.StdoutPipe()
	if err := errors.Join(inputErr, outputErr, cmd.Start()); err != nil {
		hangUp()
		return nil, errors.Join(fmt.Errorf("run ssh: %w", err), os.RemoveAll(dir))
	}
	var heartbeat sync.WaitGroup
	heartbeat.Go(func() {
		for pause.For(ctx, guestapi.RunHeartbeat) {
			fmt.Fprintln(input) // the reader notices a failure
		}
	})
	s.input, s.events = input, bufio.NewScanner(output)
	s.close = func() {
		input.Close()
		_ = cmd.Process.Kill() // ssh would report any other signal
		hangUp()
		heartbeat.Wait()
		_ = cmd.Wait()
		_ = os.RemoveAll(dir)
	}
	return s, nil
}

// nextStatus hands over the events with output until a status comes.
func (s *runSession) nextStatus(show func(guestapi.RunEvent)) (guestapi.RunEvent, error) {
	for s.events.Scan() {
		var e guestapi.RunEvent
		if json.Unmarshal(s.events.Bytes(), &e) != nil {
			continue // the login's own scripts may print
		}
		if e.Status != nil {
			return e, nil
		}
		show(e)
	}
	return guestapi.RunEvent{}, errDisconnected
}

// transfer copies through a second login. total is the number of bytes, if that is known.
func (s *runSession) transfer(ctx context.Context, job treecopy.Copy, total int64) error {
	err := runCopy(ctx, s.app, s.ssh, s.door, job, copyOptions{ssh: s.options, totalBytes: total})
	if exit, ok := errors.AsType[*app.SilentExit](err); ok && exit.Code == sshFailed {
		return errDisconnected
	}
	return err
}
