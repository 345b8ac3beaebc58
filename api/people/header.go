package people

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/gosimple/unidecode"

	"vcn/internal/lazyregexp"
)

// role is what a column holds.
type role int

const (
	unused role = iota
	given
	family
	either // a name: the part that no other column holds, or the whole
	whole
	mail
	login
	key
	number     // such as a student number
	identifier // a name, an address or a login, as the roster of GitHub Classroom has it
	handle     // a login elsewhere; it names a person whom nothing else names
)

// headers are the titles that columns have in the languages of those who were asked, folded by
// [fold]. Accounts that exist were made by them (see [former]), so new titles go into moreHeaders.
var headers = map[role]string{
	given: `first name|firstname|given name|givenname|forename|christian name|vorname|rufname|prenom|nombre de pila|nome proprio|primeiro nome
		|voornaam|fornavn|fornamn|etunimi|imie|jmeno|krstne meno|keresztnev|utonev|prenume|ming|eesnimi|vards|vardas`,
	family: `last name|lastname|surname|family name|familyname|sn|nachname|familienname|zuname|nom de famille|apellido|apellidos|primer apellido
		|cognome|sobrenome|apelido|ultimo nome|achternaam|familienaam|etternavn|efternavn|efternamn|sukunimi|nazwisko|prijmeni|priezvisko
		|vezeteknev|csaladnev|nume de familie|prezime|priimek|soyad|soyadi|familiia|prizvishche|eponumo|xing|perekonnanimi|uzvards|pavarde`,
	either: `name|nom|nombre|nome|naam|navn|namn|nimi|nev|nume|ime|imia|im ia|onoma|ad|adi|names`,
	whole: `full name|fullname|display name|displayname|complete name|student|students|student name|participant|participants|member|pupil|person|people
		|vollstandiger name|ganzer name|anzeigename|teilnehmer|teilnehmerin|teilnehmende|schuler|schulerin|schuler in|schulername|studierende|studierender|student in|mitglied
		|vor und nachname|vorname nachname|vorname und nachname|nachname vorname|name vorname|vorname name
		|first name last name|first and last name|last name first name|name surname|surname name
		|nom complet|nom et prenom|nom prenom|prenom nom|prenom et nom|eleve|eleves|etudiant|etudiante|participante|nom d affichage
		|nombre completo|nombre y apellidos|apellidos y nombre|nombre y apellido|alumno|alumna|estudiante|nome completo|nome e cognome|cognome e nome|studente|aluno|aluna|estudante
		|volledige naam|leerling|fullt navn|fullstandigt namn|elev|imie i nazwisko|nazwisko i imie|uczen|cele jmeno|fio|xing ming|shi ming|ad soyad|adi soyadi|ogrenci`,
	mail: `mail|email|e mail|mail address|email address|e mail address|emailaddress|mailadresse|emailadresse|e mail adresse|email adresse|mail adresse|schul e mail
		|courriel|adresse mail|adresse email|adresse e mail|adresse courriel|adresse electronique|correo|correo electronico|email institucional|direccion de correo|indirizzo email|indirizzo e mail|posta elettronica
		|endereco de email|e mailadres|emailadres|e post|epost|e postadress|sahkoposti|poczta|adres e mail|adres email|e posta|eposta|userprincipalname|user principal name|upn|pochta|you xiang`,
	login: `login|login name|loginname|user|username|user name|userid|user id|uid|account|account name|accountname|unix name|unix account|samaccountname|nickname
		|benutzer|benutzername|benutzerkennung|benutzerkonto|kennung|konto|anmeldename|loginkennung|nutzername|nutzer|nutzerkennung
		|utilisateur|nom d utilisateur|identifiant|compte|usuario|nombre de usuario|cuenta|utente|nome utente|nome de usuario|nome de utilizador|utilizador|conta
		|gebruiker|gebruikersnaam|bruker|brukernavn|bruger|brugernavn|anvandare|anvandarnamn|kayttajatunnus|uzytkownik|nazwa uzytkownika|uzivatel|uzivatelske jmeno|felhasznalonev|utilizator|kullanici|kullanici adi`,
	key: `key|keys|ssh|ssh key|ssh keys|sshkey|sshkeys|public key|public keys|publickey|pubkey|ssh public key|ssh public keys|sshpublickey|public ssh key|authorized keys|key file|keyfile
		|schlussel|ssh schlussel|offentlicher schlussel|offentlicher ssh schlussel|schlusseldatei|cle|cles|cle ssh|cle publique|cle publique ssh|cle ssh publique
		|clave ssh|clave publica|clave publica ssh|llave|llave ssh|llave publica|chiave|chiave ssh|chiave pubblica|chiave ssh pubblica|chave|chave ssh|chave publica
		|sleutel|ssh sleutel|publieke sleutel|nokkel|ssh nokkel|nogle|ssh nogle|nyckel|ssh nyckel|avain|ssh avain|klucz|klucz ssh|klucz publiczny|klic|ssh klic|verejny klic|kulcs|cheie|anahtar|kliuch`,
}

