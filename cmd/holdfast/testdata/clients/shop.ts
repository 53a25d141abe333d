// Creates an event, sells, refunds and reads a report with the types that openapi-typescript generates:
//
//   npx openapi-typescript openapi.json -o api.d.ts
import createClient from "openapi-fetch";
import type { components, paths } from "./api.js";

const api = createClient<paths>({
  baseUrl: process.env.HOLDFAST_SITE,
  headers: { Authorization: `Bearer ${process.env.HOLDFAST_API_KEY}` },
});

function must<T>(result: { data?: T; error?: unknown }): T {
  if (result.data === undefined) throw new Error(JSON.stringify(result.error));
  return result.data;
}

const spec: components["schemas"]["EventSpec"] = {
  name: "typescript",
  title: "Recital",
  venue: { name: "Small Hall", time_zone: "Europe/Berlin" },
  starts: "2031-05-02 20:00",
  currency: "eur",
  tiers: [{ name: "Stalls", price: "25.00" }],
  sections: [{ name: "Stalls", tier: "Stalls", rows: "A-B x 12" }],
  checkout: { mode: "test", account: "acct_sandbox" },
};
const event = must(await api.POST("/api/v1/organizer/events", { body: { spec } })).name;
must(await api.POST("/api/v1/organizer/events/{event}/open", { params: { path: { event } } }));

const { order } = must(await api.POST("/api/v1/organizer/events/{event}/orders", {
  params: { path: { event }, header: { "Idempotency-Key": "sale-1" } },
  body: { best: 3, by: "cash" },
}));
const refunded = must(await api.POST("/api/v1/organizer/events/{event}/orders/{order}/refunds", {
  params: { path: { event, order }, header: { "Idempotency-Key": "refund-1" } },
  body: { tickets: ["1"] },
}));
console.log("ticket 1 is", refunded.tickets[0].status);

console.log(must(await api.GET("/api/v1/organizer/events/{event}/reports/{report}", {
  params: { path: { event, report: "sales" }, query: { format: "csv" } },
  parseAs: "text",
})));
