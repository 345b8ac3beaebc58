// Package wording turns data into the words of the command, the web UI and mail. No decision depends on what it returns.
//
//	api.Text ───Reader──────▶ a message with the reader's times, sizes and names of fields
//	api.Cause ──Reasons─────▶ the released texts, which vcnctl prints
//	          └─CauseLines──▶ sentences for the web UI
package wording
