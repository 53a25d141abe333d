package page

import (
	"io/fs"
	"strings"
	"testing"
)

func bundleOf(files map[string]string) (string, error) {
	return bundle("main.js", func(name string) (string, error) {
		if source, ok := files[name]; ok {
			return source, nil
		}
		return "", fs.ErrNotExist
	})
}

func TestBundleHasEachModuleOnceAndInOrder(t *testing.T) {
	got, err := bundleOf(map[string]string{
		"main.js": "import './b.js';\nimport { $, f } from './a.js';\nf($);",
		"b.js":    "import { f } from './a.js';\nf();",
		"a.js":    "export const $ = 1;\nexport async function f() {}",
	})
	want := "const a$js = (() => { const $ = 1; async function f() {} return {$,f}; })(); " +
		"const b$js = (() => { const {f} = a$js; f(); return {}; })(); " +
		"const main$js = (() => { const {$,f} = a$js; f($); return {}; })();"
	if got = strings.Join(strings.Fields(got), " "); got != want || err != nil {
		t.Errorf("got %s (%v)\nwant %s", got, err, want)
	}
}

func TestBundleRefusesWhatItDoesNotUnderstand(t *testing.T) {
	for _, source := range []string{
		"import a from './a.js';",
		"import * as a from './a.js';",
		"import { a as b } from './a.js';",
		"import { second } from './a.js';",
		"import './main.js';",
		"import './missing.js';",
		"const later = () => import('./a.js');",
		"export let changing = 1;",
		"export default 1;",
		"const answer = await fetch('/');",
	} {
		if _, err := bundleOf(map[string]string{"main.js": source, "a.js": "export const a = 1, second = 2;"}); err == nil {
			t.Errorf("no error for %s", source)
		}
	}
}
