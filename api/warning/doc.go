// Package warning has the kinds of api.Warning and their words. Each exported function that returns a Warning makes one
// kind. It imports only api, api/wording and internal packages.
//
// Findings of the doctor are in daemon/doctor. Status lines that the state stores get their parts from StatusLine.
package warning
