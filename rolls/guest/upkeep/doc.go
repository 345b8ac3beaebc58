// Package upkeep keeps a node in order that runs for a long time. It installs Debian's updates in place, restarts the
// services that still use the old files, and cleans /tmp.
//
//	Watch ─▶ Update: finish an interrupted dpkg ─▶ read the sources ─▶ choose ─▶ download ─▶ install ─▶ restart
//
// A signal ends any step but dpkg's. A handover waits for dpkg and the restarts, and none begins while it lasts.
//
// Decisions: docs/design/images.md.
package upkeep
