// Package option is the table of a cluster's options. Each row has the field, flag, label, help and group of one.
//
//	        ┌─▶ the flags of reserve, run, when and change, and the groups of their help
//	All() ──┼─▶ the flag that an error names, and the command that advice proposes
//	        ├─▶ the fields of the form that reserves, and the command beside it
//	        └─▶ the labels of wrong fields in the pages
//
// A row's [Value] reaches its field by typed functions. So the command and the pages have code for each type of
// value, and none for an ordinary option. A row without a Value is read by code of its own, such as the slot.
//
// It imports only api.
package option
