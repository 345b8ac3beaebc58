package people

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
	"pgregory.net/rapid"

	"vcn/api"
	_ "vcn/test/seed"
)

// keyOf returns the n-th of some keys.
func keyOf(n int) string {
	public := make(ed25519.PublicKey, ed25519.PublicKeySize)
	public[0], public[1] = byte(n), byte(n>>8)
	k, _ := ssh.NewPublicKey(public)
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(k)))
}

// lost returns what a list has dropped without a word: a line, or a key. The list has no fields on
// several lines, and at most one header that is not named.
func lost(text string, l List) string {
	told, keys := map[int]bool{}, map[string]bool{}
	for _, p := range l.People {
		told[p.Line] = true
		for _, k := range p.Keys {
			keys[api.KeyBlob(k)] = true
		}
	}
	skipped := map[int]bool{}
	for _, s := range l.Skipped {
		told[s.Line], skipped[s.Line] = s.Reason != "", strings.Contains(s.Reason, "key is not used")
	}
	if t, ok := findHeader(text); ok {
		told[t.head.line] = true
	}
	for i, line := range strings.Split(text, "\n") {
		has := keyStart.FindAllStringIndex(line, -1)
		for _, at := range has {
			if blob := api.KeyBlob(strings.Fields(line[at[0]:])[0] + " " + blobAt(line[at[1]-len("AAAA"):])); !keys[blob] && !skipped[i+1] {
				return fmt.Sprintf("a key of line %d", i+1)
			}
		}
		filled := strings.Trim(strings.Join(strings.Fields(line), ""), ";,|") != ""
		if filled && !told[i+1] && len(has) == 0 && !strings.Contains(strings.ToLower(line), ".pub") && !(i == 0 && hasSeparatorLine(text)) {
			return fmt.Sprintf("line %d", i+1)
		}
	}
	return ""
}

func blobAt(text string) string {
	if i := strings.IndexAny(text, " \t,;|"); i >= 0 {
		return text[:i]
	}
	return text
}

func TestNoRowAndNoKeyIsDroppedWithoutAWord(t *testing.T) {
	taken := 0
	rapid.Check(t, func(t *rapid.T) {
		n := 0
		cell := func(title string) string {
			n++
			usual := map[string]string{"Name": "Anna B%d", "Username": "s%d", "Email": "s%d@uni.example", "Student ID": "%d"}[title]
			switch odd := rapid.IntRange(0, 19).Draw(t, "cell"); {
			case odd == 0:
				return rapid.SampledFrom([]string{"Total", "Group A", "# later", "Points Possible", "anonymous", "Name", "will send it"}).Draw(t, "odd")
			case odd == 1:
				return ""
			case usual != "":
				return fmt.Sprintf(usual, n)
			case odd < 6:
				return keyOf(n) + " " + keyOf(n+1000)
			case odd < 12:
				return keyOf(n)
			}
			return ""
		}
		sep := rapid.SampledFrom([]string{",", ";", "\t"}).Draw(t, "separator")
		head := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"Name", "Username", "Email", "Student ID", "key", "Your SSH public key", "Remarks"}), 1, 4, rapid.ID).Draw(t, "header")
		lines := rapid.SliceOfN(rapid.SampledFrom([]string{"", "Class 7b", "Physics" + sep + "2030"}), 0, 2).Draw(t, "above")
		if rapid.IntRange(0, 4).Draw(t, "headed") > 0 {
			lines = append(lines, strings.Join(head, sep))
		}
		for range rapid.IntRange(1, 6).Draw(t, "rows") {
			var cells []string
			for _, title := range head {
				cells = append(cells, cell(title))
			}
			lines = append(lines, strings.Join(cells, sep))
		}
		text := strings.Join(lines, "\n")
		if l, err := new(Known).Read(t.Context(), []byte(text), beside, AccountSizeMax); err == nil {
			taken++
			if what := lost(text, l); what != "" {
				t.Fatalf("%s is lost of\n%s\n%s", what, text, outcome(l))
			}
		}
	})
	if taken == 0 {
		t.Error("no list was taken")
	}
}

func TestNoRecipientIsDroppedWithoutAWord(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		forms := []string{"Lind, Mara%d <m%[1]d@uni.example>", `"Lind, Mara%d" <m%[1]d@uni.example>`, "'Mara%d Lind' <m%[1]d@uni.example>", "Lind, Mara%d", "<mara%d-lind@uni.example>"}
		var parts, want []string
		for i, form := range rapid.SliceOfN(rapid.SampledFrom(forms), 1, 6).Draw(t, "recipients") {
			parts, want = append(parts, fmt.Sprintf(form, i)), append(want, fmt.Sprintf("mara%d-lind", i))
		}
		line := strings.Join(parts, "; ")
		if l, err := new(Known).Read(t.Context(), []byte(line), beside, AccountSizeMax); err != nil || outcome(l) != strings.Join(want, " ") {
			t.Fatalf("%s\ngives %s, %v", line, outcome(l), err)
		}
	})
}

