// Package api defines the types and error codes of the HTTP API under /v1. It also parses and validates
// specifications, sizes and times, so that clients and servers apply the same rules. Package client calls the API.
//
//	YAML or JSON ─▶ ReadStrict ─▶ Spec, Change, … ─▶ Defaults ─▶ Validate ─▶ request ─▶ Reservation or Problem
//
// Callers can rely on the following:
//
//   - Parsing reports all errors at once. Each [FieldError] names the field, its value and what would be valid.
//   - If an answer quotes part of a request, [Hide] has removed secrets from the quote.
//   - The package reads no clock and has its own copy of the time zone database. The same text therefore means the
//     same instant on every machine.
//
// All input is bounded. The caller limits the size of a document, and a specification may have 1 MiB. An answer lists
// at most 50 field errors. A slot lasts between 1 minute and 5 years, and starts within 10 years. A series has at
// most 400 occurrences within 5 years. Other limits are constants next to the code that checks them.
//
// See docs/design/access.md.
package api
