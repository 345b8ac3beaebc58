// Package envs is vcn-env, with which admins share conda environments with all accounts and nodes.
//
//	environment.yml ── micromamba ──▶ a tree on the frontend's disk ── mksquashfs ──▶ /apps/envs/NAME-1.squashfs
//	                                                                                          │ autofs, on each node
//	/apps/kernels/NAME.python3 ──▶ /apps/modules/NAME/1.lua ──▶ /usr/local/envs/NAME-1 ◀──────┘
//
// Decisions: docs/design/environments.md.
package envs
