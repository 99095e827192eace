package nvml

// Minor implements device.Numberer. A MIG instance has the number of its card.
func (d *Driver) Minor(uuid string) int {
	g, err := d.find(uuid)
	if err == nil && g.facts.Parent != "" {
		g, err = d.find(g.facts.Parent)
	}
	if err != nil || g.read.IsZero() {
		return -1
	}
	return g.facts.Minor
}
