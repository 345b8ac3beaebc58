package blueprint

import (
	"context"
	"errors"
	"fmt"
	"time"

	"vcn/api"
)

// Volumes are the calls of the API that [WithVolume] makes. *client.Client has them.
type Volumes interface {
	Volume(ctx context.Context, ref, project string) (api.Volume, error)
	CreateVolume(ctx context.Context, r api.VolumeRequest, key string) (api.Volume, error)
	DeleteVolume(ctx context.Context, ref, project string) (api.Volume, error)
}

// Marks of the errors of [WithVolume], beside their causes.
var (
	ErrNoVolume      = errors.New("the data volume was not made")
	ErrVolumeRemoved = errors.New("the new data volume was deleted again")
	ErrVolumeLeft    = errors.New("the new data volume is still there")
)

// removeTime bounds the deletion of a volume whose booking has failed.
const removeTime = 10 * time.Second

// WithVolume makes a data volume, and calls book. If book fails, it deletes the volume again, also after the
// context has ended. It never takes a volume that exists, unless an earlier call with this key has made it. It never
// deletes such a volume, which may have been used since.
//
// A booking whose answer was lost keeps its volume: hosts refuse to delete one that a reservation names.
func WithVolume(ctx context.Context, hosts Volumes, r api.VolumeRequest, key string, book func() error) error {
	_, err := hosts.Volume(ctx, r.Name, r.Project)
	existed := err == nil
	if p, ok := errors.AsType[*api.Problem](err); !existed && (!ok || p.Code != api.CodeNotFound) {
		return fmt.Errorf("%w: %w", ErrNoVolume, err)
	}
	// A request that is cut off may still be carried out. Only its answer says what to delete.
	making, made := context.WithTimeout(context.WithoutCancel(ctx), removeTime)
	v, err := hosts.CreateVolume(making, r, key)
	made()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNoVolume, err)
	}
	if err = book(); err == nil || existed {
		return err
	}
	removing, removed := context.WithTimeout(context.WithoutCancel(ctx), removeTime)
	defer removed()
	if _, left := hosts.DeleteVolume(removing, v.ID, v.Project); left != nil {
		return errors.Join(err, ErrVolumeLeft)
	}
	return errors.Join(err, ErrVolumeRemoved)
}
