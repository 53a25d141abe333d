package serve

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestTracesFollowTheStandardVariables(t *testing.T) {
	const (
		base     = "OTEL_EXPORTER_OTLP_ENDPOINT="
		complete = "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT="
	)
	for _, c := range []struct{ flag, env, want string }{
		{"", "", ""},
		{"", base + "http://a:4318", "http://a:4318/v1/traces"},
		{"", base + "https://a/otlp/", "https://a/otlp/v1/traces"},
		{"", base + "http://a " + complete + "http://b/spans", "http://b/spans"},
		{"", complete + "http://b", "http://b/"},
		{"http://c", base + "http://a " + complete + "http://b", "http://c/v1/traces"},
		{"", base + "http://a OTEL_SDK_DISABLED=true", ""},
		{"", base + "http://a OTEL_TRACES_EXPORTER=none", ""},
		{"", base + "http://a:4317 OTEL_EXPORTER_OTLP_PROTOCOL=grpc", ""},
		{"", base + "http://ann:secret@a", "refused"},
	} {
		t.Run(c.flag+" "+c.env, func(t *testing.T) {
			for variable := range strings.FieldsSeq(base + " " + complete + " " + c.env) {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv(name, value)
			}
			m := monitoring{otlpEndpoint: c.flag, log: slog.New(slog.DiscardHandler)}
			got, err := m.tracesURL(&cobra.Command{})
			if err != nil && !strings.Contains(err.Error(), "secret") {
				got = "refused"
			}
			if got != c.want {
				t.Errorf("%q, %v; want %q", got, err, c.want)
			}
		})
	}
}
