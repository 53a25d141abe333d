package history

import "time"

// StaffRequest is a request of the workload "staff", sent with a user's token.
type StaffRequest struct {
	User         string
	Kind         string // the name of the command or of the read
	Call, Return time.Duration
	// RemovedAt is when the user's removal was acknowledged. It is 0 if the user had the right to make the request
	// throughout.
	RemovedAt time.Duration `json:",omitempty"`
	Answer    string        // AnswerOK or AnswerRefused; empty after an error that asks for a retry
	Error     string        `json:",omitempty"`
}
