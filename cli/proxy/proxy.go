package proxy

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpproxy"
	socks "golang.org/x/net/proxy"

	"vcn/api"
	"vcn/api/client"
)

const (
	tunnelTimeout  = 10 * time.Second
	answerBytesMax = 64 << 10
)

var defaultPorts = map[string]string{"http": "80", "https": "443", "socks5": "1080", "socks5h": "1080"}

// Error is a tunnel that a proxy did not open.
type Error struct {
	Proxy string // without its password
	Err   error
}

func (e *Error) Error() string { return "proxy " + e.Proxy + " of HTTPS_PROXY: " + e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// FromEnvironment returns the way to the hosts that the variables ask for; nil if they name no
// proxy. The error is an api.FieldError.
func FromEnvironment(getenv func(string) string) (client.Dial, error) {
	text := strings.TrimSpace(cmp.Or(getenv("HTTPS_PROXY"), getenv("https_proxy")))
	if text == "" {
		return nil, nil
	}
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	text = escapeCredentials(text)
	proxy, err := url.Parse(text)
	if err != nil || proxy.Hostname() == "" || defaultPorts[proxy.Scheme] == "" {
		return nil, api.FieldError{Field: "HTTPS_PROXY", Value: text[strings.LastIndexByte(text, '@')+1:],
			Want: "an address such as http://proxy.example:3128, with http, https or socks5"}
	}
	choose := (&httpproxy.Config{HTTPSProxy: text, NoProxy: cmp.Or(getenv("NO_PROXY"), getenv("no_proxy"))}).ProxyFunc()
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, tunnelTimeout)
		defer cancel()
		if chosen, err := choose(&url.URL{Scheme: "https", Host: address}); err == nil && chosen == nil || onThisMachine(address) {
			return new(net.Dialer).DialContext(ctx, network, address)
		}
		conn, err := tunnel(ctx, proxy, address)
		if err != nil {
			// As an error of dialling it says that no request has left.
			return nil, &net.OpError{Op: "dial", Net: network, Err: &Error{proxy.Scheme + "://" + proxy.Host, err}}
		}
		return conn, nil
	}, nil
}

// escapeCredentials returns a URL whose user name and password are escaped. People type # or / there as it is.
func escapeCredentials(text string) string {
	scheme, rest, _ := strings.Cut(text, "://")
	at := strings.LastIndexByte(rest, '@')
	if at < 0 {
		return text
	}
	unescape := func(part string) string {
		if plain, err := url.PathUnescape(part); err == nil {
			return plain
		}
		return part
	}
	user, password, _ := strings.Cut(rest[:at], ":")
	return scheme + "://" + url.UserPassword(unescape(user), unescape(password)).String() + rest[at:]
}

// onThisMachine reports whether an address is one of this machine's own. Like loopback, it needs no proxy.
func onThisMachine(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	own, _ := net.InterfaceAddrs() // without them the proxy is asked
	return slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(net.ParseIP(host))
	})
}

func tunnel(ctx context.Context, proxy *url.URL, address string) (net.Conn, error) {
	at := net.JoinHostPort(proxy.Hostname(), cmp.Or(proxy.Port(), defaultPorts[proxy.Scheme]))
	dial := new(net.Dialer).DialContext
	switch proxy.Scheme {
	case "https":
		dial = new(tls.Dialer).DialContext
	case "socks5", "socks5h":
		d, err := socks.FromURL(proxy, socks.Direct)
		if err != nil {
			return nil, err
		}
		return d.(socks.ContextDialer).DialContext(ctx, "tcp", address)
	}
	conn, err := dial(ctx, "tcp", at)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	err = connect(conn, proxy.User, address)
	if !stop() {
		err = fmt.Errorf("no tunnel to %s within %s", address, tunnelTimeout)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// connect asks for a tunnel. No byte follows the answer, because a TLS client speaks first.
func connect(conn net.Conn, user *url.Userinfo, address string) error {
	req := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address, Header: http.Header{}}
	if user != nil {
		password, _ := user.Password()
		req.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := req.Write(conn); err != nil {
		return err
	}
	res, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, answerBytesMax)), req)
	if err != nil {
		return fmt.Errorf("it does not answer as an HTTP proxy does: %w", err)
	}
	if res.StatusCode/100 != 2 {
		return fmt.Errorf("it opens no tunnel to %s: %d %s", address, res.StatusCode, http.StatusText(res.StatusCode))
	}
	return nil
}
