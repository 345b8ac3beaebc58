// Package notify tells owners what happens to their reservations: by webhook (an https
// POST of JSON) and by mail (the operator's command). It knows no replicated state and
// does not decide what is worth a message. It also mails people their personal links (link.go).
//
//	Add ──▶ queue of a webhook ──┐ slots of webhooks          ┌─▶ resolve ─▶ check each address ─▶ dial it ─▶ TLS ─▶ POST
//	    ├─▶ queue of a webhook ──┼───────────────▶ Send ──────┤
//	    └─▶ queue of an address ─┘ slots of mails             └─▶ compose ─▶ command's stdin ─▶ exit status
//	              ▲                                 │
//	              └── ErrLater: 1 s … 10 min ◀──────┼──▶ delivered, ErrRefused, ErrGaveUp, ErrDropped ──▶ Settled
//
// A webhook gets the message as JSON (see body) with these headers:
//
//	X-Vcn-Event       the kind of event
//	X-Vcn-Delivery    the message's id, the same on each try
//	X-Vcn-Timestamp   the time of this try, in seconds since 1970 UTC
//	X-Vcn-Signature   "sha256=" and the hex HMAC-SHA256 of timestamp, ".", body; with a secret only
//
// An answer 2xx means delivered. 408, 425, 429 and 5xx mean later, after Retry-After if that
// is at most 10 minutes. All other answers, redirects too, mean never.
//
// A mail is RFC 5322 with UTF-8 and Auto-Submitted (RFC 3834). Its Message-ID and Date
// are the same on each try.
//
// Bounds: text 4 KiB (longer text is cut), other fields 256 bytes, URL 2 KiB, address 254
// bytes. A webhook takes at most 10 s, a mail 30 s (both can be set). 8 webhooks and 4
// mails are in flight, and 4096 deliveries wait, 256 for one receiver: about 40 MiB. After
// 24 hours a message is given up.
//
// Decisions: docs/design/access.md.
package notify
