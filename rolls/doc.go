// Package rolls reads rolls, which are bundles of packages and configuration, and embeds the built-in ones.
// From a set of rolls it produces the recipe for an image, and the seed that configures one node.
//
//	roll directories ── Load ─────────────▶ Catalog
//	names of rolls ──── Catalog.Resolve ──▶ Recipe, from which hostops/images builds an image
//	cluster ─────────── MakeSecrets ──────▶ Secrets
//	cluster and node ── Render, SeedISO ──▶ the seed, which the node reads at boot
//	cluster and node ── RenderLive ───────▶ the files that are updated in a running node
//
// Callers can rely on the following:
//
//   - The package only processes data, and never runs a roll's scripts.
//   - The same rolls give the same recipe for an appliance, in whatever order they are named.
//   - An image contains no secrets. A node receives all its secrets in its seed.
//   - An unknown field in a roll or in a template is an error.
//
// See docs/reference/rolls.md for the format of a roll, and docs/design/images.md for the design.
package rolls