// moreHeaders are the titles of learning platforms, and of further languages.
var moreHeaders = map[role]string{
	given:  `given names|first names|forenames|first|vornamen|prenoms|nombres|الاسم الأول|שם פרטי`,
	family: `last|last names|surnames|성|اسم العائلة|الاسم الأخير|שם משפחה`,
	either: `이름|名前|الاسم|שם`,
	whole:  `sortable name|first and family name|name and surname|learner|attendee|trainee|성명|お名前|الاسم الكامل|ho va ten|ho ten|nama|nama lengkap|שם מלא`,
	mail:   `e mail 1 value|email id|mail id|e mails|emails|addresses|correo institucional|이메일|メール|メールアドレス|电子邮件|电子邮箱|البريد الإلكتروني|электронная почта|адрес электронной почты`,
	login: `sis login id|sis login|login id|loginid|sis anmelde id|sis anmeldename|id de inicio de sesion de sis|netid|net id|network id|usernames|user names|logins
		|unix login|linux login|linux username|cluster login|cluster username|cluster account|아이디|ユーザー名|ユーザ名|用户名|логин|имя пользователя|اسم المستخدم`,
	number: `student id|studentid|student number|student no|student nr|sid|sis user id|sis id|student sis id|id number|idnumber|orgdefinedid|org defined id|registration number
		|matriculation number|matric number|matric no|employee id|employee number|matrikelnummer|matrikelnr|matrikel nr|matr nr|id nummer|numero etudiant|numero d etudiant|n etudiant|ndeg etudiant
		|numero d identification|numero de id|matricule|matricola|matricula|studentnummer|学籍番号|学号|학번`,
	identifier: `identifier|roster identifier`,
	handle:     `github username|github user name|github login|github handle|github|gitlab username`,
}

// Ranks order the columns of one role. The best one that has a value counts.
const (
	rankChosen = iota // the column that messages ask for, or that a layout names
	rankUsual
	rankMore
	rankVague // it often holds something else
)

var (
	chosenLogins = wordSet(`login|login name|loginname|unix name|unix account`)
	vagueLogins  = wordSet(`user|userid|user id|uid|account|account name|accountname|nickname|konto|compte|cuenta|conta`)
	// readings are titles in other scripts that are names of people in Latin letters.
	readings = wordSet(`ming|xing|xing ming|shi ming|you xiang`)
	// asking are the words that a form puts around a title.
	asking = wordSet(`your|what|whats|is|are|s|please|enter|paste|type|provide|the|here|student|students|participant|user|recipient|respondent|preferred|legal|official|primary|chosen|desired
		|ihr|ihre|dein|deine|wie|lautet|votre|ton|ta|quel|quelle|est|su|tu|cual|es|il|tuo|seu|uw|je`)
	// places are words before an address or a login. Before "name" they ask for something else.
	places = wordSet(`university|uni|school|college|campus|institutional|institution|work|personal|contact|hochschul|universitaire|institucional`)
)

func wordSet(words string) map[string]bool {
	set := map[string]bool{}
	for word := range strings.SplitSeq(words, "|") {
		set[strings.TrimSpace(word)] = true
	}
	return set
}

func byTitle(all map[role]string) map[string]role {
	m := map[string]role{}
	for r, titles := range all {
		for title := range wordSet(titles) {
			m[fold(title)] = r
		}
	}
	return m
}

// Titles in other scripts load the tables of unidecode, which takes longer than most commands of vcnctl.
var (
	roleOfTitle     = sync.OnceValue(func() map[string]role { return byTitle(headers) })
	roleOfMoreTitle = sync.OnceValue(func() map[string]role { return byTitle(moreHeaders) })
)

// fold makes titles and names comparable: small letters and digits of ASCII, with single spaces.
func fold(s string) string {
	s = strings.ToLower(unidecode.Unidecode(strings.ReplaceAll(s, lineBreak, " ")))
	return strings.Join(strings.FieldsFunc(s, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }), " ")
}

