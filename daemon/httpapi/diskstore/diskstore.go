package diskstore

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"net/http"

	"vcn/api"
	"vcn/fsm"
	"vcn/hostops"
)

// Store is a host's store of images.
type Store struct{ hostops.Images }

// Take keeps a file as an image with a new id and at most roomBytes of data. It returns what the state is
// to know of the image. Errors are *api.Problem where the sender can do something about them.
func (s Store) Take(ctx context.Context, content io.Reader, roomBytes int64) (fsm.ImageImport, error) {
	var id [32]byte
	rand.Read(id[:]) // never fails
	im, err := s.TakeDisk(ctx, hostops.DiskSpec{ID: hex.EncodeToString(id[:]), Content: content,
		FileBytesMax: int64(api.ImportFileMax), DiskBytesMax: int64(api.ImportDiskMax), DataBytesMax: roomBytes})
	var wrong *hostops.DiskError
	switch {
	case errors.As(err, &wrong):
		err = &api.Problem{Status: http.StatusUnprocessableEntity, Code: api.CodeInvalid, Detail: wrong.Why, Next: wrong.Next}
	case errors.Is(err, hostops.ErrNoSpace):
		err = &api.Problem{Status: http.StatusInsufficientStorage, Code: api.CodeNoFit,
			Detail: "this host has no room for the image, and nothing of it was kept", Next: "ask another host, or tell an operator"}
	case err != nil && ctx.Err() != nil:
		err = &api.Problem{Status: http.StatusBadRequest, Code: api.CodeInvalid,
			Detail: "the upload broke off, or this host's vcnd stops; nothing of it was kept", Next: "send the file again"}
	}
	return fsm.ImageImport{Recipe: im.Recipe, Digest: im.Digest, DiskBytes: im.DiskBytes, SizeBytes: im.SizeBytes, Firmware: firmwares[im.Loaders]}, err
}

var firmwares = map[hostops.Loaders]api.Firmware{
	{BIOS: true}: api.FirmwareBIOS, {UEFI: true}: api.FirmwareUEFI, {BIOS: true, UEFI: true}: api.FirmwareBoth,
}
