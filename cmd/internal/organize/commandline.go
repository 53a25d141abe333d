package organize

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
)

// This file is the reverse of command.go: it turns a request into the words of its command.

// CommandLine returns the words after "holdfast" that send a request, which points to a value of row.Request. saveFile
// returns the path of a file with the given content. It fails if the request has an amount, a map, or a field without a
// flag: those need more than the row says.
func CommandLine(row *organizer.Row, request any, organization string, saveFile func([]byte) string) ([]string, error) {
	c := &command{Command: &cobra.Command{}, row: row, fields: fieldsOf(request), organization: organization}
	c.addArguments()
	words := strings.Fields(row.Command)
	isArgument := map[*field]bool{}
	for _, a := range c.arguments {
		if a.field != nil && !a.field.value.IsZero() {
			words = append(words, a.field.texts(saveFile)...)
			isArgument[a.field] = true
		}
	}
	for _, f := range c.fields {
		name := f.name
		switch {
		case isArgument[f] || f.value.IsZero():
			continue
		case f.hidden || f.isMoney || f.kind() == reflect.Map:
			return nil, fmt.Errorf("the row of %s does not say how to give %s to its command", row.Name, f.apiName)
		case name == formatName:
			name = "output"
		}
		for _, text := range f.texts(saveFile) {
			words = append(words, "--"+name+"="+text)
		}
	}
	return words, nil
}

// texts returns the value of a field as it is typed: one text, or one for each item of a list.
func (f *field) texts(saveFile func([]byte) string) (texts []string) {
	switch {
	case f.isFile():
		return []string{saveFile(f.value.Bytes())}
	case !f.isList():
		return []string{fmt.Sprint(reflect.Indirect(f.value))}
	}
	for _, item := range f.value.Seq2() {
		texts = append(texts, fmt.Sprint(item))
	}
	return texts
}
