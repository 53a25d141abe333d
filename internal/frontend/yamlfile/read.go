// Package yamlfile reads configuration files of a frontend.
package yamlfile

import (
	"fmt"
	"os"

	"go.yaml.in/yaml/v3"
)

// Read decodes a YAML file into v. It returns an error if the file has more than maxBytes or unknown fields.
func Read(path string, maxBytes int64, v any) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if info.Size() > maxBytes {
		return fmt.Errorf("the file has %d bytes, at most %d are allowed", info.Size(), maxBytes)
	}
	decoder := yaml.NewDecoder(f)
	decoder.KnownFields(true)
	return decoder.Decode(v)
}
