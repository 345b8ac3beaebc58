// Package imagestream writes the root disk of an image from the stream in which images travel.
//
// hostops/images makes such streams, and describes them. This reader is apart from it because the
// guests' init uses it, which must stay small. It imports nothing of vcn.
package imagestream
