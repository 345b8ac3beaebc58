// Package lists compares long lists that usually differ in few elements, such as the accounts of a course before and
// after a change. Its functions take pointers to elements, so that large structs are not copied.
package lists
