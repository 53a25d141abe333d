// Shop creates an event, sells, refunds and reads a report with the client that oapi-codegen generates:
//
//	go tool oapi-codegen -generate types,client -response-type-suffix Reply -package main -o api.go openapi.json
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"

	_ "github.com/oapi-codegen/runtime" // for the generated code
)

func must[R interface{ StatusCode() int }](response R, err error) R {
	if err != nil || response.StatusCode() != http.StatusOK {
		log.Fatalf("%v %s", err, any(response))
	}
	return response
}

func main() {
	ctx := context.Background()
	api, err := NewClientWithResponses(os.Getenv("HOLDFAST_SITE"),
		WithRequestEditorFn(func(_ context.Context, r *http.Request) error {
			r.Header.Set("Authorization", "Bearer "+os.Getenv("HOLDFAST_API_KEY"))
			return nil
		}))
	if err != nil {
		log.Fatal(err)
	}
	event := must(api.CreateEventWithResponse(ctx, EventFile{File: new(`
name: go
title: Recital
venue: {name: Small Hall, time_zone: Europe/Berlin}
starts: 2031-05-02 20:00
currency: eur
tiers: [{name: Stalls, price: "25.00"}]
sections: [{name: Stalls, tier: Stalls, rows: A-B x 12}]
checkout: {mode: test, account: acct_sandbox}
`)})).JSON200.Name
	must(api.OpenSaleWithResponse(ctx, event, nil))

	order := must(api.SellTicketsWithResponse(ctx, event, &SellTicketsParams{IdempotencyKey: new("sale-1")},
		SellRequest{Best: new(3), By: "cash"})).JSON200.Order
	refunded := must(api.RefundWithResponse(ctx, event, order, &RefundParams{IdempotencyKey: new("refund-1")},
		RefundRequest{Tickets: &[]string{"1"}})).JSON200
	fmt.Println("ticket 1 is", refunded.Tickets[0].Status)

	report, err := api.GetReport(ctx, event, "sales", &GetReportParams{Format: new("csv")})
	if err != nil {
		log.Fatal(err)
	}
	defer report.Body.Close()
	if _, err := io.Copy(os.Stdout, report.Body); err != nil {
		log.Fatal(err)
	}
}
