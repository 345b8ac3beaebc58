package people

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"vcn/internal/xlsx/xlsxtest"
)

// reading writes the people of a list with their addresses and keys, and then the uses of its columns.
func reading(l List) string {
	var out []string
	for _, p := range l.People {
		out = append(out, strings.TrimSuffix(p.Account+":"+localPart(p.Mail), ":")+strings.Repeat("*", len(p.Keys)))
	}
	out = append(out, "|")
	for _, c := range l.Columns {
		out = append(out, string(c.Use))
	}
	return strings.Join(out, " ")
}

func wantReading(t *testing.T, list string, layout Layout, want, said string) {
	t.Helper()
	l, err := Known{Layout: layout}.Read(t.Context(), []byte(list), beside, AccountSizeMax)
	if got, told := reading(l), fmt.Sprint(l.Notes, err); got != want || !strings.Contains(told, said) {
		t.Errorf("%.150q with %v\ngives %s, %s\nwant  %s, %s", list, layout, got, told, want, said)
	}
}

func TestNobodyGetsTheAddressOfSomebodyElse(t *testing.T) {
	for _, title := range []string{"Supervisor email", "Email (supervisor)", "Email [PI]", "E-Mail (Betreuerin)", "E-Mail der Eltern", "Courriel (encadrant)",
		"Correo del tutor", "Email (relatore)", "Vårdnadshavare", "Témavezető", "Почта (руководитель)", "邮箱（导师）", "メール(指導教員)", "Approved by", ""} {
		list := "Name;" + title + "\nMara Lind;eva.lind@x.example\nTunde Oke;oke@x.example\n"
		wantReading(t, list, Layout{}, "mara-lind tunde-oke | name unused", "the column B")
		wantReading(t, list, Layout{Columns: []string{"b=mail"}}, "mara-lind:eva.lind tunde-oke:oke | name mail", "[]")
	}
}

func TestColumnsAreReadAsTheirAuthorMeantThem(t *testing.T) {
	const both = "mara-lind:m tunde-oke:t | "
	for _, c := range [][3]string{
		{"Name,Tutor,Kontakt\nJürgen Müller,stone@x,jmueller@x", "juergen-mueller:jmueller | name unused mail", "resemble"},
		{"Student ID,Advisor\n4101,stone@x", "u-4101 | number unused", "somebody else"},
		{"Name,Email,Email (parent)\nMara Lind,,eva@x", "mara-lind | name unused", "somebody else"},
		{"Name,Betreuer,E-Mail\nMara Lind,Prof. Stone,stone@x", "mara-lind | name unused unused", "somebody else"},
		{"Name,Betreuer,E-Mail\nMara Lind,Prof. Stone,s17@x", "mara-lind:s17 | name unused mail", "[]"},
		{"Name (Tutor),Email (Tutor)\nMara Lind,m@x", "mara-lind:m | name mail", "check that"},
		{"Name,Email (TA)\nMara Lind,stone@x", "mara-lind:stone | name mail", "check that"},
		{"Name,Email (uni)\nMara Lind,mlind@x", "mara-lind:mlind | name mail", "[]"},
		{"Teacher,Stone\nName,Email\nMara Lind,m@x", "mara-lind:m | name mail", "[]"},
		{"Student,,Supervisor,\nName,Email,Name,Email\nMara Lind,m@x,Al Stone,s@x", "mara-lind:m | name mail unused unused", "somebody else"},
		{"Name,Tutor's SSH key\nMara Lind," + key1, "mara-lind* | name key", "somebody else"},

		{"Group A,,,Group B\nName,Email,,Name,Email\nMara Lind,m@x,,Tunde Oke,t@x\n,,,Bo Li,", "mara-lind:m tunde-oke:t bo-li | name mail name mail", "side by side"},
		{"Nom;Prénom;Nom;Prénom\nLind;Mara;Oke;Tunde", "mara-lind tunde-oke | last-name first-name last-name first-name", "side by side"},
		{"Correo;Nombre;;E-mail;Nombre\nm@x;Mara Lind;;t@x;Tunde Oke", both + "mail name mail name", "side by side"},
		{"Name 1,Name 2,Email 1,Email 2\nMara Lind,Tunde Oke,m@x,t@x", both + "name name mail mail", "side by side"},
		{"Name,Name 2,Email\nMara Lind,Tunde Oke,m@x", "mara-lind tunde-oke | name name unused", "to whom"},
		{"Name,key,Name,key\nMara Lind,,Tunde Oke,\n," + key1, "mara-lind* tunde-oke | name key name", "side by side"},
		{"Email,,Name,Email\nm@x,,Tunde Oke,t@x", "m:m tunde-oke:t | mail name mail", "side by side"},
		{"Name,Email,Email\nMara Lind,m@x,o@x\nTunde Oke,,t@x", both + "name mail mail", "no other address"},
		{"Email,Email\nm@x,t@x", "m:m t:t | mail mail", "side by side"},
		{"Email,Name,Name2\nm@x,Mara Lind,Mara", "mara-lind:m | mail name name", "[]"},
		{"Name (Monday),Name (Friday)\nMara Lind,Bo Li", "mara-lind | name name", "if it names other people"},
		{"Name,Email\nMara Lind & Bo Li,m@x", "mara-lind-bo-li:m | name mail", "as one person"},
		{"Nombre;Apellido;Apellido 2\nAna;Ruiz;Gil", "ana-ruiz-gil | first-name last-name last-name", "[]"},

		{"Name,,Email\nMara,Lind,m@x\nTunde,Oke,t@x", both + "first-name last-name mail", "span both"},
		{"Name,,Email\nFirst,Last,\nMara,Lind,m@x\nTunde,Oke,t@x", both + "first-name last-name mail", "[]"},
		{"Naam;\nMara;Ja\nTunde;Ja", "mara tunde | name unused", "no title"},
		{"Name\tEmail\nMara Lind\tm@x\t\tjoins late", "mara-lind:m | name mail unused", "the column D"},
		{"Name,Email\nMara Lind,m@x,joins late", "mara-lind:m | name mail unused", "the column C"},

		{"Klas 4b\nKlas Ek\nGruppe, Otto\nGrupp B\nBo Blad", "klas-ek otto-gruppe bo-blad | by-content", "[]"},
		{"Name,Group\nKlas Lindberg,A\nAnna Roster,B\nTeam Red,\nGroup C,Monday", "klas-lindberg anna-roster | name unused", "may be a heading"},
		{"Table 1\nMara Lind\nTabelle2\nBo Li", "mara-lind bo-li | by-content", "[]"},
		{"Opiskelijat\nMara Lind", "opiskelijat mara-lind | by-content", "If it is a title"},
	} {
		wantReading(t, c[0], Layout{}, c[1], c[2])
	}
}

