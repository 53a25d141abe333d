package organizer

// ListQuotas reads the organization's quotas and payment accounts, which only an operator can change.
var ListQuotas = define[ListRequest, OrganizationList](Row{Name: "listQuotas", Route: "GET /quotas",
	Roles: Auditors, Command: "organization list",
	Summary: "List quotas, how much of them is used, and payment accounts",
	Args:    "[ORGANIZATION]",
})

// OrganizationList has the caller's organization. An operator who names none gets all.
type OrganizationList struct {
	Items []Organization `json:"items"`
	Paging
}

// Organization is what an organization may use.
type Organization struct {
	Name            string   `json:"name"`
	PaymentAccounts []string `json:"payment_accounts"` // those that an operator has granted; see listPaymentAccounts
	Quotas          []Quota  `json:"quotas"`
}

// Quota is one limit of an organization.
type Quota struct {
	Name  string `json:"name"`
	Used  *int64 `json:"used,omitempty"` // absent for a rate or a limit of one rehearsal
	Limit int64  `json:"limit"`
}
