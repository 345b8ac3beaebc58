// Package wording turns data into the words of the command, the web UI and mail. No decision depends on what it returns.
//
//	api.Text ─────Reader───▶ a message with the reader's times, sizes and names of fields
//	api.Problem ──Reader───▶ a headline, a line for each wrong field or cause, and the next steps
//	api.Cause ────Reasons──▶ the API's field reasons
package wording
