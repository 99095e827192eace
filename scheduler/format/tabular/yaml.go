package tabular

import (
	"github.com/goccy/go-yaml"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// yamlAsJSON converts a YAML document to JSON. It first refuses documents that could take the library hours.
func yamlAsJSON(name, text string) (string, error) {
	if err := config.PlainYAML(name, []byte(text)); err != nil {
		return "", err
	}
	out, err := yaml.YAMLToJSON([]byte(text))
	if err != nil {
		return "", workload.Errorf(workload.Invalid, "%s: not YAML: %w", name, err).Hint("write a list of rows, such as - {time: 2026-11-20T15:00:00Z, price: 47.5}")
	}
	return string(out), nil
}
