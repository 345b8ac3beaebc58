// Package tutorial reads the blocks of code in docs/tutorial, so that tests do what a reader does.
//
//	notebook.md               TestFirstVisitInFirefox in test/e2e
//	mpi.md                    TestFarm in test/e2e
//	course.md                 TestCourseInABrowser in test/e2e
//	three-servers.md          TestEightCommands in test/e2e
//	ceph-on-three-servers.md  startHostsWithCeph in test/e2e
//
// These take long, so the tests of vcnctl and vcnd also parse each command. [Programs] does a like job for
// the commands that all pages show inside a cluster.
//
// [Released] has the examples of the whole manual of the last release, which must keep working. Only tests import this package.
package tutorial
