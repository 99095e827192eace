//go:build real

package real

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
)

// monitorDefinition stands in for that of the Prometheus Operator.
const monitorDefinition = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: servicemonitors.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: ServiceMonitor, plural: servicemonitors}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
`

type secretKey struct{ Name, Key string }

// monitorSpec has the fields of a ServiceMonitor that the test translates. Any other field is an error.
type monitorSpec struct {
	Selector  struct{ MatchLabels map[string]string }
	Endpoints []struct {
		Port, Path, Interval, Scheme string
		HonorLabels                  bool
		Authorization                struct{ Credentials secretKey }
		Relabelings                  []struct{ Action, TargetLabel, Replacement, Regex string }
		TLSConfig                    struct {
			ServerName string
			CA         struct{ Secret secretKey }
		}
	}
}

// monitor follows the manual, and runs Prometheus with the jobs that the Operator would make of the ServiceMonitor.
func (c *kubeCluster) monitor() {
	c.create(monitorDefinition)
	c.succeeds("Kubernetes knows ServiceMonitors", "kubectl", "get", "servicemonitors")
	c.follow(c.recipe("Prometheus", 1)[0])

	var spec monitorSpec
	text := c.follow("kubectl -n sluice get servicemonitors -l release=kube-prometheus-stack -o jsonpath={.items[0].spec}")
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	check(c.t, decoder.Decode(&spec))
	config, err := json.Marshal(map[string]any{"scrape_configs": c.scrapeJobs(spec)})
	check(c.t, err)
	prometheus := c.start("prometheus", "prometheus", "--config.file", c.write("prometheus.json", string(config)),
		"--storage.tsdb.path", "tsdb", "--web.listen-address", prometheusAddress)
	defer prometheus.Process.Kill()

	c.awaitSeries(`sluice_devices{job="sluice",instance="sluice-server.sluice.svc",use="mining",service=""} == 11`)
	c.awaitSeries(`DCGM_FI_DEV_POWER_USAGE{job="sluice-devices",instance="gpu1-test"}`)
}

func (c *kubeCluster) scrapeJobs(spec monitorSpec) (jobs []any) {
	var selector []string
	for label, value := range spec.Selector.MatchLabels {
		selector = append(selector, label+"="+value)
	}
	service := c.run("kubectl", "-n", "sluice", "get", "services", "-l", strings.Join(selector, ","), "-o", "jsonpath={.items[*].metadata.name}")
	for i, e := range spec.Endpoints {
		address := fmt.Sprintf(`jsonpath={.subsets[0].addresses[0].ip}:{.subsets[0].ports[?(@.name==%q)].port}`, e.Port)
		target := c.run("kubectl", "-n", "sluice", "get", "endpoints", service, "-o", address)
		var relabelings []any
		for _, r := range e.Relabelings {
			rule := map[string]string{"action": r.Action, "target_label": r.TargetLabel, "replacement": r.Replacement, "regex": r.Regex}
			maps.DeleteFunc(rule, func(_, value string) bool { return value == "" })
			relabelings = append(relabelings, rule)
		}
		jobs = append(jobs, map[string]any{
			"job_name":        fmt.Sprint("serviceMonitor/sluice/", i),
			"static_configs":  []any{map[string]any{"targets": []string{target}, "labels": map[string]string{"service": service}}},
			"scheme":          e.Scheme,
			"metrics_path":    e.Path,
			"scrape_interval": e.Interval,
			"honor_labels":    e.HonorLabels,
			"relabel_configs": relabelings,
			"tls_config":      map[string]string{"server_name": e.TLSConfig.ServerName, "ca_file": c.secretFile(e.TLSConfig.CA.Secret)},
			"authorization":   map[string]string{"credentials_file": c.secretFile(e.Authorization.Credentials)},
		})
	}
	return jobs
}

// secretFile writes one key of a Secret into a file.
func (c *kubeCluster) secretFile(s secretKey) string {
	encoded := c.run("kubectl", "-n", "sluice", "get", "secret", s.Name, "-o", fmt.Sprintf("go-template={{index .data %q}}", s.Key))
	content, err := base64.StdEncoding.DecodeString(encoded)
	check(c.t, err)
	return c.write(s.Name+"/"+s.Key, string(content))
}

func (c *kubeCluster) awaitSeries(query string) {
	c.t.Helper()
	c.until("Prometheus has "+query, func() (bool, string) {
		response, err := http.Get("http://" + prometheusAddress + "/api/v1/query?query=" + url.QueryEscape(query))
		if err != nil {
			return false, err.Error()
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return strings.Contains(string(body), `"metric"`), string(body)
	})
}
