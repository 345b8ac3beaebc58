package people

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
)

// outcome writes the accounts of a list with the numbers of their keys, and then its skipped lines.
func outcome(l List) string {
	var out []string
	for _, p := range l.People {
		out = append(out, p.Account+strings.Repeat("*", len(p.Keys)))
	}
	for _, s := range l.Skipped {
		out = append(out, fmt.Sprint("-", s.Line))
	}
	return strings.Join(out, " ")
}

var exports = map[string]struct{ list, want, note string }{
	"Canvas, gradebook": {"Student,ID,SIS User ID,SIS Login ID,Section,Quiz 1 (71)\n,,,,,Manual Posting\n    Points Possible,,,,,10.00\n" +
		"\"Lind, Mara\",11,S1,mlind,A,7.00\n\"Oke, Tunde\",12,S2,toke@uni.example,A,9.00\n\"Student, Test\",13,,5f1c0de,A,\n", "mlind toke -2 -3 -6", ""},
	"Canvas, groups":            {"name,canvas_user_id,user_id,login_id,sections,group_name,canvas_group_id,group_id\n\"Lind, Mara\",11,4711,mlind,A,Team 1,7,\n", "mlind", `from the column "login_id"`},
	"Brightspace":               {"\ufeffOrgDefinedId,Username,Last Name,First Name,Email,End-of-Line Indicator\n#001,#mlind,Lind,Mara,m@uni.example,#\n,#toke,Oke,Tunde,,#\n", "mlind toke", ""},
	"Brightspace, logins alone": {"Username,Quiz Points Grade <Numeric MaxPoints:10>,End-of-Line Indicator\n#mlind,7,#\n", "mlind", ""},
	"Blackboard": {"\"Last Name\"\t\"First Name\"\t\"Username\"\t\"Student ID\"\t\"Total [Total Pts: 10 Score] |17\"\n\"Lind\"\t\"Mara\"\t\"mlind\"\t\"1\"\t\"7\"\n" +
		"\"Roy_PreviewUser\"\t\"Ira\"\t\"iroy_previewuser\"\t\"\"\t\"\"\n", "mlind -3", ""},
	"Moodle, grades":    {"First name,Last name,ID number,Institution,Department,Email address,Course total (Real)\nMara,Lind,1,,,m@uni.example,-\nOverall average,,,,,,7\n", "mara-lind -3", ""},
	"Moodle, worksheet": {"Identifier,Full name,Email address,Status\nParticipant 17,Mara Lind,m@uni.example,No submission\n", "mara-lind", ""},
	"GitHub Classroom": {"identifier,github_username,github_id,name\n\"Lind, Mara\",mara-l,901,Mara\ntoke@uni.example,toke99,902,T. Oke\niroy,,,\n,bo-c,903,\n",
		"mara-lind toke iroy bo-c", ""},
	"Google Forms": {"Timestamp,Email Address,What is your full name?,Your SSH public key\n1,m@uni.example,Mara Lind," + key1 + "\n2,i@uni.example,Ira Roy,will send it later\n" +
		"3,m@uni.example,Mara Lind," + key2 + "\n", "mara-lind** ira-roy -4", `line 3: "will send it later" in the column "Your SSH public key"`},
	"Microsoft Forms": {"ID,Start time,Email,Name,First name,Last name,Your university email,Paste it\n1,9:00,anonymous,,Mara,Lind,m@uni.example," + key1 +
		"\n2,9:01,t@uni.example,Tunde Oke,Tunde,Oke,,\"no, sorry,\nnext week, maybe\"\n", "mara-lind* tunde-oke", "is no ssh key"},
	"two columns of keys without titles":  {"Name,Laptop,Desktop\nMara Lind," + key1 + "," + key2, "mara-lind**", ""},
	"two keys with a space between":       {"name;key\nMara Lind;" + key1 + " " + key2, "mara-lind**", ""},
	"a number before the user name":       {"User ID,Username,Full name\n4711,mlind,Mara Lind\n", "mlind", `"User ID" counts only`},
	"a login for one namesake":            {"Name,SIS Login ID,login\nWei Wang,,\nWei Wang,ww2,\nWei Wang,ww3,wei3\n", "wei-wang ww2 wei3", "counts only"},
	"one login in two spellings":          {"login,name\njsmith,Jon Smith\nJSmith,Jonathan Smith\n", "jsmith -3", ""},
	"a title as wide as the header":       {"Class 7b,2030\nLast name,First name\nLind,Mara\n", "mara-lind -1", ""},
	"a title above one column":            {"Physics 101\nName\nMara Lind\n", "mara-lind -1 -2", ""},
	"one column of addresses":             {"Student Email\nmlind@uni.example\n", "mlind -1", ""},
	"addresses below an unknown title":    {"Kontaktadressen 7b\nmlind@uni.example\n", "mlind -1", ""},
	"titles of a university":              {"Kürzel;Studi;E-Mail\nml;Mara Lind;mlind@uni.example\n", "mlind", `left out: "Kürzel", "Studi"`},
	"student numbers alone":               {"Student ID;key\n4711;" + key1, "u-4711*", ""},
	"groups and a total":                  {"Name,Email\nGroup A,\nMara Lind,m@uni.example\nName,Email\nTeam 2\nBo Sum,\nTotal,2\n2 students,\n", "mara-lind bo-sum -2 -4 -5 -7 -8", ""},
	"a second table with other columns":   {"Last name,First name\nLind,Mara\n\nFirst name,Last name\nTunde,Oke\n", "mara-lind tunde-oke -4", ""},
	"a footer beside the names":           {"class;name\n7b;Bea\nSumme;\n", "bea -3", ""},
	"somebody who is commented out":       {"login,name\n#mlind,Mara Lind\ntoke,Tunde Oke\n", "toke -2", ""},
	"lines with headings":                 {"Class list autumn 2030\n---\nGroup A\nMara Lind\nTutors:\nIra Roy\nTotal: 2\n# later\n", "mara-lind ira-roy -1 -2 -3 -5 -7 -8", ""},
	"names that are titles elsewhere":     {"Chen, Ming\nXing, Ming\nLind, Mara\n", "ming-chen ming-xing mara-lind", ""},
	"a given name that is a title":        {"Okon, Ime\nLind, Mara\n", "ime-okon mara-lind", ""},
	"apostrophes":                         {"Name,Email\nSean O'Neil,sean.o'neil@uni.example\n,d'arcy@uni.example\n", "sean-oneil darcy", ""},
	"Outlook, the last without address":   {"Lind, Mara <m@uni.example>; Oke, Tunde <t@uni.example>; Roy, Ira", "mara-lind tunde-oke ira-roy", ""},
	"Outlook, one address":                {"To: Roy, Ira; 'Mara Lind' <m@uni.example>; Bo Chen;", "ira-roy mara-lind bo-chen", ""},
	"Outlook, no address":                 {"Lind, Mara; Oke, Tunde", "mara-lind tunde-oke", ""},
	"Outlook, links and apostrophes":      {"'o'neil@uni.example'; toke@uni.example<mailto:toke@uni.example>", "oneil toke", ""},
	"recipients with commas":              {`"Lind, Mara" <m@uni.example>, Tunde Oke <t@uni.example>, Ira Roy`, "mara-lind tunde-oke ira-roy", ""},
	"an address in brackets after a name": {"Mara Lind (m@uni.example)\nTunde Oke <t@uni.example> (tutor)", "mara-lind tunde-oke", ""},
	"numbered accounts":                   {"user1\nuser2\nstudent\nuser3\n", "user1 user2 student user3", ""},
	"numbered people":                     {"login,name\nuser1,Student 1\nuser2,Student 2\n", "user1 user2", ""},
	"Canvas in Swedish":                   {"Student,ID,SIS Login ID,Prov 1\n    Möjliga poäng,,,10\n\"Lind, Mara\",11,mlind,7\n", "mlind -2", ""},
	"a table of Markdown":                 {"```text\n| name | mail |\n|---|---|\n| Mara Lind | m@uni.example |\n```\n", "mara-lind -1 -3 -5", ""},
	"Korean titles":                       {"이름,아이디\n김민수,mkim\n", "mkim", ""},
	"Arabic titles":                       {"الاسم,اسم المستخدم\nليلى,laila\n", "laila", ""},
	"Japanese names":                      {"氏名,学籍番号\n田中太郎,1\n", "tian-zhong-tai-lang", "read as Mandarin"},
}

