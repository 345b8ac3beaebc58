package proxy

import (
	"net/url"
	"testing"
)

func TestPasswordsAreTakenAsTheyAreTyped(t *testing.T) {
	for typed, want := range map[string]string{"pa#ss": "pa#ss", "12/3?": "12/3?", "a@b:c": "a@b:c", "100%": "100%", "pa%23ss": "pa#ss"} {
		u, err := url.Parse(escapeCredentials(`http://uni\mara:` + typed + "@proxy:3128"))
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := u.User.Password(); got != want || u.User.Username() != `uni\mara` || u.Host != "proxy:3128" {
			t.Errorf("%s is read as %s", typed, u)
		}
	}
}
