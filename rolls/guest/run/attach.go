package run

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

// silenceMax ends the attachment of a laptop that was shut. Its connection may stay open for hours.
const silenceMax = 6 * guestapi.RunHeartbeat

// Attachment is a client's view of a run. It needs only the rights of the run's account.
type Attachment struct {
	ID, User, Upload string
	Offset           int64 // so much of the log is known
}

// Serve writes guestapi.RunEvents until its input ends. Meanwhile the cluster waits for the client's files to come and go.
func (a Attachment) Serve(n node.Node, in io.Reader, out io.Writer) error {
	home, err := lockHome(n, a.User, unix.LOCK_SH)
	if err != nil {
		return fmt.Errorf("attach to the run: %w", err)
	}
	defer home.Close()
	ended := make(chan error, 3) // the process ends with the first, and so do the others
	silence := time.AfterFunc(silenceMax, func() { ended <- errors.New("the client is silent") })
	go func() { ended <- a.listen(n, in, silence) }()
	go func() { ended <- a.sendEvents(n, out) }()
	return <-ended
}

func (a Attachment) listen(n node.Node, in io.Reader, silence *time.Timer) error {
	for lines := bufio.NewScanner(in); lines.Scan(); silence.Reset(silenceMax) {
		if lines.Text() != guestapi.RunUploaded {
			continue
		}
		silence.Stop() // a large upload takes long to reach the disk
		err := flushHomes(n)
		if err == nil {
			err = errors.Join(n.Write(uploadMark(a.User, a.Upload), "", 0), flushHomes(n))
		}
		if err != nil {
			return fmt.Errorf("mark the upload as complete: %s", node.Reason(err))
		}
	}
	return nil
}

func (a Attachment) sendEvents(n node.Node, out io.Writer) error {
	fmt.Fprintln(out) // the login may have printed half a line
	events, buffer := json.NewEncoder(out), make([]byte, 32<<10)
	last := guestapi.RunEvent{Status: &guestapi.RunStatus{}}
	jobs := newJobFollower(n.Path(jobsDir(a.ID)), currentRecord(n, a.ID).Finished(), time.Now())
	for ; ; time.Sleep(pollEvery) {
		// The status is read first, so the log is whole when an outcome is sent.
		r := currentRecord(n, a.ID)
		now := guestapi.RunEvent{Status: &r.RunStatus, Uploaded: isUploaded(n, a.User, a.Upload), FailedJobs: r.FailedJobs}
		isNews := *now.Status != *last.Status || now.Uploaded != last.Uploaded
		if err := a.sendOutput(n, events, buffer); err != nil {
			return err
		}
		for _, output := range jobs.poll(time.Now(), r.Finished()) {
			if err := events.Encode(guestapi.RunEvent{Job: &output}); err != nil {
				return err
			}
		}
		if !isNews {
			continue
		}
		if err := events.Encode(now); err != nil {
			return err
		}
		last = now
	}
}

// sendOutput sends what the log has now beyond Offset.
func (a *Attachment) sendOutput(n node.Node, events *json.Encoder, buffer []byte) error {
	info, err := os.Stat(n.Path(logFile(a.ID)))
	if err != nil || info.Size() <= a.Offset {
		return nil // there is no log before the start
	}
	log, err := os.Open(n.Path(logFile(a.ID)))
	if err != nil {
		return err
	}
	defer log.Close()
	for a.Offset < info.Size() {
		count, err := log.ReadAt(buffer, a.Offset)
		if count == 0 {
			return err
		}
		a.Offset += int64(count)
		if err := events.Encode(guestapi.RunEvent{Output: buffer[:count]}); err != nil {
			return err
		}
	}
	return nil
}
