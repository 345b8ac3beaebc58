// Package browser drives Debian's Chromium in tests of the web interface, by its own protocol.
//
//	test ──▶ Page ──▶ Chromium ──▶ vcnd, or its pages without hosts
//	          ├─ EveryLook: light, dark and narrow ──▶ axe-core, build/pages/NAME.png
//	          └─ what its console says of scripts and of the content policy fails the test
//
// axe.min.js is axe-core 4.14.2 of the npm package axe-core (MPL-2.0).
package browser
