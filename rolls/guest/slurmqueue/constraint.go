package slurmqueue

import (
	"slices"
	"strings"
)

// constraint is one way to satisfy --constraint.
type constraint struct {
	all    string         // an expression that each worker must match
	counts []featureCount // what some of them must match, as in old*1&new*2
}

type featureCount struct {
	expression string
	workers    int
}

// parseConstraint returns the alternatives of an expression. There are several for [a|b], with which all workers must
// have the same one of these features.
func parseConstraint(text string) (alternatives []constraint) {
	text = strings.ReplaceAll(text, ",", "&")
	before, rest, hasBrackets := strings.Cut(text, "[")
	inside, after, _ := strings.Cut(rest, "]")
	if hasBrackets && !strings.Contains(inside, "*") {
		for _, choice := range splitOutsideParentheses(inside, '|') {
			alternatives = append(alternatives, constraint{all: before + "(" + choice + ")" + after})
		}
		return alternatives
	}
	var c constraint
	var uncounted []string
	for _, term := range splitOutsideParentheses(before+inside+after, '&') {
		if expression, count, ok := strings.Cut(term, "*"); ok && number(count) > 0 {
			c.counts = append(c.counts, featureCount{expression, number(count)})
		} else {
			uncounted = append(uncounted, term)
		}
	}
	c.all = strings.Join(uncounted, "&")
	return []constraint{c}
}

func splitOutsideParentheses(text string, operator rune) (parts []string) {
	depth, start := 0, 0
	for i, r := range text {
		switch {
		case r == '(':
			depth++
		case r == ')':
			depth--
		case r == operator && depth == 0:
			parts, start = append(parts, text[start:i]), i+1
		}
	}
	return append(parts, text[start:])
}

// matches evaluates an expression as Slurm does: from left to right, where & and | have the same precedence.
func matches(expression string, features []string) bool {
	result, _ := evaluate(expression, features)
	return result
}

// evaluate stops after the first closing parenthesis that it has not opened, and returns the rest.
func evaluate(text string, features []string) (result bool, rest string) {
	result = true
	for operator := byte('&'); text != ""; {
		var operand bool
		switch text[0] {
		case ')':
			return result, text[1:]
		case '&', '|':
			operator, text = text[0], text[1:]
			continue
		case '(':
			operand, text = evaluate(text[1:], features)
		default:
			end := strings.IndexAny(text+")", "&|()")
			name, _, _ := strings.Cut(text[:end], "*")
			operand, text = slices.Contains(features, name), text[end:]
		}
		if operator == '&' {
			result = result && operand
		} else {
			result = result || operand
		}
	}
	return result, ""
}
