package organizer

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// ListUsers lists the people who work for the organization.
var ListUsers = define[ListRequest, UserList](Row{Name: "listUsers", Route: "GET /users",
	Roles: Owners, Command: "user list",
	Summary: "List the users"})

// ListRequest asks for a page of a list.
type ListRequest struct {
	Cursor string `json:"-" query:"cursor"`
	Limit  int    `json:"-" query:"limit"`
}

// UserList is a page of users, ordered by address.
type UserList struct {
	Items []holdfast.User `json:"items"`
	Paging
}

// PutUser adds a user or changes the role.
var PutUser = define[UserRequest, holdfast.User](Row{Name: "putUser", Route: "PUT /users/{mail}",
	Roles: Owners, Command: "user set",
	Summary: "Add a user, or change the role"})

// UserRequest gives a person a role.
type UserRequest struct {
	Mail string            `json:"-" path:"mail"`
	Role holdfast.UserRole `json:"role"`
}

// RemoveUser ends a person's access at once. It is safe to repeat.
var RemoveUser = define[UserRef, None](Row{Name: "removeUser", Route: "DELETE /users/{mail}",
	Roles: Owners, Command: "user remove",
	Summary: "Remove a user"})

// UserRef names a user.
type UserRef struct {
	Mail string `json:"-" path:"mail"`
}

// CreateAPIKey returns a new key, which cannot be read again. A repeat is refused, because the name is taken: if the
// response is lost, revoke the key and create another.
var CreateAPIKey = define[APIKeyRequest, APIKey](Row{Name: "createAPIKey", Route: "POST /api-keys",
	Roles: Owners, Command: "api-key create",
	Summary: "Create an API key"})

// APIKeyRequest describes a new API key.
type APIKeyRequest struct {
	Name string            `json:"name"` // 1 to 40 lower-case letters, digits and dashes
	Role holdfast.UserRole `json:"role"`
}

// APIKey lets a program act for an organization.
type APIKey struct {
	Name        string            `json:"name"`
	Role        holdfast.UserRole `json:"role"`
	Fingerprint string            `json:"fingerprint"`   // tells the key from earlier ones of its name in the audit log
	Key         string            `json:"key,omitempty"` // the secret; only when the key is created
}

// ListAPIKeys lists the keys without their secrets.
var ListAPIKeys = define[ListRequest, APIKeyList](Row{Name: "listAPIKeys", Route: "GET /api-keys",
	Roles: Owners, Command: "api-key list",
	Summary: "List the API keys"})

// APIKeyList is a page of API keys, ordered by name.
type APIKeyList struct {
	Items []APIKey `json:"items"`
	Paging
}

// RevokeAPIKey makes a key invalid at once.
var RevokeAPIKey = define[APIKeyRef, None](Row{Name: "revokeAPIKey", Route: "DELETE /api-keys/{name}",
	Roles: Owners, Command: "api-key revoke",
	Summary: "Revoke an API key"})

// APIKeyRef names an API key.
type APIKeyRef struct {
	Name string `json:"-" path:"name"`
}
