package device

// IsolationDriver is the name under which a node tells what it can set
// workloads apart by, beside its drivers.
const IsolationDriver = "isolation"
