package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

// Stores lists the places for disks.
func (c *Client) Stores(ctx context.Context) ([]api.Store, error) {
	return list[api.Store](ctx, c, api.PathStores, nil)
}

// Backups lists the backups, the oldest first. A project and a volume narrow the list, if they are not empty.
func (c *Client) Backups(ctx context.Context, project, volume string) ([]api.Backup, error) {
	return list[api.Backup](ctx, c, api.PathBackups, url.Values{"project": {project}, "volume": {volume}})
}

// MoveVolume begins to move a data volume to another store.
func (c *Client) MoveVolume(ctx context.Context, ref, project string, m api.VolumeMove) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPost, path: volumePath(ref) + "/move", query: ofProject(project), body: m, repeatable: true})
}

// BackUpVolume begins a backup of a data volume, unless one is under way.
func (c *Client) BackUpVolume(ctx context.Context, ref, project string) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPost, path: volumePath(ref) + "/backup", query: ofProject(project), repeatable: true})
}

// CancelTransfer gives up the move, snapshot, backup or restore of a data volume, if one is under way.
func (c *Client) CancelTransfer(ctx context.Context, ref, project string) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodDelete, path: volumePath(ref) + "/transfer", query: ofProject(project), repeatable: true})
}

// RestoreVolume begins to give a data volume the content of a backup or a snapshot. Once that is whole, the volume has
// a new id, and its old content is a deleted volume.
func (c *Client) RestoreVolume(ctx context.Context, ref, project string, r api.VolumeRestore) (api.Volume, error) {
	return ask[api.Volume](ctx, c, call{method: http.MethodPost, path: volumePath(ref) + "/restore", query: ofProject(project), body: r, key: NewKey(), repeatable: true})
}

// BackupCheck returns what the checks of the repository of backups have found.
func (c *Client) BackupCheck(ctx context.Context) (api.BackupCheck, error) {
	return ask[api.BackupCheck](ctx, c, call{method: http.MethodGet, path: api.PathBackupCheck, repeatable: true})
}

// CheckBackups asks for a check of the repository of backups now. BackupCheck has Asked until it has ended.
func (c *Client) CheckBackups(ctx context.Context, req api.BackupCheckRequest) (api.BackupCheck, error) {
	return ask[api.BackupCheck](ctx, c, call{method: http.MethodPost, path: api.PathBackupCheck, body: req, repeatable: true})
}
