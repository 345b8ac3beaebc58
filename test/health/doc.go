// Package health has tests in which real hosts without guests meet bad days. They need root.
//
//	test/testbed, four hosts ─▶ a copied directory, a new address, a full disk, a wrong MTU
//	                                 └─▶ vcnctl doctor, status and events, /healthz
package health
