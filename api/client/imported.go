package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"vcn/api"
)

// ImportImage sends a cloud image, raw or qcow2, to the host that answered last. size is -1 if it is not
// known. The call returns when that host has converted and kept the image. It is not tried again.
func (c *Client) ImportImage(ctx context.Context, r api.ImageImport, content io.Reader, size int64) (api.Image, error) {
	var out api.Image
	path, query := importedAt(r)
	if IsDryRun(ctx) { // the host gets the size of the file instead of its content
		query.Set("sizeBytes", strconv.FormatInt(size, 10))
		return out, c.try(ctx, call{method: http.MethodPut, path: path, query: query})
	}
	answer, err := c.transfer(ctx, http.MethodPut, path+"?"+query.Encode(), io.NopCloser(content), size)
	if err != nil {
		return out, err
	}
	defer answer.Close()
	if err := json.NewDecoder(answer).Decode(&out); err != nil {
		return out, errOrCause(ctx, fmt.Errorf("read answer to the import of %s: %w", r.Name, err))
	}
	return out, nil
}

// RemoveImage removes an imported image that no reservation needs.
func (c *Client) RemoveImage(ctx context.Context, r api.ImageImport) error {
	path, query := importedAt(r)
	return c.tell(ctx, call{method: http.MethodDelete, path: path, query: query})
}

func importedAt(r api.ImageImport) (path string, query url.Values) {
	query = given(params{"project": r.Project, "all": flag(r.All)})
	return api.PathImported + "/" + url.PathEscape(r.Name), query
}
