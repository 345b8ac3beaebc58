// Package wording turns data into the words of the command and the pages. No decision depends on what it returns.
//
//	api.Cause ──Reasons──▶ the released texts, which vcnctl prints
//	          └─CauseLines──▶ sentences for the pages
package wording
