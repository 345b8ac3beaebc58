// Package bytesize formats rounded sizes for people, in binary units. Exact sizes are api.Quantity.
package bytesize
