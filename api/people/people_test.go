package people

import (
	"errors"
	"strings"
	"testing"
	"testing/fstest"

	"vcn/api"
)

const (
	key1 = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf anna@laptop"
	key2 = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBl1pYMhCqDMwL6UVbBhQjE5oFqXW2c5Yy0mcWb0rH9T juergen@home"
	key3 = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEhvQ0ZzU3h2bWZrZ0FwY1JzY3hYc2JpS0hQc0FhY1Qx zoe"
)

// beside are the files that lie beside each list.
var beside = fstest.MapFS{
	"anna.pub":         {Data: []byte(key1 + "\n")},
	"keys/juergen.pub": {Data: []byte(key2 + "\r\n" + key3)},
	"zoe-lund.pub":     {Data: []byte(key3)},
	"private.pub":      {Data: []byte("-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1rZXktdjEA\n")},
	"empty.pub":        {},
}

// show writes people as "account=name/keys", with the comments of their keys.
func show(l List) string {
	var out []string
	for _, p := range l.People {
		var keys []string
		for _, k := range p.Keys {
			keys = append(keys, k[strings.LastIndex(k, " ")+1:])
		}
		out = append(out, p.Account+"="+p.Label()+"/"+strings.Join(keys, "+"))
	}
	return strings.Join(out, " ")
}

func read(t *testing.T, text string) List {
	t.Helper()
	l, err := new(Known).Read(t.Context(), []byte(text), beside, AccountSizeMax)
	if err != nil {
		t.Fatalf("%v\nin %q", err, text)
	}
	return l
}

