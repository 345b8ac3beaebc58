package spellings

import "strings"

// peopleCases returns the lists of samples/people.txt as spreadsheets export them.
func peopleCases() (cases []Case) {
	for _, line := range sampleLines("people.txt") {
		list := strings.ReplaceAll(line, " / ", "\n") + "\n"
		header, rows, _ := strings.Cut(list, "\n")
		for _, text := range []string{
			list,
			"\ufeff" + strings.NewReplacer(",", ";", "\n", "\r\n").Replace(list),
			strings.ReplaceAll(list, ",", "\t"),
			strings.NewReplacer(",", " , ", "\n", ",\n").Replace(list),
			strings.ToUpper(header) + "\n\n" + rows + rows,
		} {
			cases = append(cases, Case{[]string{"user", "add", "mine", "--codes", "--users=" + inputFile}, text})
		}
	}
	return cases
}
