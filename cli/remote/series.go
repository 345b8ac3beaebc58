package remote

import (
	"context"
	"slices"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

// cluster is the reservation that a name means now.
type cluster struct {
	api.Reservation
	series string // its name, if that was given
}

// findCluster looks up a reservation. A series of dates stands for its opening, or else for the date that runs or is next.
func findCluster(ctx context.Context, a *app.App, ref string) (cluster, error) {
	return app.Ask(ctx, a, "the reservation", func(c *client.Client) (cluster, error) { return resolveCluster(ctx, c, ref) })
}

func resolveCluster(ctx context.Context, c *client.Client, ref string) (cluster, error) {
	r, _, err := c.Reservation(ctx, ref, 0, 0)
	if !app.IsNotFound(err) && !app.IsOver(r.State) {
		return cluster{Reservation: r}, err
	}
	if r.Files != nil && ref != r.ID {
		r, err = currentAccess(ctx, c, r)
		return cluster{Reservation: r}, err
	}
	course, courseErr := c.Course(ctx, ref)
	namesSeries := course.Repeat != "" && (ref == course.Name || ref == course.ID)
	if courseErr != nil || !namesSeries {
		return cluster{Reservation: r}, err
	}
	id := course.Current.ID
	if course.Opening != nil {
		id = course.Opening.ID
	}
	r, _, err = c.Reservation(ctx, id, 0, 0)
	return cluster{r, course.Name}, err
}

// currentAccess returns the caller's access to the volume of one that is over, or else that one. An access that begins
// while its predecessor ends gets another name, and scripts have the first.
func currentAccess(ctx context.Context, c *client.Client, over api.Reservation) (api.Reservation, error) {
	files, _ := c.MyFiles(ctx) // a token has none
	for _, own := range files {
		if own.Volume.ID == over.Files.Volume && own.Access != "" {
			r, _, err := c.Reservation(ctx, own.Access, 0, 0)
			return r, err
		}
	}
	return over, nil
}

// lasting returns what written settings may rely on. The dates of a series share only the frontend's host key.
func (c cluster) lasting() api.Reservation {
	r := c.Reservation
	if c.series != "" {
		r.ID, r.Name = r.Course(), c.series
		r.Nodes = slices.DeleteFunc(slices.Clone(r.Nodes), func(n api.Node) bool { return n.Role != api.RoleFrontend })
	}
	return r
}

// mayMove reports whether the frontend's address may be another cluster's on a later date.
func (c cluster) mayMove() bool { return c.series != "" && c.KeptAddress == "" }
