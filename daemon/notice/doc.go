// Package notice decides who is told of an event, and with which text. The leader sends these notices as mail, and the
// API lists them for the web UI, so both always agree.
//
//	events of the state ──┬──▶ Of ────────▶ the owner, or else the managers, or else the operators
//	Reminders ────────────┘    Subscribed ▶ notify.mail and notify.webhook
//	                           ToStudents ▶ the people of a class list
//
// All functions only read a view of the state. They decide by an event's kind and fields, never by its text.
package notice