func FuzzNothingIsDropped(f *testing.F) {
	for _, c := range exports {
		f.Add(c.list)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		l, err := new(Known).Read(t.Context(), []byte(raw), beside, AccountSizeMax)
		text, _, _ := Text([]byte(raw))
		if err != nil || strings.Contains(text, `"`) || strings.Contains(text, ssh2Begin) {
			return
		}
		if what := lost(text, l); what != "" {
			t.Fatalf("%s is lost of %q: %s", what, text, outcome(l))
		}
	})
}

// student is a row of a list. No two have the same address.
type student struct{ name, login, mail, key string }

func listOf(students []student) []byte {
	text := "Name,Username,Email,key\n"
	for _, s := range students {
		text += strings.Join([]string{s.name, s.login, s.mail, s.key}, ",") + "\n"
	}
	return []byte(text)
}

// school draws people among whom many are namesakes.
func school(t *rapid.T) []student {
	all := make([]student, rapid.IntRange(1, 7).Draw(t, "students"))
	for i := range all {
		s := student{name: rapid.SampledFrom([]string{"Wei Wang", "Wei Wang", "Mara Lind", "Jürgen Müller", "Juergen Mueller", "Bo", ""}).Draw(t, "name")}
		s.mail = fmt.Sprintf("%s@uni%d.example", rapid.SampledFrom([]string{"wei.wang", "bo", fmt.Sprint("s", i)}).Draw(t, "mail"), i)
		if rapid.IntRange(0, 2).Draw(t, "has a login") == 0 {
			s.login = fmt.Sprint("login", i)
		}
		if rapid.Bool().Draw(t, "has a key") {
			s.key = keyOf(i)
		}
		all[i] = s
	}
	return all
}

func someOf(t *rapid.T, all []student) []student {
	return rapid.Permutation(all).Draw(t, "order")[:rapid.IntRange(1, len(all)).Draw(t, "size")]
}

func refusesNamesakes(err error) bool {
	return strings.Contains(err.Error(), "namesake") && strings.Contains(err.Error(), `column "login"`)
}

func TestAnAccountDoesNotDependOnOtherRows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		list := someOf(t, school(t))
		alone, twice := map[string]string{}, false
		for _, s := range list {
			l, err := new(Known).Read(t.Context(), listOf([]student{s}), beside, AccountSizeMax)
			if err != nil {
				t.Fatal(err)
			}
			for _, account := range alone {
				twice = twice || account == l.People[0].Account
			}
			alone[s.mail] = l.People[0].Account
		}
		l, err := new(Known).Read(t.Context(), listOf(list), beside, AccountSizeMax)
		if (err != nil) != twice || err != nil && !refusesNamesakes(err) || err == nil && len(l.People) != len(list) {
			t.Fatalf("got %s, %v", outcome(l), err)
		}
		for _, p := range l.People {
			if p.Account != alone[p.Mail] {
				t.Fatalf("%s gets %s, and alone %s", p.Mail, p.Account, alone[p.Mail])
			}
		}
	})
}

// TestNobodyGetsAnotherPersonsAccountOrHome gives one cluster list after list, while people use their
// codes and accounts are removed.
func TestNobodyGetsAnotherPersonsAccountOrHome(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := school(t)
		k := Known{Rekey: rapid.Bool().Draw(t, "rekey")}
		owner, account := map[string]string{}, map[string]string{}
		for round := range 6 {
			l, err := k.Read(t.Context(), listOf(someOf(t, all)), beside, AccountSizeMax)
			if err != nil && !refusesNamesakes(err) {
				t.Fatal(err)
			}
			for _, p := range l.People {
				if was, ok := owner[p.Account]; ok && was != p.Mail || account[p.Mail] != "" && account[p.Mail] != p.Account || p.Place == Taken {
					t.Fatalf("%s gets %s as %d; the accounts are %v", p.Mail, p.Account, p.Place, owner)
				}
				owner[p.Account], account[p.Mail] = p.Mail, p.Account
				switch p.Place {
				case New:
					k.Users = append(k.Users, api.User{Name: p.Account, Keys: p.Keys, Person: p.Identity()})
				case Keyless:
					k.Codes = append(k.Codes, api.KeyCode{Account: p.Account, Person: p.Identity()})
				}
			}
			if len(k.Codes) > 0 && rapid.Bool().Draw(t, "a code is used") {
				k.Users = append(k.Users, api.User{Name: k.Codes[0].Account, Keys: []string{keyOf(100 + round)}, Person: k.Codes[0].Person})
				k.Codes = slices.Delete(k.Codes, 0, 1)
			}
			if len(k.Users) > 0 && rapid.Bool().Draw(t, "somebody is removed") {
				k.Homes, k.Users = append(k.Homes, k.Users[0].Home()), slices.Delete(k.Users, 0, 1)
			}
		}
	})
}
