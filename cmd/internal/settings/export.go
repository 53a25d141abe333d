package settings

import (
	"fmt"
	"path"
	"path/filepath"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"
)

// Export returns a settings file for another machine. It has the flags that were set and the sections, as far as shared
// accepts their names. Each file that they name gets a relative path in folder; files has the path on this machine by
// that new path. Unlike Document, it hides nothing.
func (s *Settings) Export(
	shared func(name string) bool, folder string,
) (text []byte, files map[string]string, err error) {
	files = map[string]string{}
	var relocate func(key string, n *yaml.Node)
	relocate = func(key string, n *yaml.Node) {
		for i, child := range n.Content {
			if n.Kind != yaml.MappingNode {
				relocate(key, child)
			} else if i%2 == 1 {
				relocate(n.Content[i-1].Value, child)
			}
		}
		if n.Kind != yaml.ScalarNode || !namesFile(key) || n.Value == "" || n.Tag == "!!null" {
			return
		}
		name := path.Join(folder, filepath.Base(n.Value))
		for i := 2; files[name] != "" && files[name] != n.Value; i++ {
			name = path.Join(folder, fmt.Sprint(i, "-", filepath.Base(n.Value)))
		}
		files[name] = n.Value
		n.Value = name
	}
	document := &yaml.Node{Kind: yaml.MappingNode}
	add := func(key string, value *yaml.Node) {
		relocate(key, value)
		document.Content = append(document.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, value)
	}
	s.Flags.VisitAll(func(f *pflag.Flag) {
		if f.Changed && shared(f.Name) {
			add(keyOf(f.Name), valueOf(f))
		}
	})
	for _, e := range s.sections {
		if shared(e.Key) {
			add(e.Key, withoutComments(e.Value))
		}
	}
	if len(document.Content) == 0 {
		return nil, files, nil
	}
	text, err = yaml.Marshal(document)
	return text, files, err
}
