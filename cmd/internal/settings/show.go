package settings

import (
	"net/url"
	"strings"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"
)

// Document returns the settings in the form of a settings file. A comment after each flag's value says where it came
// from. Settings name secrets only by their files, but a URL can carry one, so those parts of URLs are hidden.
func (s *Settings) Document() *yaml.Node {
	document := &yaml.Node{Kind: yaml.MappingNode}
	add := func(key string, value *yaml.Node) {
		document.Content = append(document.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key},
			withoutSecrets(value))
	}
	s.Flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden && !f.Changed {
			return
		}
		value := valueOf(f)
		value.LineComment = s.sources[keyOf(f.Name)]
		if f.Changed && value.LineComment == "" {
			value.LineComment = "--" + f.Name
		}
		add(keyOf(f.Name), value)
	})
	for _, e := range s.sections {
		add(e.Key, withoutComments(e.Value))
	}
	return document
}

func valueOf(f *pflag.Flag) *yaml.Node {
	value := &yaml.Node{Kind: yaml.ScalarNode, Value: f.Value.String()}
	if list, ok := f.Value.(pflag.SliceValue); ok {
		_ = value.Encode(append([]string{}, list.GetSlice()...)) // a list of strings always encodes
		value.Style = yaml.FlowStyle
	} else if f.Value.Type() == "string" {
		value.Tag = "!!str"
	}
	return value
}

// withoutComments removes the file's comments, which may hold anything, and expands its aliases.
func withoutComments(n *yaml.Node) *yaml.Node {
	if n.Alias != nil {
		return withoutComments(n.Alias)
	}
	clean := &yaml.Node{Kind: n.Kind, Style: n.Style, Tag: n.Tag, Value: n.Value}
	for _, child := range n.Content {
		clean.Content = append(clean.Content, withoutComments(child))
	}
	return clean
}

const hidden = "HIDDEN"

// withoutSecrets hides the user, the password and the query of every URL in n, and secret keys that were given where a
// publishable one belongs.
func withoutSecrets(n *yaml.Node) *yaml.Node {
	for _, child := range n.Content {
		withoutSecrets(child)
	}
	if u, err := url.Parse(n.Value); err == nil && u.Host != "" {
		if u.User != nil {
			u.User = url.User(hidden)
		}
		if u.RawQuery != "" && u.Scheme != "s3" {
			u.RawQuery = hidden
		}
		n.Value = u.String()
	}
	for _, prefix := range []string{"sk_", "rk_", "whsec_", "AGE-SECRET-KEY-"} {
		if strings.HasPrefix(n.Value, prefix) {
			n.Value = prefix + hidden
		}
	}
	return n
}