func TestALayoutCorrectsTheReading(t *testing.T) {
	const plain = "Name,Email\nMara Lind,m@x"
	for _, c := range [][5]string{
		{plain, "", "email=unused", "mara-lind | name unused", "[]"},
		{"Name,Email,Privat\nMara Lind,s@x,m@x\nBo,s@x,", "", "C=mail", "mara-lind:m bo | name unused mail", "[]"},
		{"Name,Sippe\nMara,Lind", "", "B=last-name", "mara-lind | first-name last-name", "[]"},
		{"Name,key\nBo," + key1 + "\n," + key2, "", "B=unused", "bo | name unused", "[]"},
		{"Lind;Mara;A", "", "", "| by-content by-content by-content", "names the columns"},
		{"Lind;Mara;A", "none", "A=last-name B=first-name", "mara-lind | last-name first-name unused", "the column C"},
		{"Jina,Barua\nMara Lind,m@x", "", "Jina=name Barua=mail", "mara-lind:m | name mail", "[]"},
		{"Montag;Freitag\nMara Lind;Bo Li", "1", "A=name B=name", "mara-lind bo-li | name name", "[]"},
		{"Name (Monday),Name (Friday)\nMara Lind,Bo Li", "", "A=name B=name", "mara-lind bo-li | name name", "[]"},
		{"Opiskelijat\nLind, Mara", "1", "", "mara-lind | name", "[]"},
		{"Adi\nBo", "none", "", "adi bo | by-content", "[]"},
		{plain + "\nName,Login\nBo,b1", "", "B3=number", "mara-lind:m bo | name mail number", "[]"},
		{plain, "", "C=mail", "| name mail", `column: "C": want the letter`},
		{plain, "", "B=post", "| name mail", "such as B=mail"},
		{plain, "", "B=", "| name mail", "such as B=mail"},
		{plain, "", "B=unused Email=mail", "| name mail", "one use"},
		{plain, "top", "", "| name mail", `header: "top"`},
		{"Bo", "7", "", "| by-content", `header: "7"`},
	} {
		wantReading(t, c[0], Layout{c[1], strings.Fields(c[2])}, c[3], c[4])
	}
}

func TestTooManyColumnsAreRefused(t *testing.T) {
	for width, headers := range map[int]int{columnsMax: 1, 100: allColumnsMax / 100} {
		wantReading(t, strings.Repeat("Name"+strings.Repeat(",", width)+"Email\n", headers), Layout{}, "|", "at most 1000 columns")
	}
}

func TestAGroupDoesNotGetTheHomesOfTheOneBesideIt(t *testing.T) {
	l, err := Known{HomesUnknown: true}.Read(t.Context(), []byte("Name,Name\nMara Lind,Bo Li"), beside, AccountSizeMax)
	if err != nil || outcome(l) != "mara-lind bo-li" {
		t.Errorf("got %s, %v", outcome(l), err)
	}
}

