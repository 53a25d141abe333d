package page

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// This file joins a script and the modules that it imports into one file. The scripts are translated when the program
// starts, so a bundler that runs at build time cannot do it.
//
// Each module becomes a function that runs once and returns its exports. Only these forms are supported, each at the
// start of a line:
//
//	import './a.js';
//	import { b, c } from './a.js';
//	export const b = …
//	export function c(…    also with async

var (
	importStatement = regexp.MustCompile(`(?m)^import (?:\{([^}]*)\} from )?'\./([a-z]+\.js)';`)
	exportStatement = regexp.MustCompile(`(?m)^export ((?:const|function|async function) ([\w$]+))`)
	// unsupported finds the other forms of import and export, and await outside a function.
	unsupported = regexp.MustCompile(`(?m)^ *(import|export)\b.*|\bimport[(.].*|^((const|let) [^=]+= )?await .*`)
)

type bundler struct {
	read    func(name string) (string, error)
	exports map[string][]string // of the modules that are in out
	out     strings.Builder
}

// bundle returns a script that does what the module entry does, and imports nothing. read returns a module's source.
func bundle(entry string, read func(name string) (string, error)) (string, error) {
	b := bundler{read: read, exports: map[string][]string{}}
	err := b.add(entry, nil)
	return b.out.String(), err
}

// add writes a module after those that it imports, which is the order in which a browser runs them.
func (b *bundler) add(name string, importers []string) error {
	if _, isAdded := b.exports[name]; isAdded {
		return nil
	}
	if slices.Contains(importers, name) {
		return fmt.Errorf("import cycle of scripts at %s", name)
	}
	source, err := b.read(name)
	if err != nil {
		return err
	}
	var bindings strings.Builder
	for _, m := range importStatement.FindAllStringSubmatch(source, -1) {
		from := m[2]
		if err := b.add(from, append(importers, name)); err != nil {
			return err
		}
		names := strings.Fields(strings.ReplaceAll(m[1], ",", " "))
		for _, imported := range names {
			if !slices.Contains(b.exports[from], imported) {
				return fmt.Errorf("%s imports %q, but no export statement of %s begins with it", name, imported, from)
			}
		}
		if len(names) > 0 {
			fmt.Fprintf(&bindings, "const {%s} = %s;\n", strings.Join(names, ","), moduleVariable(from))
		}
	}
	var exports []string
	for _, m := range exportStatement.FindAllStringSubmatch(source, -1) {
		exports = append(exports, m[2])
	}
	source = importStatement.ReplaceAllString(source, "")
	source = exportStatement.ReplaceAllString(source, "$1")
	if statement := unsupported.FindString(source); statement != "" {
		return fmt.Errorf("%s cannot be bundled because of: %s", name, statement)
	}
	b.exports[name] = exports
	fmt.Fprintf(&b.out, "const %s = (() => {\n%s%s\nreturn {%s};\n})();\n",
		moduleVariable(name), &bindings, source, strings.Join(exports, ","))
	return nil
}

func moduleVariable(name string) string { return strings.TrimSuffix(name, ".js") + "$js" }
