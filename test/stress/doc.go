// Package stress tests three real vcnd processes under faults and under heavy requests. The hosts are those
// of package testbed, and their guests are stand-ins.
//
// TestHistory records what concurrent clients are told while hosts are killed, paused, cut off and powered off.
// [Judge] then looks for contradictions in that record. It is a pure function, and never sees the hosts' state.
//
//	clients ─▶ Change, Listing, TokenUse ─▶ History ─▶ Judge ─▶ Violation
//
// TestHistoryNoticesForgottenKeys does the same with a vcnd that has a planted fault.
// TestHeavyRequests sends expensive requests to hosts whose memory is capped.
//
// Decisions: docs/design/testing.md.
package stress
