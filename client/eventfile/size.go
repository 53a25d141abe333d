package eventfile

import (
	"bytes"
	"fmt"
	"regexp"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// This file measures a YAML text before it is parsed. The parser builds a node for every value before anything can look at
// them, and a node takes a hundred times the bytes that it may have in the text.

const (
	// entriesMax limits each list and each map of a file. No part of an event has more.
	entriesMax = eventspec.RowsMax
	// bytesPerValue is the memory for a value's nodes, its copy for the schema, and a mistake in it.
	bytesPerValue = 450
)

// countValues counts the marks with which a value of a list or a map can begin. Marks in texts and comments count too.
func countValues(text []byte) (values, keys int) {
	for line := range bytes.Lines(text) {
		inFlow := 0
		colons := 0
		for i, c := range line {
			switch c {
			case ',', '[', '{':
				inFlow++
			case ':':
				colons++
			case '-', '?':
				if i+1 == len(line) || line[i+1] <= ' ' || line[i+1] >= 0x80 {
					values++
				}
			}
		}
		values += max(inFlow, colons)
		keys += colons
	}
	return values, keys
}

// parseYAML parses a text, unless it has too many values.
func parseYAML(text []byte) (doc yaml.Node, err error) {
	if values, _ := countValues(text); values > valuesMax {
		return doc, fmt.Errorf("more than %d values", valuesMax)
	}
	err = yaml.Unmarshal(text, &doc)
	return doc, err
}

var anchor = regexp.MustCompile(`&[\w-]+([^\w=;.-]|$)`)

func mayHaveAliases(text []byte) bool {
	isUTF16 := bytes.HasPrefix(text, []byte("\xff\xfe")) || bytes.HasPrefix(text, []byte("\xfe\xff"))
	return bytes.IndexByte(text, '*') >= 0 && (isUTF16 || utf8.Valid(text) && anchor.Match(text))
}

// ParseBytes estimates the memory that parsing an event file or a seating plan needs, without the files that it refers to.
// It takes time in proportion to the text.
func ParseBytes(text []byte) int64 {
	values, keys := countValues(text)
	if mayHaveAliases(text) { // aliases can repeat values up to the limit
		values = max(values, valuesMax/2)
	}
	return int64(values)*bytesPerValue + int64(keys)*bytesPerValue/4 + 4*int64(len(text))
}

// DescribeBytes estimates the memory that File.Describe needs for an event, with formatting or building the result.
func DescribeBytes(spec *eventspec.Spec) int64 {
	const valuesPerPart = 4
	return int64(min(spec.Parts()*valuesPerPart, valuesMax/2)) * bytesPerValue
}
