package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/coder/websocket"

	"vcn/api"
)

// frontendWait is how long a host may need for a frontend at which a whole course logs in.
const frontendWait = 3 * time.Minute

func accountPath(ref, account, rest string) string {
	return api.AccountPath(url.PathEscape(ref), url.PathEscape(account)) + rest
}

// Shell is an account's own shell on a frontend.
type Shell struct{ terminal *Terminal }

// Shell starts the login shell of an account. The caller has to close it.
func (c *Client) Shell(ctx context.Context, ref, account string, size api.WindowSize) (*Shell, error) {
	t, err := c.openTerminal(ctx, call{path: accountPath(ref, account, "/shell"), wait: frontendWait,
		query: url.Values{"columns": {strconv.Itoa(size.Columns)}, "rows": {strconv.Itoa(size.Rows)}}}, account)
	if err != nil {
		return nil, err
	}
	return &Shell{t}, nil
}

// Next waits for what the shell writes. The error is a *TerminalEnd when the shell has ended. When ctx
// ends, the shell does.
func (s *Shell) Next(ctx context.Context) ([]byte, error) {
	written, _, err := s.terminal.Next(ctx)
	return written, err
}

// Type sends bytes to the shell.
func (s *Shell) Type(ctx context.Context, b []byte) error { return s.terminal.Type(ctx, b) }

// Resize tells the shell the size of its window.
func (s *Shell) Resize(ctx context.Context, size api.WindowSize) error {
	b, err := json.Marshal(size)
	if err != nil {
		return err
	}
	return s.terminal.ws.Write(ctx, websocket.MessageText, b)
}

// Close hangs up.
func (s *Shell) Close() { s.terminal.Close() }

// Folder lists a directory of the frontend, with the rights of an account. In all calls for files, a
// relative path begins at the account's home.
func (c *Client) Folder(ctx context.Context, ref, account, path string) (out api.Folder, err error) {
	return ask[api.Folder](ctx, c, call{method: http.MethodGet, path: accountPath(ref, account, "/files"), query: url.Values{"path": {path}}, repeatable: true, wait: frontendWait})
}

// FileSpace returns the room that an account has in a directory, and its unfinished uploads.
func (c *Client) FileSpace(ctx context.Context, ref, account, path string) (api.FileSpace, error) {
	return ask[api.FileSpace](ctx, c, call{method: http.MethodGet, path: accountPath(ref, account, "/files/space"), query: url.Values{"path": {path}}, repeatable: true, wait: frontendWait})
}

// DiscardUpload deletes what has arrived of an unfinished upload.
func (c *Client) DiscardUpload(ctx context.Context, ref, account, id string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: accountPath(ref, account, "/files/uploads/"+url.PathEscape(id)), wait: frontendWait})
}

// MakeFolder makes one directory.
func (c *Client) MakeFolder(ctx context.Context, ref, account, path string) error {
	return c.tell(ctx, call{method: http.MethodPost, path: accountPath(ref, account, "/files"), query: url.Values{"path": {path}}, wait: frontendWait})
}

// MakeMaterial makes the folder [api.MaterialPath], unless it is there. account must be an admin.
func (c *Client) MakeMaterial(ctx context.Context, ref, account string) error {
	return c.tell(ctx, call{method: http.MethodPost, path: accountPath(ref, account, "/files/material"), wait: frontendWait})
}

// RenameFile renames or moves a file or a folder. It replaces nothing.
func (c *Client) RenameFile(ctx context.Context, ref, account, path, to string) error {
	return c.tell(ctx, call{method: http.MethodPost, path: accountPath(ref, account, "/files/rename"), query: url.Values{"path": {path}, "to": {to}}, wait: frontendWait})
}

// CopyFile copies a file or a folder on the frontend. It replaces nothing.
func (c *Client) CopyFile(ctx context.Context, ref, account, path, to string) error {
	return c.tell(ctx, call{method: http.MethodPost, path: accountPath(ref, account, "/files/copy"), query: url.Values{"path": {path}, "to": {to}}, wait: frontendWait})
}

// SendFile copies a file or a folder to the path to of an account in another reservation. It replaces nothing.
func (c *Client) SendFile(ctx context.Context, ref, account, path, toRef, toAccount, to string) error {
	query := url.Values{"path": {path}, "toReservation": {toRef}, "toAccount": {toAccount}, "to": {to}}
	return c.tell(ctx, call{method: http.MethodPost, path: accountPath(ref, account, "/files/send"), query: query, wait: frontendWait})
}

// DeleteFile deletes a file, a link or an empty folder. With recursive it also deletes a folder with all in it.
func (c *Client) DeleteFile(ctx context.Context, ref, account, path string, recursive bool) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: accountPath(ref, account, "/files"),
		query: url.Values{"path": {path}, "recursive": {strconv.FormatBool(recursive)}}, wait: frontendWait})
}

// Download returns the content of a file, which the caller has to close. Reading fails if the transfer
// breaks. Like Upload, it asks only the host that answered last.
func (c *Client) Download(ctx context.Context, ref, account, path string) (io.ReadCloser, error) {
	return c.transfer(ctx, http.MethodGet, accountPath(ref, account, "/files/content?")+url.Values{"path": {path}}.Encode(), nil, 0)
}

// DownloadFolder is Download for a folder, which comes as a zip file.
func (c *Client) DownloadFolder(ctx context.Context, ref, account, path string) (io.ReadCloser, error) {
	return c.transfer(ctx, http.MethodGet, accountPath(ref, account, "/files/archive?")+url.Values{"path": {path}}.Encode(), nil, 0)
}

// Collect is DownloadFolder for a folder of each student's home, as it is at one instant. account must be
// an admin. homes is empty, or the directory of a snapshot.
func (c *Client) Collect(ctx context.Context, ref, account, path, homes string) (io.ReadCloser, error) {
	return c.transfer(ctx, http.MethodGet, accountPath(ref, account, "/files/collection?")+url.Values{"path": {path}, "homes": {homes}}.Encode(), nil, 0)
}

// Upload writes a file: all of it, or nothing. size is -1 if it is not known. Without replace, an
// existing file is a conflict.
func (c *Client) Upload(ctx context.Context, ref, account, path string, content io.Reader, size int64, replace bool) error {
	query := url.Values{"path": {path}, "replace": {strconv.FormatBool(replace)}}
	answer, err := c.transfer(ctx, http.MethodPut, accountPath(ref, account, "/files/content?")+query.Encode(), io.NopCloser(content), size)
	if err != nil {
		return err
	}
	return answer.Close()
}

// transfer makes a request whose body or answer is a stream.
func (c *Client) transfer(ctx context.Context, method, path string, body io.Reader, size int64) (io.ReadCloser, error) {
	host := c.Current()
	req, err := http.NewRequestWithContext(ctx, method, host+path, body)
	if err != nil {
		return nil, fmt.Errorf("make request: %w", err)
	}
	req.ContentLength = size
	req.Header.Set("Authorization", "Bearer "+c.token)
	if c.project != "" {
		req.Header.Set(api.HeaderProject, c.project)
	}
	resp, err := c.roundTrip(req)
	if err != nil {
		return nil, errOrCause(ctx, asConnectError(ctx, host, err))
	}
	if resp.StatusCode/100 != 2 {
		defer resp.Body.Close()
		return nil, readProblem(host, resp)
	}
	return resp.Body, nil
}
