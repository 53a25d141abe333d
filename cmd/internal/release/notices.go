package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var noticeName = regexp.MustCompile(
	`(?i)^(licen[cs]e|copying|notice|patents)([.-](txt|md|rst|bsd|mit|apache|code|dejavu))?$`)

// thirdPartyNotices returns the licences and notices of all that is compiled into the program for a target: Go itself,
// each module, code that a module brings along in a folder with a licence of its own, and the scripts that we embed.
func thirdPartyNotices(target string) ([]byte, error) {
	const format = `{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}|{{.Dir}}|{{$.Dir}}{{"\n"}}{{end}}{{end}}`
	list, err := output(goCommand(target, "list", "-deps", "-f", format, program))
	if err != nil {
		return nil, err
	}
	env, err := output(goCommand(target, "env", "GOROOT"))
	if err != nil {
		return nil, err
	}
	goRoot := strings.TrimSpace(string(env))
	ofModules, err := notices("Go|" + goRoot + "|" + goRoot + "\n" + string(list))
	if err != nil {
		return nil, err
	}
	ofScripts, err := embeddedNotices(target)
	return append(ofModules, ofScripts...), err
}

// embeddedNoticeName matches the licence of a library that lies among our own files, such as konva-licence.txt.
var embeddedNoticeName = regexp.MustCompile(`^(.+)-licences?\.txt$`)

// embeddedNotices returns the licences among the files that our own packages embed.
func embeddedNotices(target string) ([]byte, error) {
	const format = `{{if and .Module .Module.Main}}{{range .EmbedFiles}}{{$.Dir}}/{{.}}{{"\n"}}{{end}}{{end}}`
	list, err := output(goCommand(target, "list", "-deps", "-f", format, program))
	if err != nil {
		return nil, err
	}
	var all []byte
	for line := range strings.Lines(string(list)) {
		path := strings.TrimSpace(line)
		match := embeddedNoticeName.FindStringSubmatch(filepath.Base(path))
		if match == nil {
			continue
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		all = fmt.Appendf(all, "\n======== %s: %s\n\n%s\n", match[1], match[0], bytes.TrimSpace(text))
	}
	return all, nil
}

// notices reads the notices for a list with one line per package: "module|folder of the module|folder of the package".
// A module without any is an error, because we could not tell whether we may distribute it.
func notices(packages string) ([]byte, error) {
	paths := map[string]map[string]string{} // by module, then by path within the module
	for line := range strings.Lines(packages) {
		fields := strings.Split(strings.TrimSpace(line), "|")
		if len(fields) != 3 {
			continue
		}
		module := fields[0]
		root := fields[1]
		if paths[module] == nil {
			paths[module] = map[string]string{}
		}
		for dir := fields[2]; len(dir) >= len(root); dir = filepath.Dir(dir) {
			entries, err := os.ReadDir(dir)
			if err != nil {
				return nil, err
			}
			for _, e := range entries {
				path := filepath.Join(dir, e.Name())
				if !e.IsDir() && noticeName.MatchString(e.Name()) {
					paths[module][filepath.ToSlash(path[len(root)+1:])] = path
				}
			}
		}
	}
	b := bytes.NewBufferString("holdfast contains the following software of others.\n")
	for _, module := range slices.Sorted(maps.Keys(paths)) {
		if len(paths[module]) == 0 {
			return nil, fmt.Errorf("%s has no licence file", module)
		}
		for _, name := range slices.Sorted(maps.Keys(paths[module])) {
			text, err := os.ReadFile(paths[module][name])
			if err != nil {
				return nil, err
			}
			fmt.Fprintf(b, "\n======== %s: %s\n\n%s\n", module, name, bytes.TrimSpace(text))
		}
	}
	return b.Bytes(), nil
}
