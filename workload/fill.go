package workload

// Fill describes a GPU whose node belongs to another scheduler. It is zero on Sluice's own nodes.
type Fill struct {
	Owner Guest `json:"owner"`
	// Work names the owner's pods or jobs on the GPU. It is empty unless the GPU is allocated.
	Work string `json:"work,omitempty"`
}

// CheckFill is the entry among a filled node's drivers that says how it reads its owner.
const CheckFill = "fill"

// CheckVacated is an entry among a filled node's drivers while its owner has closed it, and has no work on its GPUs.
const CheckVacated = "vacated"

// Filled reports whether another scheduler owns the device, so that Sluice may only mine on it.
func (d Device) Filled() bool { return d.Fill.Owner != "" }

// Allocated reports whether that scheduler has given the device to its work.
func (d Device) Allocated() bool { return d.Fill.Work != "" }

// Tenant returns the tenant to which the books give the owner's work.
func (f Fill) Tenant() TenantName { return TenantName(f.Owner) }
