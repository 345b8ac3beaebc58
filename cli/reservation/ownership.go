package reservation

import (
	"context"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/ownership"
)

// HandOverCommand returns vcnctl hand-over.
func HandOverCommand(a *app.App) *cobra.Command { return courses(a).HandOverCommand(a) }

// CoOwnerCommand returns vcnctl co-owner.
func CoOwnerCommand(a *app.App) *cobra.Command { return courses(a).CoOwnerCommand(a) }

// courses describes clusters, runs and series to package ownership. The API treats each of them as a course.
func courses(a *app.App) ownership.Kind[api.Course] {
	return ownership.Kind[api.Course]{
		Noun: "cluster or series", Command: "vcnctl", Example: "lab",
		HandOverHelp: `Gives a cluster, a run or a series to another member. A date stands for its whole series.
The homes that the cluster has made go with it. The receiver must be allowed to mount its
other data volumes. Accounts stay as they are.`,
		CoOwnerHelp: `Co-owners can change, extend, release and hand over a cluster, a run or a series. They can
open its consoles and work as any account, and so read all its files. The owner pays for
what they do. A date stands for its whole series.`,
		HandOver: (*client.Client).HandOverCourse, ChangeCoOwners: (*client.Client).ChangeCourseCoOwners, Owners: ownership.OfCourse,
		NoteAccess: func(_ context.Context, c api.Course) {
			if c.Left > 0 {
				a.Note("accounts, sudo and personal links stay as they are; see vcnctl user list %s", app.OneLine(c.Current.Name))
			}
		},
		NoteReceiver: func(c api.Course) {
			if c.Left > 0 && !c.Each {
				a.NoteTexts(wording.AfterHandOver(c.Name, c.Current))
			}
		},
		Complete: app.CompleteIf(a, listCourses, func(c api.Course) string { return c.Name }, func(c api.Course) bool { return c.Current.May.HandOver }),
	}
}

func listCourses(c *client.Client, ctx context.Context) ([]api.Course, error) {
	found, _, err := c.ListCourses(ctx, client.CourseQuery{})
	return found, err
}
