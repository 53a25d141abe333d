package operation

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func init() { handle(organizer.ListQuotas, listQuotas) }

func listQuotas(c *Call, in *organizer.ListRequest) (organizer.OrganizationList, error) {
	request := query.OrganizationsRequest{Name: c.User.Organization, After: in.Cursor, Limit: readLimit(in.Limit)}
	all, paging, err := pageOf(listOf(conn.AskDirectory(c, c.Client, query.Organizations, request)), in.Cursor, in.Limit,
		nameCursor, func(usage holdfast.OrganizationUsage) string { return usage.Organization.Name })
	list := organizer.OrganizationList{Items: []organizer.Organization{}, Paging: paging}
	for _, usage := range all {
		out := organizer.Organization{
			Name:            usage.Organization.Name,
			PaymentAccounts: append([]string{}, usage.Organization.PaymentAccounts...),
		}
		limits := usage.Organization.Quotas.WithDefaults()
		for _, quota := range holdfast.AllQuotas() {
			used := quota.Of(&usage.Used)
			if used == &usage.Used.CommandsRate || used == &usage.Used.RehearsalVisitors {
				used = nil
			}
			out.Quotas = append(out.Quotas, organizer.Quota{Name: quota.Name, Used: used, Limit: *quota.Of(&limits)})
		}
		list.Items = append(list.Items, out)
	}
	return list, err
}
