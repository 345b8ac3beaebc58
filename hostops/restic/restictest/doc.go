// Package restictest makes repositories for the tests of other packages.
package restictest