func TestAWorkbookIsReadAsItIsShown(t *testing.T) {
	parts := xlsxtest.Parts{Folder: "book", Workbook: `<calcPr fullCalcOnLoad="1"/>`, Strings: `<si><t>Bo</t></si><si><r><rPr><strike/></rPr><t>b1</t></r></si>`,
		Styles: `<fonts><font><strike val="0"/></font><font><strike/></font></fonts><cellXfs><xf fontId="0"/><xf fontId="1"/></cellXfs>`}
	for _, c := range [][3]string{
		{`<c t="inlineStr"><v>41</v><is><t>41</t></is></c>`, "u-41 | name login", "[]"},
		{`<c><f>A2</f><v/></c>`, "| name login", "line 2: want the value of each formula"},
		{`<c><f>A2</f><v>0</v></c>`, "| name login", "line 2: want the value of each formula"},
		{`<c t="str"><f>""</f><v/></c>`, "bo | name", "[]"},
		{`<c/><c><f>A2</f></c>`, "bo | name unused", "without their values: line 2"},
		{`<c s="1"><v>41</v></c>`, "u-41 | name login", "struck through"},
		{`<c t="s"><v>1</v></c>`, "b1 | name login", "struck through"},
	} {
		rows := xlsxtest.Row(1, "Name", "Login") + `<row><c t="s"><v>0</v></c>` + c[0] + `</row>`
		wantReading(t, string(xlsxtest.Workbook(t, parts, xlsxtest.Sheet{XML: rows})), Layout{}, c[1], c[2])
	}
}

// drawTable returns a header and rows. No cell of the rows is part of another one.
func drawTable(t *rapid.T) [][]string {
	const name, word, addr = "An%sx Li%[1]sx", "Wo%sx", "m%sx@uni.example"
	kinds := [][2]string{{"Name", name}, {"Name", word}, {"Name 2", name}, {"Full name", name}, {"Vorname", word}, {"Apellido", word}, {"Email", addr},
		{"Courriel", addr}, {"Email (tutor)", addr}, {"Kontakt", addr}, {"Login", word}, {"User ID", word}, {"GitHub", word}, {"identifier", name},
		{"学号", word}, {"Remarks", name}, {"", word}, {"", addr}, {"key", ""}, {"Laptop", ""}}
	grid := make([][]string, rapid.IntRange(2, 5).Draw(t, "rows"))
	for i, kind := range rapid.SliceOfN(rapid.SampledFrom(kinds), 1, 7).Draw(t, "columns") {
		grid[0] = append(grid[0], kind[0])
		for n := 1; n < len(grid); n++ {
			cell := keyOf(10*n + i)
			if rapid.IntRange(0, 4).Draw(t, "gap") == 4 {
				cell = ""
			} else if kind[1] != "" {
				cell = fmt.Sprintf(kind[1], strings.ToLower(letter(n)+letter(i)))
			}
			grid[n] = append(grid[n], cell)
		}
	}
	return grid
}

func TestEveryCellIsUsedOrNamedAsUnused(t *testing.T) {
	taken := 0
	rapid.Check(t, func(rt *rapid.T) {
		grid, sep := drawTable(rt), rapid.SampledFrom([]string{",", ";", "\t", "xlsx"}).Draw(rt, "form")
		var text, rows string
		for n, cells := range grid {
			text, rows = text+strings.Join(cells, sep)+"\n", rows+xlsxtest.Row(n+1, cells...)
		}
		file := []byte(text)
		if sep == "xlsx" {
			file = xlsxtest.Workbook(t, xlsxtest.Parts{}, xlsxtest.Sheet{XML: rows})
		}
		var k Known
		for _, i := range rapid.SliceOfNDistinct(rapid.IntRange(0, len(grid[0])-1), 0, 2, rapid.ID).Draw(rt, "chosen") {
			k.Layout.Columns = append(k.Layout.Columns, letter(i)+"="+string(rapid.SampledFrom(Uses()).Draw(rt, "use")))
		}
		l, err := k.Read(t.Context(), file, beside, AccountSizeMax)
		if err != nil {
			return
		}
		taken++
		var all string
		for _, p := range l.People {
			all += fmt.Sprintln(p.Name, p.Login, p.Mail, p.Number, p.Keys)
		}
		for n := 1; n < len(grid); n++ {
			skipped := slices.ContainsFunc(l.Skipped, func(s SkippedRow) bool { return s.Line == n+1 })
			for i, cell := range grid[n] {
				named := slices.ContainsFunc(l.Columns, func(c Column) bool {
					return c.ID == letter(i) && (c.Use == Unused || slices.Contains(c.UnusedLines, n+1))
				})
				if used := strings.Contains(all, cell); cell != "" && (used && named || !used && !named && !skipped) {
					rt.Fatalf("%s%d: used and named as unused are both %v\n%s%v\n%s%+v", letter(i), n+1, used, text, k.Layout, all, l.Columns)
				}
			}
		}
	})
	if taken < 10 {
		t.Errorf("only %d lists were taken", taken)
	}
}
