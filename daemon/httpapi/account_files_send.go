package httpapi

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"path"

	"vcn/api"
	"vcn/daemon/httpapi/files"
)

type sendFileIn struct {
	FileIn
	ToReservation string `query:"toReservation" maxLength:"100" doc:"id or name of the reservation that gets the copy"`
	ToAccount     string `query:"toAccount" maxLength:"100" doc:"the account there; the caller must be allowed to use it"`
	To            string `query:"to" maxLength:"4096" doc:"the path of the copy there, which must not exist"`
}

// frontendPath is a path of an account on a frontend.
type frontendPath struct {
	entrance
	name string
}

func (s entranceRoutes) registerSendFile() {
	op := accountOperation("sendFile", http.MethodPost, "/files/send", "Copy a file or folder to the frontend of another reservation",
		"The copy gets its name only when it is whole. Nothing is replaced.", http.StatusNoContent)
	addForFrontend(s, op, func(w http.ResponseWriter, r *http.Request, end context.CancelCauseFunc, q accessRequest, in *sendFileIn) (err error) {
		var from, to frontendPath
		if from.entrance, err = s.enter(r.Context(), end, q); err != nil {
			return err
		}
		if from.name, to.name, err = in.check(); err != nil {
			return err
		}
		q.ref.ID, q.account = in.ToReservation, in.ToAccount
		if to.entrance, err = s.enter(r.Context(), end, q); err != nil {
			return err
		}
		if err := s.checkFree(r.Context(), to); err != nil {
			return to.problem(err)
		}
		return answerDone(w, s.sendFile(r.Context(), from, to))
	})
}

// check returns the cleaned paths of a request that is complete.
func (in *sendFileIn) check() (from, to string, err error) {
	if in.ToReservation == "" {
		return "", "", oneWrong("toReservation", "", "the id or name of the reservation that gets the copy")
	}
	if in.ToAccount == "" {
		return "", "", oneWrong("toAccount", "", "the name of an account of "+in.ToReservation)
	}
	from, wrongFrom := cleanPath("path", in.Path, true)
	to, wrongTo := cleanPath("to", in.To, true)
	return from, to, cmp.Or(wrongFrom, wrongTo)
}

// checkFree refuses a path that is taken, or whose folder does not exist.
func (s entranceRoutes) checkFree(ctx context.Context, p frontendPath) error {
	session, err := s.openFiles(ctx, p.entrance)
	if err == nil {
		defer session.Close()
		err = session.CheckFree(p.name)
	}
	if errors.Is(err, files.ErrNoFolder) {
		return fileProblem(err, p.entrance, path.Dir(p.name))
	}
	return fileProblem(err, p.entrance, p.name)
}

// sendFile passes an archive from one frontend to another. The receiver keeps nothing unless the sender has succeeded.
func (s entranceRoutes) sendFile(ctx context.Context, from, to frontendPath) error {
	sender, err := s.frontends.Command(ctx, from.Login, files.SendCommand(from.name))
	if err != nil {
		return from.problem(err)
	}
	defer sender.Close()
	receiver, err := s.frontends.Command(ctx, to.Login, files.ReceiveCommand(to.name))
	if err != nil {
		return to.problem(err)
	}
	defer receiver.Close()
	defer context.AfterFunc(ctx, func() { sender.Close(); receiver.Close() })()

	senderStatus := 0
	if _, err = io.Copy(receiver, sender); err == nil {
		senderStatus, _, err = sender.Wait(ctx)
	}
	if err == nil && senderStatus == 0 {
		_ = files.ConfirmArchive(receiver) // the receiver fails if this does
	}
	_ = receiver.CloseWrite() // the receiver may have ended already
	receiverStatus, _, err := receiver.Wait(ctx)
	switch {
	case err != nil:
		return to.problem(err)
	case senderStatus != 0:
		return newProblem(http.StatusConflict, api.CodeConflict, "the frontend of "+from.Cluster+" could not read all of "+shownPath(from.name)+", so nothing was copied",
			"see that it exists, and that you may read all of it")
	case receiverStatus != 0:
		return newProblem(http.StatusConflict, api.CodeConflict, "the frontend of "+to.Cluster+" could not make the copy, and has kept nothing of it",
			"see that there is room for it, and try again")
	}
	return nil
}
