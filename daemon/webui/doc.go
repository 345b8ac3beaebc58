// Package webui serves the web UI.
//
//	browser ─▶ token from the cookie ─▶ page handler ─▶ api/client ─▶ httpapi, in the same process
//	   ▲                                     │
//	   └───────── HTML from a template ◀─────┘
//
// The web UI is a client of the public API, like vcnctl. A page can therefore do exactly what its visitor's token
// allows, and it works on any host.
//
// Each page has a template in the directory pages, and a Go file with its routes. The template defines "main". It may
// also define "live", which is the part that the server sends again after each event. Use followed for a page that
// only displays data, and formPage for a page with forms.
//
// Every page follows these rules:
//
//   - Reading the page and submitting its forms work without JavaScript.
//   - The HTML contains no inline scripts or styles, because the content security policy forbids them.
//   - Text from users or from the API reaches the page only through html/template.
//   - Times are shown in the visitor's time zone, and name that zone.
//   - Amounts are formatted by the functions in numbers.go. A bar shows how much is used, not how much is free.
//   - Each action can show the vcnctl command that does the same.
//   - A form that changes something ends in a redirect, so that reloading the page does not repeat the change.
//
// See docs/design/access.md.
package webui
