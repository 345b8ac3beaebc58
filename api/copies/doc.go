// Package copies says which snapshots and backups belong to a data volume, and how long deleted data stays.
// The command and the pages use it, so that both tell people the same. It imports only api and api/client.
package copies
