// Package webui serves the pages that people use in a browser.
//
//	browser ──GET /clusters──▶ visit (whose token is in the cookie?) ──▶ handler of the page
//	   ▲                                                                   │ api/client
//	   │                                                                   ▼ in this process
//	   └─ HTML ◀── template + data ◀──────────── answers ◀── httpapi: /v1, rights, leader
//	   └─ event stream: the page's "live" part again whenever something happened
//
// A page is a client of the public API like vcnctl: it can do exactly what the token of its
// visitor may do, on any host, and while the leader changes.
//
// To add a page: a template in pages/ that defines "main" (and "live" for the part that
// follows events), and a file of its own with what it shows and its routes, which server.go
// calls. followed serves a page that only shows something, and formPage one that has forms too.
//
// What holds for every page:
//
//   - Reading works without scripts, and so does each action that is a form. Scripts only
//     save steps. There is no script and no style inside the HTML: the content policy
//     refuses both. Attributes of htmx that need eval are refused by a test.
//   - Text of users and of the API reaches the page through html/template only.
//   - Times are in the visitor's zone, which a cookie tells, and the zone is written beside them.
//   - Amounts are written by the functions of numbers.go, and a full bar means that much is used.
//   - Each action has the vcnctl command that does the same. One switch shows these lines.
//   - A form that changes something ends in a redirect, so that a reload repeats nothing.
//
// Decisions: docs/design/webui.md.
package webui
