package rpc

// Unexported conversion functions, exposed for the external test package.
var (
	CheckBatch         = checkBatch
	LogPositionMessage = logPositionMessage
	RoutesMessage      = routesMessage
	StatusMessage      = statusMessage
)

const (
	KeysPerCallMax = keysPerCallMax
	LeaseWaitMax   = leaseWaitMax
	TunnelsMax     = tunnelsMax
)
