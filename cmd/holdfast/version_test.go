package main

import "testing"

func TestEveryBuildHasAVersion(t *testing.T) {
	for module, want := range map[string]string{"(devel)": nextRelease + "-dev", "v1.2.3": "v1.2.3",
		"v0.0.0-20261225010203-6ff7f7f6aaaa+dirty": nextRelease + "-dev.20261225010203-6ff7f7f6aaaa+dirty"} {
		if got := versionOf(module); got != want {
			t.Errorf("%s is called %s, want %s", module, got, want)
		}
	}
}

func TestVersionFlagAgreesWithTheCommand(t *testing.T) {
	for _, format := range []string{"table", "json"} {
		_, want, _ := execute(t, "version", "-o", format)
		mustContain(t, want, buildVersion())
		if code, got, errs := execute(t, "--version", "-o", format); code != exitOK || got != want {
			t.Errorf("got exit code %d and %q %s, want %q", code, got, errs, want)
		}
	}
}
