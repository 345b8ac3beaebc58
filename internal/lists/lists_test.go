package lists

import "testing"

func sameByte(x, y *byte) bool { return *x == *y }

func TestCommonEndsDoNotOverlap(t *testing.T) {
	for _, c := range []struct {
		a, b           string
		prefix, suffix int
	}{
		{"", "abc", 0, 0},
		{"abc", "abc", 3, 0},
		{"abc", "abcd", 3, 0},
		{"abc", "bc", 0, 2},
		{"abcd", "axd", 1, 1},
		{"aa", "aaa", 2, 0},
	} {
		if prefix, suffix := CommonEnds([]byte(c.a), []byte(c.b), sameByte); prefix != c.prefix || suffix != c.suffix {
			t.Errorf("CommonEnds(%q, %q) = %d, %d, want %d, %d", c.a, c.b, prefix, suffix, c.prefix, c.suffix)
		}
	}
}

func TestEqual(t *testing.T) {
	abc := []byte("abc")
	for _, c := range []struct {
		a, b []byte
		want bool
	}{
		{nil, nil, true},
		{nil, []byte{}, false},
		{abc, abc, true},
		{abc, abc[:2], false},
		{abc, []byte("abc"), true},
		{abc, []byte("abd"), false},
	} {
		if got := Equal(c.a, c.b, sameByte); got != c.want {
			t.Errorf("Equal(%#v, %#v) = %t, want %t", c.a, c.b, got, c.want)
		}
	}
}
