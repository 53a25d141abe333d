package organizer

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// ListUsers lists the people who work for the organization.
var ListUsers = define[ListRequest, UserList](Row{Name: "listUsers", Route: "GET /users",
	Roles: Owners, Command: "user list",
	Summary: "List the users and their roles",
	Args:    "[ORGANIZATION]",
	Columns: "organization mail role",
})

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
	Summary: "Add a user, or change the role",
	Args:    "ORGANIZATION MAIL ROLE",
	Then:    ListUsers.Row,
	Help: `The organization exists as soon as it has a user. Roles:

  owner       everything
  box-office  sell, block and release seats, refund
  check-in    check tickets at the entrance
  viewer      read figures
  support     help buyers: read orders, refund
  auditor     read everything, payments and the audit log included

docs/reference/permissions.md lists what each role may do.`,
	Example: "holdfast user set acme anna@example.org owner",
})

// UserRequest gives a person a role.
type UserRequest struct {
	Mail string            `json:"-" path:"mail"`
	Role holdfast.UserRole `json:"role"`
}

// RemoveUser ends a person's access at once. It is safe to repeat.
var RemoveUser = define[UserRef, None](Row{Name: "removeUser", Route: "DELETE /users/{mail}",
	Roles: Owners, Command: "user remove",
	Summary: "Remove a user",
	Args:    "ORGANIZATION MAIL",
	Then:    ListUsers.Row,
	Help:    "A person who is signed in loses access at once.",
})

// UserRef names a user.
type UserRef struct {
	Mail string `json:"-" path:"mail"`
}

// CreateAPIKey returns a new key, which cannot be read again. A repeat is refused, because the name is taken: if the
// response is lost, revoke the key and create another.
var CreateAPIKey = define[APIKeyRequest, APIKey](Row{Name: "createAPIKey", Route: "POST /api-keys",
	Roles: Owners, Command: "api-key create",
	Summary: "Create an API key",
	Args:    "ORGANIZATION NAME ROLE",
	Help: `The key is printed once: the cluster stores only its hash. It has the rights of its role, as in "user set".
Programs send it as "Authorization: Bearer KEY". This program uses it if HOLDFAST_API_KEY has the key and HOLDFAST_SITE
the address of the site.`,
	Example: "holdfast api-key create acme web-shop box-office",
})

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
	Summary: "List the API keys",
	Args:    "ORGANIZATION",
	Columns: "name role fingerprint",
})

// APIKeyList is a page of API keys, ordered by name.
type APIKeyList struct {
	Items []APIKey `json:"items"`
	Paging
}

// RevokeAPIKey makes a key invalid at once.
var RevokeAPIKey = define[APIKeyRef, None](Row{Name: "revokeAPIKey", Route: "DELETE /api-keys/{name}",
	Roles: Owners, Command: "api-key revoke",
	Summary: "Make an API key invalid at once",
	Args:    "ORGANIZATION NAME",
	Then:    ListAPIKeys.Row,
})

// APIKeyRef names an API key.
type APIKeyRef struct {
	Name string `json:"-" path:"name"`
}
