package people

import (
	"strings"
	"testing"

	"vcn/api"
)

const (
	week1 = "Name,Email\nWei Wang,ww101@uni.example\nMara Lind,mlind@uni.example\n"
	week2 = week1 + "Wei Wang,wei.wang@uni.example\n"
	ids   = "Name,Student ID\nJan Novak,4101\nJan Novak,4207\n"
)

// unrecorded returns accounts that do not say whose they are. Their owners have set keys with codes.
func unrecorded(accounts string) (users []api.User, homes []api.Home) {
	for i, name := range strings.Fields(accounts) {
		users = append(users, api.User{Name: name, Keys: []string{keyOf(i)}})
		homes = append(homes, users[i].Home())
	}
	return users, homes
}

// TestPeopleKeepTheAccountsOfEarlierVersions has lists with the accounts that 0.2 made of them.
func TestPeopleKeepTheAccountsOfEarlierVersions(t *testing.T) {
	for list, accounts := range map[string]string{
		week1: "wei-wang mara-lind",
		week2: "ww101 mara-lind wei-wang",
		ids:   "jan-novak-610 jan-novak-611",
		"Name,Email\nBo Li,bo@a.example\nBo Li,bo@b.example\n":            "bo-li-302 bo-li-272",
		"Student,ID,SIS Login ID\n\"Lind, Mara\",11,mlind\n":              "mara-lind",
		"User ID,Username,Full name\n4711,mlind,Mara Lind\n":              "u-4711",
		"Your name,Email\nMara Lind,mlind@uni.example\n":                  "mlind",
		"identifier,github_username,name\n\"Lind, Mara\",mara-l,Mara\n":   "mara",
		"Name,First name,Last name\nMara Lind,Mara,Lind\n":                "mara-mara-lind-lind",
		"name,user_id,login_id\n\"Lind, Mara\",4711,mlind@uni.example\n":  "u-4711",
		"Student,SIS Login ID\n\"Wang, Wei\",ww1\n\"Lind, Mara\",mlind\n": "wei-wang mara-lind",
	} {
		users, homes := unrecorded(accounts)
		for name, k := range map[string]Known{"cluster": {Users: users}, "volume": {Homes: homes, HomesUnknown: true}, "forgotten": {HomesUnknown: true}} {
			l, err := k.Read(t.Context(), []byte(list), beside, AccountSizeMax)
			// Nothing but a name says whose a home is. The refusal has the accounts to write down.
			if doubt := name == "volume" || name == "forgotten" && (list == ids || list == week2 || strings.Contains(list, "Bo Li")); doubt {
				if err == nil || !refusesNamesakes(err) || !strings.Contains(err.Error(), users[0].Name) {
					t.Errorf("%s: %q gives %s, %v", name, list, outcome(l), err)
				}
				continue
			}
			if err != nil || outcome(l) != accounts || (l.People[0].Place == Has) != (name == "cluster") {
				t.Errorf("%s: %q gives %+v, %v, want %s", name, list, l.People, err, accounts)
			}
		}
	}
}

func TestAListIsPlacedBesideWhatIsKnown(t *testing.T) {
	wei := api.User{Name: "wei-wang", Keys: []string{key1}, Person: api.Identity{Name: "Wei Wang", Mail: "ww101@uni.example"}}
	old, oldHomes := unrecorded("wei-wang mara-lind")
	both, _ := unrecorded("ww101 wei-wang")
	const newcomer = "Name,Email,login,key\nWei Wang,wei.wang@uni.example,"
	for name, c := range map[string]struct {
		known   Known
		list    string
		account string // or the words of the refusal
		place   Place
	}{
		"a namesake joins an old cluster":     {known: Known{Users: old}, list: week2, account: "Wei Wang (line 2) is a namesake"},
		"a namesake joins an old volume":      {known: Known{Homes: oldHomes, HomesUnknown: true}, list: week2, account: "Wei Wang (line 2) is a namesake"},
		"he has other keys than an old home":  {known: Known{Homes: oldHomes}, list: newcomer + "," + key2, account: "the home wei-wang is that of a namesake"},
		"he gets a login":                     {Known{Users: old}, newcomer + "wwang,\nWei Wang,ww101@uni.example", "wwang", Keyless},
		"an old namesake is left alone":       {known: Known{Users: both}, list: week1, account: "wei-wang, or ww101"},
		"he comes after the first has left":   {known: Known{Homes: []api.Home{wei.Home()}}, list: newcomer, account: "namesake (Wei Wang, ww101@uni.example)"},
		"a name alone gets no home":           {known: Known{Homes: []api.Home{wei.Home()}}, list: "Name\nWei Wang", account: "only the name links it"},
		"nor does it with links":              {known: Known{Homes: oldHomes, Apart: true, Links: true}, list: "Name\nWei Wang", account: "Write wei-wang there"},
		"a name and its account get the home": {Known{Homes: oldHomes}, "Name,login\nWei Wang,wei-wang", "wei-wang", Keyless},
		"a namesake of a home has a login":    {Known{Homes: oldHomes, HomesUnknown: true}, "Name,login\nWei Wang,wwang", "wwang", Keyless},
		"his login looks like the name":       {known: Known{Users: []api.User{wei}}, list: newcomer + "wei.wang", account: "the account wei-wang is that of a namesake"},
		"the list says that it is the same":   {Known{Homes: []api.Home{wei.Home()}}, newcomer + "wei-wang," + key2, "wei-wang", New},
		"a later list has logins":             {Known{Users: []api.User{wei}}, "Name,Email,login\nWei Wang,WW101@uni.example,ww101", "wei-wang", Has},
		"another family name":                 {Known{Users: []api.User{wei}}, "Name,Email\nWei Lind,ww101@uni.example", "wei-wang", Has},
		"a sister with the parents' address":  {Known{Users: []api.User{wei}}, "Name,Email\nFang Wang,ww101@uni.example", "fang-wang", Keyless},
		"a tutor's key is in every row":       {Known{Users: old}, "Name,key\nBo," + keyOf(0) + " " + key2, "bo", New},
		"an old account with other keys":      {Known{Users: old}, "Student,SIS Login ID,key\nMara Lind,mlind," + key2, "mara-lind", Taken},
		"a new key":                           {Known{Users: []api.User{wei}}, "Name,Email,key\nWei Wang,ww101@uni.example," + key2, "wei-wang", Taken},
		"a new key that replaces the old one": {Known{Users: []api.User{wei}, Rekey: true}, "Name,Email,key\nWei Wang,ww101@uni.example," + key2, "wei-wang", Has},
		"a new key of nothing but a name":     {Known{Users: []api.User{wei}, Rekey: true}, "Name,key\nWei Wang," + key2, "wei-wang", Taken},
		"a code that was not used":            {Known{Codes: []api.KeyCode{{Account: wei.Name, Person: wei.Person}}}, week1, "wei-wang", Waits},
	} {
		t.Run(name, func(t *testing.T) {
			l, err := c.known.Read(t.Context(), []byte(c.list), beside, AccountSizeMax)
			if refused := strings.Contains(c.account, " "); refused {
				if err == nil || !strings.Contains(err.Error(), c.account) || !refusesNamesakes(err) {
					t.Errorf("got %s, %v", outcome(l), err)
				}
			} else if err != nil || l.People[0].Account != c.account || l.People[0].Place != c.place {
				t.Errorf("got %+v, %v", l.People, err)
			}
		})
	}
}
