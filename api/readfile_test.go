package api

import (
	"encoding/json"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

func TestAProjectsFileIsReadAsItIsMeant(t *testing.T) {
	for text, want := range map[string]string{
		"members:":                              "members: want a value, or [] for none",
		"reach:":                                "reach: want a value: none to allow nothing",
		"quota:\n  cores:":                      "quota.cores: want a value",
		"groups:\n-":                            "groups[0]: want a value",
		"budgets: [{hours: 5.000, per: month}]": "5000 or 5, because 5.000 can mean both",
		"quota: {storage: 1.000 GB}":            `quota.storage: "1.000 GB"`,
		"members: [{budgets: [{per: month}]}]":  "members[0].budgets[0].hours: want a whole number",
		"members: [{subject: a, mail: b}]":      "members[0].mail: want a known field",
		"description: >\n  a\n  b\n":            `"description":"a b"`,
		"shares: none":                          "want an empty list: []",
		"shares: []":                            `"shares":[]`,
		"budgets: unlimited":                    `"budgets":[]`,
		"quota: {cores: unlimited, memory: 8 GB, longest: 2 days}":                                                             `"quota":{"memory":"8GiB","longest":"2d"}`,
		"quota: {periods: [{until: 2031-03-01 08:00Z, memory: unlimited}]}":                                                    `"2031-03-01T08:00:00Z","memory":"1048576TiB"`,
		"members: [{id: a, subject: a, role: manager, group: g}, {id: b, subject: b, role: manager, added: viewer, group: g}]": `"members":[{"subject":"b","role":"viewer"}]`,
	} {
		f, err := ReadProjectFile(strings.NewReader(text))
		got, _ := json.Marshal(f)
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), want) {
			t.Errorf("%q gives %s, want %s", text, got, want)
		}
	}
}

func TestFilesTakeTheSpellingsOfFlags(t *testing.T) {
	s, err := ReadSpec(strings.NewReader("{home: 1.5 GB, slot: {for: 8 hours}, atEnd: {grace: 0, warn: [1 day]}, frontend: {limits: {netRate: 1 GB/s}}}"))
	if err != nil || s.Home != 1536*MiB || s.Slot.For != "8h" || s.AtEnd.Grace != "0s" || s.AtEnd.Warn[0] != "1d" || s.Frontend.Limits.NetRate != GiB {
		t.Errorf("got %+v, %v", s, err)
	}
	if _, err := ReadSpec(strings.NewReader("frontend: {limits: {netRate: 10G}}")); err == nil || !strings.Contains(err.Error(), "not bits") {
		t.Errorf("10G gives %v", err)
	}
}

func TestEveryFieldWithALengthInItsDocIsReadAsOne(t *testing.T) {
	length := regexp.MustCompile(`\b\d+[smhdwy]\b`)
	var walk func(reflect.Type)
	walk = func(typ reflect.Type) {
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Map:
			walk(typ.Elem())
		case reflect.Struct:
			for f := range typ.Fields() {
				name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
				if strings.HasSuffix(f.Type.String(), "string") && length.MatchString(f.Tag.Get("doc")) && !ruleOf(typ, name).length {
					t.Errorf("add %s of %s to lengthFields", name, typ)
				}
				walk(f.Type)
			}
		}
	}
	for typ := range fieldRules {
		walk(typ)
	}
}
