package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/internal/caller"
)

func (s volumeRoutes) registerBackupCheck() {
	add(s, operation("getBackupCheck", http.MethodGet, api.PathBackupCheck, "What the checks of the repository of backups have found", "", 200, caller.ReadHosts),
		func(context.Context, *nothing) (*oneOf[api.BackupCheck], error) { return s.backupCheck(), nil })
	addRequest(s, repeats(always, operation("checkBackups", http.MethodPost, api.PathBackupCheck, "Check the repository of backups now",
		"The leader reads the next part of the data, or all. Backups go on meanwhile. The answer has asked until the check has ended.", 202, caller.ManageHosts, http.StatusConflict)),
		func(ctx context.Context, _ *BodyIn, req api.BackupCheckRequest) (*oneOf[api.BackupCheck], error) {
			if err := s.control.CheckRepository(ctx, callerOf(ctx), req); err != nil {
				return nil, err
			}
			return s.backupCheck(), nil
		})
}

func (s volumeRoutes) backupCheck() *oneOf[api.BackupCheck] {
	v := s.cfg.State.View()
	return &oneOf[api.BackupCheck]{at(v.Index()), present.BackupCheck(v.RepositoryCheck())}
}