func TestReadTakesExports(t *testing.T) {
	for name, c := range exports {
		t.Run(name, func(t *testing.T) {
			l := read(t, c.list)
			if got := outcome(l); got != c.want {
				t.Errorf("got  %s\nwant %s\n%v", got, c.want, l.Skipped)
			}
			if notes := strings.Join(l.Notes, "\n"); !strings.Contains(notes, c.note) || c.note == "" && notes != "" {
				t.Errorf("got notes %q, want %q", notes, c.note)
			}
		})
	}
}

func TestReadTakesWesternSignsInWindows1252(t *testing.T) {
	list, err := charmap.Windows1252.NewEncoder().String("N°;Nom d’utilisateur;Nom;Frais (€)\n1;;Šime Löö;«§ 3»\n2;;Miloš Lebœuf;\n")
	if err != nil {
		t.Fatal(err)
	}
	if got := outcome(read(t, list)); got != "sime-loeoe milos-leboeuf" {
		t.Errorf("got %s", got)
	}
}

// TestReadEndsOnLongLists_NoRace would take hours if a step compared each row, word or key with each other.
func TestReadEndsOnLongLists_NoRace(t *testing.T) {
	rows := func(format string) string {
		var b strings.Builder
		for i := range PeopleMax {
			fmt.Fprintf(&b, format, i)
		}
		return b.String()
	}
	for name, c := range map[string]struct{ list, want string }{
		"a faculty":           {"First name,Last name\n" + rows("An%d,Lind\n"), ""},
		"one account":         {"Name,Account\n" + rows("An%dx Lind,physics\n"), "has the same login"},
		"one name":            {"Name,Nr\n" + rows("Jan Novak,%d\n"), "is a namesake"},
		"a long name":         {"name\n" + strings.Repeat("a ", 100_000), "at most 254 bytes"},
		"a long key of PuTTY": {ssh2Begin + "\n" + strings.Repeat("a\n", 200_000) + ssh2End, "a whole key"},
		"too many people":     {rows("a%d\n") + "one more", "at most 10000 people"},
		"too many nobodys":    {rows("#%d\n") + "#\nAnna", "at most 10000 rows"},
	} {
		_, err := new(Known).Read(t.Context(), []byte(c.list), beside, AccountSizeMax)
		var f Fault
		if errors.As(err, &f) && c.want != "" && strings.Contains(f[0].Want, c.want) || err == nil && c.want == "" {
			continue
		}
		t.Errorf("%s: got %.200v, want %q", name, err, c.want)
	}
}

// interrupting ends a context when the first file is opened.
type interrupting struct {
	cancel func()
	opened int
}

func (f *interrupting) Open(name string) (fs.File, error) {
	f.opened++
	f.cancel()
	return beside.Open(name)
}

func TestReadEndsWithItsContext(t *testing.T) {
	for _, list := range []string{"name;key\nA;anna.pub\nB;anna.pub\n", "A anna.pub\nB anna.pub\n", "A\nB\n"} {
		ctx, cancel := context.WithCancel(t.Context())
		files := &interrupting{cancel: cancel}
		if _, err := new(Known).Read(ctx, []byte(list), files, AccountSizeMax); !errors.Is(err, context.Canceled) || files.opened != 1 {
			t.Errorf("%q: got %v after %d files", list, err, files.opened)
		}
	}
}
