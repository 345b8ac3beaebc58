package webui

import (
	"strings"

	"vcn/api"
)

// rateParts are the inputs for the rates of a node. A form reads them as one field with a text such as
// iops=500,netRate=50MiB, which it also takes as it is.
var rateParts = []formInput{
	{Name: "iops", Label: "Disk requests (IOPS)", Type: "number", Hint: "such as 5000"},
	{Name: "diskRate", Label: "Disk rate", Type: "text", Hint: "such as 200 MiB/s"},
	{Name: "netRate", Label: "Network rate", Type: "text", Hint: "such as 1 GiB/s"},
}

// joinRates makes a field of its parts, if the form has them.
func (f reserveForm) joinRates(field string) {
	var given []string
	sent := false
	for _, part := range rateParts {
		name := field + "." + part.Name
		sent = sent || f.Values.Has(name)
		if f.Any(name) {
			given = append(given, part.Name+"="+f.text(name))
		}
	}
	if sent {
		f.Set(field, strings.Join(given, ","))
	}
}

// withRateParts completes the input of rates. Each part shows what was typed into it, or else its share of the value.
func (f reserveForm) withRateParts(in formInput) formInput {
	limits, _ := api.ParseNodeLimits(in.Value) // the form's answer says what is wrong
	values := map[string]string{}
	for rate := range strings.SplitSeq(limits.String(), ",") {
		name, value, _ := strings.Cut(rate, "=")
		values[name] = value
	}
	for _, part := range rateParts {
		part.Name, part.Value = in.Name+"."+part.Name, values[part.Name]
		if f.Values.Has(part.Name) {
			part.Value = f.Get(part.Name)
		}
		in.Parts = append(in.Parts, part)
	}
	return in
}
