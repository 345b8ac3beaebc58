// Package ical writes slots as an iCalendar (RFC 5545) that calendar programs
// subscribe to. It reads no clock and calls nobody.
//
//	api.Calendar.Slots ──▶ Calendar{Name, Stamp, Slots} ──Write──▶ VCALENDAR, one VEVENT per slot
//
// Each event has at most about 2 KiB. A slot that the format cannot write is left out.
//
// Decisions: docs/design/access.md.
package ical
