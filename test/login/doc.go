// Package login tests logging in as people do it: in Chromium and with vcnctl, over the real pages, API
// and state, at the example provider of github.com/zitadel/oidc. All of it runs in this process.
// One scenario runs a real vcnd with Debian's Glewlwyd.
package login
