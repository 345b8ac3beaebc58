// Package envs is vcn-env, with which admins share conda environments with all accounts and nodes.
//
//	/apps/kernels/NAME.python3 ──▶ /apps/modules/NAME/1.lua ──▶ /apps/envs/NAME-1/
//	                                                               ▲
//	                              environment.yml ── micromamba ───┘
//
// Decisions: docs/design/images.md.
package envs
