package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// ListUsers lists the people who work for the organization.
var ListUsers = define[ListRequest, UserList](Row{Name: "listUsers", Route: "GET /users",
	Roles: Owners, Command: "user list",
	Summary: "List the users and their roles",
	Args:    "[ORGANIZATION]",
	Columns: "organization email role",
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

// PutUser changes a user's role. A person who does not work for the organization yet is invited as by Invite, and has
// the role after accepting. Only an operator adds a person at once.
var PutUser = define[UserRequest, UserChange](Row{Name: "putUser", Route: "PUT /users/{email}",
	Roles: Owners, Command: "user set",
	Summary: "Change a user's role, or invite a new one",
	Args:    "ORGANIZATION EMAIL ROLE",
	Then:    ListUsers.Row,
	Help: `An operator adds a person at once, and the organization exists as soon as it has a user. After "holdfast login" or
with an API key, a new person is invited, and has the role after accepting. An owner who gets another role loses what
"user remove" says. Roles:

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
	Email string            `json:"-" path:"email"`
	Role  holdfast.UserRole `json:"role"`
}

// UserChange is a user with the role that was asked for.
type UserChange struct {
	holdfast.User
	Invitation *Invitation `json:"invitation,omitempty"` // if it is set, the person has the role only after accepting
}

// RemoveUser ends a person's access at once, with the API keys, read-only links, webhooks and invitations that the
// person has made. It is safe to repeat.
var RemoveUser = define[UserRef, None](Row{Name: "removeUser", Route: "DELETE /users/{email}",
	Roles: Owners, Command: "user remove",
	Summary: "Remove a user",
	Args:    "ORGANIZATION EMAIL",
	Then:    ListUsers.Row,
	Help: `A person who is signed in loses access at once. The API keys, read-only links, webhooks and invitations that the
person has made end too: "api-key list" and "webhook list" show their makers.`,
})

// UserRef names a user.
type UserRef struct {
	Email string `json:"-" path:"email"`
}

// CreateAPIKey returns a new key, which cannot be read again. A repeat is refused, because the name is taken: if the
// response is lost, revoke the key and create another.
var CreateAPIKey = define[APIKeyRequest, APIKey](Row{Name: "createAPIKey", Route: "POST /api-keys",
	Roles: Owners, Command: "api-key create",
	Summary: "Create an API key",
	Args:    "ORGANIZATION NAME ROLE",
	Help: `The key is printed once: the cluster stores only its hash. It has the rights of its role, as in "user set".
Programs send it as "Authorization: Bearer KEY". This program uses it if HOLDFAST_API_KEY has the key and HOLDFAST_SITE
the URL of the site.`,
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
	Fingerprint string            `json:"fingerprint"` // tells the key from earlier ones of its name in the audit log
	// MadeBy is an owner's address, another key, or an operator. The key ends when its maker is no longer an owner.
	MadeBy     string    `json:"made_by"`
	MadeAt     time.Time `json:"made_at"`
	LastUsedAt time.Time `json:"last_used_at,omitzero"` // the last use may be up to an hour later
	Key        string    `json:"key,omitempty"`         // the secret; only when the key is created
}

// ListAPIKeys lists the keys without their secrets.
var ListAPIKeys = define[ListRequest, APIKeyList](Row{Name: "listAPIKeys", Route: "GET /api-keys",
	Roles: Owners, Command: "api-key list",
	Summary: "List the API keys",
	Args:    "ORGANIZATION",
	Columns: "name role fingerprint made_by last_used_at:last_used",
})

// APIKeyList is a page of API keys, ordered by name.
type APIKeyList struct {
	Items []APIKey `json:"items"`
	Paging
}

// RevokeAPIKey makes a key invalid at once, with the keys, webhooks and invitations that were made with it.
var RevokeAPIKey = define[APIKeyRef, None](Row{Name: "revokeAPIKey", Route: "DELETE /api-keys/{name}",
	Roles: Owners, Command: "api-key revoke",
	Summary: "Revoke an API key immediately",
	Args:    "ORGANIZATION NAME",
	Then:    ListAPIKeys.Row,
	Help: `The keys, webhooks and invitations that were made with it end too. To replace a key and keep its keys and webhooks,
create the new key with the old one, and revoke the old key with the new one.`,
})

// APIKeyRef names an API key.
type APIKeyRef struct {
	Name string `json:"-" path:"name"`
}
