package client

import (
	"context"

	"vcn/api"
	"vcn/api/sbom"
)

// ClusterPackages returns the packages of each image of a cluster.
func (c *Client) ClusterPackages(ctx context.Context, ref string) ([]api.ImagePackages, error) {
	return list[api.ImagePackages](ctx, c, reservationPath(ref, "/packages"), nil)
}

// ClusterSBOM returns the same as a bill of materials.
func (c *Client) ClusterSBOM(ctx context.Context, ref string) (sbom.CycloneDX, error) {
	return get[sbom.CycloneDX](ctx, c, reservationPath(ref, "/sbom"), nil)
}
