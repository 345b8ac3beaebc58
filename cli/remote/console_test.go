package remote

import "testing"

func TestTildeOrdersAtTheStartOfALineOnly(t *testing.T) {
	for _, c := range []struct{ typed, out, orders string }{
		{"hostname\r~.", "hostname\r", "."},
		{"~.", "", "."},
		{"a~.", "a~.", ""},
		{"~~.\r~?", "~.\r", "?"},
		{"ls ~/x\r~x\r", "ls ~/x\r~x\r", ""},
		{"\r~\r~.", "\r~\r", "."},
		{"~t~s~t", "", "tst"},
		{"x\r~tab", "x\rab", "t"},
	} {
		for _, atOnce := range []int{len(c.typed), 1} { // pasted, and typed
			var esc tilde
			out, orders := "", ""
			for at := 0; at < len(c.typed); at += atOnce {
				for b := []byte(c.typed[at : at+atOnce]); len(b) > 0; {
					o, order, rest := esc.read(b)
					if out += string(o); order != 0 {
						orders += string(order)
					}
					b = rest
				}
			}
			if out != c.out || orders != c.orders {
				t.Errorf("%q, %d at once: %q goes to the node, orders are %q", c.typed, atOnce, out, orders)
			}
		}
	}
}
