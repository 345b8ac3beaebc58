// Package provider is the client of the site's OpenID Connect provider: the code flow with PKCE,
// state and nonce.
//
//	Begin(secret)               ──▶ the address at which the browser logs in
//	Finish(secret, state, code) ──▶ ID token and userinfo ──▶ fsm.Claims
//
// State, nonce and verifier are hashes of one secret, which the browser keeps. So nothing is
// remembered between the two steps, and any host can take either. The provider is first asked at
// the first login: a host starts while it is down.
//
// Decisions: docs/design/access.md.
package provider
