package workload

// CodeTenant says that a queued job's Tenant was changed or deleted, and no longer admits it.
const CodeTenant Code = "TENANT"

// AtMost returns the lower of two priorities.
func (p Priority) AtMost(highest Priority) Priority {
	if p.Weight() > highest.Weight() {
		return highest
	}
	return p
}
