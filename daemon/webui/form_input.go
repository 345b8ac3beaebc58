package webui

// formInput is what the page needs to show one field.
type formInput struct {
	Name, Label, Type, Value, Hint, Flaw string
	List                                 string // of values to choose from
	Options                              []picked
	Parts                                []formInput // of the type "rates"
}

func textInput(name, label, hint, value string) formInput {
	return formInput{Name: name, Label: label, Type: "text", Hint: hint, Value: value}
}

func (in formInput) ofType(kind string) formInput {
	in.Type = kind
	return in
}

// proposing returns an input of text that proposes values, and takes others too.
func (in formInput) proposing(values ...string) formInput {
	in.List = "l-" + in.Name
	for _, value := range values {
		in.Options = append(in.Options, picked{choice: choice{Value: value}})
	}
	return in
}

// choosing returns an input that takes one of some values.
func (in formInput) choosing(all ...choice) formInput {
	in.Type, in.Options = "select", pickFrom(all)
	return in
}

// show returns an input with what the form has for it. Without that, the input keeps its value.
func (f reserveForm) show(in formInput) formInput {
	if f.Values.Has(in.Name) {
		in.Value = f.Get(in.Name)
	}
	switch in.Type {
	case "rates":
		return f.withRateParts(in)
	case "select":
		var all []choice
		for _, option := range in.Options {
			all = append(all, option.choice)
		}
		in.Options = pickFrom(all, in.Value)
	}
	return in
}
