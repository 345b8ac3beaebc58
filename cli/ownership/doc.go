// Package ownership has the commands that hand an object over and that name its co-owners. A [Kind] adapts them to
// clusters or to data volumes.
//
// The package only words who owns an object. The hosts decide what a caller may do, and say so in the field may.
package ownership
