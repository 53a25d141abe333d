package frontend

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"net/http"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/internal/frontend/httpcache"
)

//go:embed openapi.yaml
var openAPIYAML []byte

// readOpenAPI returns openapi.yaml converted to JSON.
func readOpenAPI() ([]byte, error) {
	var doc map[string]any
	if err := yaml.Unmarshal(openAPIYAML, &doc); err != nil {
		return nil, fmt.Errorf("openapi.yaml: %w", err)
	}
	return json.Marshal(doc)
}

func (s *Server) openAPI(r *request) error {
	httpcache.Share(r.w.Header(), "public, max-age=300")
	return r.bytes(http.StatusOK, "application/json", s.openAPIJSON)
}