func TestReadTakesListsAsPeopleHaveThem(t *testing.T) {
	both := "anna-muster=Anna Muster/anna@laptop juergen-mueller=Jürgen Müller/juergen@home"
	for name, c := range map[string]struct{ list, want string }{
		"a table of Excel in German":  {"Nachname;Vorname;Schlüssel\r\nMuster;Anna;" + key1 + "\r\nMüller;Jürgen;" + key2 + "\r\n", both},
		"its line about separators":   {"sep=;\r\nNachname;Vorname;Schlüssel\r\nMuster;Anna;" + key1 + "\r\nMüller;Jürgen;" + key2 + "\r\n", both},
		"one name in a quoted field":  {"name,key\n\"Muster, Anna\"," + key1 + "\n\"Müller, Jürgen\"," + key2 + "\n", both},
		"name beside Vorname":         {"Name\tVorname\tSSH-Key\nMuster\tAnna\t" + key1 + "\nMüller\tJürgen\t" + key2 + "\n", both},
		"nom beside prénom":           {"NOM;Prénom;Clé SSH\nMuster;Anna;" + key1 + "\nMüller;Jürgen;" + key2, both},
		"nombre beside apellidos":     {"Nombre;Apellidos;Clave pública\nAnna;Muster;" + key1 + "\nJürgen;Müller;" + key2, both},
		"a title and an empty row":    {"Klasse 7b;;\n;;\nVorname;Nachname;Schlüssel\nAnna;Muster;" + key1 + "\n;;\nJürgen;Müller;" + key2 + "\n", both},
		"columns nobody needs":        {"Nr.;Klasse;Vorname;Nachname;Geburtstag;Schlüssel\n1;7b;Anna;Muster;1.2.2010;" + key1 + "\n2;7b;Jürgen;Müller;;" + key2, both},
		"a form's questions":          {"Timestamp,Full name,Please paste your key here\n2030-01-01,Anna Muster," + key1 + "\n2030-01-01,Jürgen Müller," + key2, both},
		"keys below their owners":     {"name;key\nAnna Muster;" + key1 + "\nJürgen Müller;\n;" + key2, both},
		"several keys in a cell":      {"name;key\nZoë;\"" + key1 + "\n" + key2 + "\"", "zoe=Zoë/anna@laptop+juergen@home"},
		"keys with a bar between":     {"name;key\nZoë;" + key1 + " | " + key2, "zoe=Zoë/anna@laptop+juergen@home"},
		"two columns of keys":         {"name;key 1;key 2\nZoë;" + key1 + ";" + key2, "zoe=Zoë/anna@laptop+juergen@home"},
		"files of keys":               {"name;key\nAnna Muster;anna.pub\nJürgen;keys\\juergen.pub", "anna-muster=Anna Muster/anna@laptop juergen=Jürgen/juergen@home+zoe"},
		"a file named after somebody": {"Zoë Lund", "zoe-lund=Zoë Lund/zoe"},
		"lines with keys below":       {"Anna Muster\n" + key1 + "\n\n# the others\nMüller, Jürgen\n" + key2, both},
		"names and keys on a line":    {"1. Anna Muster " + key1 + "\n2. Müller, Jürgen; " + key2, both},
		"names and files on a line":   {"Anna Muster anna.pub", "anna-muster=Anna Muster/anna@laptop"},
		"logins":                      {"amuster\nj_mueller\nAnna.Muster", "amuster=amuster/ j_mueller=j_mueller/ anna-muster=Anna.Muster/"},
		"addresses":                   {"anna.muster@school.example\nj.mueller+vcn@school.example", "anna-muster=anna.muster@school.example/ j-mueller=j.mueller+vcn@school.example/"},
		"recipients of a mail":        {"Muster, Anna <anna@school.example>; Jürgen Müller <jm@school.example>", "anna-muster=Anna Muster/ juergen-mueller=Jürgen Müller/"},
		"a login goes before a name":  {"login;name;mail\ns123;Anna Muster;a@school.example", "s123=Anna Muster/"},
		"somebody who is there twice": {"name;key\nAnna Muster;" + key1 + "\nanna muster;" + key1, "anna-muster=Anna Muster/anna@laptop"},
		"a row for each key":          {"name;mail;key\nAnna Muster;a@school.example;" + key1 + "\nAnna Muster;A@school.example;" + key2, "anna-muster=Anna Muster/anna@laptop+juergen@home"},
		"no key yet":                  {"name;key\nAnna Muster;fehlt noch\nBea;-\nCarl", "anna-muster=Anna Muster/ bea=Bea/ carl=Carl/"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := show(read(t, c.list)); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestAccountsAreValid(t *testing.T) {
	for name, want := range map[string]string{
		"Anna.Muster": "anna-muster", "Müller, Jürgen": "juergen-mueller", "Łukasz Żółć": "lukasz-zolc", "Øystein Ångström": "oystein-angstroem",
		"Иван Щукин": "ivan-shchukin", "李小龙": "li-xiao-long", "D'Arcy O’Neill": "darcy-oneill", "Weiß": "weiss", "Jean-Luc  Picard ": "jean-luc-picard",
		"Root": "u-root", "007": "", "Maximilian Alexander von Hohenzollern-Sigmaringen": "maximilian-sigmaringen",
		"Wolfeschlegelsteinhausenbergerdorff Hubert": "wolfeschlegelsteinhausenbergerd",
	} {
		l, err := new(Known).Read(t.Context(), []byte(name), beside, AccountSizeMax)
		if (err != nil) != (want == "") || err == nil && l.People[0].Account != want {
			t.Errorf("%s: got %s, %v, want %s", name, show(l), err, want)
		} else if err == nil && api.AccountFault(l.People[0].Account) != "" {
			t.Errorf("%s: %s is no account", name, l.People[0].Account)
		}
	}
	if l := read(t, "login\n123456"); l.People[0].Account != "u-123456" {
		t.Errorf("got %s for a number", show(l))
	}
}

func TestReadNamesEachLineThatIsWrong(t *testing.T) {
	for name, c := range map[string]struct{ list, want string }{
		"a name cut by its comma":   {"name,mail,key\nMüller, Jürgen,j@school.example," + key1, `line 2: "` + key1[:20]},
		"no address":                {"name;mail\nAnna;anna.muster\n", `line 2: "anna.muster": want an address`},
		"a lost letter":             {"name\nAnna\nJ?rgen\n", `line 3: "J?rgen": want the whole name`},
		"a number Excel shortened":  {"login\n1,23457E+11\n", `line 2: "1,23457E+11": want the whole login`},
		"an answer without a name":  {"time;name;key\n1;Anna;\n2;;" + key1, "line 3: want the name, the login or the address of the key's owner"},
		"a key below a heading":     {"Anna\nGroup B\n" + key1, "line 3: want the name of the person above the key"},
		"a key above the header":    {"Anna;" + key1 + "\nname;key\nBea;", "line 1: want the name, the login or the address of the key's owner"},
		"a key in the wrong column": {"name;login\nAnna;" + key1, "line 2: want the key in a column of its own"},
		"a key without its type":    {"name;remarks\nAnna;" + key1[12:], "line 2: want an ssh public key"},
		"namesakes":                 {"name\nAnna\nBea\nanna", `line 4: "anna": want an account of one's own: Anna (line 2) is a namesake`},
		"one recipient or two":      {"Bo Li <b@x.example>, Ira Roy, Mara Lind <m@x.example>", `line 1: "Ira Roy; Mara Lind": want`},
		"an open quote in remarks":  {"name;mail;remarks\nAnna;;\"late\nBea\n", `line 2: want a second "`},
		"a cut key":                 {"name;key\nAnna;" + key1[:60], "line 2: want the whole line of the .pub file"},
		"a link":                    {"name;key\nAnna;https://keys.example/anna.pub", `line 2: "https://keys.example/anna.pub": want the key itself`},
		"a file elsewhere":          {"name;key\nAnna;../anna.pub", `line 2: "../anna.pub": want a .pub file beside the list`},
		"a file that is not there":  {"name;key\nAnna;ana.pub", `line 2: "ana.pub": want a .pub file beside the list that can be read (file does not exist)`},
		"an empty file":             {"name;key\nAnna;empty.pub", `line 2: "empty.pub": want a file with an ssh public key`},
		"a private key":             {"name;key\nAnna;private.pub", `line 2: "private.pub": want the public key`},
		"no key but a word":         {"name;key\nAnna;bald", `line 2: "bald": want an ssh public key`},
		"a key before any name":     {key1 + "\nAnna", "line 1: want the name of the person above the key"},
		"columns without titles":    {"Anna;Muster;7b", `line 1: "Anna; Muster; 7b": want a first line that names the columns`},
		"an open quote":             {"name;mail\n\"Anna;a@school.example\nBea;b@school.example\n", `line 2: want a second "`},
		"a workbook":                {"PK\x03\x04\x14\x00", `list: "a spreadsheet": want a workbook that can be read`},
		"nothing":                   {"\n\n", "list: want at least one person"},
	} {
		t.Run(name, func(t *testing.T) {
			l, err := new(Known).Read(t.Context(), []byte(c.list), beside, AccountSizeMax)
			if err == nil || !strings.HasPrefix(err.Error(), c.want) {
				t.Errorf("got %s, %v\nwant %s", show(l), err, c.want)
			}
		})
	}
	_, err := new(Known).Read(t.Context(), []byte("name;key\nAnna;hunter2\nB?a;\nCarl;x.pub\n"), beside, AccountSizeMax)
	var f Fault
	if !errors.As(err, &f) || len(f) != 3 || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("got %v, want all three lines, and no password", err)
	}
}

func TestSharedKeysAreTold(t *testing.T) {
	l := read(t, "name;key\nAnna;"+key1+"\nBea;"+key1)
	if len(l.Notes) != 1 || !strings.Contains(l.Notes[0], "Anna (line 2) and Bea (line 3) have the same key") {
		t.Errorf("got %q", l.Notes)
	}
}

func FuzzRead(f *testing.F) {
	f.Add("name;key\nAnna;" + key1)
	f.Add("Anna <a@b>; Bea <b@c>\n\"x\n---- BEGIN SSH2 PUBLIC KEY ----")
	f.Fuzz(func(t *testing.T, text string) {
		l, err := new(Known).Read(t.Context(), []byte(text), beside, 20)
		if err != nil {
			return
		}
		seen := map[string]bool{}
		for _, p := range l.People {
			if api.AccountFault(p.Account) != "" || len(p.Account) > 20 || seen[p.Account] {
				t.Fatalf("%q is no account of its own, of %q", p.Account, text)
			}
			seen[p.Account] = true
		}
	})
}
