package dependency

import "github.com/prometheus/client_golang/prometheus"

// Collectors returns the metrics.
func (m *Monitor) Collectors() []prometheus.Collector {
	return []prometheus.Collector{m.calls, gauges{m}}
}

var (
	siteGauge = prometheus.NewDesc("holdfast_dependency_failing",
		"1 if the last call to an external dependency failed within the past 150 s.", []string{"dependency"}, nil)
	organizationGauge = prometheus.NewDesc("holdfast_dependency_organization_failing",
		"The same for an endpoint or account of one organization. The series exists only while it is 1.",
		[]string{"dependency", "organization"}, nil)
)

// gauges computes its values at each scrape, because failures expire.
type gauges struct{ monitor *Monitor }

func (gauges) Describe(out chan<- *prometheus.Desc) {
	out <- siteGauge
	out <- organizationGauge
}

func (g gauges) Collect(out chan<- prometheus.Metric) {
	for of, value := range g.values() {
		if of.Organization == "" {
			out <- prometheus.MustNewConstMetric(siteGauge, prometheus.GaugeValue, value, string(of.Name))
		} else {
			out <- prometheus.MustNewConstMetric(organizationGauge, prometheus.GaugeValue, value, string(of.Name), of.Organization)
		}
	}
}

// values returns the series. Their keys have no ID.
func (g gauges) values() map[Part]float64 {
	m := g.monitor
	m.mu.Lock()
	defer m.mu.Unlock()
	values := map[Part]float64{}
	for name := range m.used {
		values[Part{Name: name}] = 0
	}
	for part, s := range m.states {
		if !s.failingSince.IsZero() && !s.isExpired() {
			values[Part{Name: part.Name, Organization: part.Organization}] = 1
		}
	}
	return values
}
