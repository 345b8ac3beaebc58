// Package appproxy passes browsers on to the web applications of clusters.
//
//	browser ── https://LABEL.DOMAIN ──▶ Proxy ── any other name ──▶ vcn's pages and API
//	   /.vcn/enter?ticket=…  Gate.Redeem ──▶ sets the origin's cookie
//	   /.vcn/start           the roll's login command ──▶ the application's first page
//	   /.vcn/notices.js      shows the cluster's notices in an application that loads it
//	   all other paths       cookie ──▶ visit (Gate.Enter, once) ──▶ ssh channel ──▶ application
//
// What a cluster serves is a stranger's content:
//
//   - Under the name of an application a host serves nothing else.
//   - The application sees no cookie, token or address of vcn, and sets cookies only for its own name.
//   - Other origins can send a visitor there, and do nothing more with the visitor's cookie.
//   - All requests and websockets of a visit end when the Gate ends it.
//
// The package decides on no rights. Decisions: docs/design/access.md.
package appproxy
