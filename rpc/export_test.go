package rpc

// Unexported conversion functions, exposed for the external test package.
var (
	ChangesMessage = changesMessage
	LeaseMessage   = leaseMessage
	RoutesMessage  = routesMessage
	StatusMessage  = statusMessage
)
