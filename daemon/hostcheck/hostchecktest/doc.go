// Package hostchecktest gives tests a real hostcheck.Checker, and a real hostcheck.Server for each host. They talk in
// memory. The hardware below them is made up, and works until a test replaces a part.
package hostchecktest