// titleBytesMax bounds what is looked at of a title.
const titleBytesMax = 200

// lookUp returns the role of a folded title. A number at its end ("key 2") does not count.
func lookUp(roles map[string]role, folded string) role {
	return cmp.Or(roles[folded], roles[strings.TrimRight(folded, " 0123456789")])
}

// column is what a title says of its column.
type column struct {
	role role
	rank int
}

var (
	hump      = lazyregexp.New(`([a-z])([A-Z])`)
	asksOfKey = lazyregexp.New(`\b(?:ssh|public) ?keys?\b|\bssh schlussel\b|\bcle (?:ssh|publique)\b|\bclave (?:ssh|publica)\b`)
)

// titled reads a column's title. What stands in brackets after it does not count.
func titled(title string) column {
	if i := strings.IndexAny(title, "([\n"); i >= 0 {
		title = title[:i]
	}
	if len(title) > titleBytesMax || strings.Contains(title, "@") {
		return column{}
	}
	folded := fold(title)
	if readings[folded] && unidecode.Unidecode(title) == title {
		return column{}
	}
	if c := knownTitle(folded); c.role != unused || strings.ContainsAny(title, ";,|\t") {
		return c
	}
	if asksOfKey.MatchString(folded) && !strings.Contains(folded, "fingerprint") {
		return column{key, rankMore}
	}
	words := strings.Fields(fold(hump.ReplaceAllString(title, "$1 $2")))
	c := knownTitle(strings.Join(words, " "))
	if words = slices.DeleteFunc(words, func(w string) bool { return asking[w] }); c.role == unused {
		c = knownTitle(strings.Join(words, " "))
	}
	if c.role == unused {
		c = knownTitle(strings.Join(slices.DeleteFunc(slices.Clone(words), func(w string) bool { return places[w] }), " "))
		if c.role != mail && c.role != login {
			return column{}
		}
	}
	if readings[strings.Join(words, " ")] {
		return column{}
	}
	return column{c.role, max(c.rank, rankMore)}
}

// knownTitle returns the column of a folded title that is in one of the tables.
func knownTitle(folded string) column {
	r := lookUp(roleOfTitle(), folded)
	switch {
	case r == unused:
		return column{lookUp(roleOfMoreTitle(), folded), rankMore}
	case chosenLogins[folded]:
		return column{r, rankChosen}
	case vagueLogins[folded]:
		return column{r, rankVague}
	}
	return column{r, rankUsual}
}

// columns are those of a table.
type columns []column

// titles returns the columns that a row gives if it is a header, and how many it names. A title with a
// number does not count, except of keys and addresses: the accounts of a workshop are user1 and student01.
func titles(row []string) (columns, int) {
	c, known := make(columns, len(row)), 0
	for i, cell := range row {
		c[i] = titled(cell)
		if numbered := strings.TrimRight(cell, "0123456789") != cell; c[i].role == key || c[i].role == mail && len(row) > 1 || c[i].role != unused && !numbered {
			known++
		}
	}
	return c.settled(), known
}

// settled decides what a column "name" holds: "nom" is a family name beside "prénom", "nombre" a
// given one beside "apellidos", and either is the whole name where it stands alone or beside both.
// An "identifier" is the roster's only beside a login of GitHub, or alone: other exports count
// their rows under this title.
func (c columns) settled() columns {
	first, last, name := c.best(given), c.best(family), c.best(either)
	as := whole
	if first <= name && last > name {
		as = family
	} else if last <= name && first > name {
		as = given
	}
	roster := c.has(handle) || !c.names()
	for i := range c {
		if c[i].role == either {
			c[i].role = as
		} else if c[i].role == identifier && !roster {
			c[i].role = unused
		}
	}
	return c
}

// best returns the best rank among the columns of a role. Without one it is worse than any rank.
func (c columns) best(r role) int {
	best := rankVague + 1
	for _, x := range c {
		if x.role == r {
			best = min(best, x.rank)
		}
	}
	return best
}

func (c columns) has(r role) bool { return c.best(r) <= rankVague }

// names is true of columns with a name, an address or a login.
func (c columns) names() bool {
	return slices.ContainsFunc(c, func(x column) bool { return x.role != unused && x.role < key })
}

// identify is true of columns that say who somebody is.
func (c columns) identify() bool {
	return slices.ContainsFunc(c, func(x column) bool { return x.role != unused && x.role != key })
}
