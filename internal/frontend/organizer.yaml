# The organizers' HTTP API. Everything below the line "paths:" is generated from the table in client/organizer by
# go test ./internal/frontend -run Reference -rewrite, and docs/reference/organizer-api.md from all of it.
openapi: 3.1.0
info:
  title: holdfast for organizers
  version: "1"
  description: >-
    Create and run events, sell, refund and read reports. Send "Authorization: Bearer KEY" with an API key. Bodies are JSON
    in snake_case, money is in minor units, and unknown fields are refused. A request that takes an Idempotency-Key can be
    repeated for 24 hours: it is executed once, and the response shows the object as it is now. Other contents under the
    same key are refused with 422. The other requests do no harm when they are repeated. A list takes a limit of 1 to 200
    and the next_cursor of its last response. Each key may send 50 requests a second to each frontend, and 200 at once.
    After 429 and 503, wait as Retry-After says and send the same request again. Every response has the header Request-Id.
servers:
  - url: /
security: [{key: []}]
paths:
  /api/v1/organizer/api-keys:
    get:
      operationId: listAPIKeys
      summary: "List the API keys"
      description: "It lists the keys without their secrets. Roles: owner. Command: holdfast api-key list."
      parameters:
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/APIKeyList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: createAPIKey
      summary: "Create an API key"
      description: "It returns a new key, which cannot be read again. A repeat is refused, because the name is taken: if the response is lost, revoke the key and create another. Roles: owner. Command: holdfast api-key create."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/APIKeyRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/APIKey"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/api-keys/{name}:
    delete:
      operationId: revokeAPIKey
      summary: "Revoke an API key immediately"
      description: "It makes a key invalid at once, with the keys, webhooks and invitations that were made with it. Roles: owner. Command: holdfast api-key revoke."
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/attention:
    get:
      operationId: listAttention
      summary: "List the events with stuck refunds, disputes, overdue invoices, undelivered email or no payment account"
      description: "It lists the events of the organization that have a problem which only staff can solve. Roles: owner, box-office, support, auditor, viewer. Command: holdfast event attention."
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/AttentionList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/audit:
    get:
      operationId: listAudit
      summary: "Read the organization's audit log"
      description: "It lists the latest changes of the organization's users, API keys and quotas. Roles: owner, auditor. Command: holdfast audit list."
      parameters:
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/AuditList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/bank/accounts:
    get:
      operationId: listBankAccounts
      summary: "Show until which day the statements of each account are complete"
      description: "It returns the accounts of which statements were imported, the latest import first. Roles: owner, box-office. Command: holdfast bank accounts."
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/BankAccountList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/bank/entries:
    get:
      operationId: listBankEntries
      summary: "List the bank entries that match no order, with suggestions"
      description: "It returns the entries that wait for staff, the oldest first. Roles: owner, box-office. Command: holdfast bank entries."
      parameters:
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/BankEntryList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/bank/entries/{entry}/assign:
    post:
      operationId: assignBankEntry
      summary: "Book a bank entry on one or several orders"
      description: "It books an entry that is open or dismissed. It is safe to repeat. Roles: owner, box-office. Command: holdfast bank assign."
      parameters:
        - {name: entry, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/BankAssignment"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/BankEntry"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/bank/entries/{entry}/dismiss:
    post:
      operationId: dismissBankEntry
      summary: "Record that a bank entry is about no order"
      description: "It takes an open entry off the list, and deletes its name, IBAN and text. It is safe to repeat. Roles: owner, box-office. Command: holdfast bank dismiss."
      parameters:
        - {name: entry, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/BankEntry"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/bank/refund-files:
    post:
      operationId: createRefundFile
      summary: "Put the refunds that are due into a SEPA file"
      description: "It puts up to 1,000 due refunds of one account into a new file. From then on they can be in no other file, and PayOutRefund refuses them. Roles: owner, box-office. Command: holdfast bank create-file."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RefundFileRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/RefundFile"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/bank/refund-files/{file}:
    get:
      operationId: downloadRefundFile
      summary: "Download a SEPA file for your bank"
      description: "It returns a file's refunds that are still due, as pain.001.001.09. Each download has the same message id, by which a bank can refuse a repeat. Roles: owner, box-office. Command: holdfast bank download-file."
      parameters:
        - {name: file, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/bank/refund-files/{file}/confirm:
    post:
      operationId: confirmRefundFile
      summary: "Record that your bank has paid the refunds of a SEPA file"
      description: "It records a file's refunds as paid out, as their debits on a later statement would. It is safe to repeat. Roles: owner, box-office. Command: holdfast bank confirm-file."
      parameters:
        - {name: file, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/bank/refund-files/{file}/discard:
    post:
      operationId: discardRefundFile
      summary: "Discard a SEPA file that your bank has not got, or has refused"
      description: "It lets a file's refunds be paid in another way. It is safe to repeat. Roles: owner, box-office. Command: holdfast bank discard-file."
      parameters:
        - {name: file, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/bank/refunds:
    get:
      operationId: listBankRefunds
      summary: "List the refunds that are due by bank transfer, with their IBANs"
      description: "It returns the refunds that are due by bank transfer, in all events. Roles: owner, box-office. Command: holdfast bank refunds."
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/BankRefundList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/bank/statements:
    post:
      operationId: importBankStatement
      summary: "Match a bank statement with the invoices, and book its payments"
      description: "It books the entries of a statement that name an invoice, and keeps the other credits for staff. An entry is booked once, however many files have it. It is always safe to repeat, and a repeat finishes an import that was interrupted. Roles: owner, box-office. Command: holdfast bank import."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/BankImportRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/BankImport"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/cash-report:
    get:
      operationId: getCashReport
      summary: "Show what each cashier has sold and paid out on one day, across events"
      description: "It adds up one day over all events of the organization. Roles: owner, auditor, box-office. Command: holdfast order cash-report."
      parameters:
        - {name: day, in: query, required: true, description: "such as 2027-03-12, in the time zone of each event", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/CashReport"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/defaults:
    get:
      operationId: getDefaults
      summary: "Read the seller, tax rates, fees and terms that new events get"
      description: "It reads what the organization's new events get. Roles: owner, box-office, support, auditor, viewer. Command: holdfast defaults show."
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Defaults"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    patch:
      operationId: updateDefaults
      summary: "Change the seller, tax rates, fees or terms that new events get"
      description: "It changes the fields that the request has. Events that exist stay as they are. It is safe to repeat. Roles: owner. Command: holdfast defaults set."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/DefaultsUpdate"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Defaults"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/event-plans:
    post:
      operationId: planEvent
      summary: "Show what an event file would change"
      description: "It returns what CreateEvent or UpdateEvent would do, and changes nothing. Roles: owner. Command: holdfast event plan."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/EventFile"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Plan"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events:
    get:
      operationId: listEvents
      summary: "List the events"
      description: "It lists the organization's events, oldest first, or by their start if from or before is given. It has drafts too, except for the role check-in. Roles: owner, box-office, support, auditor, viewer, check-in. Command: holdfast event list."
      parameters:
        - {name: name, in: query, required: false, description: "only the event that has this name", schema: {type: string}}
        - {name: show, in: query, required: false, description: "only the dates of the show that has this name", schema: {type: string}}
        - {name: status, in: query, required: false, description: "only events with this status: draft, published or finished", schema: {type: string}}
        - {name: from, in: query, required: false, description: "only events that have not ended by this time, such as 2027-03-01T00:00:00Z", schema: {type: string}}
        - {name: before, in: query, required: false, description: "only events that start before this time", schema: {type: string}}
        - {name: search, in: query, required: false, description: "only events with all these words in their title, name or venue", schema: {type: string}}
        - {name: newest_first, in: query, required: false, description: "begin with the event that was created last", schema: {type: boolean}}
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/EventList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: createEvent
      summary: "Create an event from its file"
      description: "It creates a draft. If an event of that name exists, it is returned if it equals the file, and otherwise the request is refused. So it is safe to repeat. The file of a show creates a draft for each date, and the first is returned. Roles: owner. Command: holdfast event apply."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/EventFile"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}:
    delete:
      operationId: deleteEvent
      summary: "Delete a draft that was never opened, and free its name"
      description: "It deletes a draft that was never opened, and frees its name. Roles: owner. Command: holdfast event delete."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    get:
      operationId: getEvent
      summary: "Show the sale of an event, and its seats by state, section, tier and allocation"
      description: "It reads an event. Roles: owner, box-office, support, auditor, viewer, check-in. Command: holdfast event show."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    put:
      operationId: updateEvent
      summary: "Change an event"
      description: "It makes an event match its file. The file of a show changes, adds and removes dates, one after the other; the path then has the show's name, or that of any date. Roles: owner. Command: holdfast event apply."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/EventUpdate"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/allocate:
    post:
      operationId: allocateSeats
      summary: "Move seats that no buyer has into an allocation: all of them or none"
      description: "It moves seats that no buyer has into an allocation: all of them or none. Roles: owner. Command: holdfast event allocate."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AllocateRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/SeatsChanged"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/allocations:
    get:
      operationId: listAllocations
      summary: "List the held, issued and released tickets of each date and allocation"
      description: "It lists what each allocation holds, has issued and has released, on each date of the event's show that is not cancelled. The shard adds up all orders for it. Roles: owner, box-office, support, auditor, viewer. Command: holdfast event allocations."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/AllocationList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/attendance:
    get:
      operationId: getAttendance
      summary: "Show attendance, and scans per door"
      description: "Roles: owner, box-office, support, auditor, viewer, check-in. Command: holdfast checkin status."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Attendance"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/audit:
    get:
      operationId: listEventAudit
      summary: "Read an event's audit log"
      description: "It lists the latest changes of an event by staff and operators, refused ones included. Roles: owner, auditor. Command: holdfast audit list."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/AuditList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/ballot:
    get:
      operationId: getBallot
      summary: "Show a ballot: its state, entries, digest and result"
      description: "It reads the state of a ballot, which the dates of a show may share. Roles: owner, box-office, support, auditor, viewer, check-in. Command: holdfast ballot show."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: phase, in: query, required: false, description: "the name of the phase; by default the current, next or last ballot", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Ballot"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/ballot/demand:
    get:
      operationId: getBallotDemand
      summary: "Compare the wishes of a ballot with the available seats, by date, section and price"
      description: "It adds up the wishes of a ballot. The shard reads every entry for it, so do not poll it. Roles: owner, box-office, support, auditor, viewer. Command: holdfast ballot demand."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: phase, in: query, required: false, description: "the name of the phase; by default the current, next or last ballot", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/BallotDemand"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/ballot/entrant-searches:
    post:
      operationId: findEntrant
      summary: "Find the entry of an email address"
      description: "It finds the entry of an email address, in any spelling of its mailbox. The list is empty if there is none. Roles: owner, support. Command: holdfast ballot find."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: phase, in: query, required: false, description: "the name of the phase; by default the current, next or last ballot", schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/EntrantSearch"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/EntrantList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/ballot/record:
    get:
      operationId: getBallotRecord
      summary: "Download the public record of a ballot"
      description: "It downloads the public record of a ballot as JSON Lines. It is not found before the ballot is sealed. Roles: owner, box-office, support, auditor, viewer, check-in. Command: holdfast ballot record."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: phase, in: query, required: false, description: "the name of the phase; by default the current, next or last ballot", schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/ballot/reminders:
    post:
      operationId: remindWinners
      summary: "Email the winners who have not paid yet"
      description: "It emails the entrants whose seats are held and not paid. Within 6 hours of the last reminder it sends nothing, so it is safe to repeat. Roles: owner, support. Command: holdfast ballot remind."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Ballot"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/ballot/winners:
    get:
      operationId: listWinners
      summary: "List the entrants who were offered seats, and whether they have paid"
      description: "It lists the entrants who were offered seats, by their position, with whether they have paid. Roles: owner, support. Command: holdfast ballot winners."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: phase, in: query, required: false, description: "the name of the phase; by default the current, next or last ballot", schema: {type: string}}
        - {name: cursor, in: query, required: false, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/EntrantList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/bank-transfers:
    get:
      operationId: listBankTransfers
      summary: "List the bank transfers that an event waits for, the newest first"
      description: "It lists the newest 200 open transfers, or finds one by its reference, also after it has ended. Roles: owner, box-office. Command: holdfast payment-link transfers."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: reference, in: query, required: false, description: "only the transfer with this reference, even if it has ended", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/BankTransfers"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/bank-transfers/payments:
    post:
      operationId: recordBankTransfer
      summary: "Record that the money of a bank transfer has arrived"
      description: "It makes the order once the price has arrived. Money that buys nothing becomes a refund that is due. Roles: owner, box-office. Command: holdfast payment-link mark-paid."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/TransferPayment"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/BankTransfer"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/block:
    post:
      operationId: blockSeats
      summary: "Take available seats off sale: all of them or none"
      description: "It takes available seats off sale: all of them or none. Roles: owner, box-office. Command: holdfast event block."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SeatsRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/SeatsChanged"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/box-office-holds:
    post:
      operationId: holdAtBoxOffice
      summary: "Hold seats for a customer of the box office, or change such a hold"
      description: "It holds seats past the waiting room, the phases of the sale and the limits for buyers. Sell takes the hold. Each call gives the hold its full time again. Roles: owner, box-office. Command: holdfast hold box-office."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/BoxOfficeHoldRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/buyer-searches:
    post:
      operationId: findBuyer
      summary: "Find the group of one buyer, to ban or allow them"
      description: "It returns the group of one person's mailbox, with which DecideGroup bans or allows them. The mailbox need not have an order yet. Roles: owner, support. Command: holdfast review find."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/BuyerSearch"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/GroupDetails"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/cancel:
    post:
      operationId: cancelEvent
      summary: "Cancel an event permanently: refund every order and email every buyer"
      description: "It cancels an event for good: every order is refunded, and every buyer gets an email. Roles: owner. Command: holdfast event cancel."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Cancellation"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/cancel/preview:
    post:
      operationId: previewCancellation
      summary: "Show the refunds and the email that a cancellation would cause"
      description: "It changes nothing, and does not say whether the change would be accepted. Roles: owner. Command: holdfast event cancel."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Cancellation"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Announcement"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/checks:
    get:
      operationId: checkEvent
      summary: "Check what buyers will need: payment, prices, codes, email, times and the cluster"
      description: "It checks what buyers will need. Roles: owner. Command: holdfast event check."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Checks"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/close:
    post:
      operationId: closeSale
      summary: "Close the sale permanently"
      description: "It ends the sale for good. Roles: owner. Command: holdfast event close."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/code-groups:
    get:
      operationId: countCodes
      summary: "List the access codes of an event, grouped by their terms, with their uses"
      description: "It counts the access codes that have the same terms. Roles: owner, auditor. Command: holdfast code list."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/CodeGroups"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/code-pool:
    get:
      operationId: getCodePool
      summary: "Count the unused codes of the pool, and the tickets without one"
      description: "It counts the codes of the pool, and the tickets that lack one. Roles: owner. Command: holdfast turnstile pool."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/CodePool"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: addToCodePool
      summary: "Upload codes of a venue's turnstiles, for tickets to take"
      description: "It gives an event codes that a venue's turnstiles know. Each valid ticket without an external code takes one and shows it instead of its signed code, for as long as they last. Tickets that were sold before are emailed again. Codes that a date of the show has or has had are skipped, so it is safe to repeat. Roles: owner. Command: holdfast turnstile add-codes."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CodePoolUpload"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/CodePool"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/codes:
    get:
      operationId: listCodes
      summary: "List access codes with their uses"
      description: "It lists access codes in the order of their creation. The cluster knows only their hashes. Roles: owner, auditor. Command: holdfast code export."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/CodeList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: putCodes
      summary: "Create access codes"
      description: "It creates access codes, or gives them new terms. Revoked codes stay revoked. It is safe to repeat. Roles: owner. Command: holdfast code import."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CodesRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/CodeCount"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/codes/export:
    get:
      operationId: exportCodes
      summary: "Download every access code with its state and uses"
      description: "It downloads all access codes in the order of their creation, as JSON with one Code a line. Roles: owner, auditor. Command: holdfast code export."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/codes/revoke:
    post:
      operationId: revokeCodes
      summary: "Revoke access codes; existing orders are not affected"
      description: "It makes access codes invalid. Orders that used them stay. It is safe to repeat. Roles: owner. Command: holdfast code revoke."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CodeRevocation"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/CodeCount"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/copy:
    post:
      operationId: copyShow
      summary: "Copy a show with its seating plan to new dates, as a draft"
      description: "It creates a new show as a draft, and returns its dates. It has the seating plan, prices, texts and image of the event, which may be over, but no orders, access codes or promotion codes. The name of a show stands for its last date. It is safe to repeat. Roles: owner. Command: holdfast event copy."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ShowCopy"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/DateList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/dates:
    get:
      operationId: listDates
      summary: "List the dates of a show, given its name or that of one date"
      description: "It lists all dates of an event's show by their start, drafts included. It also takes the show's name. Roles: owner, box-office, support, auditor, viewer, check-in. Command: holdfast event dates."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/DateList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: importDates
      summary: "Add and update the dates of a show from a fixture list"
      description: "It adds the dates of a fixture list to the event's show as drafts, and changes those that the show has. It removes none, so it is safe to repeat. It returns what it has changed. Roles: owner. Command: holdfast event import-dates."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/FixtureList"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Plan"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/deductions:
    post:
      operationId: setDeduction
      summary: "Enter or remove a deduction of the settlement statement"
      description: "It enters a cost that the statement takes off the net box office, in place of one with the same name. Without an amount, a percentage and an amount per ticket, it removes that. A date can have 32, and may be over. It is safe to repeat. Roles: owner. Command: holdfast report deduct."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/DeductionRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Statement"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/door-list:
    get:
      operationId: getDoorList
      summary: "Download the public keys and the tickets that a scanner needs offline, as JSON with gzip"
      description: "It returns a DoorList as JSON, compressed with gzip: see ReadDoorList. With the header \"Accept: application/json\", the compression is the response's Content-Encoding. Roles: owner, box-office, check-in. Command: holdfast checkin export."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/effects/retry:
    post:
      operationId: retryEffects
      summary: "Retry dead-lettered payment work, such as a failed refund"
      description: "It asks for dead-lettered work to be tried again, one effect after the other. An idempotency key belongs to the first of them: once that is retried, a repeat retries none. Roles: owner, support. Command: holdfast payments retry."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/EffectsRetry"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/RetriedEffects"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/effects/{effect}/mark-refunded:
    post:
      operationId: markRefunded
      summary: "Record that a failed refund was paid by other means, such as a bank transfer"
      description: "It records that the organizer has paid a failed refund by other means. It pays nothing. Roles: owner, support. Command: holdfast payments mark-refunded."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
        - {name: effect, in: path, required: true, description: "such as eff_712; an order lists its failed refunds", schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ManualRefundRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/MarkedRefund"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/emails:
    get:
      operationId: listHolderEmails
      summary: "List the emails that were written to the holders of a date"
      description: "It lists what was written to the holders of a date, oldest first. Roles: owner, box-office, support, auditor. Command: holdfast event emails."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/HolderEmailList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: emailHolders
      summary: "Email a message to everyone who holds a ticket of a date, or is on its waitlist"
      description: "It emails your own words to each person who holds a ticket of one date, once, and returns all such emails. That includes friends to whom a ticket was transferred, but nobody who was refunded or erased. A date takes 3 emails in 24 hours, and 20 in all. The same words as the last time are not sent again within 24 hours. Roles: owner. Command: holdfast event email."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/HolderEmail"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/HolderEmailList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/emails/preview:
    post:
      operationId: previewHolderEmail
      summary: "Show an email to the holders of a date, and how many would get it"
      description: "It changes nothing, and does not say whether the email would be accepted. Roles: owner. Command: holdfast event email."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/HolderEmail"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Announcement"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/file:
    get:
      operationId: exportEvent
      summary: "Export an event as a file; applying that changes nothing"
      description: "It returns the event as a file. Applying it changes nothing. For a show or one of its dates, the file has all dates that are still to come. Roles: owner, auditor. Command: holdfast event export."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ExportedEvent"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/guests/search:
    post:
      operationId: findGuests
      summary: "Find tickets by a guest's name or an order code"
      description: "It uses POST to keep names out of URLs. Roles: owner, box-office, support, auditor, check-in. Command: holdfast checkin find."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/GuestSearch"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Guests"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/holds:
    post:
      operationId: createHold
      summary: "Hold seats for a buyer: all of them or none"
      description: "It holds seats as a buyer would: all of them or none, while the sale is open, and within the buyer's limits. Roles: owner, box-office. Command: holdfast hold create."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/HoldRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/holds/{hold}:
    get:
      operationId: getHold
      summary: "Show a hold"
      description: "It reads a hold. One that has expired or was released is refused. Roles: owner, box-office, support, auditor, viewer. Command: holdfast hold show."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: hold, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/holds/{hold}/price-type:
    post:
      operationId: setHoldPriceType
      summary: "Choose the price type of held seats, such as child"
      description: "It chooses the price type of seats of an open hold. New seats have the event's first price type. Roles: owner, box-office. Command: holdfast hold price."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
        - {name: hold, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PriceTypeRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/holds/{hold}/release:
    post:
      operationId: releaseHold
      summary: "Release a hold, so that its seats are on sale again"
      description: "It ends a hold, so that its seats are on sale again. Roles: owner, box-office. Command: holdfast hold release."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
        - {name: hold, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ReleaseRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ReleasedHold"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/image:
    get:
      operationId: getImage
      summary: "Download the image"
      description: "It downloads the event's image. Roles: owner, box-office, support, auditor, viewer, check-in. Command: holdfast event image."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    put:
      operationId: putImage
      summary: "Replace the image"
      description: "It replaces the event's image, on all dates that its file has. Roles: owner. Command: holdfast event set-image."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ImageRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/imports:
    get:
      operationId: listImports
      summary: "List the imports of sold tickets"
      description: "It returns the latest 50 imports of the event's show, the latest first. Roles: owner. Command: holdfast import list."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ImportList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: importTickets
      summary: "Import tickets that were sold elsewhere"
      description: "It makes orders of tickets that another system has sold, and follows its later files: they add, change and cancel tickets by their ids. Tickets go to the dates of the event's show that begin at the times in the file, or else to the event. No money is booked. The import is a job on the server, and the call waits a few seconds for its end. If Remaining is not 0, follow it with GetImport, or repeat the same request until Remaining is 0. It is always safe to repeat. Roles: owner. Command: holdfast order import."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ImportRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ImportResult"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/imports/{import}:
    get:
      operationId: getImport
      summary: "Show how far an import has come, and its conflicts"
      description: "It returns an import of the event's show, with its progress and its conflicts. Roles: owner. Command: holdfast import show."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: import, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Import"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/imports/{import}/undo:
    post:
      operationId: undoImport
      summary: "Take back the latest import"
      description: "It takes back the latest import that has changed the event's show: it cancels the tickets that were added, and gives the others their seats, codes and holders again. A ticket that has entered since, was changed here, or whose seat is taken, stays as it is, and is a conflict. Afterwards, the import before it can be undone. The call waits a few seconds for the job's end. It is safe to repeat. Roles: owner. Command: holdfast import undo."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: import, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ImportUndoing"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Import"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/open:
    post:
      operationId: openSale
      summary: "Open the sale, or resume a paused one"
      description: "It opens the sale now, or continues a paused one. It publishes a draft. Roles: owner. Command: holdfast event open."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/order-changes:
    get:
      operationId: listOrderChanges
      summary: "List the orders that have changed since a cursor"
      description: "It lists the orders that have changed since a cursor, each as it is now, in the order of their latest changes. The response always has a cursor to go on with, which stays valid across a failover and a migration of the event. Every sale and every change of an order's state, money, buyer, seats or tickets counts. Scans at the door do not. Roles: owner, box-office, support, auditor. Command: holdfast order changes."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
        - {name: status, in: query, required: false, description: "only orders that have this status, such as paid, invoice_open or refunded", schema: {type: string}}
        - {name: sold_from, in: query, required: false, description: "only orders sold at this time or later, such as 2027-03-01T00:00:00Z", schema: {type: string}}
        - {name: sold_before, in: query, required: false, description: "only orders sold before this time", schema: {type: string}}
        - {name: metadata, in: query, required: false, description: "only orders with this metadata: KEY=VALUE, or KEY for any value", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/OrderList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders:
    get:
      operationId: listOrders
      summary: "List the orders of an event, oldest first"
      description: "It lists orders, oldest first. A page of a list by status or metadata compares at most 5,000 orders, so it can be short or empty although there are more. Roles: owner, box-office, support, auditor. Command: holdfast order list."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
        - {name: status, in: query, required: false, description: "only orders that have this status, such as paid, invoice_open or refunded", schema: {type: string}}
        - {name: sold_from, in: query, required: false, description: "only orders sold at this time or later, such as 2027-03-01T00:00:00Z", schema: {type: string}}
        - {name: sold_before, in: query, required: false, description: "only orders sold before this time", schema: {type: string}}
        - {name: metadata, in: query, required: false, description: "only orders with this metadata: KEY=VALUE, or KEY for any value", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/OrderList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: sellTickets
      summary: "Sell tickets for cash, by card or by invoice, or give them away"
      description: "It takes seats and sells them in one call, past the waiting room and the limits for buyers. A repeat with the same idempotency key within 24 hours returns the first order. Roles: owner, box-office. Command: holdfast order sell."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SellRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/export:
    post:
      operationId: exportOrders
      summary: "Download all orders that match"
      description: "It downloads all orders that match, from one consistent state. Viewers do not get the buyers. Roles: owner, box-office, support, auditor, viewer. Command: holdfast order list."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: status, in: query, required: false, description: "only orders that have this status, such as paid, invoice_open or refunded", schema: {type: string}}
        - {name: sold_from, in: query, required: false, description: "only orders sold at this time or later, such as 2027-03-01T00:00:00Z", schema: {type: string}}
        - {name: sold_before, in: query, required: false, description: "only orders sold before this time", schema: {type: string}}
        - {name: metadata, in: query, required: false, description: "only orders with this metadata: KEY=VALUE, or KEY for any value", schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/OrderExport"}}}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/search:
    post:
      operationId: searchOrders
      summary: "Find orders by name, address, seat, code, reference or state"
      description: "It finds orders, oldest first. It uses POST to keep buyers' names out of URLs. Roles: owner, box-office, support, auditor. Command: holdfast order find."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/OrderSearch"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/OrderList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}:
    get:
      operationId: getOrder
      summary: "Read an order with its buyer, its tickets, its ledger and its whole purchase"
      description: "It reads an order, and the purchase that it belongs to. Viewers do not get its buyer. Roles: owner, box-office, support, auditor, viewer. Command: holdfast order show."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/buyer:
    post:
      operationId: changeBuyer
      summary: "Correct the buyer's name or address, the name on a ticket, or their invoice"
      description: "It corrects the buyer of the whole purchase, and emails the order. A new address makes earlier links and codes invalid. Roles: owner, box-office, support. Command: holdfast order change."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/BuyerChange"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/change-date:
    post:
      operationId: changeDate
      summary: "Exchange tickets for another date, and waive the difference"
      description: "It is ChangeOrder for another date, with the difference waived. Roles: owner, box-office, support. Command: holdfast order change-date."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/DateChange"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/changes:
    post:
      operationId: changeOrder
      summary: "Exchange tickets for other seats, dates or price types, or sell add-ons for an order"
      description: "It exchanges tickets, or adds add-ons, and returns the new order, which is linked to the old one and emailed to the buyer. The old tickets end in the same step. Roles: owner, box-office, support. Command: holdfast order exchange."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ChangeRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/changes/preview:
    post:
      operationId: previewChange
      summary: "Show what an exchange or add-ons would cost"
      description: "It returns what ChangeOrder would do now. It holds and changes nothing. Roles: owner, box-office, support. Command: holdfast order quote."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ChangeRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ChangePreview"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/customer:
    get:
      operationId: getCustomer
      summary: "Show a buyer's purchases in all events, and their consent to marketing"
      description: "It returns what the buyer of an order has bought from the organization under the same email address, in all events, and the tickets that friends have transferred to them. In place of an order, the id of a transfer names its friend, the hold of a payment link or a bank transfer its customer, and the id of a subscriber that person. FindOrders returns these. Roles: owner, box-office, support, auditor. Command: holdfast order customer."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Customer"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/email:
    post:
      operationId: emailOrder
      summary: "Email the tickets to the buyer again"
      description: "It sends the buyer the order and the link to its tickets again. Roles: owner, box-office, support. Command: holdfast order resend."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/erase-buyer:
    post:
      operationId: eraseBuyer
      summary: "Erase a buyer's personal data permanently, in all of their orders with you"
      description: "It erases a person's name, address and answers, and staff's notes, for good: where the request names them, as in GetCustomer, and wherever the organization has the same address, such as in other orders, waitlists and ballots. Tickets and amounts stay, and invoices keep their addressee for the years of seller.invoice_years. It is safe to repeat. Roles: owner. Command: holdfast order erase-buyer."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Erasure"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/erasure:
    get:
      operationId: previewErasure
      summary: "Show whom an erasure would erase, and what it would affect"
      description: "It says whom EraseBuyer would erase, and what that would affect. It changes nothing. Roles: owner. Command: holdfast order erase-buyer."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ErasurePreview"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/games:
    get:
      operationId: listTicketGames
      summary: "List the games of a season ticket, each with its state and its share of the price"
      description: "It lists the games of a season ticket, the earliest first. The event is the season. Roles: owner, box-office, support, auditor. Command: holdfast order games."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: ticket, in: query, required: false, description: "the ticket's number in the order (default 1)", schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/TicketGameList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: changeGame
      summary: "Transfer, return, refund or detach one game of a season ticket"
      description: "It changes one game of a season ticket, and returns the ticket's games. The event is the season. The game is detached first: it gets a ticket with its own code, in an order of the same purchase, and the season ticket is no longer valid for it. Roles: owner, box-office, support. Command: holdfast order game."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/GameChange"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/TicketGameList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/history:
    get:
      operationId: getOrderHistory
      summary: "List an order's payments, emails, changes, transfers and scans, and who made them"
      description: "It lists what has happened to an order's purchase: payments, emails, changes, transfers and scans. For each of its orders it has the sale, up to 200 later entries, of which old emails are dropped first, and the latest 200 scans. Roles: owner, box-office, support, auditor. Command: holdfast order history."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/History"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/invoice/cancel:
    post:
      operationId: cancelInvoice
      summary: "Cancel an order whose invoice is open, and put its seats back on sale"
      description: "It is refused with holdfast.InvoiceNotOpen if the order has no open invoice. Roles: owner, box-office. Command: holdfast order cancel."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/InvoiceCancellation"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/metadata:
    post:
      operationId: updateMetadata
      summary: "Set or remove keys in the metadata of a purchase"
      description: "It sets keys in the metadata of the purchase that an order belongs to, and leaves the other keys. An empty value removes its key. It is refused with metadata_full if the result would exceed the limits. Roles: owner, box-office, support. Command: holdfast order set-metadata."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/MetadataUpdate"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/notes:
    get:
      operationId: listNotes
      summary: "List the staff's notes on a purchase"
      description: "It lists what staff have written on the purchase that an order belongs to, oldest first. Roles: owner, box-office, support, auditor. Command: holdfast order notes."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/NoteList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: addNote
      summary: "Write a note on a purchase"
      description: "It writes a note on the purchase that an order belongs to, and returns all its notes. Buyers do not see notes, but an export of their personal data has them. A purchase takes 50 notes, removed ones included, and none once its buyer is erased. Roles: owner, box-office, support. Command: holdfast order add-note."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/NoteRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/NoteList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/notes/{note}:
    delete:
      operationId: removeNote
      summary: "Remove a note from a purchase"
      description: "It removes a note, and returns the others, which keep their numbers. It is safe to repeat. Roles: owner, box-office, support. Command: holdfast order remove-note."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: note, in: path, required: true, description: "its number", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/NoteList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/payment-links:
    post:
      operationId: sendChangeLink
      summary: "Hold an upgrade or add-ons for a buyer, and send a link to pay the difference online"
      description: "It is ChangeOrder for a buyer who pays the difference online. The link goes to the address of the purchase, and the old tickets stay valid until it is paid. Roles: owner, box-office. Command: holdfast payment-link exchange."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ChangeLinkRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PaymentLink"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/payments:
    post:
      operationId: recordPayment
      summary: "Record that money for an order has arrived"
      description: "It pays an open invoice, and makes a refund due for the rest. The buyer gets an email. Roles: owner, box-office. Command: holdfast order mark-paid."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/InvoicePayment"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/payments/{payment}/correct:
    post:
      operationId: correctPayment
      summary: "Correct the method of a payment that staff have taken"
      description: "It changes no seat and no ticket. The cash report of the cashier who took the payment shows it today. Roles: owner, box-office. Command: holdfast order correct-payment."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
        - {name: payment, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PaymentCorrection"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/personal-data:
    get:
      operationId: exportBuyer
      summary: "Export a buyer's personal data, from all of their orders with you"
      description: "It answers a person's request for a copy of their personal data. It returns what an erasure would erase, with staff's notes. Tickets and amounts are in the orders that it names. The person is named as in GetCustomer. Roles: owner. Command: holdfast order export-buyer."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PersonalData"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/recall:
    post:
      operationId: recallTicket
      summary: "Give a ticket that was transferred back to its buyer"
      description: "It gives a ticket that was transferred back to the order's buyer, with a new code, and emails both. It changes nothing if the buyer has the ticket. Roles: owner, box-office, support. Command: holdfast order recall."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RecallRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/receipts:
    get:
      operationId: getOrderReceipts
      summary: "Read the receipts and credit notes of an order"
      description: "It reads the documents of an order. One that cost nothing has none. Roles: owner, box-office, support, auditor. Command: holdfast order receipts."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Receipts"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/receipts.pdf:
    get:
      operationId: printOrderReceipts
      summary: "Download the receipts and credit notes of an order as a PDF"
      description: "It returns the documents of GetReceipts as a PDF. It fails with not_found if there is none, or if the addressee of an invoice is gone. An erased buyer's invoices keep theirs for the years of seller.invoice_years. Roles: owner, box-office, support, auditor. Command: holdfast order receipts."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: language, in: query, required: false, description: "such as de; by default the buyer's, or else the shop's", schema: {type: string}}
        - {name: number, in: query, required: false, description: "only this one, such as E7-000012", schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/refunds:
    post:
      operationId: refund
      summary: "Refund an order, some of its tickets, or an amount"
      description: "It records a refund, which a frontend then makes at the payment provider. Roles: owner, box-office, support. Command: holdfast order refund."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RefundRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/refunds/preview:
    post:
      operationId: previewRefund
      summary: "Show what a refund would give the buyer"
      description: "It returns what Refund would do now, and changes nothing. Roles: owner, box-office, support. Command: holdfast order refund."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RefundRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/RefundPreview"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/refunds/{refund}/pay-out:
    post:
      operationId: payOutRefund
      summary: "Record that you have paid out a refund that was due or has failed"
      description: "It records that staff have paid a refund that was due or has failed. It moves no money. Roles: owner, box-office, support. Command: holdfast order pay-out."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
        - {name: refund, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RefundPayout"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/reseat:
    post:
      operationId: reseat
      summary: "Reseat tickets"
      description: "It moves tickets to available seats, all of them or none, and emails the buyer. Tickets keep their prices. Roles: owner, box-office, support. Command: holdfast order change."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ReseatRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/tickets:
    get:
      operationId: getOrderTickets
      summary: "Give out the codes of an order's valid tickets, which its history records"
      description: "It reads the codes of an order's tickets. A ticket that is not valid, or that the buyer has transferred, is left out. The order's history and the audit log record who has read them. Roles: owner, box-office, support. Command: holdfast order tickets."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Tickets"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/tickets.pdf:
    get:
      operationId: printOrderTickets
      summary: "Download an order's valid tickets as a PDF, one to a page, which its history records"
      description: "It returns the tickets of GetTickets as a PDF. Without any it fails with the code no_valid_ticket. Roles: owner, box-office, support. Command: holdfast order tickets."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: language, in: query, required: false, description: "such as de; by default the buyer's, or else the shop's", schema: {type: string}}
        - {name: paper, in: query, required: false, description: "a4, which is the default, or stock: 5.5 by 2 inches in pure black", schema: {type: string}}
        - {name: purchase, in: query, required: false, description: "also the tickets of the other orders of its purchase: exchanges and add-ons", schema: {type: boolean}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/unsubscribe:
    post:
      operationId: withdrawConsent
      summary: "Withdraw a buyer's consent to marketing"
      description: "It records that the buyer of an order wants no marketing from the organization. Only they can give a new consent. It is safe to repeat. Roles: owner, box-office, support. Command: holdfast order unsubscribe."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Customer"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/orders/{order}/vouchers/{number}:
    post:
      operationId: changeVoucher
      summary: "Replace a voucher's code, or exempt its card from limits and bans"
      description: "It replaces the code of a voucher, or exempts the card that has paid for it. To pay out its balance, refund it. Roles: owner, box-office, support. Command: holdfast voucher change."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: order, in: path, required: true, description: "its id, or its short code such as K7M3QXA", schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
        - {name: number, in: path, required: true, description: "its position in the order, from 1", schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/VoucherChange"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Voucher"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/overview:
    get:
      operationId: getOverview
      summary: "Read the figures of a sale: seats, revenue, waiting room, drop-outs and alerts"
      description: "It reads the figures of a sale. The shard adds up all orders for it, so ask at most once a second. Roles: owner, box-office, support, auditor, viewer. Command: holdfast event watch."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Overview"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/pause:
    post:
      operationId: pauseSale
      summary: "Pause the sale: no new holds, but existing ones can still be paid"
      description: "It stops new holds. Existing holds can still be paid. Roles: owner. Command: holdfast event pause."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/payment-links:
    get:
      operationId: listPaymentLinks
      summary: "List the payment links of an event, the newest first"
      description: "It lists the open links of an event and the latest that have ended, holdfast.PaymentLinksMax at most. Roles: owner, box-office. Command: holdfast payment-link list."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PaymentLinks"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: sendPaymentLink
      summary: "Hold seats for a customer, and send a link to pay for them online"
      description: "It holds seats as Sell takes them, and returns a link to the checkout. There is no order until it is paid. A repeat with the same idempotency key within 24 hours returns the first link. Roles: owner, box-office. Command: holdfast payment-link send."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PaymentLinkRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PaymentLink"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/payment-links/{hold}/cancel:
    post:
      operationId: cancelPaymentLink
      summary: "Cancel a payment link, release its seats, and tell the customer"
      description: "It works even while the customer is paying. Money that still arrives is refunded. Roles: owner, box-office. Command: holdfast payment-link cancel."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
        - {name: hold, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PaymentLink"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/payment-links/{hold}/resend:
    post:
      operationId: resendPaymentLink
      summary: "Email an open payment link again"
      description: "It leaves the link's deadline as it is. Roles: owner, box-office. Command: holdfast payment-link resend."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
        - {name: hold, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PaymentLink"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/postpone:
    post:
      operationId: postponeEvent
      summary: "Give an event a new date, and email every buyer"
      description: "It gives an event a new date, and emails every buyer. Roles: owner. Command: holdfast event postpone."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Postponement"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/postpone/preview:
    post:
      operationId: previewPostponement
      summary: "Show the email that a new date would send"
      description: "It changes nothing, and does not say whether the change would be accepted. Roles: owner. Command: holdfast event postpone."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Postponement"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Announcement"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/progress:
    get:
      operationId: getProgress
      summary: "Show the progress of refunds and emails for a cancelled or changed event"
      description: "It says how far the refunds and emails of a cancelled or changed event are. Roles: owner, box-office, support, auditor, viewer. Command: holdfast event progress."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/RefundProgress"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/publish:
    post:
      operationId: publishEvent
      summary: "Show a draft to visitors, and start its schedule"
      description: "It shows a draft to visitors, and starts its schedule. The name of a show publishes all its drafts. Roles: owner. Command: holdfast event publish."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/queue:
    get:
      operationId: getQueue
      summary: "Show the waiting room: entries, sessions, and what limits the rate"
      description: "It reads an event's waiting room. Roles: owner, box-office, support, auditor, viewer, check-in. Command: holdfast queue show."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Queue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/queue/ceiling:
    post:
      operationId: setQueueCeiling
      summary: "Limit concurrent sessions; 0 means as in the event file"
      description: "It limits how many sessions are open at a time. Roles: owner. Command: holdfast queue ceiling."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/QueueLimit"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Queue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/queue/close:
    post:
      operationId: closeQueue
      summary: "Close the waiting room permanently"
      description: "It closes the waiting room for good. Roles: owner. Command: holdfast queue close."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Queue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/queue/freeze:
    post:
      operationId: freezeQueue
      summary: "End the time to join before the draw, if the event file has no time for it"
      description: "It ends the time to join before the draw, if the event file has no time for it. Roles: owner. Command: holdfast queue freeze."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Queue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/queue/message:
    post:
      operationId: setQueueMessage
      summary: "Show a message to the waiting visitors; an empty text removes it"
      description: "It shows one line of text to the visitors who wait. Roles: owner. Command: holdfast queue message."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/QueueMessage"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Queue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/queue/open:
    post:
      operationId: openQueue
      summary: "Open the waiting room"
      description: "It lets visitors join, now or at the time in the event file. It publishes a draft. Roles: owner. Command: holdfast queue open."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Queue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/queue/pause:
    post:
      operationId: pauseQueue
      summary: "Pause admission: entries keep their position, and no session expires"
      description: "It stops admission. Visitors keep their positions. Roles: owner. Command: holdfast queue pause."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Queue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/queue/rate:
    post:
      operationId: setQueueRate
      summary: "Limit the visitors called per second; 0 means as in the event file"
      description: "It limits how many visitors are called per second. Roles: owner. Command: holdfast queue rate."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/QueueLimit"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Queue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/queue/record:
    get:
      operationId: getDrawRecord
      summary: "Download the public record of a draw as JSON"
      description: "It downloads the public record of the draw as JSON. With it anyone can recompute the order. Roles: owner, box-office, support, auditor, viewer, check-in. Command: holdfast queue record."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/queue/resume:
    post:
      operationId: resumeQueue
      summary: "Resume admission"
      description: "It continues admission. Roles: owner. Command: holdfast queue resume."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Queue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/rehearsals:
    get:
      operationId: listRehearsals
      summary: "List the rehearsals of an event"
      description: "It lists an event's rehearsals, the newest first. An organization keeps its last ten. Roles: owner, box-office, support, auditor, viewer. Command: holdfast rehearsal list."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/RehearsalList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: startRehearsal
      summary: "Rehearse an on-sale: send simulated buyers through your own site, and get a report"
      description: "It allows a rehearsal of an event's sale. The site then makes a hidden copy of the event with test payments, and waits for the crowd that \"holdfast rehearse\" sends. It removes the copy afterwards, and also if no crowd comes within half a minute. A site runs one rehearsal at a time. Roles: owner. Command: holdfast rehearse."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RehearsalRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Rehearsal"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/rehearsals/{rehearsal}:
    get:
      operationId: getRehearsal
      summary: "Show a rehearsal and its results"
      description: "It reads a rehearsal, with its report once it has one. Roles: owner, box-office, support, auditor, viewer. Command: holdfast rehearsal show."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: rehearsal, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Rehearsal"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/rehearsals/{rehearsal}/report.html:
    get:
      operationId: getRehearsalReport
      summary: "Download the report of a rehearsal as an HTML file"
      description: "It downloads the report as one HTML file. Roles: owner, box-office, support, auditor, viewer. Command: holdfast rehearsal report."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: rehearsal, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/rehearsals/{rehearsal}/stop:
    post:
      operationId: stopRehearsal
      summary: "Stop a rehearsal, and remove its copy of the event"
      description: "It ends a rehearsal without a report. The copy is gone a few seconds later. Roles: owner. Command: holdfast rehearsal stop."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: rehearsal, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Rehearsal"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/renewal:
    get:
      operationId: getRenewal
      summary: "Count the seats that are claimed, declined and not answered"
      description: "It reads the state of an event's renewal. It is not found if there is none. Roles: owner, box-office, support, auditor, viewer. Command: holdfast renewal show."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Renewal"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: startRenewal
      summary: "Reserve their own seats for the holders of another event, and email them"
      description: "It reserves each holder's own seat until a deadline, and emails them. Seats are matched by name, and standing places by their section. In a draft, the emails wait until it is published. It is safe to repeat: it then adds only the tickets that have no right yet, and keeps the later deadline. Roles: owner. Command: holdfast renewal start."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RenewalRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/RenewalPlan"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/renewal/ballot:
    get:
      operationId: getWishBallot
      summary: "Download the record of the ballot for better places"
      description: "It downloads the record of the ballot for better places: a draw.WishBallot as JSON, which has no personal data. It is not found before the deadline, or if there was nothing to draw. Roles: owner, box-office, support, auditor, viewer. Command: holdfast renewal ballot."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/renewal/deadline:
    put:
      operationId: extendRenewal
      summary: "Give the holders more time"
      description: "It moves the deadline to a later time. Holders who have not answered get another reminder before it. Roles: owner. Command: holdfast renewal extend."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RenewalDeadline"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Renewal"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/renewal/declines:
    post:
      operationId: declineRights
      summary: "Release the reserved seats that a caller does not want"
      description: "It gives up some rights for good. It is safe to repeat. Roles: owner, box-office, support. Command: holdfast renewal decline."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RightsChoice"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/renewal/emails:
    post:
      operationId: emailRights
      summary: "Send a holder their link again"
      description: "It sends the present holder of a ticket the email with all their open rights again. Roles: owner, box-office, support. Command: holdfast renewal email."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RightAction"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/renewal/end:
    post:
      operationId: endRenewal
      summary: "End the first rights now, and release the seats that are left"
      description: "It makes the deadline pass now. It is safe to repeat. Only in a draft can another renewal be started afterwards. Roles: owner. Command: holdfast renewal end."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/renewal/export:
    get:
      operationId: exportRights
      summary: "Download all holders with their answers"
      description: "It downloads a row for each holder's ticket. One whose seat could not be reserved has the state none. Roles: owner, box-office, support, auditor. Command: holdfast renewal export."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: format, in: query, required: false, description: "csv, xlsx, or json, which is the default", schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/renewal/holds:
    post:
      operationId: claimRights
      summary: "Hold a caller's reserved seats at the box office"
      description: "It puts the seats of some rights into a hold of the box office, for Sell or SendPaymentLink. If that hold ends unsold, they are reserved again. Roles: owner, box-office. Command: holdfast renewal claim."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RightsAction"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/renewal/preview:
    post:
      operationId: previewRenewal
      summary: "Show whose seats could not be reserved, and who has no email address"
      description: "It says what StartRenewal would do now, and changes nothing. Roles: owner. Command: holdfast renewal preview."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RenewalRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/RenewalPlan"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/renewal/rights:
    get:
      operationId: listRights
      summary: "List who has claimed, declined or not answered"
      description: "It lists the first rights with their present holders, in the order in which they were given. Roles: owner, box-office, support, auditor. Command: holdfast renewal list."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: state, in: query, required: false, description: "only those that are open, in_checkout, claimed, declined or expired", schema: {type: string}}
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/RightList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/renewal/search:
    post:
      operationId: findRights
      summary: "Find a caller's first rights, by name, address, order code or seat"
      description: "It lists the first rights of the orders that FindOrders finds in the renewal's sources. Roles: owner, box-office, support, auditor. Command: holdfast renewal find."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RightSearch"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/RightList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/repeat:
    post:
      operationId: repeatDate
      summary: "Repeat a date weekly, as further drafts of its show"
      description: "It adds a draft to the event's show for each of the following weeks, and returns those that it has added. They start on the same weekday at the same local time, also after the clocks have changed. It leaves out dates that are in the past or that the show has, so it is safe to repeat. Roles: owner. Command: holdfast event repeat."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Repetition"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/DateList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/reports/{report}:
    get:
      operationId: getReport
      summary: "Download the sales, tickets, orders or guests of an event"
      description: "It downloads a report, which shows one consistent state of the event. Roles: owner, box-office, support, auditor, viewer, check-in. Command: holdfast report sales."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: report, in: path, required: true, description: "sales, tickets, orders or guests; each is for the roles that need it", schema: {type: string}}
        - {name: format, in: query, required: false, description: "csv, xlsx, table, or json with one object per line, which is the default", schema: {type: string}}
        - {name: dates, in: query, required: false, description: "all: every date of the show; also if the path has a show's name that no date has", schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/review:
    get:
      operationId: getReview
      summary: "List the groups of buyers who share a network, an email domain, a card, a mailbox or a name"
      description: "It groups the orders and entries of all dates of a show. The shard reads each of them for it, so do not poll it. Roles: owner, support. Command: holdfast review list."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Review"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/review/{group}:
    get:
      operationId: getGroup
      summary: "Show the orders and entries of a group, and what cancelling it would refund"
      description: "It reads one group, with its first members and what its cancellation would do. Roles: owner, support. Command: holdfast review show."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: group, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/GroupDetails"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/review/{group}/decision:
    post:
      operationId: decideGroup
      summary: "Allow a group, exclude it from the sale, or also cancel and refund its orders"
      description: "It records a decision for all dates of the show, and replaces an earlier one. It does not bring back orders. Roles: owner. Command: holdfast review decide."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
        - {name: group, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/GroupDecision"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ReviewGroup"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/review/{group}/preview:
    post:
      operationId: previewGroupCancellation
      summary: "Show the refunds and the email that cancelling a group would cause"
      description: "It changes nothing. Roles: owner. Command: holdfast review preview."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: group, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/GroupCancellation"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Announcement"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/scans:
    get:
      operationId: listScans
      summary: "List scans or conflicts, most recently received first"
      description: "Roles: owner, box-office, support, auditor, viewer, check-in. Command: holdfast checkin list."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: conflicts, in: query, required: false, description: "only second check-ins, and offline check-ins of invalid tickets", schema: {type: boolean}}
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ScanList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: scanTicket
      summary: "Check a ticket in or out"
      description: "It checks a ticket in or out. A ticket that may not enter is no error: see Scan.Passes. Roles: owner, box-office, check-in. Command: holdfast checkin scan."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ScanRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Scan"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/scans/import:
    post:
      operationId: importScans
      summary: "Import the scans of a venue's turnstiles"
      description: "It records the scans of a venue's turnstiles, as those of an offline door. A scan with the same code, time and direction counts once, so files may overlap. A line that cannot be read changes nothing. Roles: owner. Command: holdfast turnstile import-scans."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ScanUpload"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ScanImport"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/scans/{scan}/undo:
    post:
      operationId: undoScan
      summary: "Undo a scan"
      description: "Roles: owner, box-office, check-in. Command: holdfast checkin undo."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: scan, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Scan"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/season-report:
    get:
      operationId: getSeasonReport
      summary: "Show each game's tickets, attendance and revenue, beside the last season"
      description: "It has a line for each game of a season, beside the last season's game with the same title. It also lists the show's dates that are in no season, such as play-offs, up to the next season. A game stands for its season, and a show without seasons for all of its dates. Each game is read at one moment. Roles: owner, box-office, support, auditor, viewer. Command: holdfast report season."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: compare, in: query, required: false, description: "the season or show to compare with; by default the organization's last season before this one", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/SeasonReport"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/season-report/export:
    get:
      operationId: exportSeasonReport
      summary: "Download the season's report as a spreadsheet"
      description: "It downloads what GetSeasonReport returns. Roles: owner, box-office, support, auditor, viewer. Command: holdfast report season-file."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: compare, in: query, required: false, description: "the season or show to compare with; by default the organization's last season before this one", schema: {type: string}}
        - {name: format, in: query, required: false, description: "xlsx, which is the default, or csv", schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/seat-changes:
    get:
      operationId: listSeatChanges
      summary: "Follow the states of seats"
      description: "It returns the changes of seats from a revision on, without gaps. If there are none, it waits for up to 10 seconds. Roles: owner, box-office, support, auditor, viewer. Command: holdfast event watch."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: from, in: query, required: false, description: "the first revision; 0 begins with the states of all seats", schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/SeatChangeList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/statement:
    get:
      operationId: getStatement
      summary: "Show the settlement statement of a date or a show"
      description: "It returns the settlement statement of a date, or of all dates of a show. Each date is read at one moment. Roles: owner, box-office, support, auditor, viewer. Command: holdfast report statement."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: dates, in: query, required: false, description: "all: every date of the show, as with a show's name that no date has", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Statement"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/statement/export:
    get:
      operationId: exportStatement
      summary: "Download the settlement statement as a PDF or a spreadsheet"
      description: "It downloads what GetStatement returns. That of a show has the sum, and then each date. Roles: owner, box-office, support, auditor, viewer. Command: holdfast report statement-file."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: dates, in: query, required: false, description: "all: every date of the show, as with a show's name that no date has", schema: {type: string}}
        - {name: format, in: query, required: false, description: "pdf, which is the default, xlsx or csv", schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/turnstile-codes:
    get:
      operationId: listTurnstileCodes
      summary: "List valid and revoked codes for a venue's turnstiles"
      description: "It returns the valid and the revoked codes of the orders that have changed after a cursor, oldest change first. Without one it begins with all orders. Keep NextCursor, which is always set, for the next call. A later item overrules an earlier one with the same code. Limit counts orders. Whoever has a valid code can enter with it. Roles: owner. Command: holdfast turnstile list."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/TurnstileCodeList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/turnstile-codes/export:
    get:
      operationId: exportTurnstileCodes
      summary: "Download a whitelist or a blacklist for a venue's turnstiles"
      description: "It downloads the valid or the revoked ones of all that ListTurnstileCodes returns after a cursor. The file has one code in each line, and nothing else: no heading, quotes or byte order mark. Its name ends in the next cursor and .txt. Roles: owner. Command: holdfast turnstile export."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: revoked, in: query, required: false, description: "the revoked codes instead of the valid ones", schema: {type: boolean}}
        - {name: cursor, in: query, required: false, description: "only what has changed since the export that gave this cursor", schema: {type: string}}
        - {name: add_ons, in: query, required: false, description: "A gate cannot tell bare codes apart, so a whitelist has one kind of them, for one day. A blacklist has all.", schema: {type: boolean}}
        - {name: day, in: query, required: false, description: "for an event with several days: the day whose valid codes you want, from 1", schema: {type: integer}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/unblock:
    post:
      operationId: unblockSeats
      summary: "Put blocked seats back on sale"
      description: "It puts blocked seats back on sale. Roles: owner, box-office. Command: holdfast event unblock."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SeatsRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/SeatsChanged"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/venue:
    post:
      operationId: changeVenue
      summary: "Move an event to another venue, and email every buyer"
      description: "It moves an event to another venue in the same time zone, and emails every buyer. Roles: owner. Command: holdfast event venue."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/VenueChange"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/venue/preview:
    post:
      operationId: previewVenueChange
      summary: "Show the email that a new venue would send"
      description: "It changes nothing, and does not say whether the change would be accepted. Roles: owner. Command: holdfast event venue."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: Idempotency-Key, in: header, required: false, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/VenueChange"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Announcement"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/waitlist:
    get:
      operationId: listWaitlist
      summary: "List the people who wait for returned tickets"
      description: "It lists a date's waitlist, 200 entries at a time, in the order in which they get offers. An entry that has got its offer is no longer on the list. Roles: owner, support. Command: holdfast waitlist list."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: cursor, in: query, required: false, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Waitlist"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/events/{event}/waitlist/{entry}:
    delete:
      operationId: removeFromWaitlist
      summary: "Take a person off the waitlist"
      description: "It takes an entry off the waitlist, and deletes its email address. The person is not told, and can join again unless DecideGroup bans them. It is safe to repeat. Roles: owner, support. Command: holdfast waitlist remove."
      parameters:
        - {name: event, in: path, required: true, schema: {type: string}}
        - {name: entry, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/invitations:
    get:
      operationId: listInvitations
      summary: "List the invitations that have not been answered"
      description: "It lists the invitations that have not been answered. Roles: owner. Command: holdfast invitation list."
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/InvitationList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/invitations/{email}:
    delete:
      operationId: revokeInvitation
      summary: "Withdraw an invitation"
      description: "It withdraws an invitation. It is safe to repeat. Roles: owner. Command: holdfast invitation revoke."
      parameters:
        - {name: email, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    put:
      operationId: invite
      summary: "Invite a colleague by email"
      description: "It invites a person to a role, by email. A repeat replaces the invitation and sends the email again. Roles: owner. Command: holdfast invitation create."
      parameters:
        - {name: email, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/InvitationRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Invitation"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/ledger:
    get:
      operationId: getLedger
      summary: "Read net and tax by month, payment method and tax rate, across events"
      description: "It adds up the receipts and credit notes of all events of the organization. Roles: owner, auditor. Command: holdfast report ledger."
      parameters:
        - {name: period, in: query, required: true, description: "a month such as 2027-03, or a year; in the time zone of each venue", schema: {type: string}}
        - {name: show, in: query, required: false, description: "only the dates of this show", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Ledger"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/ledger/{report}:
    get:
      operationId: exportLedger
      summary: "Download the ledger's totals, or its receipts and credit notes"
      description: "It downloads the totals of GetLedger, or the documents that they add up. Roles: owner, auditor. Command: holdfast report receipts."
      parameters:
        - {name: report, in: path, required: true, description: "totals; or receipts, with a line for each document and tax rate", schema: {type: string}}
        - {name: period, in: query, required: true, description: "a month such as 2027-03, or a year; in the time zone of each venue", schema: {type: string}}
        - {name: show, in: query, required: false, description: "only the dates of this show", schema: {type: string}}
        - {name: format, in: query, required: false, description: "csv, xlsx, table, or json with one object per line, which is the default", schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/mailing-list:
    get:
      operationId: exportMailingList
      summary: "Download all buyers who have agreed to marketing"
      description: "It downloads each email address whose consent to marketing stands, once. It has the proof of the latest consent, and a link with which the customer can withdraw it. Addresses that have bounced within 90 days are left out. Roles: owner. Command: holdfast report mailing-list."
      parameters:
        - {name: format, in: query, required: false, description: "csv, xlsx, or json, which is the default", schema: {type: string}}
      responses:
        "200": {description: Success, content: {"*/*": {schema: {type: string, format: binary}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/order-changes:
    get:
      operationId: listAllOrderChanges
      summary: "List the orders of all events that have changed since a cursor"
      description: "It is ListOrderChanges for all events of the organization, offloaded ones included. A page has orders of at most 25 events, so it can be shorter than the limit, or empty, although there are more. Roles: owner, box-office, support, auditor. Command: holdfast order feed."
      parameters:
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
        - {name: since, in: query, required: false, description: "without a cursor, begin at this time, such as 2027-03-01T00:00:00Z", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/OrderList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/orders/search:
    post:
      operationId: findOrders
      summary: "Find a caller's orders in all events, by name, address, code, invoice number or seat"
      description: "It searches all events of the organization: the one named first, then the coming dates from the next one on, and then the past ones. It finds buyers, friends who hold transferred tickets, addressees of invoices, and open payment links and bank transfers, and forgives mistakes of spelling. It uses POST to keep buyers' names out of URLs. A frontend keeps an index of names in its memory. Until that is complete, as after a start, one request reads about 50,000 orders. If events are left, the response has a cursor for them, even without items, as it has after a full page. Without a text and a state it lists the latest orders first: all of one event, or else 25 of the 40 newest events in memory. Roles: owner, box-office, support, auditor. Command: holdfast order search."
      parameters:
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/FindRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/FoundOrders"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/payment-accounts:
    get:
      operationId: listPaymentAccounts
      summary: "List the accounts at the payment provider that an organization sells with"
      description: "It lists the accounts at the payment provider that the organization's events may name. Roles: owner. Command: holdfast payments accounts."
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PaymentAccountList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: connectPaymentAccount
      summary: "Connect an organization's own account at Stripe, or replace its keys"
      description: "It stores the keys of the organization's own account, after the provider has accepted them. Keys of an account that is connected already replace its keys and settings. Frontends use them within seconds. Roles: owner. Command: holdfast payments connect."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PaymentKeysRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PaymentAccount"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/payment-accounts/{account}:
    delete:
      operationId: disconnectPaymentAccount
      summary: "Delete the keys of an organization's own account"
      description: "It deletes the keys of an organization's own account. Its events then take no payments, and their captures and refunds wait until it is connected again. Roles: owner. Command: holdfast payments disconnect."
      parameters:
        - {name: account, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/payment-accounts/{account}/confirmation:
    post:
      operationId: confirmPaymentAccount
      summary: "Keep an account that a former owner has connected"
      description: "It says that an account which a former owner has connected belongs to the organization. Roles: owner. Command: holdfast payments confirm."
      parameters:
        - {name: account, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/payment-selftests:
    post:
      operationId: runPaymentSelftest
      summary: "Test the Stripe account and its integration with the running site"
      description: "It checks an account and its key. With a test key it also plays payments through the site, on a new event called \"Payment test\", which takes up to 25 seconds. It succeeds also if checks fail. Roles: owner. Command: holdfast payments selftest."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SelftestRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Selftest"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/profile:
    get:
      operationId: getProfile
      summary: "Read the organization's name, logo, colour, texts and legal links"
      description: "It reads how the organization appears to buyers. Roles: owner, box-office, support, auditor, viewer, check-in. Command: holdfast profile show."
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Profile"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    patch:
      operationId: updateProfile
      summary: "Change the organization's name, logo, colour, texts or legal links"
      description: "It changes the fields that the request has, and reports all their mistakes at once. It is safe to repeat. Roles: owner. Command: holdfast profile set."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ProfileUpdate"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Profile"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/profile/test-email:
    post:
      operationId: sendTestEmail
      summary: "Send a test email to yourself"
      description: "It sends an email with the organization's look to the person who calls it, and succeeds also if that fails. A person gets three at once, and then one in ten minutes. Roles: owner. Command: holdfast profile test-email."
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/TestEmail"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/quotas:
    get:
      operationId: listQuotas
      summary: "List quotas, how much of them is used, and payment accounts"
      description: "It reads the organization's quotas and payment accounts, which only an operator can change. Roles: owner, auditor. Command: holdfast organization list."
      parameters:
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/OrganizationList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/sales:
    get:
      operationId: getDailySales
      summary: "Read the sales of each day, across events"
      description: "It adds up each of some days over all events of the organization. Its amounts are those of the ledger. Roles: owner, box-office, support, auditor, viewer. Command: holdfast report days."
      parameters:
        - {name: from, in: query, required: false, description: "the first day, such as 2027-03-08; by default the last day is today, in UTC", schema: {type: string}}
        - {name: days, in: query, required: false, description: "how many days, up to 366; by default 7", schema: {type: integer}}
        - {name: by_show, in: query, required: false, description: "split each total by show, for up to 31 days", schema: {type: boolean}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/DailySales"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/translations/{language}:
    get:
      operationId: listTranslations
      summary: "List the texts of the organization or of an event, with their translations"
      description: "It lists the organizer's own texts with their translations into a language. Roles: owner. Command: holdfast translation list."
      parameters:
        - {name: language, in: path, required: true, description: "en or de", schema: {type: string}}
        - {name: event, in: query, required: false, description: "The event whose texts are listed. Without it: the organization's own texts, and every other text that has a translation.", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Translations"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    patch:
      operationId: updateTranslations
      summary: "Add, change or remove translations"
      description: "It adds, replaces or, with an empty text, removes translations. Others stay. It is safe to repeat. Roles: owner. Command: holdfast translation set."
      parameters:
        - {name: language, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/TranslationsUpdate"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/users:
    get:
      operationId: listUsers
      summary: "List the users and their roles"
      description: "It lists the people who work for the organization. Roles: owner. Command: holdfast user list."
      parameters:
        - {name: cursor, in: query, required: false, schema: {type: string}}
        - {name: limit, in: query, required: false, schema: {type: integer}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/UserList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/users/{email}:
    delete:
      operationId: removeUser
      summary: "Remove a user"
      description: "It ends a person's access at once, with the API keys, read-only links, webhooks and invitations that the person has made. It is safe to repeat. Roles: owner. Command: holdfast user remove."
      parameters:
        - {name: email, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    put:
      operationId: putUser
      summary: "Change a user's role, or invite a new one"
      description: "It changes a user's role. A person who does not work for the organization yet is invited as by Invite, and has the role after accepting. Only an operator adds a person at once. Roles: owner. Command: holdfast user set."
      parameters:
        - {name: email, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/UserRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/UserChange"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/venues:
    get:
      operationId: listVenues
      summary: "List the saved venues"
      description: "It lists the saved venues, ordered by slug. Roles: owner. Command: holdfast venue list."
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/VenueList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/venues/{venue}:
    delete:
      operationId: deleteVenue
      summary: "Delete a saved venue and its seating plans"
      description: "It deletes a saved venue with its seating plans. Roles: owner. Command: holdfast venue delete."
      parameters:
        - {name: venue, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    get:
      operationId: getVenue
      summary: "Show a saved venue and its seating plans"
      description: "It returns a saved venue. Roles: owner. Command: holdfast venue show."
      parameters:
        - {name: venue, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Venue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    put:
      operationId: saveVenue
      summary: "Save a venue, or change its details"
      description: "It saves a venue, or replaces its details. Its seating plans stay. Roles: owner. Command: holdfast venue save."
      parameters:
        - {name: venue, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/VenueDetails"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Venue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/venues/{venue}/plans/{plan}:
    delete:
      operationId: deleteSeatingPlan
      summary: "Delete a seating plan of a saved venue"
      description: "It deletes a seating plan of a saved venue. Roles: owner. Command: holdfast venue delete-plan."
      parameters:
        - {name: venue, in: path, required: true, schema: {type: string}}
        - {name: plan, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Venue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    get:
      operationId: exportSeatingPlan
      summary: "Write a saved seating plan as a YAML file"
      description: "It returns a saved seating plan as a YAML file. Roles: owner. Command: holdfast venue export-plan."
      parameters:
        - {name: venue, in: path, required: true, schema: {type: string}}
        - {name: plan, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ExportedPlan"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    put:
      operationId: saveSeatingPlan
      summary: "Add a seating plan to a saved venue, or replace one"
      description: "It adds a seating plan to a saved venue, or replaces the one of its name. Roles: owner. Command: holdfast venue save-plan."
      parameters:
        - {name: venue, in: path, required: true, schema: {type: string}}
        - {name: plan, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SeatingPlanFile"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Venue"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/voucher-report:
    get:
      operationId: getVoucherReport
      summary: "Read what is owed on vouchers and credit, by month"
      description: "It says what the organization has owed on vouchers and credit in each month, up to the current one. Roles: owner, auditor. Command: holdfast report vouchers."
      parameters:
        - {name: period, in: query, required: true, description: "a month such as 2027-03, or a year; in the time zone of each voucher shop", schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/VoucherReport"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/voucher-shops:
    get:
      operationId: listVoucherShops
      summary: "List the voucher shops"
      description: "It returns the organization's voucher shops, the oldest first. Roles: owner, box-office, support, auditor, viewer. Command: holdfast voucher shops."
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/VoucherShopList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: setUpVouchers
      summary: "Start selling gift vouchers"
      description: "It creates the organization's voucher shop for a currency, and opens its sale. That shop is an event: sell, refund and edit as with any other. It fails with event_conflict if the organization has one already. Roles: owner. Command: holdfast voucher setup."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/VoucherShopRequest"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/VoucherShop"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/vouchers/search:
    post:
      operationId: findVoucher
      summary: "Look up a voucher by its code or its number"
      description: "It returns a voucher of the organization with its history. It changes nothing, and is a POST to keep the code out of URLs. Roles: owner, box-office, support, auditor. Command: holdfast voucher show."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/VoucherSearch"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Voucher"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/webhooks:
    get:
      operationId: listWebhooks
      summary: "List the webhooks"
      description: "It lists the webhooks without their secrets. Roles: owner. Command: holdfast webhook list."
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/WebhookList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: createWebhook
      summary: "Add a webhook"
      description: "It returns a new webhook with its secret, which cannot be read again. A repeat is refused, because the address is taken: if the response is lost, delete the webhook and create another. Roles: owner. Command: holdfast webhook create."
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/WebhookSettings"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Webhook"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/webhooks/{webhook}:
    delete:
      operationId: deleteWebhook
      summary: "Delete a webhook and its deliveries"
      description: "It deletes a webhook and its deliveries. Roles: owner. Command: holdfast webhook delete."
      parameters:
        - {name: webhook, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/None"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
    put:
      operationId: updateWebhook
      summary: "Replace a webhook's settings; its secret stays"
      description: "It replaces a webhook's settings. Its secret and its deliveries stay. Roles: owner. Command: holdfast webhook set."
      parameters:
        - {name: webhook, in: path, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/WebhookUpdate"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Webhook"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/webhooks/{webhook}/deliveries:
    get:
      operationId: listDeliveries
      summary: "List a webhook's latest deliveries"
      description: "It lists a webhook's latest messages. Roles: owner. Command: holdfast webhook deliveries."
      parameters:
        - {name: webhook, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/DeliveryList"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/organizer/webhooks/{webhook}/deliveries/{delivery}/resend:
    post:
      operationId: redeliver
      summary: "Send a delivery again, with the order as it is now"
      description: "It posts a message again, with the same id and the order as it is now. It waits for the receiver, and succeeds also if the delivery fails. Roles: owner. Command: holdfast webhook resend."
      parameters:
        - {name: webhook, in: path, required: true, schema: {type: string}}
        - {name: delivery, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Delivery"}}}}
        "4XX": {$ref: "#/components/responses/Failure"}
        default: {$ref: "#/components/responses/Failure"}
webhooks:
  order:
    post:
      summary: An order has changed
      description: >-
        Each of your webhooks gets this request, signed as Standard Webhooks specifies. It is repeated until you answer
        with 2xx or 410.
      security: []
      parameters:
        - {name: webhook-id, in: header, required: true, schema: {type: string}}
        - {name: webhook-timestamp, in: header, required: true, schema: {type: string}}
        - {name: webhook-signature, in: header, required: true, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/WebhookMessage"}}}}
      responses:
        "2XX": {description: The message has arrived}
components:
  securitySchemes:
    key: {type: http, scheme: bearer, description: An API key or the session of a person}
  responses:
    Failure:
      description: >-
        400 a field is wrong, 401 the key is not valid, 403 the role does not allow it, 404 not found in your organization,
        409 refused, 422 the Idempotency-Key was used for other contents, 429 too many requests, 503 not available now.
      headers: {Request-Id: {description: Names the request in the log of the frontend, schema: {type: string}}}
      content: {application/json: {schema: {$ref: "#/components/schemas/Failure"}}}
  schemas:
    APIKey:
      properties:
        name: {type: string}
        role: {type: string, enum: [owner, box-office, check-in, viewer, support, auditor]}
        fingerprint: {type: string, description: tells the key from earlier ones of its name in the audit log}
        made_by: {type: string, description: 'made_by is an owner''s address, another key, or an operator. The key ends when its maker is no longer an owner.'}
        made_at: {type: string, format: date-time}
        last_used_at: {type: string, format: date-time, description: the last use may be up to an hour later}
        key: {type: string, description: the secret; only when the key is created}
      type: object
      required: [name, role, fingerprint, made_by, made_at]
      description: APIKey lets a program act for an organization.
    APIKeyList:
      properties:
        items: {items: {$ref: '#/components/schemas/APIKey'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: APIKeyList is a page of API keys, ordered by name.
    APIKeyRequest:
      properties:
        name: {type: string, description: '1 to 40 lower-case letters, digits and dashes'}
        role: {type: string, enum: [owner, box-office, check-in, viewer, support, auditor]}
      additionalProperties: false
      type: object
      required: [name, role]
      description: APIKeyRequest describes a new API key.
    AddressRecord:
      properties:
        confirmed_at: {type: string, format: date-time, description: when its owner first showed that they read its emails}
        consent: {$ref: '#/components/schemas/Consent', description: to marketing}
        withdrawn_at: {type: string, format: date-time, description: when they last asked for no marketing}
        bounced_at: {type: string, format: date-time}
        complained_at: {type: string, format: date-time, description: when they reported an email as spam; an erasure keeps only this}
      type: object
      description: AddressRecord is what an organization knows of an email address, apart from its orders.
    AffectedRecord:
      properties:
        kind: {type: string, description: as in PersonalRecord}
        event: {type: string}
        title: {type: string}
        date: {type: string, description: its start and place}
        code: {type: string}
        name: {type: string}
        tickets: {type: integer, description: tickets counts the person's valid tickets. They stay valid.}
        due: {$ref: '#/components/schemas/Money', description: 'due is what the person still has to pay, and owed what they are to get back. Neither changes, but they get no more emails.'}
        owed: {$ref: '#/components/schemas/Money'}
        vouchers: {items: {$ref: '#/components/schemas/Money'}, type: array, description: 'vouchers has the balance of each gift voucher that is not used up. They stay valid, but cannot be sent again.'}
        invoices: {items: {type: string}, type: array, description: invoices has the numbers of invoices and their credit notes. They keep their addressee until the end of kept_until_year.}
        kept_until_year: {type: integer}
        effects: {items: {type: string}, type: array, description: 'effects says all this in English sentences, and what else would happen, such as that a payment link is cancelled.'}
      type: object
      required: [kind, event, title]
      description: AffectedRecord is a record of personal data, with what depends on it.
    Alert:
      properties:
        title: {type: string}
        text: {type: string}
        orders: {items: {type: string}, type: array, description: ids of some orders that have the problem}
        group: {type: string, description: 'the id of a suspicious group: see GetGroup'}
      type: object
      required: [title, text]
      description: Alert describes a problem and what to do about it.
    AllocateRequest:
      properties:
        seats: {items: {type: string}, type: array, description: 'each as SECTION/ROW/NUMBER, or a whole row as SECTION/ROW'}
        to: {type: string, description: 'the name of an allocation, or public'}
      additionalProperties: false
      type: object
      required: [seats, to]
      description: AllocateRequest names seats and their new allocation.
    AllocationCounts:
      properties:
        name: {type: string}
        capacity: {type: integer}
        unsold: {type: integer, description: 'not held, in payment, sold or blocked'}
        held: {type: integer}
        paying: {type: integer}
        sold: {type: integer}
        blocked: {type: integer}
        available: {type: integer, description: 'How many tickets can still be sold. At a festival that can be fewer than are unsold, because ticket types share their days.'}
        shortage: {type: string, description: 'Why none is available: sold_out, day_full or day_over. Only the total and the tiers have it.'}
      type: object
      required: [name, capacity, unsold, held, paying, sold, blocked, available]
      description: AllocationCounts counts the seats of an allocation.
    AllocationList:
      properties:
        items: {items: {$ref: '#/components/schemas/DateAllocation'}, type: array}
      type: object
      required: [items]
      description: AllocationList is ordered by the start of the dates.
    Amounts:
      properties:
        price_minor: {type: integer}
        discount_minor: {type: integer}
        fees_minor: {type: integer}
        tax_minor: {type: integer}
        tax_included_minor: {type: integer}
        total_minor: {type: integer, description: 'the sum of the others, except for tax_included_minor'}
      type: object
      required: [price_minor, discount_minor, fees_minor, tax_minor, tax_included_minor, total_minor]
      description: Amounts is holdfast.Amounts with its total.
    Announcement:
      properties:
        change: {type: string, description: 'in English, with all times'}
        orders: {type: integer, description: those that have tickets}
        emails: {type: integer, description: 'For a change: the orders with an address; friends who hold tickets get an email too. For an email to the holders: the people who get it.'}
        season_tickets: {type: integer, description: 'The season tickets that cover the date. The other figures include their orders, holders and shares.'}
        dates: {items: {type: string}, type: array, description: 'For a cancellation of all dates: their names.'}
        refund: {$ref: '#/components/schemas/Money', description: 'For a cancellation: what the payment provider would refund, and what you would have to return yourself.'}
        manual: {$ref: '#/components/schemas/Money'}
        credit: {$ref: '#/components/schemas/Money', description: 'For a cancellation: what vouchers have paid, which buyers would get as credit. Absent if nothing.'}
        subject: {type: string, description: 'The email for one of the orders, in the shop''s language and without the buyer''s name. Empty if nobody gets one.'}
        text: {type: string}
        html: {type: string}
      type: object
      required: [change, orders, emails]
      description: Announcement is what buyers would get after a change of their event, or from an email to its holders.
    Answer:
      properties:
        question: {type: string}
        seat: {type: string, description: if it was asked for each ticket}
        answer: {type: string}
      type: object
      required: [question, answer]
      description: Answer is the answer of a ticket's holder, or of the buyer, to a question of the checkout, which may have been removed since.
    AttackResults:
      properties:
        entries: {type: integer, description: of the waiting room or the ballot}
        turns: {type: integer, description: sessions and offers}
        tickets: {type: integer}
        voided: {type: integer, description: payments that the shop has refused because of a limit or a ban}
      type: object
      required: [entries, turns, tickets, voided]
      description: AttackResults says what a script has got.
    Attendance:
      properties:
        tickets: {type: integer, description: 'tickets that are valid or have entered, without add-ons'}
        arrived: {type: integer, description: tickets that have entered at least once}
        inside: {type: integer, description: tickets that are inside now}
        conflicts: {type: integer, description: entries too many}
        doors: {items: {$ref: '#/components/schemas/DoorCount'}, type: array}
        days: {items: {$ref: '#/components/schemas/DayCount'}, type: array, description: absent for an event of one day}
        season_tickets: {type: integer, description: the season tickets among tickets}
        season_arrived: {type: integer, description: and among arrived}
      type: object
      required: [tickets, arrived, inside, conflicts, doors]
      description: Attendance counts who is in.
    AttentionList:
      properties:
        items: {items: {$ref: '#/components/schemas/EventAttention'}, type: array}
        open_bank_entries: {type: integer, description: 'open_bank_entries counts those that wait for staff, or whose import was interrupted. Only the roles that record payments get it.'}
      type: object
      required: [items]
      description: AttentionList has the newest events first, and at most 100.
    AuditCheck:
      properties:
        name: {type: string}
        ok: {type: boolean}
        detail: {type: string}
      type: object
      required: [name, ok, detail]
      description: AuditCheck is one comparison of what buyers were told, what the cluster has, and what the provider has charged.
    AuditList:
      properties:
        items: {items: {$ref: '#/components/schemas/AuditRecord'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: AuditList is a page of audit records, oldest first.
    AuditRecord:
      properties:
        time: {type: string, format: date-time}
        author: {type: string}
        action: {type: string}
        outcome: {type: string}
        change: {type: string, description: 'the changed fields in one line, for people'}
        before: {additionalProperties: true, type: object}
        after: {additionalProperties: true, type: object}
        log_index: {type: integer}
        omitted: {type: integer, description: 'the record stands for this many such actions, whose details were not kept'}
      type: object
      required: [time, author, action, outcome, log_index]
      description: AuditRecord is one record of the audit log.
    Balance:
      properties:
        kept_minor: {type: integer, description: kept of refunded tickets; part of the revenue}
        pending_minor: {type: integer, description: refunds that are not completed}
        exchanged_minor: {type: integer, description: 'payments that exchanges have taken to other dates, less those that they have brought'}
        outside_minor: {type: integer, description: 'payments less refunds that bypass the provider, and open invoices'}
        capturing_minor: {type: integer, description: 'sold, and not captured yet'}
        overdrawn_minor: {type: integer, description: chargebacks of money that was already refunded}
        provider_minor: {type: integer, description: captures less the provider's refunds and chargebacks}
      type: object
      required: [kept_minor, pending_minor, exchanged_minor, outside_minor, capturing_minor, overdrawn_minor, provider_minor]
      description: Balance explains the difference between an event's revenue and the money at the payment provider, before the provider's own fees.
    Ballot:
      properties:
        phase: {type: string}
        state: {type: string, description: 'upcoming, open, closed, sealed, drawing, decided or abandoned'}
        ended: {type: boolean, description: no entry can get seats any more}
        summary: {type: string, description: 'the state and what comes next, for people'}
        problem: {type: string, description: 'Why the draw does not take place, and what to do about it. It is missing while all is well.'}
        dates: {items: {type: string}, type: array, description: the ids of the published dates that take part}
        opens_at: {type: string, format: date-time}
        rules: {$ref: '#/components/schemas/BallotRules'}
        entries: {type: integer}
        banned: {type: integer, description: entries that staff excluded before the seal}
        digest: {type: string, description: 'the SHA-256 of the sealed record, in hex'}
        draw_at: {type: string, format: date-time, description: when the draw becomes possible}
        round: {type: integer, description: of the beacon}
        drawn_at: {type: string, format: date-time}
        decided_at: {type: string, format: date-time}
        winners: {type: integer, description: entries that got seats in the draw}
        seats: {type: integer, description: their tickets}
        offers: {type: integer, description: 'entries that were offered seats so far, the winners included'}
        waiting: {type: integer, description: entries that may still get an offer}
        reminded_at: {type: string, format: date-time, description: when those who have not paid were last reminded}
      type: object
      required: [phase, state, ended, summary, dates, opens_at, rules, entries, winners, seats, offers, waiting]
      description: Ballot is the state of a ballot.
    BallotDemand:
      properties:
        ballot: {$ref: '#/components/schemas/Ballot'}
        total: {$ref: '#/components/schemas/Demand'}
        available: {type: integer, description: 'seats of the ballot that are available now, on all dates'}
        paid: {type: integer, description: offers that are bought}
        unpaid: {type: integer, description: offers whose seats are still held}
        wheelchairs: {type: integer, description: spaces that are wished for}
        available_wheelchairs: {type: integer}
        dates: {items: {$ref: '#/components/schemas/DemandRow'}, type: array}
        sections: {items: {$ref: '#/components/schemas/DemandRow'}, type: array}
        prices: {items: {$ref: '#/components/schemas/DemandRow'}, type: array, description: from the lowest}
      type: object
      required: [ballot, total, available, paid, unpaid, wheelchairs, available_wheelchairs, dates, sections, prices]
      description: BallotDemand compares the wishes of a ballot with its seats.
    BallotRules:
      properties:
        closes_at: {type: string, format: date-time, description: the end of the time to enter}
        draw_after_ms: {type: integer, description: the least time between the seal and the draw}
        beacon: {type: string, description: 'quicknet, chain or none'}
        pay_within_ms: {type: integer, description: from a winner's email on}
      type: object
      required: [closes_at, draw_after_ms, beacon, pay_within_ms]
      description: BallotRules are the settings of a phase that is a ballot.
    BankAccount:
      properties:
        account: {type: string}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        complete_until: {type: string, description: The last day before the first gap. It is empty if no file has covered a whole day.}
        gaps: {items: {type: string}, type: array, description: 'gaps has the days for which a statement is missing, as in 2027-01-12/2027-01-14. A gap is reported for 60 days.'}
      type: object
      required: [account, currency]
      description: BankAccount says which days of an account have been imported.
    BankAccountList:
      properties:
        items: {items: {$ref: '#/components/schemas/BankAccount'}, type: array}
        open: {type: integer}
        unfinished: {type: integer, description: unfinished counts the entries of an import that was interrupted. Any later import books them.}
      type: object
      required: [items, open, unfinished]
      description: BankAccountList also counts the entries that are not booked yet.
    BankAssignment:
      properties:
        orders: {items: {type: string}, type: array, description: 'Each is the number of an invoice, the id of an order, or EVENT/CODE. It may end in an amount, as in E7-000012=40.00. Without one, an order gets what it owes, and the last gets the rest.'}
      additionalProperties: false
      type: object
      required: [orders]
      description: BankAssignment says where all of an entry's money goes.
    BankEntry:
      properties:
        id: {type: string}
        account: {type: string}
        booked_on: {type: string}
        amount: {$ref: '#/components/schemas/Money', description: negative if the money went out}
        kind: {type: string, enum: [payment, reversal, returned_refund, payout]}
        name: {type: string, description: 'The other party, and what they have written. Only the answer to an import, and an open entry, have these.'}
        iban: {type: string}
        text: {type: string}
        result: {type: string, enum: [booked, open, known, waiting, ignored], description: 'booked: its orders have it. open: staff must assign or dismiss it. known: an earlier file had it. waiting: a later import will book it. ignored: it is about no order, or is dismissed.'}
        reason: {type: string, description: 'Why it is not booked: no_reference, other_currency, other_account, several_orders, maybe_recorded, no_payment, no_refund, refused, unfinished, pending, batch, debit, too_old or dismissed.'}
        explanation: {type: string, description: the result in words}
        orders: {items: {$ref: '#/components/schemas/BankOrder'}, type: array}
        suggestions: {items: {$ref: '#/components/schemas/BankOrder'}, type: array, description: 'Only the list of open entries has these, the likeliest first. Their amounts are what the orders owe.'}
      type: object
      required: [id, account, amount, kind, result, explanation]
      description: BankEntry is one movement of money on the organization's account.
    BankEntryList:
      properties:
        items: {items: {$ref: '#/components/schemas/BankEntry'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: BankEntryList is a page of open entries.
    BankImport:
      properties:
        items: {items: {$ref: '#/components/schemas/BankEntry'}, type: array}
        booked: {type: integer}
        open: {type: integer}
        known: {type: integer}
        waiting: {type: integer}
        ignored: {type: integer}
        accounts: {items: {$ref: '#/components/schemas/BankAccount'}, type: array, description: 'accounts has those of the file, as they are after the import.'}
        future_day: {type: string, description: 'future_day is the file''s last day, if that has yet to come. Its entries are booked, but it makes no day complete.'}
        columns: {additionalProperties: {type: string}, type: object, description: columns has the heading that each field of a table was read from.}
      type: object
      required: [items, booked, open, known, waiting, ignored, accounts]
      description: BankImport has the result of each entry of a file, the oldest first, and counts them by their results.
    BankImportRequest:
      properties:
        data: {type: string, contentEncoding: base64, description: 'camt.052, 053 or 054, MT940, OFX, a zip of those, or a table in CSV or XLSX'}
        encoding: {type: string, description: 'the encoding of a text file that is not Unicode, such as windows-1252'}
        columns: {items: {type: string}, type: array, description: 'FIELD=HEADING, or FIELD= if the table lacks the field; others are guessed'}
        account: {type: string, description: 'your account''s IBAN, for a table without it'}
        currency: {type: string, description: 'such as eur, for a table without it'}
        dry_run: {type: boolean, description: only show what would happen}
      additionalProperties: false
      type: object
      required: [data]
      description: BankImportRequest has a file, and says how to read it.
    BankOrder:
      properties:
        event: {type: string, description: its name}
        order: {type: string, description: its id}
        code: {type: string}
        invoice: {type: string}
        amount: {$ref: '#/components/schemas/Money'}
        surplus_minor: {type: integer, description: 'The part of a new payment that is not due, and becomes a refund.'}
        buyer: {type: string, description: 'Only a suggestion has these. It fits by the reference, a similar_reference, the buyer''s name, or the amount.'}
        fits_by: {items: {type: string}, type: array}
      type: object
      required: [event, order, amount]
      description: BankOrder is an order with an amount.
    BankRefund:
      properties:
        event: {type: string, description: its name}
        order: {type: string, description: its id}
        code: {type: string}
        invoice: {type: string}
        amount: {$ref: '#/components/schemas/Money'}
        surplus_minor: {type: integer, description: 'The part of a new payment that is not due, and becomes a refund.'}
        buyer: {type: string, description: 'Only a suggestion has these. It fits by the reference, a similar_reference, the buyer''s name, or the amount.'}
        fits_by: {items: {type: string}, type: array}
        refund: {type: integer, description: its number in the order}
        name: {type: string}
        iban: {type: string}
        account: {type: string, description: 'account is yours, which the money was paid to.'}
        file: {type: string, description: the id of the file that has it}
        obstacle: {type: string, description: 'obstacle says why it cannot be in a file. Pay it yourself, and record that with payOutRefund.'}
      type: object
      required: [event, order, amount, refund]
      description: BankRefund is money that must go back to the account from which it came.
    BankRefundList:
      properties:
        items: {items: {$ref: '#/components/schemas/BankRefund'}, type: array}
        files: {items: {$ref: '#/components/schemas/RefundFile'}, type: array}
      type: object
      required: [items, files]
      description: BankRefundList has the refunds, and the files that have any of them.
    BankTransfer:
      properties:
        reference: {type: string}
        hold: {type: string}
        state: {type: string, enum: [open, paid, expired, cancelled]}
        amount: {$ref: '#/components/schemas/Money'}
        due: {$ref: '#/components/schemas/Money', description: 0 once it is cancelled or has an order}
        due_on: {type: string, description: 'the last day on which the money may arrive, such as 2027-01-12'}
        order: {type: string, description: a cancelled one if its money has bought nothing}
        seats: {items: {$ref: '#/components/schemas/Seat'}, type: array, description: while they are held}
        name: {type: string, description: 'only in a list, and until there is an order, like the address'}
        email: {type: string}
      type: object
      required: [reference, hold, state, amount, due, due_on]
      description: BankTransfer is a hold that waits for its buyer's transfer, or has done so.
    BankTransfers:
      properties:
        items: {items: {$ref: '#/components/schemas/BankTransfer'}, type: array}
      type: object
      required: [items]
      description: BankTransfers is a list of transfers.
    Billing:
      properties:
        name: {type: string, description: of a company or a person}
        address: {type: string}
        tax_id: {type: string, description: such as a VAT number}
      type: object
      required: [name, address]
      description: Billing is the addressee of an invoice.
    BoxOfficeHoldRequest:
      properties:
        hold: {type: string, description: 'The selected tickets replace those of this hold. Its add-ons stay, unless they are selected.'}
        basket: {type: string, description: 'The hold joins the basket of this one, on another date of the show. Selling the basket''s first hold then sells all.'}
        seat_indexes: {items: {type: integer}, type: array, description: 'seats and standing tickets by their numbers, as a hold lists them. They come before the selection.'}
        seats: {items: {type: string}, type: array, description: each as SECTION/ROW/NUMBER}
        best: {type: integer, description: 'this many of the best available seats, side by side'}
        wheelchair: {type: integer, description: 'a wheelchair space and seats beside it, this many in all'}
        general: {type: integer, description: this many general-admission tickets}
        section: {type: string, description: 'for best, wheelchair and general: only this section'}
        tier: {type: string, description: 'for best and wheelchair: only this price tier'}
        allow_apart: {type: boolean, description: the best seats need not be side by side}
        allocation: {type: string, description: for best and general; named seats can be in any}
        add_ons: {additionalProperties: {type: integer}, type: object, description: 'the count of each add-on, by its name'}
        price_types: {items: {type: string}, type: array, description: 'those of the tickets, in their order'}
        price_minor: {type: integer, description: 'what the customer chooses to pay for each ticket that has a price range, such as 15.00'}
        donation_minor: {type: integer, description: 'what the customer donates on top, such as 5.00'}
        access_code: {type: string, description: 'the customer''s access code, for its price type and allocation; it counts as one use'}
        vouchers: {items: {type: string}, type: array, description: 'vouchers has the codes of gift vouchers that will pay for the hold, and remove_vouchers the ids of those that no longer will.'}
        remove_vouchers: {items: {type: string}, type: array}
      additionalProperties: false
      type: object
      description: BoxOfficeHoldRequest asks for seats for a customer of the box office.
    Breakdown:
      properties:
        by: {type: string}
        shared: {type: boolean, description: 'true if the rows share the same available seats, so their Available counts overlap'}
        rows: {items: {$ref: '#/components/schemas/BreakdownRow'}, type: array}
      type: object
      required: [by, rows]
      description: Breakdown is a table of sales grouped by tier, price type, sale phase or add-on (such as parking).
    BreakdownRow:
      properties:
        name: {type: string}
        sold: {type: integer, description: 'tickets sold, less those that were never paid or were exchanged'}
        refunded: {type: integer, description: 'tickets refunded, whether or not their seats are back on sale'}
        off_sale: {type: integer, description: refunded tickets whose seats are not back on sale; not in Days}
        unpaid: {type: integer, description: 'tickets of orders that wait to be paid again; not in sold, and not in Days'}
        returned: {type: integer, description: 'part of sold: tickets that wait for their resale; not in Days'}
        held: {type: integer, description: includes seats in payment}
        revenue_minor: {type: integer}
        fees_minor: {type: integer, description: fees included in revenue_minor}
        tax_minor: {type: integer, description: 'tax in revenue_minor, whether added to prices or included in them'}
        available: {type: integer}
        money_only: {type: boolean, description: 'money_only marks revenue without seats of its own, such as kept fees. With these rows, the revenue adds up.'}
      type: object
      required: [sold, refunded, off_sale, unpaid, held, revenue_minor, fees_minor, tax_minor, available]
      description: BreakdownRow is one row of a Breakdown.
    BuyerChange:
      properties:
        name: {type: string}
        email: {type: string}
        billing: {$ref: '#/components/schemas/Billing', description: 'The addressee of the invoice. With it, the order''s receipt is an invoice, under the same number.'}
        ticket: {type: integer, description: These two put another name on a personalized ticket.}
        ticket_name: {type: string, description: the new name on that ticket}
      additionalProperties: false
      type: object
      description: BuyerChange has the values to replace.
    BuyerSearch:
      properties:
        email: {type: string}
      additionalProperties: false
      type: object
      required: [email]
      description: BuyerSearch has the address to look for.
    Cancellation:
      properties:
        all_dates: {type: boolean, description: 'also cancel the show''s other published dates that have not started, with one email for each purchase'}
        credit_days: {type: integer, description: let buyers choose credit for up to 14 days; then the money of the others goes back}
        text: {type: string, description: 'a custom message for the email, as plain text of at most 4000 bytes'}
        confirm: {type: boolean, description: 'confirm the change, which is needed if the event has orders'}
      additionalProperties: false
      type: object
      description: Cancellation cannot be undone.
    CashReport:
      properties:
        day: {type: string}
        totals: {items: {$ref: '#/components/schemas/CashierTotal'}, type: array}
      type: object
      required: [day, totals]
      description: CashReport has one total for each cashier, currency and payment method.
    CashierTotal:
      properties:
        cashier: {type: string, description: as in holdfast.Order.cashier}
        by: {type: string, description: 'cash, card, transfer, invoice, voucher or complimentary'}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        orders: {type: integer}
        tickets: {type: integer}
        sold_minor: {type: integer, description: 'sold_minor is the total of those orders at their sale, less what exchanged tickets have paid. It includes invoices that are open, or were cancelled later.'}
        collected_minor: {type: integer, description: collected_minor is what this cashier took in this way for invoices that were open.}
        corrected_minor: {type: integer, description: 'corrected_minor is what corrections have moved to this method, of the payments that this cashier took; negative if they have moved it away.'}
        refunded_minor: {type: integer, description: 'refunded_minor is what this cashier paid out in this way, no matter who sold the orders, or when. It includes what was cancelled or refunded of the open invoices that this cashier sold.'}
      type: object
      required: [cashier, by, currency, orders, tickets, sold_minor, collected_minor, corrected_minor, refunded_minor]
      description: CashierTotal is what one cashier has sold and paid out with one payment method and one currency.
    ChangeLinkRequest:
      properties:
        tickets: {items: {type: string}, type: array, description: 'a ticket or add-on that ends, by its number, name or id'}
        all: {type: boolean, description: all valid tickets and add-ons that the buyer holds; refused if they are in several orders}
        date: {type: string, description: the name or the id of another date of the show}
        seats: {items: {type: string}, type: array, description: each as SECTION/ROW/NUMBER}
        best: {type: integer, description: 'this many of the best available seats, side by side'}
        wheelchair: {type: integer, description: 'a wheelchair space and seats beside it, this many in all'}
        general: {type: integer, description: this many general-admission tickets}
        section: {type: string, description: 'for best, wheelchair and general: only this section'}
        tier: {type: string, description: 'for best and wheelchair: only this price tier'}
        allow_apart: {type: boolean, description: the best seats need not be side by side}
        allocation: {type: string, description: for best and general; named seats can be in any}
        add_ons: {additionalProperties: {type: integer}, type: object, description: 'the count of each add-on, by its name'}
        price_types: {items: {type: string}, type: array, description: of the new tickets; by default those of the old ones}
        access_code: {type: string, description: 'the customer''s access code, for its price type and allocation; it counts as one use'}
        discount_percent: {type: string, description: 'take this percentage off the prices, such as 12.5'}
        discount_minor: {type: integer, description: 'take this amount off the prices together, such as 5.00'}
        promo: {type: string, description: a promo code of the event; it counts as one use}
        without_fees: {type: boolean, description: leave out the fees of the online shop}
        by: {type: string, description: 'how you have taken the difference, or paid it out: cash, card or transfer'}
        waive: {type: boolean, description: charge and refund nothing}
        difference_minor: {type: integer, description: 'The change is refused with holdfast.AmountMismatch if the difference is another now. It is required unless the difference is 0 or waived, or the buyer pays it through a link.'}
        valid_for: {type: string, description: 'how long the seats are held, from 1m to 168h; by default 24h'}
      additionalProperties: false
      type: object
      description: ChangeLinkRequest is a change with a difference to pay.
    ChangeNotice:
      properties:
        kind: {type: string, description: 'One of wheelchair_space_ends, companion_seat_ends, seat_differs, price_type_ends, discount_ends, transfer_ends, companion_left_alone, add_on_left_alone, ticket_stays and refund_deducted.'}
        seat: {type: integer, description: 'of the present ticket that it is about, on the old date'}
        text: {type: string}
      type: object
      required: [kind, seat, text]
      description: ChangeNotice names something that a change does not keep, or leaves behind.
    ChangePreview:
      properties:
        date: {type: string, description: the name of the date of the new seats}
        tickets: {items: {type: string}, type: array, description: the names of those that end}
        seats: {items: {$ref: '#/components/schemas/Seat'}, type: array, description: the new seats and add-ons}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        old_minor: {type: integer, description: 'what was paid for the tickets that end, and is not refunded'}
        new_minor: {type: integer, description: 'what the new ones cost, with the discount, fees and tax'}
        discount_minor: {type: integer, description: What the discount takes off the prices of the new ones.}
        notices: {items: {$ref: '#/components/schemas/ChangeNotice'}, type: array, description: tell the buyer before the change}
        difference_minor: {type: integer, description: 'What the buyer pays or, if it is negative, gets back. It is 0 if it is waived.'}
        payouts: {items: {$ref: '#/components/schemas/Payout'}, type: array, description: how a negative difference goes back}
      type: object
      required: [date, seats, currency, old_minor, new_minor, difference_minor]
      description: ChangePreview is what a change would do.
    ChangeRequest:
      properties:
        tickets: {items: {type: string}, type: array, description: 'a ticket or add-on that ends, by its number, name or id'}
        all: {type: boolean, description: all valid tickets and add-ons that the buyer holds; refused if they are in several orders}
        date: {type: string, description: the name or the id of another date of the show}
        seats: {items: {type: string}, type: array, description: each as SECTION/ROW/NUMBER}
        best: {type: integer, description: 'this many of the best available seats, side by side'}
        wheelchair: {type: integer, description: 'a wheelchair space and seats beside it, this many in all'}
        general: {type: integer, description: this many general-admission tickets}
        section: {type: string, description: 'for best, wheelchair and general: only this section'}
        tier: {type: string, description: 'for best and wheelchair: only this price tier'}
        allow_apart: {type: boolean, description: the best seats need not be side by side}
        allocation: {type: string, description: for best and general; named seats can be in any}
        add_ons: {additionalProperties: {type: integer}, type: object, description: 'the count of each add-on, by its name'}
        price_types: {items: {type: string}, type: array, description: of the new tickets; by default those of the old ones}
        access_code: {type: string, description: 'the customer''s access code, for its price type and allocation; it counts as one use'}
        discount_percent: {type: string, description: 'take this percentage off the prices, such as 12.5'}
        discount_minor: {type: integer, description: 'take this amount off the prices together, such as 5.00'}
        promo: {type: string, description: a promo code of the event; it counts as one use}
        without_fees: {type: boolean, description: leave out the fees of the online shop}
        by: {type: string, description: 'how you have taken the difference, or paid it out: cash, card or transfer'}
        waive: {type: boolean, description: charge and refund nothing}
        difference_minor: {type: integer, description: 'The change is refused with holdfast.AmountMismatch if the difference is another now. It is required unless the difference is 0 or waived, or the buyer pays it through a link.'}
      additionalProperties: false
      type: object
      description: ChangeRequest names the tickets that end, and what changes.
    Check:
      properties:
        check: {type: string}
        problem: {type: string, description: what is wrong and how to fix it; empty if the check passed}
        warning: {type: string, description: a recommendation that does not block the sale}
        skipped: {type: boolean, description: 'the check was not made, or only in part; the warning says why'}
      type: object
      required: [check]
      description: Check is the result of one check.
    Checks:
      properties:
        checks: {items: {$ref: '#/components/schemas/Check'}, type: array}
      type: object
      required: [checks]
      description: Checks has the result of each check.
    Code:
      properties:
        id: {type: string, description: the code's hash}
        state: {type: string}
        uses: {type: integer}
        phase: {type: string}
        allocation: {type: string}
        price_type: {type: string}
        uses_max: {type: integer, description: 0 means no limit}
        seats: {type: string}
      type: object
      required: [id, state, uses, uses_max]
      description: Code is an access code with its terms.
    CodeCount:
      properties:
        codes: {type: integer}
        skipped: {type: integer, description: codes that stay revoked}
      type: object
      required: [codes]
      description: CodeCount counts the access codes that were changed.
    CodeGroup:
      properties:
        phase: {type: string}
        allocation: {type: string}
        price_type: {type: string}
        uses_max: {type: integer, description: 0 means no limit}
        codes: {type: integer}
        revoked: {type: integer}
        used: {type: integer, description: codes with at least one use}
        uses: {type: integer}
      type: object
      required: [uses_max, codes, revoked, used, uses]
      description: CodeGroup counts the codes that have the same terms.
    CodeGroups:
      properties:
        items: {items: {$ref: '#/components/schemas/CodeGroup'}, type: array}
      type: object
      required: [items]
      description: CodeGroups has the groups of an event's access codes, in the order of their creation.
    CodeList:
      properties:
        items: {items: {$ref: '#/components/schemas/Code'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: CodeList is a page of access codes.
    CodePool:
      properties:
        available: {type: integer, description: codes that no ticket has had}
        waiting: {type: integer, description: waiting counts the valid tickets that have only a signed code.}
        warnings: {items: {type: string}, type: array, description: about the file of an upload}
      type: object
      required: [available, waiting]
      description: CodePool describes an event's pool of codes.
    CodePoolUpload:
      properties:
        data: {type: string, contentEncoding: base64, description: 'one code in each line, or CSV or XLSX with a column Code'}
        encoding: {type: string, description: 'the encoding of a text file that is not Unicode, such as windows-1252'}
      additionalProperties: false
      type: object
      required: [data]
      description: CodePoolUpload has a file of codes.
    CodeRevocation:
      properties:
        codes: {items: {type: string}, type: array, description: 'the codes, or their ids'}
      additionalProperties: false
      type: object
      required: [codes]
      description: CodeRevocation names access codes.
    CodesRequest:
      properties:
        codes: {items: {type: string}, type: array, description: 'each has at least 6 characters; case, spaces and dashes do not matter'}
        uses: {type: integer, description: 'orders for which each code is good: 1 by default, and 0 for any number'}
        phase: {type: string, description: the codes are valid only in this phase}
        allocation: {type: string, description: the codes unlock the seats of this allocation}
        price_type: {type: string, description: 'the codes unlock this price type, and give it to the seats'}
        seats: {items: {type: string}, type: array, description: the codes are good for these seats only}
      additionalProperties: false
      type: object
      required: [codes]
      description: CodesRequest has access codes of your choice, and their terms.
    Consent:
      properties:
        at: {type: string, format: date-time}
        wording: {type: string, description: 'of the box that the buyer has ticked, in their language'}
        event: {type: string, description: empty if it was given without a purchase}
        confirmed_at: {type: string, format: date-time, description: confirmed_at is when the owner of the address confirmed it. v0.1.0 did not ask for that.}
        withdrawn_at: {type: string, format: date-time, description: a report of spam is a withdrawal too}
      type: object
      required: [at, wording, event]
      description: Consent is an opt-in to marketing.
    Count:
      properties:
        text: {type: string}
        count: {type: integer}
      type: object
      required: [text, count]
      description: Count is a labelled number.
    Counts:
      properties:
        capacity: {type: integer}
        unsold: {type: integer, description: 'not held, in payment, sold or blocked'}
        held: {type: integer}
        paying: {type: integer}
        sold: {type: integer}
        blocked: {type: integer}
        available: {type: integer, description: 'How many tickets can still be sold. At a festival that can be fewer than are unsold, because ticket types share their days.'}
        shortage: {type: string, description: 'Why none is available: sold_out, day_full or day_over. Only the total and the tiers have it.'}
      type: object
      required: [capacity, unsold, held, paying, sold, blocked, available]
      description: Counts holds the number of seats in each state.
    CrowdResults:
      properties:
        answered: {type: integer, description: visitors whose visit came to an end}
        dropped: {type: integer, description: visitors who gave up on a request without an answer}
        turned_away: {type: integer, description: 'visitors who could not join the waiting room, and were told why'}
        wait: {$ref: '#/components/schemas/Percentiles', description: 'until the turn, of those who had one'}
        join: {$ref: '#/components/schemas/Percentiles', description: from the arrival until the visitor is in the waiting room}
        hold: {$ref: '#/components/schemas/Percentiles'}
        checkout: {$ref: '#/components/schemas/Percentiles'}
        polls: {type: integer, description: of the waiting room's shared status}
        polls_cached: {type: integer, description: those that a proxy or a CDN has answered}
        strain: {type: string, description: strain says why a load generator could not keep up. It is empty if all could.}
        attack: {$ref: '#/components/schemas/AttackResults', description: if the plan has an attacker}
      type: object
      required: [answered, dropped, turned_away, wait, join, hold, checkout, polls, polls_cached]
      description: CrowdResults is what simulated visitors have experienced.
    Customer:
      properties:
        name: {type: string}
        email: {type: string}
        addressee: {type: string, description: of the invoice of the order that the request names}
        email_confirmed_at: {type: string, format: date-time, description: email_confirmed_at is when they first showed that the address is theirs; absent if they have not.}
        email_problem: {type: string, description: '"bounced" if an email to the address has failed within 90 days, or "complained" if it has reported one as spam.'}
        consent: {$ref: '#/components/schemas/Consent', description: consent is the latest to marketing that counts or has counted; absent if none.}
        consent_unconfirmed: {type: boolean, description: 'consent_unconfirmed says that the box for marketing was ticked with this purchase, and does not count yet.'}
        spent: {items: {$ref: '#/components/schemas/Money'}, type: array, description: 'spent has what their orders have earned after refunds, in each currency. Imported orders have earned nothing.'}
        orders: {items: {$ref: '#/components/schemas/CustomerOrder'}, type: array, description: 'orders has those of the newest events first: at most 1,000, and has_more says whether there are others.'}
        has_more: {type: boolean}
        purchases: {type: integer, description: to which these orders belong}
        received: {items: {$ref: '#/components/schemas/CustomerOrder'}, type: array, description: 'received has other buyers'' orders, each with only the tickets that this customer holds, and no amount. It counts towards the limit.'}
      type: object
      required: [name, email, spent, orders, purchases]
      description: Customer is a buyer across events.
    CustomerOrder:
      properties:
        event: {type: string}
        title: {type: string}
        date: {type: string, description: its start and place}
        order: {type: string}
        code: {type: string}
        sold_at: {type: string, format: date-time}
        status: {type: string}
        tickets: {type: integer, description: 'valid ones, without add-ons'}
        attended: {type: integer, description: tickets that were checked in}
        amount: {$ref: '#/components/schemas/Money', description: 'amount is what it has earned after refunds or, if it is imported, what its tickets have cost elsewhere.'}
        imported: {type: boolean}
        purchase: {type: string, description: the id of its purchase's first order}
        transferred: {type: integer, description: 'transferred and transferred_attended count those of the valid tickets, and of those checked in, that other people hold.'}
        transferred_attended: {type: integer}
      type: object
      required: [event, title, date, order, code, sold_at, status, tickets, attended, amount, purchase]
      description: CustomerOrder is an order of a customer, in short.
    DailySales:
      properties:
        days: {items: {$ref: '#/components/schemas/DayTotal'}, type: array, description: 'of each day on which something was booked, oldest first'}
        totals: {items: {$ref: '#/components/schemas/DayTotal'}, type: array, description: of all these days together}
      type: object
      required: [days, totals]
      description: DailySales has a total for each currency and mode.
    DateAllocation:
      properties:
        event: {type: string, description: the date's name}
        label: {type: string, description: 'its start and venue, in English'}
        name: {type: string}
        held: {type: integer, description: 'unsold, and off public sale'}
        issued: {type: integer, description: 'sold or given away, before any release'}
        released: {type: integer, description: 'released counts those that were given back since the event was published, or went on sale at the allocation''s release.'}
        release_at: {type: string, format: date-time, description: in the venue's time zone}
        can_change: {type: boolean, description: 'neither is the date over, nor has the release come'}
      type: object
      required: [event, label, name, held, issued, released, can_change]
      description: DateAllocation is an allocation on one date.
    DateChange:
      properties:
        date: {type: string, description: the name or the id of the other date}
        tickets: {items: {type: string}, type: array, description: a ticket's number or name; by default all valid ones}
        seats: {items: {type: string}, type: array, description: 'the new seat, one for each ticket; by default the same seats'}
      additionalProperties: false
      type: object
      required: [date]
      description: DateChange names tickets and their new date.
    DateList:
      properties:
        show: {type: string}
        items: {items: {$ref: '#/components/schemas/Event'}, type: array}
      type: object
      required: [show, items]
      description: DateList has the dates of a show.
    DatePlan:
      properties:
        name: {type: string}
        action: {type: string}
        label: {type: string, description: 'Its own title, its start and its venue in words, as they are afterwards or, for a date that is deleted, before.'}
        is_season: {type: boolean}
      type: object
      required: [name, action, label]
      description: DatePlan is what the file of a show would do to one date.
    DayCapacity:
      properties:
        name: {type: string}
        capacity: {type: integer, description: absent if the day has no limit of its own}
        sold: {type: integer}
        held: {type: integer}
        returned: {type: integer, description: kept for returned tickets until they are sold again}
        available: {type: integer}
      type: object
      required: [name, sold, held, available]
      description: DayCapacity counts the tickets for one day of a festival, passes included.
    DayCount:
      properties:
        name: {type: string}
        today: {type: boolean, description: scans count for this day now}
        tickets: {type: integer, description: tickets that are valid for this day or have entered on it}
        arrived: {type: integer, description: tickets that have entered on it}
      type: object
      required: [name, tickets, arrived]
      description: DayCount counts the guests of one day of an event.
    DayTotal:
      properties:
        day: {type: string, description: 'such as 2027-03-12, in the time zone of each venue'}
        test: {type: boolean, description: of events whose payments are in test mode}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        show: {type: string, description: only if the totals are split by show}
        orders: {type: integer, description: 'purchases: exchanges, later add-ons and imports are not counted'}
        tickets: {type: integer, description: 'sold, without add-ons, exchanges and imports'}
        tickets_back: {type: integer, description: 'refunded or never paid, whenever they were sold'}
        sales_minor: {type: integer}
        credits_minor: {type: integer, description: money that went back is negative}
        gross_minor: {type: integer, description: both together}
      type: object
      required: [test, currency, orders, tickets, tickets_back, sales_minor, credits_minor, gross_minor]
      description: DayTotal is what was sold and what went back on one day, in one currency.
    DeductionLine:
      properties:
        name: {type: string}
        fixed_minor: {type: integer}
        bps: {type: integer, description: 'of the net box office, in basis points'}
        per_ticket_minor: {type: integer}
        amount_minor: {type: integer}
      type: object
      required: [name, amount_minor]
      description: DeductionLine is a holdfast.Deduction with what it comes to.
    DeductionRequest:
      properties:
        dates: {type: string, description: 'all: on each date of the show that is not cancelled'}
        name: {type: string, description: what the statement calls it}
        amount: {type: string, description: 'a fixed amount, such as 1500.00'}
        percent: {type: string, description: 'a percentage of the net box office, such as 4.2'}
        per_ticket: {type: string, description: an amount for each paid ticket that was neither refunded nor exchanged}
      additionalProperties: false
      type: object
      required: [name]
      description: DeductionRequest describes a deduction.
    Defaults:
      properties:
        seller_name: {type: string}
        seller_address: {type: string}
        seller_tax_id: {type: string}
        seller_pay_to: {type: string}
        tax_percent: {type: string, description: on tickets; 0 is a rate}
        tax_percent_fees: {type: string}
        tax_percent_add_ons: {type: string}
        tax_included: {type: boolean}
        currency: {type: string, description: of the fees; the dashboard offers it for new events}
        fee_name: {type: string}
        fee_per_seat: {type: string}
        fee_per_order: {type: string}
        fee_percent: {type: string}
        keep_fees: {type: boolean}
        terms: {type: string, description: the sentence that buyers must tick at the checkout}
        terms_url: {type: string}
      type: object
      required: [seller_name, seller_address, seller_tax_id, seller_pay_to, tax_percent, tax_percent_fees, tax_percent_add_ons, tax_included, currency, fee_name, fee_per_seat, fee_per_order, fee_percent, keep_fees, terms, terms_url]
      description: Defaults are what a new event gets unless its file says otherwise.
    DefaultsUpdate:
      properties:
        seller_name: {type: string, description: the legal name on receipts}
        seller_address: {type: string, description: 'the seller''s postal address, in one line'}
        seller_tax_id: {type: string, description: the seller's VAT number or tax number}
        seller_pay_to: {type: string, description: 'where invoices are paid, such as an IBAN'}
        tax_percent: {type: string, description: 'the tax rate of tickets, such as 19, or 0 for no tax'}
        tax_percent_fees: {type: string, description: 'the tax rate of fees, if different'}
        tax_percent_add_ons: {type: string, description: 'the tax rate of add-ons, if different'}
        tax_included: {type: boolean, description: prices and fees include the tax}
        currency: {type: string, description: 'the currency of the fees, such as eur'}
        fee_name: {type: string, description: 'what the fees are for, as buyers read it'}
        fee_per_seat: {type: string, description: 'the fee for each seat that is not free, such as 1.50'}
        fee_per_order: {type: string, description: the fee for each order}
        fee_percent: {type: string, description: the fee as a percentage of the price}
        keep_fees: {type: boolean, description: refunds at the buyer's request do not include the fees}
        terms: {type: string, description: 'the sentence that buyers must tick, such as: I accept the terms'}
        terms_url: {type: string, description: 'the URL of the terms, which that sentence links to'}
      additionalProperties: false
      type: object
      description: DefaultsUpdate has the fields to change.
    Delivery:
      properties:
        id: {type: string, description: the header webhook-id}
        topic: {type: string}
        event: {type: string}
        order: {type: string}
        code: {type: string, description: the order's short code}
        at: {type: string, format: date-time}
        tries: {type: integer}
        delivered: {type: boolean}
        result: {type: string, description: 'the HTTP status, or timeout, unreachable, certificate, private or url'}
      type: object
      required: [id, topic, event, order, code, at, tries, delivered, result]
      description: Delivery is one message to a webhook, with the result of its last try.
    DeliveryList:
      properties:
        items: {items: {$ref: '#/components/schemas/Delivery'}, type: array}
      type: object
      required: [items]
      description: DeliveryList has at most 200 deliveries, the one that was tried last first.
    Demand:
      properties:
        entries: {type: integer}
        tickets: {type: integer}
      type: object
      required: [entries, tickets]
      description: Demand counts entries, and the tickets that they are for.
    DemandRow:
      properties:
        name: {type: string, description: 'missing for a price, and for the entries that name no date or section'}
        price: {$ref: '#/components/schemas/Money', description: with fees and tax}
        first: {$ref: '#/components/schemas/Demand', description: 'The entries that name it first. For a price, those for which it is the highest that they accept.'}
        accepted: {$ref: '#/components/schemas/Demand', description: the entries that would take it}
        available: {type: integer}
      type: object
      required: [first, accepted, available]
      description: DemandRow is the demand for one date, section or price.
    Difference:
      properties:
        field: {type: string, description: 'path in the event file, such as tiers[Stalls].price'}
        before: {type: string}
        after: {type: string}
      type: object
      required: [field]
      description: Difference is a field whose value differs between two versions of an event.
    DiskSpeed:
      properties:
        node: {type: string}
        write_ms: {type: number}
      type: object
      required: [node, write_ms]
      description: DiskSpeed is the median time in which a node wrote to its log during a sale.
    DoorCount:
      properties:
        name: {type: string}
        in: {type: integer}
        out: {type: integer}
        refused: {type: integer}
        last_at: {type: string, format: date-time}
      type: object
      required: [name, in, out, refused, last_at]
      description: DoorCount counts the scans of one door.
    DropOuts:
      properties:
        released: {type: integer, description: released by the buyer before any payment}
        expired: {type: integer, description: expired before any payment}
        cancelled: {type: integer, description: released after a payment had begun}
        not_paid: {type: integer, description: expired after a payment had begun}
      type: object
      required: [released, expired, cancelled, not_paid]
      description: DropOuts counts the holds that ended without an order.
    EffectsRetry:
      properties:
        effects: {items: {type: string}, type: array, description: such as eff_712; an order lists its failed refunds}
        all: {type: boolean, description: all dead-lettered effects of the event}
      additionalProperties: false
      type: object
      description: EffectsRetry has either effects or all.
    Entrant:
      properties:
        email: {type: string, description: missing if it was erased}
        state: {type: string, description: 'entered, waiting, offered, bought, missed or withdrawn'}
        tickets: {type: integer, description: that it wishes for}
        position: {type: integer}
        obstacle: {type: string, description: 'why it can get no seats, such as buyer_banned'}
        date: {type: string, description: the event of its offer}
        pay_by: {type: string, format: date-time, description: while it is offered}
        order: {type: string, description: 'the code, once it is bought'}
        order_id: {type: string}
        group: {type: string, description: 'of its mailbox: DecideGroup excludes or allows it'}
        email_problem: {type: string, description: '"bounced" if an email to the address has failed within 90 days, or "complained" if it has reported one as spam.'}
      type: object
      required: [state, tickets]
      description: Entrant is an entry of a ballot, as staff see it.
    EntrantList:
      properties:
        items: {items: {$ref: '#/components/schemas/Entrant'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: EntrantList is a page of entrants.
    EntrantSearch:
      properties:
        email: {type: string}
      additionalProperties: false
      type: object
      required: [email]
      description: EntrantSearch has the address to look for.
    Erasure:
      properties:
        records: {type: integer, description: 'purchases, holds, transfers, and entries of waitlists and ballots'}
        events: {type: integer}
        complete: {type: boolean, description: False if a node is down. It destroys its keys when it is back.}
      type: object
      required: [records, events, complete]
      description: Erasure says what was erased.
    ErasurePreview:
      properties:
        name: {type: string, description: or else that of the invoice's addressee}
        email: {type: string}
        records: {items: {$ref: '#/components/schemas/AffectedRecord'}, type: array}
        subscribed: {type: boolean, description: they would leave the mailing list}
      type: object
      required: [records]
      description: ErasurePreview names a person, and has the records that ExportBuyer has.
    Event:
      properties:
        event: {type: string}
        name: {type: string}
        title: {type: string}
        show_title: {type: string, description: if the date has its own title}
        is_season: {type: boolean, description: it sells one ticket for several dates of its show}
        show: {type: string, description: events with the same show are its dates}
        organization: {type: string}
        shard: {type: integer}
        doors_at: {type: string, format: date-time}
        starts_at: {type: string, format: date-time}
        day_only: {type: boolean, description: 'the time is to be announced, and the start is the beginning of the day'}
        ends_at: {type: string, format: date-time}
        time_zone: {type: string}
        venue: {type: string}
        city: {type: string}
        status: {type: string, description: 'draft, published or cancelled'}
        sale: {type: string}
        version: {type: integer, description: rises with each change of the event file}
        revision: {type: integer}
        index: {type: integer}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        holds: {type: integer}
        orders: {type: integer}
        waitlisted: {type: integer}
        suspended: {type: boolean}
        cancelled: {type: boolean}
        over: {type: boolean}
        total: {$ref: '#/components/schemas/Counts', description: 'for the role check-in, all counts of seats and orders are 0'}
        sections: {items: {$ref: '#/components/schemas/SectionCounts'}, type: array}
        tiers: {items: {$ref: '#/components/schemas/TierCounts'}, type: array}
        allocations: {items: {$ref: '#/components/schemas/AllocationCounts'}, type: array}
        add_ons: {items: {$ref: '#/components/schemas/TierCounts'}, type: array}
        phases: {items: {$ref: '#/components/schemas/Phase'}, type: array}
        payment_problem: {type: string, description: 'Only after applying its file, publishing or opening: why buyers could not pay on this site, if they could not.'}
      type: object
      required: [event, name, title, show, shard, sale, version, revision, index, currency, holds, orders, total, sections, tiers, allocations, phases]
      description: Event is the state of an event and its sale.
    EventAttention:
      properties:
        event: {type: string, description: its id}
        name: {type: string}
        title: {type: string}
        starts: {type: string, format: date-time}
        stuck_refunds: {type: integer, description: 'they have failed, or the provider does not answer'}
        refunds_due: {type: integer, description: orders with a refund that staff must pay out}
        disputes: {type: integer, description: that the bank has not decided}
        overdue_invoices: {type: integer}
        undelivered_emails: {type: integer}
        failed_addresses: {type: integer, description: 'failed_addresses counts the orders in the state email_failed, until the event is over.'}
        unassigned_refunds: {type: integer, description: 'unassigned_refunds counts the orders in the state refund_unassigned, until the event is over.'}
        account_missing: {type: boolean, description: 'account_missing is true if buyers could pay, or money must move, and the event''s payment account is not connected.'}
        turnstile_codes_needed: {type: boolean, description: 'turnstile_codes_needed is true if a restore has set the venue''s codes aside, and the pool has no new ones.'}
        receipts_incomplete: {type: boolean, description: 'receipts_incomplete is true if a live event is on sale, or will be, without a tax rate or the seller''s name and address.'}
      type: object
      required: [event, name, title, stuck_refunds, refunds_due, disputes, overdue_invoices, undelivered_emails, failed_addresses, account_missing, receipts_incomplete]
      description: EventAttention is an event with its problems.
    EventFile:
      properties:
        file: {type: string, description: YAML; docs/reference/events.md explains it}
        spec: {$ref: '#/components/schemas/EventSpec'}
        files: {additionalProperties: {type: string, contentEncoding: base64}, type: object, description: 'The files that the event refers to by name, such as its image or its seating plan.'}
      additionalProperties: false
      type: object
      description: EventFile describes an event, either as the text of an event file or as a JSON object with the same fields.
    EventList:
      properties:
        items: {items: {$ref: '#/components/schemas/EventSummary'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: EventList is a page of events.
    EventSummary:
      properties:
        event: {type: string}
        organization: {type: string}
        name: {type: string}
        title: {type: string}
        show_title: {type: string, description: if the date has its own title}
        is_season: {type: boolean, description: it sells one ticket for several dates of its show}
        show: {type: string, description: events with the same show are its dates}
        published: {type: boolean}
        shard: {type: integer}
        status: {type: string, description: 'status is draft, published, or finished if the event is over or cancelled, or has no date and its sale is closed.'}
        starts_at: {type: string, format: date-time, description: in UTC; absent without a date}
        day_only: {type: boolean, description: 'the time is to be announced, and the start is the beginning of the day'}
        time_zone: {type: string, description: of the venue}
      type: object
      required: [event, name, title, show, published, shard, status]
      description: EventSummary is an event in a list.
    EventUpdate:
      properties:
        file: {type: string, description: YAML; docs/reference/events.md explains it}
        spec: {$ref: '#/components/schemas/EventSpec'}
        files: {additionalProperties: {type: string, contentEncoding: base64}, type: object, description: 'The files that the event refers to by name, such as its image or its seating plan.'}
        version: {type: integer, description: 'The version that you have read. If the event has another by now, the request is refused with event_changed. For the file of a show, take it from the export or the plan.'}
        confirm: {type: boolean, description: 'allow a change for people who have tickets, which may email them'}
      additionalProperties: false
      type: object
      required: [version]
      description: EventUpdate has the whole new description of an event.
    ExportedEvent:
      properties:
        file: {type: string}
        version: {type: integer}
      type: object
      required: [file, version]
      description: ExportedEvent is the file of an event.
    ExportedPlan:
      properties:
        file: {type: string}
        version: {type: string, description: changes with the plan}
      type: object
      required: [file, version]
      description: ExportedPlan has the file of a seating plan.
    Failure:
      properties:
        error:
          properties:
            code: {type: string, description: The name of the outcome or the failure.}
            subcode: {type: string, description: 'Tells apart some errors that have the same code, such as the limits behind overloaded.'}
            message: {type: string, description: 'What happened to the seats and the money and what to do next, in English.'}
            text: {type: string, description: 'The same in whole sentences without technical terms, in the buyer''s language.'}
            field: {type: string}
            retry_after_ms: {type: integer, minimum: 1}
            hold: {type: string, description: The buyer's hold that prevents another one.}
            unavailable_seats: {items: {type: integer}, type: array, description: requested seats that are not available}
            alternatives: {items: {type: integer}, type: array, description: the nearest available seats}
            choices:
              items:
                properties:
                  price_minor: {type: integer, description: 'of the most expensive ticket, with fees and tax'}
                  wish:
                    properties:
                      count: {type: integer, description: needed unless there are tickets}
                      wheelchairs: {type: integer, description: how many of the tickets are wheelchair spaces}
                      allow_split: {type: boolean, description: accept seats that are not adjacent}
                      price_max_minor: {type: integer, description: 'The most that one ticket may cost, with fees and tax; 0 means no limit.'}
                      sections: {items: {type: integer}, type: array, description: 'At most 7 sections, in order of preference; none means any.'}
                      or_anywhere: {type: boolean, description: 'if none of the sections has the tickets, take any other'}
                      tickets:
                        items:
                          properties:
                            section: {type: integer}
                            count: {type: integer}
                          type: object
                          required: [section, count]
                        type: array
                        description: Quantities of ticket types, all or none, instead of the fields above.
                      dates: {items: {type: string}, type: array, description: 'At most 7 names of the show''s dates, in order of preference; none means the event that is asked.'}
                      or_any_date: {type: boolean, description: 'if none of them has the tickets, take another date of the waiting room or ballot'}
                    type: object
                    description: send it to hold these tickets
                type: object
                required: [price_minor, wish]
              type: array
              description: what is available instead of a wish
            remaining_limit: {type: integer, description: how many more seats the buyer may take}
            command: {type: string, description: 'for organizers, with outcome_unknown: the id of the command'}
            seat_labels: {additionalProperties: {type: string}, type: object, description: 'for organizers: the names of these seats'}
            errors:
              items:
                properties:
                  field: {type: string, description: 'such as sections[3].tier'}
                  line: {type: integer}
                  message: {type: string}
                type: object
                required: [field, message]
              type: array
              description: 'for organizers: all mistakes in an event file or a form'
          type: object
          required: [code, message]
      type: object
      required: [error]
      description: Failure is the JSON body of every error response.
    FindRequest:
      properties:
        query: {type: string, description: 'Parts of a name or an address, a seat such as C12, the code of an order or a ticket, an invoice''s number, or a reference.'}
        state: {type: string, description: 'only orders in this state, as in the search of one event'}
        event: {type: string, description: search only this event}
        show: {type: string, description: search only the dates of the show that has this name}
        first: {type: string, description: look in this event before the others}
      additionalProperties: false
      type: object
      description: FindRequest needs a query, a state, an event or a show.
    FixtureList:
      properties:
        data: {type: string, contentEncoding: base64, description: 'text, CSV, XLSX or iCalendar'}
        encoding: {type: string, description: 'of a text that is not UTF-8, such as windows-1252'}
        date_order: {type: string, description: 'day-first or month-first, if the list does not show what 03/04 means'}
        team: {type: string, description: 'the home team, if the list has other teams'' games'}
        preview: {type: boolean, description: only show what would change}
        confirm: {type: boolean, description: allow changes that affect people who have tickets}
      additionalProperties: false
      type: object
      required: [data]
      description: FixtureList has a list of dates, and what the list may leave open.
    FoundHolder:
      properties:
        transfer: {type: string, description: 'names the friend in place of an order: see GetCustomer'}
        name: {type: string}
        email: {type: string}
      type: object
      required: [transfer]
      description: FoundHolder is a friend who has accepted a ticket.
    FoundOrder:
      properties:
        order: {type: string, description: its id}
        code: {type: string, description: 'a short name to read aloud, such as K7M3QXA; it opens no order'}
        event: {type: string, description: its id}
        event_name: {type: string}
        event_title: {type: string}
        sold_at: {type: string, description: 'RFC 3339, in UTC'}
        url: {type: string, description: 'The order''s page. The buyer''s link has the tickets. Roles that may change the order get one that works for 15 minutes, and shows the page without codes or forms.'}
        status: {type: string, description: 'The first that applies of refund_failed, disputed, refund_due, refund_pending, unpaid, invoice_open, capturing, paid, exchanged, refunded and cancelled. Pages and reports show the same.'}
        state: {type: string, enum: [capturing, paid, unpaid, refunded, cancelled, exchanged]}
        disputed: {type: boolean}
        tickets_valid: {type: boolean, description: at least one ticket has the status valid}
        seats: {items: {$ref: '#/components/schemas/TicketSeat'}, type: array, description: 'those of the tickets, except seats that are on sale again'}
        amount: {$ref: '#/components/schemas/Money', description: as sold; refunds do not change it}
        order_fee: {$ref: '#/components/schemas/Amounts', description: 'it, the tickets and the donation add up to the amount'}
        donated_minor: {type: integer, description: as sold}
        total_minor: {type: integer, description: 'total_minor is what the order is worth now: its amount, less what was refunded, exchanged or charged back.'}
        kept_minor: {type: integer, description: kept_minor is the part of the total that the organizer has kept of refunded or exchanged tickets.}
        donation_minor: {type: integer, description: donation_minor is the part of the total that the buyer has donated.}
        paid_minor: {type: integer, description: 'paid_minor is what the buyer has paid for this order, including a card payment that is not captured yet.'}
        credit_minor: {type: integer, description: came from the tickets that this order replaces}
        due_minor: {type: integer, description: the buyer has yet to pay it}
        exchanged_minor: {type: integer, description: went to the orders that replace its tickets}
        refunded_minor: {type: integer, description: refunds that the buyer has got}
        refund_pending_minor: {type: integer, description: refunds that the provider is making}
        refund_due_minor: {type: integer, description: 'refund_due_minor waits for a person: staff must pay it out, or a bank must decide a dispute.'}
        refund_failed_minor: {type: integer, description: 'staff must retry it, or pay it out'}
        charged_back_minor: {type: integer}
        unassigned_minor: {type: integer, description: 'unassigned_minor is the part of the refunds that was made directly at the provider, while the tickets are still valid. It pays for the next refund of this order that staff make, whether of tickets or of an amount.'}
        links: {items: {$ref: '#/components/schemas/OrderLink'}, type: array, description: 'the orders that exchanges and add-ons have linked to it, oldest first'}
        buyer: {type: string}
        name: {type: string}
        email: {type: string}
        contact: {type: string}
        answers: {items: {$ref: '#/components/schemas/Answer'}, type: array}
        billing: {$ref: '#/components/schemas/Billing', description: if an invoice was asked for}
        email_failed: {type: boolean, description: An email to this address has bounced or was given up. Correcting the address or sending the tickets again clears it.}
        kind: {type: string, description: how it was sold; it never changes}
        paid_by: {items: {type: string}, type: array, description: 'The payment methods after corrections: payment, cash, card, transfer, invoice, voucher or exchange; or else free or complimentary.'}
        cashier: {type: string, description: who sold it at the box office}
        payment: {type: string}
        attempt: {type: integer}
        promo: {type: string}
        metadata: {additionalProperties: {type: string}, type: object, description: 'What your programs keep with the purchase. All its orders have the same, and buyers do not see it.'}
        line_items: {items: {$ref: '#/components/schemas/LineItem'}, type: array}
        captured_minor: {type: integer}
        payments: {items: {$ref: '#/components/schemas/OrderPayment'}, type: array, description: 'oldest first, like refunds'}
        refunds: {items: {$ref: '#/components/schemas/OrderRefund'}, type: array}
        tickets: {items: {$ref: '#/components/schemas/OrderTicket'}, type: array}
        ledger: {items: {$ref: '#/components/schemas/LedgerEntry'}, type: array}
        purchase: {$ref: '#/components/schemas/Purchase', description: 'The whole purchase, of which this order is one sale. getOrder always has it, and findOrders if it has several orders.'}
        shard: {type: integer}
        index: {type: integer, description: 'the log position at which it was read: the larger one is newer'}
        similar: {type: boolean, description: the name or address is spelt differently}
        starts_at: {type: string, format: date-time}
        day_only: {type: boolean, description: 'the time is to be announced, and the start is the beginning of the day'}
        time_zone: {type: string}
        holders: {items: {$ref: '#/components/schemas/FoundHolder'}, type: array, description: holders has the friends who hold tickets of the order and match the search. by_holder is true if the buyer does not.}
        by_holder: {type: boolean}
      type: object
      required: [order, code, event, event_name, event_title, sold_at, status, state, disputed, tickets_valid, seats, amount, total_minor, kept_minor, paid_minor, credit_minor, due_minor, exchanged_minor, refunded_minor, refund_pending_minor, refund_due_minor, refund_failed_minor, charged_back_minor, buyer, kind, paid_by, captured_minor, payments, refunds, tickets, ledger, shard, index]
      description: FoundOrder is an order with its event.
    FoundOrders:
      properties:
        items: {items: {$ref: '#/components/schemas/FoundOrder'}, type: array}
        truncated: {type: boolean, description: 'the limit has left out similar orders, which no later page has'}
        unfinished: {items: {type: string}, type: array, description: 'unfinished names the events that were not searched to their end, because time ran out or their shard is down.'}
        open_payments: {items: {$ref: '#/components/schemas/FoundPayment'}, type: array, description: 'open_payments has the payment links and bank transfers that match and have no order yet, up to the limit. Only the first page has them, for roles that may list them, and not in a search by state.'}
        subscriber: {$ref: '#/components/schemas/FoundSubscriber', description: 'subscriber is set if the text is an address that has agreed to marketing, and that no order or payment here has.'}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: FoundOrders has the orders that match as they are written, and then the similar ones.
    FoundPayment:
      properties:
        kind: {type: string, description: payment_link or bank_transfer}
        hold: {type: string, description: 'names the customer in place of an order: see GetCustomer'}
        event_name: {type: string}
        event_title: {type: string}
        reference: {type: string}
        name: {type: string, description: 'of the customer, or else of the invoice''s addressee'}
        email: {type: string}
        amount: {$ref: '#/components/schemas/Money'}
        similar: {type: boolean}
      type: object
      required: [kind, hold, event_name, event_title, amount]
      description: FoundPayment is a payment link or a bank transfer that waits for its money.
    FoundSubscriber:
      properties:
        id: {type: string, description: 'names them in place of an order, in any event of the organization'}
        event_name: {type: string, description: one such event}
        name: {type: string}
        email: {type: string}
      type: object
      required: [id, event_name, email]
      description: FoundSubscriber is a person who has agreed to marketing, and may have withdrawn that since.
    GameChange:
      properties:
        ticket: {type: integer, description: the ticket's number in the order (default 1)}
        game: {type: string, description: the game's name or id}
        action: {type: string, description: 'transfer, return, take_back (a pending transfer or a return), detach or refund'}
        email: {type: string, description: 'the friend''s address, for a transfer'}
        as_credit: {type: boolean, description: 'give credit instead of money, for a return or a refund'}
      additionalProperties: false
      type: object
      required: [game, action]
      description: GameChange names a game of a season ticket, and what happens to it.
    GameFigures:
      properties:
        played: {type: integer, description: how many of the games have begun; only they have no-shows}
        season_tickets: {type: integer, description: with those whose game was passed on}
        single_tickets: {type: integer}
        attendance: {type: integer}
        no_shows: {type: integer}
        tickets_minor: {type: integer, description: 'tickets_minor is what the tickets have cost, without add-ons, and with what imported ones have cost elsewhere.'}
        average_price_minor: {type: integer}
        shares_minor: {type: integer, description: of season tickets}
        revenue_minor: {type: integer, description: 'the shares, and the game''s own tickets and add-ons'}
        deferred_minor: {type: integer, description: the shares of games that have not begun}
        imported_minor: {type: integer, description: 'imported_minor is what imported tickets have cost elsewhere, or the game''s part of that. The revenue lacks it.'}
      type: object
      required: [played, season_tickets, single_tickets, attendance, no_shows, tickets_minor, average_price_minor, shares_minor, revenue_minor, deferred_minor]
      description: GameFigures are those of a game, or the sum of several.
    GameReport:
      properties:
        event: {type: string}
        title: {type: string}
        starts: {type: string, format: date-time}
        price_class: {type: string}
        cancelled: {type: boolean}
        played: {type: integer, description: how many of the games have begun; only they have no-shows}
        season_tickets: {type: integer, description: with those whose game was passed on}
        single_tickets: {type: integer}
        attendance: {type: integer}
        no_shows: {type: integer}
        tickets_minor: {type: integer, description: 'tickets_minor is what the tickets have cost, without add-ons, and with what imported ones have cost elsewhere.'}
        average_price_minor: {type: integer}
        shares_minor: {type: integer, description: of season tickets}
        revenue_minor: {type: integer, description: 'the shares, and the game''s own tickets and add-ons'}
        deferred_minor: {type: integer, description: the shares of games that have not begun}
        imported_minor: {type: integer, description: 'imported_minor is what imported tickets have cost elsewhere, or the game''s part of that. The revenue lacks it.'}
        last: {$ref: '#/components/schemas/GameFigures', description: 'the last season''s first game with this title for the first, and so on'}
      type: object
      required: [event, title, cancelled, played, season_tickets, single_tickets, attendance, no_shows, tickets_minor, average_price_minor, shares_minor, revenue_minor, deferred_minor]
      description: GameReport is one game's line.
    Group:
      properties:
        name: {type: string}
        sold: {type: integer, description: 'tickets sold, less those that were never paid or were exchanged'}
        refunded: {type: integer, description: 'tickets refunded, whether or not their seats are back on sale'}
        off_sale: {type: integer, description: refunded tickets whose seats are not back on sale; not in Days}
        unpaid: {type: integer, description: 'tickets of orders that wait to be paid again; not in sold, and not in Days'}
        returned: {type: integer, description: 'part of sold: tickets that wait for their resale; not in Days'}
        held: {type: integer, description: includes seats in payment}
        revenue_minor: {type: integer}
        fees_minor: {type: integer, description: fees included in revenue_minor}
        tax_minor: {type: integer, description: 'tax in revenue_minor, whether added to prices or included in them'}
      type: object
      required: [sold, refunded, off_sale, unpaid, held, revenue_minor, fees_minor, tax_minor]
      description: Group holds the totals for a set of seats, such as a section or tier.
    GroupCancellation:
      properties:
        appeal: {type: string, description: how buyers can appeal; at most 1000 characters}
      additionalProperties: false
      type: object
      required: [appeal]
      description: GroupCancellation has the organizer's words for the email.
    GroupDecision:
      properties:
        decision: {type: string, enum: [undecided, allowed, banned, cancelled]}
        appeal: {type: string, description: 'for a cancellation: how buyers can appeal; at most 1000 characters'}
        confirm: {type: boolean, description: confirm a cancellation}
      additionalProperties: false
      type: object
      required: [decision]
      description: GroupDecision is what staff decide about a group.
    GroupDetails:
      properties:
        group: {type: string, description: its id}
        kind: {type: string, enum: [mailbox, network, domain, card, name]}
        label: {type: string, description: such as "Email domain example.org"; networks and cards have only a number}
        orders: {type: integer}
        tickets: {type: integer}
        people: {type: integer, description: different cards; an order without one counts by its mailbox}
        entries: {type: integer}
        refusals: {type: integer, description: payments that were voided because of a limit or a ban}
        holds: {type: integer, description: baskets and offers that are not paid; only a network has any}
        held_tickets: {type: integer, description: in those}
        waitlisted: {type: integer, description: entries of waitlists}
        score: {type: integer, description: 'entries after the first, or orders, holds and waitlist entries after the first; plus refusals; plus tickets beyond two for each person, hold and waitlist entry.'}
        suspicious: {type: boolean, description: the overview warns of it}
        decision: {type: string, enum: [undecided, allowed, banned, cancelled]}
        decided_at: {type: string, format: date-time}
        cancel_orders: {type: integer, description: 'What a cancellation would do now. It spares allowed mailboxes, and tickets that have entered.'}
        cancel_tickets: {type: integer}
        refund: {$ref: '#/components/schemas/Money'}
        members: {items: {$ref: '#/components/schemas/GroupMember'}, type: array}
      type: object
      required: [group, kind, label, orders, tickets, people, entries, refusals, holds, held_tickets, waitlisted, score, suspicious, decision, cancel_orders, cancel_tickets, refund, members]
      description: GroupDetails is a group with its first 200 orders and entries.
    GroupMember:
      properties:
        event: {type: string}
        order: {type: string, description: the code; missing for an entry}
        order_id: {type: string}
        tickets: {type: integer, description: 'of an order, that are still valid'}
        waitlisted: {type: boolean, description: it is an entry of a waitlist}
        email: {type: string}
        name: {type: string}
        allowed: {type: boolean, description: its mailbox is exempt from bans}
        mailbox_group: {type: string, description: 'The ids of its groups, where they are known.'}
        network_group: {type: string}
        card_group: {type: string}
      type: object
      required: [event, tickets]
      description: GroupMember is an order, or an entry of a ballot or a waitlist.
    Guest:
      properties:
        name: {type: string}
        ticket: {type: string}
        check: {type: integer, description: as in the ticket's code}
        version: {type: integer, description: a code with a lower version was replaced}
        transferred_version: {type: integer, description: a code with a lower version was transferred}
        refusal: {type: string, description: 'the verdict, if the ticket is not valid'}
        invoice_open: {type: boolean, description: 'it enters, but is not paid for yet'}
        add_on: {type: boolean}
        season: {type: boolean, description: it is a season ticket}
        tier: {type: integer, description: see Entrance}
        days: {items: {type: integer}, type: array, description: 'it enters once on each of these days, from 0; absent: once in all'}
        seat: {type: string}
        category: {type: string, description: 'the price category, unless the seat''s section has its name'}
        price_type: {type: string}
        door: {type: string, description: where it entered; empty unless it is inside}
        since: {type: integer, description: 'when it entered, in Unix seconds, rounded down to a minute'}
      type: object
      required: [ticket, check, seat]
      description: Guest is a ticket with the name of its holder.
    GuestSearch:
      properties:
        text: {type: string, description: 'parts of a name, an order code, or the name of a ticket'}
      additionalProperties: false
      type: object
      required: [text]
      description: GuestSearch asks for the tickets of a guest.
    Guests:
      properties:
        guests: {items: {$ref: '#/components/schemas/Guest'}, type: array}
        more: {type: boolean, description: others match too}
      type: object
      required: [guests]
      description: Guests has the first tickets that match.
    History:
      properties:
        items: {items: {$ref: '#/components/schemas/HistoryEntry'}, type: array}
      type: object
      required: [items]
      description: History is an order's history, oldest first.
    HistoryEntry:
      properties:
        at: {type: string, format: date-time}
        kind: {type: string, description: 'A kind of the order''s ledger, such as sale or refund, or one of captured, refund_paid, refund_retried, email_requested, email_sent, email_failed, email_bounced, email_complaint, email_suppressed, friend_emailed, friend_email_bounced, address_changed, details_changed, erased, reseated, transfer_started, transfer_cancelled, transferred, recalled, returned, return_withdrawn, exchanged, scanned_in, scanned_out, scan_refused and scan_undone.'}
        text: {type: string, description: 'a few words of English, without the amount and the tickets'}
        amount: {$ref: '#/components/schemas/Money'}
        tickets: {items: {type: string}, type: array, description: names}
        email: {type: string, description: 'what an email was about, such as paid or postponed'}
        from: {type: string, description: the old seat}
        to: {type: string, description: the new seat}
        address: {type: string, description: 'that has bounced, unless it was erased or corrected twice since'}
        door: {type: string}
        author: {type: string, description: 'The user, API key or program that made the change, as in the audit log. Without one it was the buyer, a door, the payment provider or holdfast itself.'}
      type: object
      required: [at, kind, text]
      description: HistoryEntry is one thing that has happened to an order.
    Hold:
      properties:
        hold: {type: string}
        event: {type: string}
        buyer: {type: string}
        state: {type: string}
        seats: {items: {$ref: '#/components/schemas/Seat'}, type: array}
        amount: {$ref: '#/components/schemas/Money'}
        vouchers: {items: {$ref: '#/components/schemas/HoldVoucher'}, type: array}
        basket: {items: {type: string}, type: array, description: the holds that are sold together; amount is their total}
        remaining_ms: {type: integer}
        attempt: {type: integer}
        extended: {type: boolean}
        remaining_limit: {type: integer, description: how many more tickets the buyer may take}
        repeated: {type: boolean, description: the request had been executed before}
        shard: {type: integer}
        index: {type: integer}
      type: object
      required: [hold, event, buyer, state, seats, amount, remaining_ms, shard, index]
      description: Hold is seats that are reserved for a time.
    HoldLine:
      properties:
        name: {type: string}
        held: {type: integer, description: 'unsold, and off public sale'}
        issued: {type: integer, description: 'sold or given away, before any release'}
        released: {type: integer, description: 'released counts those that were given back since the event was published, or went on sale at the allocation''s release.'}
      type: object
      required: [name, held, issued, released]
      description: HoldLine counts the tickets of an allocation.
    HoldRequest:
      properties:
        seats: {items: {type: string}, type: array, description: each as SECTION/ROW/NUMBER}
        best: {type: integer, description: 'this many of the best available seats, side by side'}
        wheelchair: {type: integer, description: 'a wheelchair space and seats beside it, this many in all'}
        general: {type: integer, description: this many general-admission tickets}
        section: {type: string, description: 'for best, wheelchair and general: only this section'}
        tier: {type: string, description: 'for best and wheelchair: only this price tier'}
        allow_apart: {type: boolean, description: the best seats need not be side by side}
        allocation: {type: string, description: for best and general; named seats can be in any}
        add_ons: {additionalProperties: {type: integer}, type: object, description: 'the count of each add-on, by its name'}
        buyer: {type: string, description: 'buyer_… or any text, which is hashed; by default a new buyer'}
        command_id: {type: string, description: 'retry a command whose outcome is unknown, if it had no idempotency key'}
      additionalProperties: false
      type: object
      description: HoldRequest asks for seats for a buyer.
    HoldVoucher:
      properties:
        voucher: {type: string, description: its id}
        amount_minor: {type: integer}
        left_minor: {type: integer, description: what stays on it after the sale}
      type: object
      required: [voucher, amount_minor, left_minor]
      description: HoldVoucher is a gift voucher that pays a part of a hold's amount.
    HolderEmail:
      properties:
        subject: {type: string, description: one line of at most 150 bytes}
        text: {type: string, description: plain text of at most 4000 bytes; an empty line begins a paragraph}
        waitlist: {type: boolean, description: write to the people on the waitlist instead}
        confirm: {type: boolean, description: confirm that the email is to be sent}
      additionalProperties: false
      type: object
      required: [subject, text]
      description: HolderEmail is an email in the organizer's own words.
    HolderEmailList:
      properties:
        items: {items: {$ref: '#/components/schemas/SentEmail'}, type: array}
      type: object
      required: [items]
      description: 'HolderEmailList has all emails to the holders of a date: at most 20.'
    ImageRequest:
      properties:
        data: {type: string, contentEncoding: base64, description: 'JPEG, PNG or WebP, of at most 512 KiB'}
      additionalProperties: false
      type: object
      required: [data]
      description: ImageRequest has an image.
    Impact:
      properties:
        field: {type: string}
        change: {type: string}
        notice: {type: string, description: the email and webhook that each order gets}
      type: object
      required: [field, change]
      description: Impact is something that changes for people who have tickets.
    Import:
      properties:
        id: {type: string}
        state: {type: string, enum: [running, done, undoing, undone]}
        source: {type: string, description: absent if the seller has no name}
        author: {type: string}
        started_at: {type: string, format: date-time}
        total: {type: integer, description: 'total counts the tickets that the import, or else its undoing, is to change. remaining is 0 once that work is done.'}
        remaining: {type: integer}
        added: {type: integer, description: These add up dates. Undoing does not change them.}
        changed: {type: integer}
        cancelled: {type: integer}
        checked_in: {type: integer}
        dates: {items: {$ref: '#/components/schemas/ImportedDate'}, type: array}
        conflict_count: {type: integer, description: 'conflict_count counts the tickets that the import has left as they were. problems has the first 1,000, and fewer after a later import.'}
        problems: {items: {$ref: '#/components/schemas/ImportProblem'}, type: array}
        can_undo: {type: boolean}
        undo: {$ref: '#/components/schemas/ImportUndo', description: 'undo is set once the undoing has begun, and by its dry run.'}
      type: object
      required: [id, state, started_at, total, remaining, added, changed, cancelled, checked_in, dates, conflict_count, can_undo]
      description: Import is the job that imports one file.
    ImportAnswers:
      properties:
        columns: {additionalProperties: {type: string}, type: object}
        statuses: {additionalProperties: {type: string}, type: object}
        check_ins: {additionalProperties: {type: string}, type: object}
        products: {additionalProperties: {type: string}, type: object}
        quantities: {type: string}
        allocation: {type: string}
      type: object
      description: ImportAnswers are the parts of an ImportRequest that are kept for the seller's next file, unless the import is undone.
    ImportChange:
      properties:
        line: {type: integer}
        id: {type: string}
        event: {type: string}
        name: {type: string}
        email: {type: string}
        seat: {type: string}
        text: {type: string, description: 'such as "new code; moved from Stalls, row A, seat 1"'}
      type: object
      required: [line, event, seat, text]
      description: ImportChange says what happens to the ticket of one person.
    ImportDate:
      properties:
        event: {type: string}
        label: {type: string, description: its start and place}
        added: {type: integer}
        changed: {type: integer}
        cancelled: {type: integer}
        checked_in: {type: integer}
        tickets: {type: integer, description: 'These are what the file says is sold, with the conflicts, and without cancelled tickets and other problems.'}
        add_ons: {type: integer}
        amount_minor: {type: integer}
      type: object
      required: [event, label, added, changed, cancelled, checked_in, tickets, add_ons, amount_minor]
      description: ImportDate is the part of a file that is for one date.
    ImportList:
      properties:
        items: {items: {$ref: '#/components/schemas/Import'}, type: array}
      type: object
      required: [items]
      description: ImportList has imports without their problems.
    ImportProblem:
      properties:
        line: {type: integer, description: 'from 1; in JSON, the number of the ticket in the file'}
        id: {type: string}
        name: {type: string, description: 'name is set for a conflict: the holder''s name, or else their address. An Import has it only for a ticket that is stored.'}
        message: {type: string}
        conflict: {type: boolean, description: 'conflict says that the line is sound, but the event has given its seat or its code to someone else, or has changed its ticket.'}
      type: object
      required: [line, message]
      description: ImportProblem says why a line was not imported.
    ImportRequest:
      properties:
        data: {type: string, contentEncoding: base64, description: 'pretix''s order data as JSON, CSV or XLSX, or any CSV or XLSX with headings; may be gzipped'}
        encoding: {type: string, description: 'the encoding of a text file that is not Unicode, such as windows-1252'}
        plan: {type: string, contentEncoding: base64, description: 'the seating plan from pretix, by whose ids seats are then matched'}
        source: {type: string, description: source keeps the ids of several sellers apart. Give the same one for all files of a seller.}
        columns: {items: {type: string}, type: array, description: 'FIELD=HEADING, or FIELD= if the file lacks the field; others are guessed'}
        statuses: {items: {type: string}, type: array, description: 'TEXT=MEANING: valid, due (unpaid, but enters), suspended, cancelled or inside'}
        check_ins: {items: {type: string}, type: array, description: 'TEXT=yes or TEXT=no, for a text in the column of check-ins'}
        products: {items: {type: string}, type: array, description: 'PRODUCT=NAME of a standing area, ticket type or add-on; PRODUCT= leaves it out'}
        quantities: {type: string, description: 'what a quantity above 1 means: each (tickets at the price), total (tickets that share it) or one (ticket)'}
        other_dates: {type: string, description: 'if another date has a ticket with the id of a new one: move it, or keep both'}
        allocation: {type: string, description: 'the seller''s share: standing tickets come from it, and seats that the seller gives up go to it; public for none'}
        email: {type: boolean, description: 'email all new buyers and holders their tickets, and not only those without a code'}
        skip_problems: {type: boolean, description: import the other lines if some cannot be read or placed}
        confirm: {type: boolean, description: 'import a file that cancels, moves, suspends or transfers many tickets'}
        dry_run: {type: boolean, description: only show what would happen}
      additionalProperties: false
      type: object
      required: [data]
      description: ImportRequest has a file, and says how to read it.
    ImportResult:
      properties:
        import: {type: string, description: 'import is the id of the job. It is empty for a dry run, if nothing was to be done, and if an earlier import of the show is still running. In that case only remaining is set: repeat the request.'}
        format: {type: string, description: 'pretix, or table'}
        headings: {items: {type: string}, type: array, description: 'headings has those of a table, and columns the heading that each field was read from.'}
        columns: {additionalProperties: {type: string}, type: object}
        unused_columns: {items: {type: string}, type: array, description: the headings of the others}
        remembered: {$ref: '#/components/schemas/ImportAnswers', description: remembered has the answers that were taken from the seller's last import. It is absent if there are none.}
        undecided_fields: {items: {type: string}, type: array, description: undecided_fields must be among ImportRequest.columns before the file is read.}
        unknown_products: {items: {type: string}, type: array, description: 'unknown_products are those of tickets without a seat that match nothing: see ImportRequest.Products.'}
        unknown_statuses: {items: {type: string}, type: array, description: see ImportRequest.Statuses}
        unknown_check_ins: {items: {type: string}, type: array, description: see ImportRequest.CheckIns}
        asks_quantities: {type: boolean, description: see ImportRequest.Quantities}
        asks_other_dates: {type: boolean, description: see ImportRequest.OtherDates}
        confirmation: {type: string, description: 'confirmation says what the file takes away, if that is so much that the import needs ImportRequest.Confirm. Conflicts take nothing away.'}
        added: {type: integer}
        changed: {type: integer, description: 'another state, price, code, seat, date or holder, or a check-in'}
        cancelled: {type: integer}
        unchanged: {type: integer}
        skipped: {type: integer, description: 'of test orders and of products that are left out, and cancelled ones that were never imported'}
        suspended: {type: integer, description: 'they keep their seats, and do not enter'}
        without_code: {type: integer, description: they get a new one}
        checked_in: {type: integer, description: checked_in counts the added and changed ones that the file says have entered.}
        dates: {items: {$ref: '#/components/schemas/ImportDate'}, type: array, description: 'dates has each date for which the file has tickets, or from which it takes any.'}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        decimals: {type: integer, description: of the currency}
        changes: {items: {$ref: '#/components/schemas/ImportChange'}, type: array, description: 'changes is set by a dry run. It has each ticket that is changed, cancelled or checked in, and the first few new ones, by line.'}
        problems: {items: {$ref: '#/components/schemas/ImportProblem'}, type: array, description: 'problems has the first 1,000, by line. Conflicts never stop an import; other problems do, unless they are skipped.'}
        problem_count: {type: integer, description: without the conflicts}
        conflict_count: {type: integer}
        warnings: {items: {type: string}, type: array}
        remaining: {type: integer, description: remaining is how many tickets the job has yet to add or change. They are counted as if they had no conflict.}
      type: object
      required: [format, added, changed, cancelled, unchanged, skipped, suspended, without_code, checked_in, dates, currency, decimals, problems, problem_count, conflict_count, remaining]
      description: ImportResult counts the tickets and add-ons of a file, compared with what the event had when the call began.
    ImportUndo:
      properties:
        added: {type: integer}
        changed: {type: integer}
        cancelled: {type: integer}
        checked_in: {type: integer}
        dates: {items: {$ref: '#/components/schemas/ImportedDate'}, type: array}
        conflict_count: {type: integer, description: 'conflict_count counts the tickets that stay as they are. problems has the first 1,000, and fewer after a later import.'}
        problems: {items: {$ref: '#/components/schemas/ImportProblem'}, type: array}
      type: object
      required: [added, changed, cancelled, checked_in, dates, conflict_count]
      description: ImportUndo is what undoing an import does.
    ImportUndoing:
      properties:
        dry_run: {type: boolean, description: only show what undoing would do}
      additionalProperties: false
      type: object
      description: ImportUndoing names the import to take back.
    Imported:
      properties:
        tickets: {type: integer, description: without add-ons}
        amount_minor: {type: integer}
        refunded_minor: {type: integer, description: 'refunded_minor is the price of those that staff have refunded here, or that have ended with a cancelled date. holdfast has paid nothing for them.'}
      type: object
      required: [tickets, amount_minor, refunded_minor]
      description: Imported counts what other sellers have sold, without the tickets that have ended.
    ImportedDate:
      properties:
        event: {type: string}
        label: {type: string, description: its start and place}
        added: {type: integer}
        changed: {type: integer}
        cancelled: {type: integer}
        checked_in: {type: integer}
      type: object
      required: [event, label, added, changed, cancelled, checked_in]
      description: ImportedDate counts what an import does to one date.
    Invitation:
      properties:
        email: {type: string}
        role: {type: string, enum: [owner, box-office, check-in, viewer, support, auditor]}
        expires_at: {type: string, format: date-time}
        expired: {type: boolean}
        invited_by: {type: string}
        email_problem: {type: string, description: '"bounced" if an email to the address has failed within 90 days, or "complained" if it has reported one as spam.'}
        not_emailed: {type: string, description: 'Only in the response to an invitation: why no email was sent. The invitation stands.'}
      type: object
      required: [email, role, expires_at, expired, invited_by]
      description: Invitation is a role that waits to be accepted.
    InvitationList:
      properties:
        items: {items: {$ref: '#/components/schemas/Invitation'}, type: array}
      type: object
      required: [items]
      description: InvitationList has all invitations, at most 100, ordered by address.
    InvitationRequest:
      properties:
        role: {type: string, enum: [owner, box-office, check-in, viewer, support, auditor]}
        days: {type: integer, description: 'how long it can be accepted: 1 to 30, by default 7'}
      additionalProperties: false
      type: object
      required: [role]
      description: InvitationRequest describes an invitation.
    InvoiceCancellation:
      properties:
        even_if_used: {type: boolean, description: cancel it even if some of its tickets have entered}
      additionalProperties: false
      type: object
      description: InvoiceCancellation cancels an order whose invoice is open.
    InvoicePayment:
      properties:
        by: {type: string, description: 'cash, card or transfer, the default'}
        amount_minor: {type: integer, description: 'what has arrived, such as 150.00; by default all that is due'}
        reference: {type: string, description: 'such as that of the bank transfer; it is stored permanently, so leave out names'}
        even_if_paid: {type: boolean, description: 'Without it, the payment is refused with holdfast.InvoiceNotOpen if nothing is due.'}
        expected_due_minor: {type: integer, description: The payment is refused with holdfast.AmountMismatch if another amount is due.}
      additionalProperties: false
      type: object
      description: InvoicePayment says how money has arrived.
    LastSeason:
      properties:
        event: {type: string}
        title: {type: string}
        total: {$ref: '#/components/schemas/GameFigures'}
      type: object
      required: [event, title, total]
      description: LastSeason is the season that a report compares with.
    Ledger:
      properties:
        months: {items: {$ref: '#/components/schemas/LedgerMonth'}, type: array}
        shows: {items: {type: string}, type: array, description: those that have a part in the totals}
      type: object
      required: [months, shows]
      description: Ledger has every month of a period, in order.
    LedgerEntry:
      properties:
        kind: {type: string}
        at: {type: string, description: 'RFC 3339, in UTC'}
        amount_minor: {type: integer}
        tickets: {items: {type: string}, type: array, description: names}
        receipt: {type: string, description: the number of its receipt or credit note}
        taxes: {items: {$ref: '#/components/schemas/TaxTotal'}, type: array, description: 'the change of the revenue, by tax rate'}
        donation_minor: {type: integer, description: 'part of the price and the total, and not of the taxes'}
        price_minor: {type: integer}
        discount_minor: {type: integer}
        fees_minor: {type: integer}
        tax_minor: {type: integer}
        tax_included_minor: {type: integer}
        total_minor: {type: integer, description: 'the sum of the others, except for tax_included_minor'}
      type: object
      required: [kind, at, amount_minor, price_minor, discount_minor, fees_minor, tax_minor, tax_included_minor, total_minor]
      description: LedgerEntry is a ledger entry.
    LedgerMonth:
      properties:
        month: {type: string}
        closed: {type: boolean, description: 'closed is true from the second day of the next month, 00:00 UTC. The totals then never change.'}
        totals: {items: {$ref: '#/components/schemas/LedgerTotal'}, type: array}
      type: object
      required: [month, closed, totals]
      description: LedgerMonth has one total for each currency, payment method and tax rate that was used in a month.
    LedgerTotal:
      properties:
        month: {type: string, description: 'such as 2027-03, in the time zone of each venue'}
        test: {type: boolean, description: of events whose payments are in test mode}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        by: {type: string, description: 'payment (online), cash, card, transfer, invoice, exchange or refund_due'}
        tax_bps: {type: integer, description: 'the rate, in hundredths of a percent'}
        donation: {type: boolean, description: 'the sum is of donations, which have no tax rate'}
        sales_minor: {type: integer, description: 'the receipts, with tax'}
        credits_minor: {type: integer, description: 'the credit notes, with tax; money that went back is negative'}
        net_minor: {type: integer, description: 'both together, without tax'}
        tax_minor: {type: integer}
        gross_minor: {type: integer, description: 'both together, with tax'}
        reclassified_minor: {type: integer, description: 'reclassified_minor is money that moved in this month, after its document: payments of invoices, corrected payment methods and payouts of earlier refunds. Its sum over all methods is 0.'}
        balance_minor: {type: integer, description: 'gross, reclassified and vouchers together: what the method has gained'}
        vouchers_minor: {type: integer, description: 'vouchers_minor is what was taken for vouchers and credit, less what was refunded of them. It is no revenue.'}
      type: object
      required: [month, test, currency, by, tax_bps, sales_minor, credits_minor, net_minor, tax_minor, gross_minor, reclassified_minor, balance_minor, vouchers_minor]
      description: LedgerTotal is the sum of one month's documents for one currency, payment method and tax rate, in minor units.
    LineItem:
      properties:
        kind: {type: string}
        amount_minor: {type: integer}
      type: object
      required: [kind, amount_minor]
      description: LineItem is one part of an order's amount.
    ManualRefundRequest:
      properties:
        reference: {type: string, description: the reference of your bank transfer; no account numbers}
        by: {type: string, description: 'cash, card or transfer, the default'}
        at_provider: {type: string, description: 'for a pending refund whose account is disconnected, what Stripe shows: paid or unpaid'}
      additionalProperties: false
      type: object
      required: [reference]
      description: ManualRefundRequest names a failed refund, and how it was paid.
    MarkedRefund:
      properties:
        event: {type: string}
        effect: {type: string}
        reference: {type: string}
      type: object
      required: [event, effect, reference]
      description: MarkedRefund is a failed refund that was paid by other means.
    MetadataUpdate:
      properties:
        metadata: {additionalProperties: {type: string}, type: object, description: a key and its new value; an empty value removes the key}
      additionalProperties: false
      type: object
      required: [metadata]
      description: MetadataUpdate has the keys to set.
    MethodTotal:
      properties:
        by: {type: string, description: 'by is payment (online), cash, card, transfer, invoice, exchange, refund_due, free or complimentary.'}
        tickets: {type: integer, description: 'tickets counts those that are sold and not refunded, under the first method that has paid for their order.'}
        revenue_minor: {type: integer}
        fees_minor: {type: integer, description: The fees and the tax in revenue_minor. Those of an order with several methods are divided in proportion.}
        tax_minor: {type: integer}
      type: object
      required: [by, tickets, revenue_minor, fees_minor, tax_minor]
      description: 'MethodTotal is the part of the revenue that one payment method has: its payments less its refunds.'
    Money:
      properties:
        amount_minor: {type: integer}
        currency: {type: string, pattern: '^[a-z]{3}$'}
      type: object
      required: [amount_minor, currency]
      description: Money is an amount in the minor unit of its currency (cents for eur, yen for jpy).
    None:
      properties: {}
      type: object
      description: None is the request or the response of an operation that has none.
    Note:
      properties:
        number: {type: integer, description: 'from 1, within the purchase'}
        at: {type: string, format: date-time}
        author: {type: string, description: 'the user, API key or program, as in the audit log'}
        text: {type: string}
      type: object
      required: [number, at, text]
      description: Note is what a team member has written on a purchase.
    NoteList:
      properties:
        items: {items: {$ref: '#/components/schemas/Note'}, type: array}
      type: object
      required: [items]
      description: NoteList has the notes on a purchase, oldest first.
    NoteRequest:
      properties:
        text: {type: string, description: '1 to 1,000 characters; it may have several lines'}
      additionalProperties: false
      type: object
      required: [text]
      description: NoteRequest has a new note.
    Order:
      properties:
        order: {type: string, description: its id}
        code: {type: string, description: 'a short name to read aloud, such as K7M3QXA; it opens no order'}
        event: {type: string, description: its id}
        event_name: {type: string}
        event_title: {type: string}
        sold_at: {type: string, description: 'RFC 3339, in UTC'}
        url: {type: string, description: 'The order''s page. The buyer''s link has the tickets. Roles that may change the order get one that works for 15 minutes, and shows the page without codes or forms.'}
        status: {type: string, description: 'The first that applies of refund_failed, disputed, refund_due, refund_pending, unpaid, invoice_open, capturing, paid, exchanged, refunded and cancelled. Pages and reports show the same.'}
        state: {type: string, enum: [capturing, paid, unpaid, refunded, cancelled, exchanged]}
        disputed: {type: boolean}
        tickets_valid: {type: boolean, description: at least one ticket has the status valid}
        seats: {items: {$ref: '#/components/schemas/TicketSeat'}, type: array, description: 'those of the tickets, except seats that are on sale again'}
        amount: {$ref: '#/components/schemas/Money', description: as sold; refunds do not change it}
        order_fee: {$ref: '#/components/schemas/Amounts', description: 'it, the tickets and the donation add up to the amount'}
        donated_minor: {type: integer, description: as sold}
        total_minor: {type: integer, description: 'total_minor is what the order is worth now: its amount, less what was refunded, exchanged or charged back.'}
        kept_minor: {type: integer, description: kept_minor is the part of the total that the organizer has kept of refunded or exchanged tickets.}
        donation_minor: {type: integer, description: donation_minor is the part of the total that the buyer has donated.}
        paid_minor: {type: integer, description: 'paid_minor is what the buyer has paid for this order, including a card payment that is not captured yet.'}
        credit_minor: {type: integer, description: came from the tickets that this order replaces}
        due_minor: {type: integer, description: the buyer has yet to pay it}
        exchanged_minor: {type: integer, description: went to the orders that replace its tickets}
        refunded_minor: {type: integer, description: refunds that the buyer has got}
        refund_pending_minor: {type: integer, description: refunds that the provider is making}
        refund_due_minor: {type: integer, description: 'refund_due_minor waits for a person: staff must pay it out, or a bank must decide a dispute.'}
        refund_failed_minor: {type: integer, description: 'staff must retry it, or pay it out'}
        charged_back_minor: {type: integer}
        unassigned_minor: {type: integer, description: 'unassigned_minor is the part of the refunds that was made directly at the provider, while the tickets are still valid. It pays for the next refund of this order that staff make, whether of tickets or of an amount.'}
        links: {items: {$ref: '#/components/schemas/OrderLink'}, type: array, description: 'the orders that exchanges and add-ons have linked to it, oldest first'}
        buyer: {type: string}
        name: {type: string}
        email: {type: string}
        contact: {type: string}
        answers: {items: {$ref: '#/components/schemas/Answer'}, type: array}
        billing: {$ref: '#/components/schemas/Billing', description: if an invoice was asked for}
        email_failed: {type: boolean, description: An email to this address has bounced or was given up. Correcting the address or sending the tickets again clears it.}
        kind: {type: string, description: how it was sold; it never changes}
        paid_by: {items: {type: string}, type: array, description: 'The payment methods after corrections: payment, cash, card, transfer, invoice, voucher or exchange; or else free or complimentary.'}
        cashier: {type: string, description: who sold it at the box office}
        payment: {type: string}
        attempt: {type: integer}
        promo: {type: string}
        metadata: {additionalProperties: {type: string}, type: object, description: 'What your programs keep with the purchase. All its orders have the same, and buyers do not see it.'}
        line_items: {items: {$ref: '#/components/schemas/LineItem'}, type: array}
        captured_minor: {type: integer}
        payments: {items: {$ref: '#/components/schemas/OrderPayment'}, type: array, description: 'oldest first, like refunds'}
        refunds: {items: {$ref: '#/components/schemas/OrderRefund'}, type: array}
        tickets: {items: {$ref: '#/components/schemas/OrderTicket'}, type: array}
        ledger: {items: {$ref: '#/components/schemas/LedgerEntry'}, type: array}
        purchase: {$ref: '#/components/schemas/Purchase', description: 'The whole purchase, of which this order is one sale. getOrder always has it, and findOrders if it has several orders.'}
        shard: {type: integer}
        index: {type: integer, description: 'the log position at which it was read: the larger one is newer'}
      type: object
      required: [order, code, event, event_name, event_title, sold_at, status, state, disputed, tickets_valid, seats, amount, total_minor, kept_minor, paid_minor, credit_minor, due_minor, exchanged_minor, refunded_minor, refund_pending_minor, refund_due_minor, refund_failed_minor, charged_back_minor, buyer, kind, paid_by, captured_minor, payments, refunds, tickets, ledger, shard, index]
      description: Order is an order with its buyer, its tickets and its ledger.
    OrderChange:
      properties:
        order: {$ref: '#/components/schemas/Order', description: 'As it was when the message was sent, and without its url. It has the buyer''s name, address and answers only if the webhook gets personal data.'}
        tickets: {items: {type: string}, type: array, description: 'the names of those that were refunded, reseated, exchanged, transferred or returned'}
        refund: {type: string, description: 'the id of the refund that it is about, which the order lists'}
        refund_minor: {type: integer, description: what the buyer gets back this time}
        paid_minor: {type: integer, description: what has arrived for an invoice this time}
      type: object
      required: [order]
      description: OrderChange is what a webhook is told about.
    OrderExport:
      properties:
        query: {type: string}
        state: {type: string, description: 'only orders in this state, such as paid, unpaid, refunded or refund_failed'}
        format: {type: string, description: 'csv, xlsx, table, or json with one order a line, which is the default'}
      additionalProperties: false
      type: object
      description: OrderExport asks for the orders that match, as in a search.
    OrderLink:
      properties:
        relation: {type: string, enum: [origin, successor, relative], description: 'What the other order is: the origin that a change has made this one from, a successor that a change of this one has made, or a more distant relative.'}
        event: {type: string, description: 'of the other order, like order and code'}
        order: {type: string}
        code: {type: string}
        tickets: {items: {type: string}, type: array, description: 'the names of the exchanged tickets, in the earlier order; none for add-ons'}
        at: {type: string, description: 'RFC 3339, in UTC'}
        sold_together: {type: boolean, description: 'The origin or the successor is no change: both orders were in one basket. The origin has the payment.'}
      type: object
      required: [relation, event, order, code, at]
      description: OrderLink leads to another order of the same purchase.
    OrderList:
      properties:
        items: {items: {$ref: '#/components/schemas/Order'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: OrderList is a page of orders.
    OrderPayment:
      properties:
        number: {type: integer, description: from 1}
        method: {type: string, enum: [online, cash, card, transfer, external, voucher]}
        amount_minor: {type: integer, description: negative in a reversal}
        at: {type: string}
        author: {type: string, description: who has taken or recorded it}
        reference: {type: string}
        corrects: {type: integer, description: the number of the payment that it reverses or replaces}
        reversed: {type: boolean}
        surplus_minor: {type: integer, description: The part of the amount that was not due. It has become a refund.}
        returned_refund: {type: boolean, description: the money is a refund that the buyer's bank has sent back}
        booked_on: {type: string, description: 'the date on the bank statement, such as 2027-01-11'}
        voucher: {type: string, description: the id of the gift voucher that has paid}
      type: object
      required: [number, method, amount_minor, at]
      description: OrderPayment is money that the buyer has paid.
    OrderRefund:
      properties:
        id: {type: string, description: unique on the site}
        number: {type: integer}
        state: {type: string, enum: [due, pending, at_bank, on_hold, failed, paid, offset, void], description: 'due: staff must pay it out. pending and at_bank: the provider is making it. on_hold: it waits for a dispute. failed: staff must retry it or pay it out. paid: the buyer has it. offset: a chargeback has returned the money instead. void: the payment never came.'}
        method: {type: string, enum: [online, cash, card, transfer, external, voucher]}
        amount_minor: {type: integer}
        tickets: {items: {type: string}, type: array, description: 'names; none for goodwill, and for the difference of an exchange'}
        payer: {type: string, description: 'the order whose payment it comes from: this one, or a linked one'}
        payment: {type: integer, description: 'the number of that payment, if it was made after the sale'}
        surplus: {type: boolean, description: it returns money that was not due}
        granted_at: {type: string}
        paid_at: {type: string}
        author: {type: string, description: who has paid it out}
        reference: {type: string}
        effect: {type: string, description: 'of a failed refund, on the payer''s event'}
        code: {type: string, description: 'Why it has failed: the provider''s error code, or account_disconnected.'}
        choice_until: {type: string, description: 'Until then, a pending refund waits for its buyer, who may take it as credit.'}
      type: object
      required: [id, number, state, method, amount_minor, payer, granted_at]
      description: OrderRefund is money that goes back to the buyer by one method.
    OrderSearch:
      properties:
        query: {type: string, description: 'Parts of a name or an address, a seat or a row, the code of an order or a ticket, or a payment''s reference.'}
        state: {type: string, description: 'One of capturing, paid, unpaid, refunded, cancelled, exchanged, disputed, refund_due, refund_pending, refund_failed, refund_unassigned, invoice_open and email_failed.'}
      additionalProperties: false
      type: object
      description: OrderSearch asks for a page of the orders that match.
    OrderTicket:
      properties:
        id: {type: string}
        name: {type: string, description: 'the order''s code and the ticket''s number, such as K7M3QXA-2'}
        status: {type: string, enum: [valid, unpaid, disputed, refunded, event_cancelled, returned, exchanged, not_covered, detached]}
        version: {type: integer, description: rises when the ticket is reseated or is reissued; the code of a lower one is not valid}
        seat: {$ref: '#/components/schemas/TicketSeat'}
        actions: {items: {type: string}, type: array, description: 'What its holder can do now: transfer, resell, withdraw_resale, return and exchange. What staff can: staff_exchange, staff_reseat and staff_refund.'}
        days: {items: {type: string}, type: array, description: 'days has the names of the days on each of which it enters, if the event lists days.'}
        voucher: {$ref: '#/components/schemas/VoucherBalance', description: voucher is set if it is a gift voucher or credit. It then admits nobody.}
        refunded: {type: boolean}
        ended: {type: boolean, description: 'refunded, exchanged, or cancelled with its order'}
        transferred: {type: boolean, description: a friend of the buyer holds it}
        holder_name: {type: string, description: 'holder_name and holder_email are those of that friend. Webhooks, searches and paged lists lack them.'}
        holder_email: {type: string}
        tax_bps: {type: integer, description: the tax rate of its price; fees may have another}
        amounts: {$ref: '#/components/schemas/Amounts'}
        import: {$ref: '#/components/schemas/TicketImport', description: absent unless it was sold elsewhere}
      type: object
      required: [id, name, status, version, seat, actions, tax_bps, amounts]
      description: OrderTicket is a ticket as it was sold, with its current seat and status.
    Organization:
      properties:
        name: {type: string}
        payment_accounts: {items: {type: string}, type: array, description: those that an operator has granted; see listPaymentAccounts}
        quotas: {items: {$ref: '#/components/schemas/Quota'}, type: array}
      type: object
      required: [name, payment_accounts, quotas]
      description: Organization is what an organization may use.
    OrganizationList:
      properties:
        items: {items: {$ref: '#/components/schemas/Organization'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: OrganizationList has the caller's organization.
    Overview:
      properties:
        title: {type: string}
        revision: {type: integer}
        index: {type: integer, description: shard log index of these figures}
        status: {type: string}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        orders: {type: integer}
        purchases: {type: integer, description: 'as orders, but a purchase with exchanges or later add-ons counts once'}
        available: {type: integer, description: without those on hold}
        on_hold: {type: integer, description: unsold tickets that allocations keep off sale; "held" counts those in baskets}
        blocked: {type: integer}
        at_ms: {type: integer, description: 'time of the figures, in Unix milliseconds on the shard''s wall clock'}
        total: {$ref: '#/components/schemas/Group', description: 'total is the sum of all ledger entries. phases and days each split it into groups, except that days omits held seats. tiers and price_types do so together with other, which has the money that belongs to no ticket: groups named like holdfast.LedgerPartKind, each only if it was booked. Add-ons such as parking are not tickets: their revenue is included in all these fields, but their quantities only in tiers. In price_types, their revenue is in a last element named "add-ons".'}
        tiers: {items: {$ref: '#/components/schemas/Group'}, type: array}
        price_types: {items: {$ref: '#/components/schemas/Group'}, type: array}
        other: {items: {$ref: '#/components/schemas/Group'}, type: array}
        phases: {items: {$ref: '#/components/schemas/Group'}, type: array, description: by the time of the order's sale}
        days: {items: {$ref: '#/components/schemas/DayCapacity'}, type: array, description: if the event lists any}
        payment_methods: {items: {$ref: '#/components/schemas/MethodTotal'}, type: array, description: 'payment_methods splits the total by how it is paid now, sorted by name.'}
        open_invoices: {$ref: '#/components/schemas/Problem', description: 'open_invoices lists the orders whose invoices are not paid yet, and open_invoices_minor is their part of the revenue.'}
        open_invoices_minor: {type: integer}
        part_payments_minor: {type: integer, description: 'part_payments_minor is what open bank transfers have got so far. It is no revenue, and counts as refund_due.'}
        imported: {$ref: '#/components/schemas/Imported', description: 'imported is what other sellers have sold. The groups count its tickets, and none of its money.'}
        imported_orders: {type: integer, description: 'imported_orders counts their orders, also those that have ended.'}
        further_orders: {type: integer, description: 'further_orders counts the orders whose purchase has an earlier one for the same date, such as upgrades.'}
        timeline: {$ref: '#/components/schemas/Series', description: 'seats sold over time, from the first order to the last'}
        last_hour: {$ref: '#/components/schemas/Series', description: seats sold per minute}
        sold_last_minute: {type: integer}
        balance: {$ref: '#/components/schemas/Balance'}
        problems: {$ref: '#/components/schemas/Problems'}
        drop_outs: {$ref: '#/components/schemas/DropOuts'}
        holds_paying: {type: integer, description: current holds for which a payment has begun}
        queue_history: {items: {$ref: '#/components/schemas/Sample'}, type: array}
        breakdowns: {items: {$ref: '#/components/schemas/Breakdown'}, type: array}
        sections: {items: {$ref: '#/components/schemas/Counts'}, type: array, description: in the order of the event file}
        queue: {$ref: '#/components/schemas/QueueFigures'}
        ballot: {$ref: '#/components/schemas/Ballot', description: 'the current, next or last one'}
        funnel: {items: {$ref: '#/components/schemas/Count'}, type: array, description: how many people reached each step of the purchase}
        drop_out_reasons: {items: {$ref: '#/components/schemas/Count'}, type: array, description: 'why people did not buy, most frequent reason first'}
        alerts: {items: {$ref: '#/components/schemas/Alert'}, type: array}
      type: object
      required: [title, revision, index, status, currency, orders, purchases, available, on_hold, blocked, at_ms, total, tiers, open_invoices, open_invoices_minor, timeline, last_hour, sold_last_minute, balance, problems, drop_outs, holds_paying, breakdowns, sections, funnel, drop_out_reasons, alerts]
      description: Overview is the summary of a sale that the dashboard and the "event watch" command show.
    Pacing:
      properties:
        limited_by: {type: string}
        target_per_s: {type: integer}
        hold_p90_ms: {type: integer}
        orders_per_minute: {type: integer}
        show_up: {type: number}
        units_per_hold: {type: number}
        pays: {type: number}
        session_mean_ms: {type: integer}
      type: object
      required: [limited_by, target_per_s, hold_p90_ms, show_up, units_per_hold, pays, session_mean_ms]
      description: Pacing shows the figures from which the cluster decides how fast to admit visitors from the waiting room.
    Payer:
      properties:
        booked_on: {type: string}
        name: {type: string}
        iban: {type: string}
      type: object
      required: [booked_on, iban]
      description: Payer is the other party of a bank entry that was booked on a purchase.
    PaymentAccount:
      properties:
        account: {type: string, description: 'the provider''s id, such as acct_1abc'}
        source: {type: string, enum: [owner, settings, site], description: 'source says who has the keys: owner, settings (the operator''s, for this organization) or site (the site''s own account).'}
        provider: {type: string, description: 'stripe, or sandbox for holdfast''s test provider'}
        mode: {type: string, enum: [test, live]}
        publishable_key: {type: string}
        methods: {items: {type: string}, type: array}
        requests_per_second: {type: integer}
        webhook_url: {type: string, description: where the provider must send its webhooks}
        former_owner: {type: string, description: 'former_owner is set if whoever connected the account is no longer an owner. No further event can name it until an owner confirms it: see ConfirmPaymentAccount.'}
      type: object
      required: [account, source]
      description: PaymentAccount is an account at the payment provider.
    PaymentAccountList:
      properties:
        items: {items: {$ref: '#/components/schemas/PaymentAccount'}, type: array}
      type: object
      required: [items]
      description: PaymentAccountList has the organization's own accounts, the newest first, and then those that an operator has granted.
    PaymentCorrection:
      properties:
        by: {type: string, description: 'cash, card or transfer; or none if money that was recorded after the sale never came'}
      additionalProperties: false
      type: object
      required: [by]
      description: PaymentCorrection names a payment by its number.
    PaymentKeysRequest:
      properties:
        secret_key: {type: string, description: a restricted or secret key}
        webhook_secrets: {items: {type: string}, type: array, description: 'webhook_secrets has the signing secret of each webhook of the account that goes to this site, at most 4.'}
        publishable_key: {type: string, description: 'the account''s key for browsers, pk_…'}
        methods: {items: {type: string}, type: array, description: 'what buyers can pay with, by Stripe''s names; default: card'}
        requests_per_second: {type: integer, description: 'requests_per_second is the account''s rate limit, if Stripe has raised it; 0 means the ordinary 100.'}
      additionalProperties: false
      type: object
      required: [secret_key, webhook_secrets, publishable_key]
      description: PaymentKeysRequest has the keys of an account at Stripe.
    PaymentLink:
      properties:
        hold: {type: string}
        event: {type: string, description: the name of the date of its seats}
        state: {type: string, enum: [open, paid, expired, cancelled, outdated], description: 'An outdated link still holds seats, but its change is no longer possible for its amount: cancel it.'}
        amount: {$ref: '#/components/schemas/Money'}
        changes: {type: string, description: the id of the order that it changes; none for a sale}
        order: {type: string, description: the id of the order that its payment has made}
        cashier: {type: string}
        sent_at: {type: string, description: 'RFC 3339, in UTC'}
        emails: {type: integer, description: how often it was emailed}
        url: {type: string, description: 'only while its seats are held, like the following'}
        seats: {items: {$ref: '#/components/schemas/Seat'}, type: array}
        remaining_ms: {type: integer}
        name: {type: string}
        email: {type: string}
        email_problem: {type: string, description: '"bounced" if an email to the address has failed within 90 days, or "complained" if it has reported one as spam.'}
      type: object
      required: [hold, event, state, amount, sent_at, emails]
      description: PaymentLink lets its holder pay for one hold, and do nothing else.
    PaymentLinkRequest:
      properties:
        seats: {items: {type: string}, type: array, description: each as SECTION/ROW/NUMBER}
        best: {type: integer, description: 'this many of the best available seats, side by side'}
        wheelchair: {type: integer, description: 'a wheelchair space and seats beside it, this many in all'}
        general: {type: integer, description: this many general-admission tickets}
        section: {type: string, description: 'for best, wheelchair and general: only this section'}
        tier: {type: string, description: 'for best and wheelchair: only this price tier'}
        allow_apart: {type: boolean, description: the best seats need not be side by side}
        allocation: {type: string, description: for best and general; named seats can be in any}
        add_ons: {additionalProperties: {type: integer}, type: object, description: 'the count of each add-on, by its name'}
        price_types: {items: {type: string}, type: array, description: 'the price types of the tickets, in their order'}
        access_code: {type: string, description: 'the customer''s access code, for its price type and allocation; it counts as one use'}
        hold: {type: string, description: 'an open hold of the box office, instead of a selection'}
        discount_percent: {type: string, description: 'take this percentage off the prices, such as 12.5'}
        discount_minor: {type: integer, description: 'take this amount off the prices together, such as 5.00'}
        promo: {type: string, description: a promo code of the event; it counts as one use}
        without_fees: {type: boolean, description: leave out the fees of the online shop}
        total_minor: {type: integer, description: 'send it only if the tickets cost this, such as 98.00'}
        valid_for: {type: string, description: 'how long the seats are held, from 1m to 168h; by default 24h'}
        name: {type: string}
        email: {type: string, description: 'gets the link; without it, no email is sent'}
        billing: {$ref: '#/components/schemas/Billing', description: 'billing is the addressee of the invoice, unless the customer enters another at the checkout.'}
        reference: {type: string, description: 'such as a purchase order''s number; it is stored permanently, so leave out names'}
      additionalProperties: false
      type: object
      description: PaymentLinkRequest is a sale whose customer pays online.
    PaymentLinks:
      properties:
        links: {items: {$ref: '#/components/schemas/PaymentLink'}, type: array}
      type: object
      required: [links]
      description: PaymentLinks is a list of payment links.
    Payout:
      properties:
        method: {type: string}
        amount_minor: {type: integer}
        state: {type: string, description: 'The state that the refund would have. paid: you pay it out now, or it is credit. failed: after a chargeback, or without a payment account.'}
      type: object
      required: [method, amount_minor, state]
      description: Payout is a part of a refund in a preview.
    Percentiles:
      properties:
        p50_ms: {type: number}
        p99_ms: {type: number}
      type: object
      required: [p50_ms, p99_ms]
      description: Percentiles are the p50 and p99 of a latency.
    PersonalData:
      properties:
        items: {items: {$ref: '#/components/schemas/PersonalRecord'}, type: array, description: the one that the request names comes first}
        address: {$ref: '#/components/schemas/AddressRecord', description: 'address is what is recorded about their email address, if anything.'}
      type: object
      required: [items]
      description: PersonalData is what an organization stores about one person.
    PersonalRecord:
      properties:
        kind: {type: string, description: 'purchase, hold, transfer, waitlist_entry, ballot_entry or subscription'}
        event: {type: string, description: 'for a purchase, the date on which it began'}
        code: {type: string, description: of a purchase}
        name: {type: string}
        email: {type: string}
        previous_email: {type: string, description: before the latest correction}
        language: {type: string}
        billing: {$ref: '#/components/schemas/Billing'}
        answers: {items: {$ref: '#/components/schemas/Answer'}, type: array}
        notes: {items: {$ref: '#/components/schemas/Note'}, type: array}
        metadata: {additionalProperties: {type: string}, type: object, description: of a purchase}
        campaign: {type: string, description: the UTM parameters of the link by which they came}
        consent: {$ref: '#/components/schemas/Consent', description: to marketing}
        payers: {items: {$ref: '#/components/schemas/Payer'}, type: array, description: from bank statements}
        kept_until_year: {type: integer, description: kept_until_year is set if the buyer is erased. The name or the billing details are then what their invoices keep until that year ends.}
      type: object
      required: [kind, event]
      description: PersonalRecord is what a person has entered in one place, and what staff have noted there.
    Phase:
      properties:
        name: {type: string}
        opens_at: {type: string, format: date-time}
        closes_at: {oneOf: [{type: string, format: date-time, description: null if the phase is open-ended}, {type: "null"}]}
        audience: {type: string}
        open: {type: boolean}
        ballot: {$ref: '#/components/schemas/BallotRules', description: Missing unless the phase is a ballot.}
      type: object
      required: [name, opens_at, closes_at, audience, open]
      description: Phase is a phase of the sale.
    Plan:
      properties:
        name: {type: string}
        action: {type: string, description: '"create", "change", "none" or "refuse"'}
        changes: {items: {$ref: '#/components/schemas/Difference'}, type: array}
        orders: {type: integer, description: number of existing orders that the change may affect}
        holds: {type: integer}
        waiting: {type: integer, description: visitors in the waiting room}
        refused_field: {type: string}
        refusal: {type: string}
        refusal_code: {type: string, description: the code of the error that applying the file would give}
        seats_in_the_way: {items: {$ref: '#/components/schemas/Seat'}, type: array}
        seats_of_buyers_that_change_allocation: {items: {$ref: '#/components/schemas/Seat'}, type: array}
        needs_confirmation: {items: {$ref: '#/components/schemas/Impact'}, type: array}
        warnings: {items: {type: string}, type: array}
        version: {type: integer, description: of the event that was planned; send it with the change}
        capacity: {type: integer}
        dates: {items: {$ref: '#/components/schemas/DatePlan'}, type: array, description: 'For the file of a show: what happens to each date, where action can also be "delete". The fields above sum them up.'}
      type: object
      required: [name, action, changes, orders, holds, waiting, capacity]
      description: Plan is what an event file would change.
    Postponement:
      properties:
        starts: {type: string, description: 'the new start, or only its day if the time is to be announced'}
        doors: {type: string, description: when the doors open; by default they move with the start}
        ends: {type: string, description: the end; by default it moves with the start}
        refund_until: {type: string, description: 'how long buyers can return tickets, or none; by default until a day before the start'}
        text: {type: string, description: 'a custom message for the email, as plain text of at most 4000 bytes'}
        confirm: {type: boolean, description: 'confirm the change, which is needed if the event has orders'}
      additionalProperties: false
      type: object
      required: [starts]
      description: Postponement has times of the venue, such as 2027-09-18 20:00.
    PriceLine:
      properties:
        tier: {type: string}
        price_type: {type: string}
        price_minor: {type: integer}
        count: {type: integer}
        amount_minor: {type: integer}
      type: object
      required: [tier, price_minor, count, amount_minor]
      description: PriceLine counts the tickets or add-ons of one kind and price.
    PriceTypeRequest:
      properties:
        buyer: {type: string, description: as given when the hold was made; none for a hold of the box office}
        command_id: {type: string, description: 'retry a command whose outcome is unknown, if it had no idempotency key'}
        price_type: {type: string}
        seats: {items: {type: string}, type: array, description: each as SECTION/ROW/NUMBER; by default all of the hold}
      additionalProperties: false
      type: object
      required: [price_type]
      description: PriceTypeRequest gives seats of a hold a price type.
    Problem:
      properties:
        count: {type: integer}
        orders: {items: {type: string}, type: array, description: ids of up to five affected orders}
      type: object
      required: [count]
      description: Problem records how often one kind of problem has occurred.
    Problems:
      properties:
        recent_paid: {type: integer, description: payments begun in the last 30 minutes that succeeded}
        recent_unpaid: {type: integer, description: 'those that ended unpaid, or are unfinished after two minutes'}
        stuck_payments: {$ref: '#/components/schemas/Problem'}
        stuck_refunds: {$ref: '#/components/schemas/Problem'}
        stuck_emails: {$ref: '#/components/schemas/Problem'}
        stuck_webhooks: {$ref: '#/components/schemas/Problem'}
        unpaid_orders: {$ref: '#/components/schemas/Problem'}
        disputes: {$ref: '#/components/schemas/Problem', description: open disputes}
        used_returns: {$ref: '#/components/schemas/Problem', description: used_returns counts the returned tickets that turn out to have entered. Staff decide about their refunds.}
        waiting_emails: {$ref: '#/components/schemas/Problem', description: waiting_emails counts the emails about orders that no frontend has tried to send for minutes.}
      type: object
      required: [recent_paid, recent_unpaid, stuck_payments, stuck_refunds, stuck_emails, stuck_webhooks, unpaid_orders, disputes, used_returns, waiting_emails]
      description: Problems counts issues that may need the organizer's attention.
    Proceeds:
      properties:
        prices: {items: {$ref: '#/components/schemas/PriceLine'}, type: array, description: 'prices lists what was sold at face value, without orders that were never paid. Complimentary tickets have the price 0.'}
        face_value_minor: {type: integer, description: subtotal of the prices}
        discounts_minor: {type: integer, description: 'promotion codes, and waived differences of exchanges'}
        fees_added_minor: {type: integer, description: booking fees}
        tax_added_minor: {type: integer, description: tax that the prices and fees did not include}
        gross_sales_minor: {type: integer, description: 'subtotal: what buyers were charged'}
        refunds_minor: {type: integer}
        exchanges_minor: {type: integer, description: tickets given in exchange; those that replace them are sales}
        chargebacks_minor: {type: integer}
        gross_minor: {type: integer, description: subtotal}
        booking_fees_minor: {type: integer, description: 'those left in the gross, without their tax'}
        tax_minor: {type: integer, description: 'all tax in the gross, on prices and on fees'}
        net_minor: {type: integer, description: subtotal}
      type: object
      required: [prices, face_value_minor, discounts_minor, fees_added_minor, tax_added_minor, gross_sales_minor, refunds_minor, exchanges_minor, chargebacks_minor, gross_minor, booking_fees_minor, tax_minor, net_minor]
      description: Proceeds lead from the face value to the net.
    Profile:
      properties:
        organization: {type: string}
        version: {type: integer, description: rises with each change}
        name: {type: string}
        colour: {type: string, description: '#rrggbb'}
        email: {type: string, description: 'where replies to emails go, unless the event has a contact'}
        welcome: {type: string}
        order_note: {type: string}
        signature: {type: string}
        footer: {type: string}
        legal_notice_url: {type: string}
        privacy_url: {type: string}
        terms_url: {type: string}
        logo_url: {type: string}
        language: {type: string, description: 'of documents for buyers who chose none, and of statements; empty for the site''s'}
      type: object
      required: [organization, version, name, colour, email, welcome, order_note, signature, footer, legal_notice_url, privacy_url, terms_url, logo_url, language]
      description: Profile is how an organization appears on pages and in emails.
    ProfileUpdate:
      properties:
        version: {type: integer, description: 'If set, the change is refused with profile_changed unless this is the current version.'}
        name: {type: string, description: 'the name on pages, and of the sender of emails'}
        colour: {type: string, description: 'Such as #2f4bc0, rgb(47, 75, 192) or teal. Any colour works: text gets a shade of it that can be read.'}
        email: {type: string, description: the address for replies to emails}
        welcome: {type: string, description: 'above the list of events, if the site has no other organization'}
        order_note: {type: string, description: 'with the tickets, on their page and in their email'}
        signature: {type: string, description: ends the emails about an order}
        footer: {type: string, description: below every page and email}
        legal_notice_url: {type: string, description: the URL of the legal notice}
        privacy_url: {type: string, description: the URL of the privacy policy}
        terms_url: {type: string, description: the URL of the terms}
        language: {type: string, description: 'en or de: for buyers who chose no language, as at the box office, and for statements'}
        logo: {type: string, contentEncoding: base64, description: 'A PNG, JPEG, WebP, GIF, BMP or TIFF file, which is trimmed and scaled; or an SVG file, which emails do not show.'}
        remove_logo: {type: boolean}
      additionalProperties: false
      type: object
      description: ProfileUpdate has the fields to change.
    Purchase:
      properties:
        id: {type: string, description: of its first order}
        code: {type: string, description: of its first order; the buyer knows the purchase by it}
        orders: {items: {type: string}, type: array, description: 'their ids, oldest first'}
        status: {type: string, description: 'as for an order, but never exchanged'}
        line_items: {items: {$ref: '#/components/schemas/PurchaseLineItem'}, type: array, description: The price of what the buyer has now. The line items add up to the total.}
        total: {$ref: '#/components/schemas/Money'}
        fees_included_minor: {type: integer, description: without the tax on top of them}
        tax_included_minor: {type: integer}
        total_minor: {type: integer, description: 'total_minor is what the order is worth now: its amount, less what was refunded, exchanged or charged back.'}
        kept_minor: {type: integer, description: kept_minor is the part of the total that the organizer has kept of refunded or exchanged tickets.}
        donation_minor: {type: integer, description: donation_minor is the part of the total that the buyer has donated.}
        paid_minor: {type: integer, description: 'paid_minor is what the buyer has paid for this order, including a card payment that is not captured yet.'}
        credit_minor: {type: integer, description: came from the tickets that this order replaces}
        due_minor: {type: integer, description: the buyer has yet to pay it}
        exchanged_minor: {type: integer, description: went to the orders that replace its tickets}
        refunded_minor: {type: integer, description: refunds that the buyer has got}
        refund_pending_minor: {type: integer, description: refunds that the provider is making}
        refund_due_minor: {type: integer, description: 'refund_due_minor waits for a person: staff must pay it out, or a bank must decide a dispute.'}
        refund_failed_minor: {type: integer, description: 'staff must retry it, or pay it out'}
        charged_back_minor: {type: integer}
        unassigned_minor: {type: integer, description: 'unassigned_minor is the part of the refunds that was made directly at the provider, while the tickets are still valid. It pays for the next refund of this order that staff make, whether of tickets or of an amount.'}
        tickets: {items: {$ref: '#/components/schemas/PurchaseTicket'}, type: array, description: 'in the order of sale, including those that have ended'}
        payments: {items: {$ref: '#/components/schemas/PurchasePayment'}, type: array, description: 'oldest first, like refunds; buyers do not get authors and references'}
        refunds: {items: {$ref: '#/components/schemas/PurchaseRefund'}, type: array}
      type: object
      required: [id, code, orders, status, line_items, total, total_minor, kept_minor, paid_minor, credit_minor, due_minor, exchanged_minor, refunded_minor, refund_pending_minor, refund_due_minor, refund_failed_minor, charged_back_minor, tickets, payments, refunds]
      description: Purchase is an order together with the exchanges and add-ons that followed it, as the pages for buyers and staff show it.
    PurchaseLineItem:
      properties:
        text: {type: string}
        date: {type: string, description: in words; only if the tickets are for several dates}
        count: {type: integer, description: of tickets or add-ons}
        amount_minor: {type: integer}
      type: object
      required: [text, amount_minor]
      description: PurchaseLineItem is one line of a purchase's price breakdown.
    PurchasePayment:
      properties:
        order: {type: string}
        number: {type: integer, description: from 1}
        method: {type: string, enum: [online, cash, card, transfer, external, voucher]}
        amount_minor: {type: integer, description: negative in a reversal}
        at: {type: string}
        author: {type: string, description: who has taken or recorded it}
        reference: {type: string}
        corrects: {type: integer, description: the number of the payment that it reverses or replaces}
        reversed: {type: boolean}
        surplus_minor: {type: integer, description: The part of the amount that was not due. It has become a refund.}
        returned_refund: {type: boolean, description: the money is a refund that the buyer's bank has sent back}
        booked_on: {type: string, description: 'the date on the bank statement, such as 2027-01-11'}
        voucher: {type: string, description: the id of the gift voucher that has paid}
      type: object
      required: [order, number, method, amount_minor, at]
      description: PurchasePayment is a payment, with the order in which it has its number.
    PurchaseRefund:
      properties:
        order: {type: string}
        id: {type: string, description: unique on the site}
        number: {type: integer}
        state: {type: string, enum: [due, pending, at_bank, on_hold, failed, paid, offset, void], description: 'due: staff must pay it out. pending and at_bank: the provider is making it. on_hold: it waits for a dispute. failed: staff must retry it or pay it out. paid: the buyer has it. offset: a chargeback has returned the money instead. void: the payment never came.'}
        method: {type: string, enum: [online, cash, card, transfer, external, voucher]}
        amount_minor: {type: integer}
        tickets: {items: {type: string}, type: array, description: 'names; none for goodwill, and for the difference of an exchange'}
        payer: {type: string, description: 'the order whose payment it comes from: this one, or a linked one'}
        payment: {type: integer, description: 'the number of that payment, if it was made after the sale'}
        surplus: {type: boolean, description: it returns money that was not due}
        granted_at: {type: string}
        paid_at: {type: string}
        author: {type: string, description: who has paid it out}
        reference: {type: string}
        effect: {type: string, description: 'of a failed refund, on the payer''s event'}
        code: {type: string, description: 'Why it has failed: the provider''s error code, or account_disconnected.'}
        choice_until: {type: string, description: 'Until then, a pending refund waits for its buyer, who may take it as credit.'}
      type: object
      required: [order, id, number, state, method, amount_minor, payer, granted_at]
      description: PurchaseRefund is a refund, with the order in which it has its number.
    PurchaseTicket:
      properties:
        id: {type: string}
        name: {type: string, description: 'the order''s code and the ticket''s number, such as K7M3QXA-2'}
        status: {type: string, enum: [valid, unpaid, disputed, refunded, event_cancelled, returned, exchanged, not_covered, detached]}
        version: {type: integer, description: rises when the ticket is reseated or is reissued; the code of a lower one is not valid}
        seat: {$ref: '#/components/schemas/TicketSeat'}
        actions: {items: {type: string}, type: array, description: 'What its holder can do now: transfer, resell, withdraw_resale, return and exchange. What staff can: staff_exchange, staff_reseat and staff_refund.'}
        days: {items: {type: string}, type: array, description: 'days has the names of the days on each of which it enters, if the event lists days.'}
        voucher: {$ref: '#/components/schemas/VoucherBalance', description: voucher is set if it is a gift voucher or credit. It then admits nobody.}
        order: {type: string}
        event_name: {type: string}
        ended: {type: boolean, description: 'it was refunded, exchanged or cancelled'}
        replaced_by: {type: string, description: the name of the ticket for which it was exchanged}
      type: object
      required: [id, name, status, version, seat, actions, order, event_name]
      description: PurchaseTicket is a ticket, with the order and the event that requests about it must name.
    Queue:
      properties:
        event: {type: string}
        state: {type: string}
        paused: {type: boolean}
        joined: {type: integer}
        drawn_entries: {type: integer}
        called_up_to: {type: integer}
        counts: {additionalProperties: {type: integer}, type: object, description: queue entries by state; they add up to joined}
        sessions: {type: integer}
        browsing: {type: integer}
        called: {type: integer}
        ceiling: {type: integer}
        rate: {type: integer}
        message: {type: string, description: for the visitors who wait}
        waitlisted: {type: integer}
        units: {$ref: '#/components/schemas/Counts'}
        opened_ms: {type: integer}
        frozen_ms: {type: integer}
        drawn_ms: {type: integer}
        commitment: {type: string}
        chain: {type: string}
        seed: {type: string}
        pacing: {$ref: '#/components/schemas/Pacing'}
      type: object
      required: [event, state, paused, joined, drawn_entries, called_up_to, counts, sessions, browsing, called, ceiling, waitlisted, units, pacing]
      description: Queue is the state of a waiting room.
    QueueFigures:
      properties:
        waiting: {type: integer}
        shopping: {type: integer}
        admitted: {type: integer}
        admitted_last_minute: {type: integer}
        pace: {type: string, description: what limits admission now}
        wait_mean_ms: {type: integer, description: among visitors who have had their turn}
        wait_longest_ms: {type: integer}
        wait_expected_ms: {type: integer, description: 'for a visitor who joins now, at the pace of the last minute'}
      type: object
      required: [waiting, shopping, admitted, admitted_last_minute, pace, wait_mean_ms, wait_longest_ms, wait_expected_ms]
      description: QueueFigures describes the waiting room.
    QueueLimit:
      properties:
        value: {type: integer, description: '0: as in the event file'}
      additionalProperties: false
      type: object
      required: [value]
      description: QueueLimit is a new limit.
    QueueMessage:
      properties:
        text: {type: string, description: at most 255 bytes; empty removes the message}
      additionalProperties: false
      type: object
      required: [text]
      description: QueueMessage is a message for visitors.
    Quota:
      properties:
        name: {type: string}
        used: {type: integer, description: absent for a rate or a limit of one rehearsal}
        limit: {type: integer}
      type: object
      required: [name, limit]
      description: Quota is one limit of an organization.
    RecallRequest:
      properties:
        ticket: {type: integer, description: 'the ticket''s number in the order, from 1'}
      additionalProperties: false
      type: object
      required: [ticket]
      description: RecallRequest names one ticket of an order.
    Receipt:
      properties:
        number: {type: string}
        kind: {type: string, description: receipt or credit_note}
        reason: {type: string, description: 'the kind of its ledger entry, such as sale, refund or chargeback'}
        corrects: {type: string, description: the number of the receipt that a credit note corrects}
        issued_at: {type: string, description: 'RFC 3339, in the venue''s time zone'}
        test: {type: boolean, description: the event's payments were in test mode}
        seller_name: {type: string}
        seller_address: {type: string}
        seller_tax_id: {type: string}
        due_on: {type: string, description: 'the last day on which to pay an invoice, such as 2027-03-12'}
        pay_to: {type: string}
        title: {type: string, description: of the event}
        currency: {type: string}
        lines: {items: {$ref: '#/components/schemas/ReceiptLine'}, type: array}
        taxes: {items: {$ref: '#/components/schemas/TaxTotal'}, type: array, description: the sums of the lines}
        donation_minor: {type: integer, description: 'in no line, and confirmed on a page of its own'}
        payment_methods: {items: {$ref: '#/components/schemas/ReceiptShare'}, type: array, description: 'payment_methods divides the same sums, and the donation, by how the money moved when the document was issued.'}
      type: object
      required: [number, kind, reason, issued_at, seller_name, seller_address, seller_tax_id, title, currency, lines, taxes, payment_methods]
      description: Receipt is a receipt or a credit note.
    ReceiptLine:
      properties:
        text: {type: string}
        count: {type: integer, description: of tickets or add-ons}
        tax_bps: {type: integer, description: 'the rate, in hundredths of a percent'}
        net_minor: {type: integer}
        tax_minor: {type: integer}
        gross_minor: {type: integer}
      type: object
      required: [text, tax_bps, net_minor, tax_minor, gross_minor]
      description: ReceiptLine is the sum of things of one kind, name and tax rate, after any discount.
    ReceiptShare:
      properties:
        by: {type: string, description: 'payment (online), cash, card, transfer, invoice, exchange or refund_due'}
        donation: {type: boolean, description: it has no tax rate}
        tax_bps: {type: integer, description: 'the rate, in hundredths of a percent'}
        net_minor: {type: integer}
        tax_minor: {type: integer}
        gross_minor: {type: integer}
      type: object
      required: [by, tax_bps, net_minor, tax_minor, gross_minor]
      description: ReceiptShare is the part of a document that has one payment method and one tax rate.
    Receipts:
      properties:
        receipts: {items: {$ref: '#/components/schemas/Receipt'}, type: array}
      type: object
      required: [receipts]
      description: Receipts has the documents of an order, oldest first.
    RefundFile:
      properties:
        id: {type: string}
        created_at: {type: string, format: date-time}
        account: {type: string}
        refunds: {type: integer}
        amount: {$ref: '#/components/schemas/Money'}
      type: object
      required: [id, created_at, account, refunds, amount]
      description: RefundFile is a batch of bank transfers.
    RefundFileRequest:
      properties:
        account: {type: string, description: the IBAN of your account whose refunds to take; by default that of the first refund}
        holder: {type: string, description: the name of the account's holder; by default the seller's}
      additionalProperties: false
      type: object
      description: RefundFileRequest says which account pays.
    RefundPart:
      properties:
        kind: {type: string, description: 'ticket, order_fee, kept_fees, kept_price, refunded_fees, credit, chargeback, rounding or donation'}
        seat: {type: string, description: of a ticket}
        amount_minor: {type: integer, description: negative for what the buyer does not get}
      type: object
      required: [kind, amount_minor]
      description: RefundPart is a part of a refund's amount.
    RefundPayout:
      properties:
        by: {type: string, description: 'cash, card or transfer, the default'}
        reference: {type: string, description: the reference of your bank transfer; no account numbers}
        at_provider: {type: string, description: 'for a pending refund whose account is disconnected, what Stripe shows: paid or unpaid'}
        as_credit: {type: boolean, description: 'the buyer has asked for credit instead, which is emailed as a gift voucher'}
      additionalProperties: false
      type: object
      description: RefundPayout names a refund by its number or its id, and says how it was paid.
    RefundPreview:
      properties:
        amount: {$ref: '#/components/schemas/Money', description: for the buyer}
        kept_minor: {type: integer, description: for the organizer}
        tickets: {items: {type: string}, type: array, description: names}
        orders: {items: {type: string}, type: array, description: the ids of the purchase's orders that it changes}
        used: {items: {type: string}, type: array, description: 'Of those tickets: the ones that have entered, whose guests are still inside, and that friends of the buyer hold.'}
        inside: {items: {type: string}, type: array}
        transferred: {items: {type: string}, type: array}
        parts: {items: {$ref: '#/components/schemas/RefundPart'}, type: array, description: they add up to the amount}
        payouts: {items: {$ref: '#/components/schemas/Payout'}, type: array, description: how the money goes back; the rest of the amount lowers an open invoice}
        imported_minor: {type: integer, description: imported_minor is what imported tickets of the refund have cost elsewhere. holdfast pays nothing for them.}
      type: object
      required: [amount, kept_minor, tickets, parts]
      description: RefundPreview is what a refund would do.
    RefundProgress:
      properties:
        orders: {type: integer, description: orders counts all orders of the event.}
        waiting: {type: integer, description: waiting counts the orders to which the event's cancellation or postponement has not been applied yet.}
        refunded: {type: integer, description: refunded counts the orders whose refund is complete.}
        refunds_pending: {type: integer, description: refunds_pending counts orders with a refund that is still to be sent to the provider.}
        refunds_at_bank: {type: integer, description: refunds_at_bank counts orders with a refund that the provider has accepted and the bank has not completed.}
        refunds_failed: {type: integer, description: refunds_failed counts orders with a failed refund that the organizer must resolve.}
        disputed: {type: integer, description: disputed counts orders whose refund is postponed until a payment dispute (chargeback) has ended.}
        outside: {type: integer, description: 'outside counts orders that were paid without the provider, such as by invoice, and that the organizer still has to refund.'}
        emails_pending: {type: integer, description: emails_pending counts emails that are still to be sent.}
        emails_failed: {type: integer, description: emails_failed counts emails that the email server has refused.}
        refunded_minor: {type: integer, description: 'refunded_minor is the sum of the completed refunds, in minor units of the event''s currency.'}
      type: object
      required: [orders, waiting, refunded, refunds_pending, refunds_at_bank, refunds_failed, disputed, outside, emails_pending, emails_failed, refunded_minor]
      description: RefundProgress describes the progress of the refunds and emails that follow an event's cancellation or postponement.
    RefundRequest:
      properties:
        all: {type: boolean, description: 'all tickets that are left: of the purchase, or of one later order if you name that'}
        tickets: {items: {type: string}, type: array, description: 'each by its number in the order, or by the name or id of any ticket of the purchase'}
        seats: {items: {type: string}, type: array, description: 'each as SECTION/ROW/NUMBER, or one ticket of a ticket type or add-on'}
        only_fees: {type: boolean, description: 'only the booking fees, of the whole purchase; all tickets stay valid'}
        only_donation: {type: boolean, description: 'only the donation, which other refunds leave alone'}
        amount_minor: {type: integer, description: 'What the buyer gets instead of what the tickets cost. Without tickets, they all stay valid.'}
        keep_seats: {type: boolean, description: block the seats instead of putting them on sale again}
        even_if_used: {type: boolean, description: also refund tickets that have entered; the seats of guests who are inside are blocked}
        by: {type: string, description: 'How you have paid the money out yourself. The default is the payment method of a sale at the counter, and otherwise transfer.'}
        as_credit: {type: boolean, description: 'the buyer has asked for credit instead of money, which is emailed as a gift voucher'}
        reason: {type: string, description: 'Who asked: buyer, the default, for whom the event''s rules may keep fees; or organizer.'}
        manual_reference: {type: string, description: 'The reference of your own bank transfer or cash payment, without the buyer''s name. The provider then refunds nothing.'}
        command_id: {type: string, description: 'retry a command whose outcome is unknown, if it had no idempotency key'}
        expected_minor: {type: integer, description: 'The amount of a preview, and the method of its first payout with the state paid. The refund is refused with holdfast.AmountMismatch if it would now have others.'}
        expected_paid_out: {type: string, description: 'with the expected amount: the method by which the preview had you pay out, if any'}
        purchase: {type: boolean, description: 'With all: the tickets of every order of the purchase. With an amount: what this order cannot cover comes from the others.'}
      additionalProperties: false
      type: object
      description: RefundRequest has one of all, tickets, seats, only_fees and only_donation, or only an amount.
    Rehearsal:
      properties:
        id: {type: string}
        event: {type: string}
        state: {type: string, description: 'running, stopping, finished or aborted'}
        started_at: {type: string, format: date-time}
        plan: {$ref: '#/components/schemas/RehearsalPlan'}
        summary: {type: string, description: 'its result in a sentence or two, or why it has none'}
        key: {type: string, description: 'key lets a crowd in. Only owners get it, and only while the rehearsal runs.'}
        report: {$ref: '#/components/schemas/RehearsalReport'}
      type: object
      required: [id, event, state, started_at, plan]
      description: Rehearsal is a rehearsal.
    RehearsalFinding:
      properties:
        cause: {type: string}
        title: {type: string}
        text: {type: string}
        advice: {type: string}
      type: object
      required: [cause, title, text, advice]
      description: RehearsalFinding is something that held a sale back, or would.
    RehearsalList:
      properties:
        items: {items: {$ref: '#/components/schemas/Rehearsal'}, type: array}
      type: object
      required: [items]
      description: RehearsalList is a list of rehearsals.
    RehearsalPlan:
      properties:
        visitors: {type: integer, description: 'number of visitors on all load generators together, 10 to 1000000'}
        generators: {type: integer, description: number of load generators; 0 means 1}
        arrival_seconds: {type: integer, description: 'how long visitors keep arriving, at most 600; 0 means 60'}
        sale_seconds: {type: integer, description: 'how long to sell before the rest is estimated, at most 1800; 0 means 300'}
        provider_limit: {type: integer, description: requests per second that the test provider allows; 0 means those of the event's account}
        wishes: {type: integer, description: percentage of visitors who choose seats with a wish while they wait}
        lose_leader: {type: boolean, description: simulate a leader failover by stalling writes for a second}
        seed: {type: integer, description: seed of the visitors' decisions; 0 means other visitors each time}
        attacker: {type: string, enum: [one-card, farm, idle, hoard, idle-farm, hoard-farm], description: 'add a bot attack: one-card, farm, idle, hoard, idle-farm or hoard-farm'}
      type: object
      required: [visitors]
      description: RehearsalPlan says how large a rehearsal is.
    RehearsalReport:
      properties:
        title: {type: string}
        opened_at: {type: string, format: date-time}
        visitors: {type: integer}
        generators: {type: integer}
        seats: {type: integer, description: 'on public sale, on all dates'}
        provider_limit: {type: integer}
        lost_leader: {type: boolean}
        sold: {type: integer}
        orders: {type: integer}
        orders_per_s: {type: number}
        sell_out_ms: {type: integer, description: 'sell_out_ms is when 95 % of the seats are sold; 0 if this crowd does not buy so many. The last seats depend on how long abandoned holds last, and not on the site.'}
        estimated: {type: boolean, description: 'the time was up before, so sell_out_ms follows from the last rate'}
        crowd: {$ref: '#/components/schemas/CrowdResults'}
        cause: {type: string, description: 'cause is what held the sale back most: load_generator, provider, rate, ceiling, slow_disk, proxy_cache, servers or none.'}
        findings: {items: {$ref: '#/components/schemas/RehearsalFinding'}, type: array, description: the most important first}
        disks: {items: {$ref: '#/components/schemas/DiskSpeed'}, type: array}
        timeline: {items: {$ref: '#/components/schemas/SalePoint'}, type: array}
        audit: {items: {$ref: '#/components/schemas/AuditCheck'}, type: array}
        clean: {type: boolean, description: every check of the audit has passed}
      type: object
      required: [title, opened_at, visitors, generators, seats, provider_limit, lost_leader, sold, orders, orders_per_s, sell_out_ms, estimated, crowd, cause, findings, disks, timeline, audit, clean]
      description: RehearsalReport is the result of a rehearsal.
    RehearsalRequest:
      properties:
        visitors: {type: integer, description: 'number of visitors on all load generators together, 10 to 1000000'}
        generators: {type: integer, description: number of load generators; 0 means 1}
        arrival_seconds: {type: integer, description: 'how long visitors keep arriving, at most 600; 0 means 60'}
        sale_seconds: {type: integer, description: 'how long to sell before the rest is estimated, at most 1800; 0 means 300'}
        provider_limit: {type: integer, description: requests per second that the test provider allows; 0 means those of the event's account}
        wishes: {type: integer, description: percentage of visitors who choose seats with a wish while they wait}
        lose_leader: {type: boolean, description: simulate a leader failover by stalling writes for a second}
        seed: {type: integer, description: seed of the visitors' decisions; 0 means other visitors each time}
        attacker: {type: string, enum: [one-card, farm, idle, hoard, idle-farm, hoard-farm], description: 'add a bot attack: one-card, farm, idle, hoard, idle-farm or hoard-farm'}
      additionalProperties: false
      type: object
      required: [visitors]
      description: RehearsalRequest asks for a rehearsal.
    ReleaseRequest:
      properties:
        buyer: {type: string, description: as given when the hold was made; none for a hold of the box office}
        command_id: {type: string, description: 'retry a command whose outcome is unknown, if it had no idempotency key'}
        cancel_payment: {type: boolean, description: even if the buyer is paying}
      additionalProperties: false
      type: object
      description: ReleaseRequest names the hold to release.
    ReleasedHold:
      properties:
        hold: {type: string}
        state: {type: string}
      type: object
      required: [hold, state]
      description: ReleasedHold is a hold that has ended.
    Renewal:
      properties:
        state: {type: string, description: 'open, sealed, moving, releasing or ended'}
        from: {items: {type: string}, type: array, description: the ids of the sources}
        deadline: {type: string, format: date-time}
        remind_at: {type: string, format: date-time, description: missing once the reminder has begun}
        incomplete: {type: boolean, description: 'A start was interrupted, or is at work. Repeat it.'}
        awaits_publication: {type: boolean, description: 'The event is a draft, so no email is sent yet.'}
        holders: {type: integer}
        seats: {type: integer, description: the sum of the next three}
        claimed: {type: integer}
        declined: {type: integer}
        unanswered: {type: integer}
        unsent: {type: integer, description: seats whose holders have yet to be emailed}
        wishes: {type: string, description: as in RenewalRequest}
        entries: {type: integer, description: 'Of the ballot, from the deadline on: the orders that take part and that have won, and the digest of its record.'}
        winners: {type: integer}
        digest: {type: string}
      type: object
      required: [state, from, deadline, holders, seats, claimed, declined, unanswered, unsent]
      description: Renewal is the state of an event's renewal.
    RenewalDeadline:
      properties:
        deadline: {type: string, description: as in RenewalRequest}
      additionalProperties: false
      type: object
      required: [deadline]
      description: RenewalDeadline has the new deadline.
    RenewalPlan:
      properties:
        holders: {type: integer, description: who get a new right}
        seats: {type: integer, description: that are reserved for them}
        earlier: {type: integer, description: tickets that had their right before}
        without_seat: {type: integer, description: 'Tickets whose seat cannot be reserved, and those that get theirs although their holder has no email address.'}
        without_email: {type: integer}
        problems: {items: {$ref: '#/components/schemas/RenewalProblem'}, type: array, description: The first 200 of each of the two.}
      type: object
      required: [holders, seats, earlier, without_seat, without_email, problems]
      description: RenewalPlan counts the valid tickets of the source, and what a start does or has done for them.
    RenewalProblem:
      properties:
        ticket: {type: string}
        from: {type: string, description: the id of its event}
        from_order: {type: string, description: the code of its order}
        name: {type: string}
        email: {type: string}
        void: {type: boolean, description: 'it is no longer valid, so only staff can use its right'}
        seat: {type: string, description: in the source}
        problem: {type: string, description: 'missing, blocked, sold, held, full (a standing section) or no_email'}
      type: object
      required: [ticket, from, from_order, seat, problem]
      description: RenewalProblem is a ticket whose holder needs a call or a letter.
    RenewalRequest:
      properties:
        from: {type: string, description: the name of an event of the same organization}
        deadline: {type: string, description: 'At the venue, such as "2028-06-30 23:59", or with an offset. A preview needs none, nor does a renewal that is open.'}
        wishes: {type: string, description: 'Lets holders wish for a better place, and names the ballot''s randomness: drand, which is public, or site. It cannot be turned off.'}
      additionalProperties: false
      type: object
      required: [from]
      description: RenewalRequest names the holders who get a first right.
    Repetition:
      properties:
        weeks: {type: integer, description: for how many weeks after the date}
        until: {type: string, description: 'the last day that may get a date, such as 2027-06-30'}
      additionalProperties: false
      type: object
      description: Repetition has either a number of weeks or a last day.
    ReseatRequest:
      properties:
        from: {items: {type: string}, type: array, description: 'the old seats, each as SECTION/ROW/NUMBER, or the name of a ticket type'}
        tickets: {items: {type: string}, type: array, description: 'instead of the old seats: each by its number in the order, its name or its id'}
        to: {items: {type: string}, type: array, description: 'the new seats, one for each old one'}
        block: {type: boolean, description: take the old seats off sale}
      additionalProperties: false
      type: object
      required: [to]
      description: ReseatRequest has one new seat for each old one.
    RetriedEffects:
      properties:
        event: {type: string}
        effects: {items: {type: string}, type: array}
      type: object
      required: [event, effects]
      description: RetriedEffects names the effects that will be tried again.
    Review:
      properties:
        orders: {type: integer, description: 'sold online, and still valid'}
        tickets: {type: integer, description: of those}
        entries: {type: integer, description: of waiting rooms and ballots}
        items: {items: {$ref: '#/components/schemas/ReviewGroup'}, type: array}
      type: object
      required: [orders, tickets, entries, items]
      description: Review has the 50 undecided groups with the highest scores, and then all decided ones.
    ReviewGroup:
      properties:
        group: {type: string, description: its id}
        kind: {type: string, enum: [mailbox, network, domain, card, name]}
        label: {type: string, description: such as "Email domain example.org"; networks and cards have only a number}
        orders: {type: integer}
        tickets: {type: integer}
        people: {type: integer, description: different cards; an order without one counts by its mailbox}
        entries: {type: integer}
        refusals: {type: integer, description: payments that were voided because of a limit or a ban}
        holds: {type: integer, description: baskets and offers that are not paid; only a network has any}
        held_tickets: {type: integer, description: in those}
        waitlisted: {type: integer, description: entries of waitlists}
        score: {type: integer, description: 'entries after the first, or orders, holds and waitlist entries after the first; plus refusals; plus tickets beyond two for each person, hold and waitlist entry.'}
        suspicious: {type: boolean, description: the overview warns of it}
        decision: {type: string, enum: [undecided, allowed, banned, cancelled]}
        decided_at: {type: string, format: date-time}
      type: object
      required: [group, kind, label, orders, tickets, people, entries, refusals, holds, held_tickets, waitlisted, score, suspicious, decision]
      description: ReviewGroup has the figures of the orders and entries that share one trait.
    Right:
      properties:
        ticket: {type: string}
        from: {type: string, description: the id of its event}
        from_order: {type: string, description: the code of its order}
        name: {type: string}
        email: {type: string}
        void: {type: boolean, description: 'it is no longer valid, so only staff can use its right'}
        seat: {type: string}
        state: {type: string, description: 'open, in_checkout, claimed, declined or expired'}
        order: {type: string, description: the code of the order that has claimed it}
        wish: {type: string, description: 'On one right of each order in the ballot: entered, moved, offered (a payment link), failed (won, but not changed) or lost.'}
      type: object
      required: [ticket, from, from_order, seat, state]
      description: Right is the first right of one ticket.
    RightAction:
      properties:
        ticket: {type: string}
      additionalProperties: false
      type: object
      required: [ticket]
      description: RightAction names one right by Holder.Ticket.
    RightList:
      properties:
        items: {items: {$ref: '#/components/schemas/Right'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: RightList is a page of rights.
    RightSearch:
      properties:
        query: {type: string}
      additionalProperties: false
      type: object
      required: [query]
      description: RightSearch has what a caller has said.
    RightsAction:
      properties:
        tickets: {items: {type: string}, type: array}
      additionalProperties: false
      type: object
      required: [tickets]
      description: RightsAction is RightsChoice with an idempotency key.
    RightsChoice:
      properties:
        tickets: {items: {type: string}, type: array}
      additionalProperties: false
      type: object
      required: [tickets]
      description: RightsChoice names rights by Holder.Ticket.
    SalePoint:
      properties:
        at_ms: {type: integer}
        sold: {type: integer}
        waiting: {type: integer}
        shopping: {type: integer}
        hold_p90_ms: {type: integer}
        limited_by: {type: string, description: as in Pacing}
      type: object
      required: [at_ms, sold, waiting, shopping, hold_p90_ms, limited_by]
      description: SalePoint is the state of a sale at one time.
    Sample:
      properties:
        at_ms: {type: integer, description: 'when the sample was taken, in Unix milliseconds'}
        tail: {type: integer, description: number of queue positions assigned}
        called: {type: integer, description: number of positions whose turn has come}
        admitted: {type: integer, description: sessions started}
      type: object
      required: [at_ms, tail, called, admitted]
      description: Sample holds the counters of an event's queue at one moment.
    Scan:
      properties:
        id: {type: string}
        verdict: {type: string, description: 'verdict is welcome, goodbye, already_in, not_in, unknown, wrong_event, event_over, add_on, not_add_on, transferred, replaced, refunded, on_resale, unpaid, disputed, cancelled, wrong_day, wrong_door, unknown_door, exchanged or invalid; for a season ticket also not_covered or detached.'}
        passes: {type: boolean, description: the guest may go through the door}
        message: {type: string, description: the verdict in a few words of English}
        ticket: {type: string}
        seat: {type: string}
        category: {type: string, description: 'the price category, unless the seat''s section has its name'}
        price_type: {type: string}
        door: {type: string}
        author: {type: string, description: 'who has scanned, as in the audit log'}
        out: {type: boolean}
        at: {type: string, format: date-time}
        offline: {type: boolean}
        undone: {type: boolean}
        season: {type: boolean, description: it is a season ticket}
        invoice_open: {type: boolean, description: 'invoice_open: the guest may pass, but the order''s invoice is not paid. Lists of scans lack it.'}
        check_id: {type: boolean, description: 'check_id: the ticket is personalized, and the guest must show an id with the name holder. If that cannot be read, holder is missing, and the printed name counts. Lists of scans lack both.'}
        holder: {type: string}
        earlier: {type: boolean, description: 'earlier: it was made for the date from which the event was postponed, and counts for nothing.'}
        conflict: {type: boolean, description: 'conflict: the ticket has entered twice, an offline door has admitted it although it was not valid, or it was given up before its offline check-in was known.'}
        other_door: {type: string, description: 'other_door and other_at name the ticket''s other check-in, if it is already in or has entered twice.'}
        other_at: {type: string, format: date-time}
      type: object
      required: [verdict, passes, message, door]
      description: Scan is the answer to a scan.
    ScanImport:
      properties:
        recorded: {type: integer}
        conflicts: {type: integer, description: 'conflicts counts those of the recorded that admitted a ticket which was not valid, or was inside.'}
        unknown: {type: integer, description: 'codes of no ticket of this date, such as those that the venue has sold'}
        dropped: {type: integer, description: their tickets have too many scans}
      type: object
      required: [recorded, conflicts, unknown, dropped]
      description: ScanImport counts the lines of a file of scans, including those that an earlier file had.
    ScanList:
      properties:
        items: {items: {$ref: '#/components/schemas/Scan'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: ScanList is a page of scans.
    ScanRequest:
      properties:
        id: {type: string, description: 'id is scan_ and 32 random hex digits. A scan that is sent again with the same id counts once. The idempotency key serves as the id, if that is empty. Without either, every request is a new scan.'}
        code: {type: string, description: the text of the QR code}
        alternative: {type: string, description: alternative is another reading of the same keystrokes of a hand scanner. It is used if code has no valid signature.}
        ticket: {type: string, description: 'a name such as K7M3QXA-2, for a guest without a code'}
        door: {type: string, description: 'the name of the door, at most 32 characters'}
        entrance: {type: string, description: the id of one of the event's entrances; it counts instead of the door's name}
        out: {type: boolean, description: 'the guest leaves, and may enter again'}
        add_ons: {type: boolean, description: 'the door takes add-ons instead of tickets, unless the event says what it takes'}
        offline_at: {type: string, format: date-time, description: 'offline_at says that the door has already let the guest pass, at this time.'}
      additionalProperties: false
      type: object
      required: [door]
      description: ScanRequest reports a ticket that is shown at a door.
    ScanUpload:
      properties:
        data: {type: string, contentEncoding: base64, description: 'data has the columns code and time, and may go on with direction (in or out) and entrance. With these headings, they can be in any order. A time without a zone is that of the venue.'}
        encoding: {type: string, description: 'the encoding of a text file that is not Unicode, such as windows-1252'}
      additionalProperties: false
      type: object
      required: [data]
      description: ScanUpload has a file of scans.
    SeasonReport:
      properties:
        title: {type: string}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        games: {items: {$ref: '#/components/schemas/GameReport'}, type: array, description: by their start}
        total: {$ref: '#/components/schemas/GameFigures'}
        other_minor: {type: integer, description: 'other_minor is the season''s revenue that belongs to no game, such as its add-ons and fees per order. The total lacks it.'}
        last: {$ref: '#/components/schemas/LastSeason'}
      type: object
      required: [title, currency, games, total, other_minor]
      description: SeasonReport has the figures of a season.
    SeasonSums:
      properties:
        earned_minor: {type: integer, description: 'Of a season: its revenue is the shares of the games that have begun, the deferred shares of the others, and what belongs to no game, such as fees per order.'}
        deferred_minor: {type: integer}
        deferred_tax_minor: {type: integer, description: included in the deferred shares}
        other_minor: {type: integer}
        tickets: {type: integer, description: 'Of a game: the season tickets that cover it, and their shares. No other figure of the game includes them.'}
        shares_minor: {type: integer}
      type: object
      required: [earned_minor, deferred_minor, deferred_tax_minor, other_minor, tickets, shares_minor]
      description: SeasonSums is the part of a Statement about season tickets, in minor units with fees and tax.
    Seat:
      properties:
        index: {type: integer}
        label: {type: string}
        price_type: {type: string, description: 'such as child, if the event has price types'}
      type: object
      required: [index, label]
      description: Seat is a seat's number and its name, such as "101, row A, seat 12".
    SeatChangeList:
      properties:
        items: {items: {$ref: '#/components/schemas/SeatChanges'}, type: array}
        next: {type: integer, description: the parameter from of the next request}
      type: object
      required: [items, next]
      description: SeatChangeList has changes of seats, oldest first.
    SeatChanges:
      properties:
        revision: {type: integer}
        index: {type: integer}
        sale: {type: string}
        states: {items: {type: string}, type: array, description: 'The state of every seat, by its number. It replaces all earlier changes: at the start, and if those that you have missed are no longer stored.'}
        seats: {items: {$ref: '#/components/schemas/SeatState'}, type: array}
      type: object
      required: [revision, index, sale]
      description: SeatChanges is what has changed up to a revision of the event.
    SeatState:
      properties:
        seat: {type: integer}
        state: {type: string, description: 'available, held, paying, sold or blocked'}
      type: object
      required: [seat, state]
      description: SeatState is the new state of a seat.
    SeatingPlan:
      properties:
        name: {type: string}
        capacity: {type: integer}
        tiers: {items: {type: string}, type: array, description: 'its price categories, for which an event needs prices'}
      type: object
      required: [name, capacity, tiers]
      description: SeatingPlan describes a plan of a saved venue.
    SeatingPlanFile:
      properties:
        data: {type: string, contentEncoding: base64, description: the seating plan}
        type: {type: string, description: 'yaml (a plan of holdfast, the default), csv (also for XLSX) or pretix'}
        encoding: {type: string, description: 'the encoding of a text file that is not Unicode, such as windows-1252'}
        version: {type: string, description: 'save only if the plan still has this version, as exported; none for a new plan'}
      additionalProperties: false
      type: object
      required: [data]
      description: SeatingPlanFile has the file of a seating plan.
    SeatsChanged:
      properties:
        event: {type: string}
        name: {type: string}
        title: {type: string}
        show_title: {type: string, description: if the date has its own title}
        is_season: {type: boolean, description: it sells one ticket for several dates of its show}
        show: {type: string, description: events with the same show are its dates}
        organization: {type: string}
        shard: {type: integer}
        doors_at: {type: string, format: date-time}
        starts_at: {type: string, format: date-time}
        day_only: {type: boolean, description: 'the time is to be announced, and the start is the beginning of the day'}
        ends_at: {type: string, format: date-time}
        time_zone: {type: string}
        venue: {type: string}
        city: {type: string}
        status: {type: string, description: 'draft, published or cancelled'}
        sale: {type: string}
        version: {type: integer, description: rises with each change of the event file}
        revision: {type: integer}
        index: {type: integer}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        holds: {type: integer}
        orders: {type: integer}
        waitlisted: {type: integer}
        suspended: {type: boolean}
        cancelled: {type: boolean}
        over: {type: boolean}
        total: {$ref: '#/components/schemas/Counts', description: 'for the role check-in, all counts of seats and orders are 0'}
        sections: {items: {$ref: '#/components/schemas/SectionCounts'}, type: array}
        tiers: {items: {$ref: '#/components/schemas/TierCounts'}, type: array}
        allocations: {items: {$ref: '#/components/schemas/AllocationCounts'}, type: array}
        add_ons: {items: {$ref: '#/components/schemas/TierCounts'}, type: array}
        phases: {items: {$ref: '#/components/schemas/Phase'}, type: array}
        payment_problem: {type: string, description: 'Only after applying its file, publishing or opening: why buyers could not pay on this site, if they could not.'}
        changed: {type: integer, description: the number of seats that the request names}
      type: object
      required: [event, name, title, show, shard, sale, version, revision, index, currency, holds, orders, total, sections, tiers, allocations, phases, changed]
      description: SeatsChanged is the event after a change of some of its seats.
    SeatsRequest:
      properties:
        seats: {items: {type: string}, type: array, description: 'each as SECTION/ROW/NUMBER, or a whole row as SECTION/ROW'}
      additionalProperties: false
      type: object
      required: [seats]
      description: SeatsRequest names seats.
    SectionCounts:
      properties:
        name: {type: string}
        tier: {type: string}
        general: {type: boolean}
        capacity: {type: integer}
        unsold: {type: integer, description: 'not held, in payment, sold or blocked'}
        held: {type: integer}
        paying: {type: integer}
        sold: {type: integer}
        blocked: {type: integer}
        available: {type: integer, description: 'How many tickets can still be sold. At a festival that can be fewer than are unsold, because ticket types share their days.'}
        shortage: {type: string, description: 'Why none is available: sold_out, day_full or day_over. Only the total and the tiers have it.'}
      type: object
      required: [name, tier, general, capacity, unsold, held, paying, sold, blocked, available]
      description: SectionCounts counts the seats of a section.
    Selftest:
      properties:
        account: {type: string}
        checks: {items: {$ref: '#/components/schemas/SelftestCheck'}, type: array}
      type: object
      required: [account, checks]
      description: Selftest has the result of each check.
    SelftestCheck:
      properties:
        check: {type: string}
        result: {type: string, enum: [passed, failed, skipped]}
        text: {type: string, description: 'what was seen and, unless it has passed, what to do'}
      type: object
      required: [check, result, text]
      description: SelftestCheck is one check.
    SelftestRequest:
      properties:
        account: {type: string, description: 'default: the one that new events get'}
        read_only: {type: boolean, description: read_only leaves out the checks that make payments.}
      additionalProperties: false
      type: object
      description: SelftestRequest names the account to try.
    SellRequest:
      properties:
        seats: {items: {type: string}, type: array, description: each as SECTION/ROW/NUMBER}
        best: {type: integer, description: 'this many of the best available seats, side by side'}
        wheelchair: {type: integer, description: 'a wheelchair space and seats beside it, this many in all'}
        general: {type: integer, description: this many general-admission tickets}
        section: {type: string, description: 'for best, wheelchair and general: only this section'}
        tier: {type: string, description: 'for best and wheelchair: only this price tier'}
        allow_apart: {type: boolean, description: the best seats need not be side by side}
        allocation: {type: string, description: for best and general; named seats can be in any}
        add_ons: {additionalProperties: {type: integer}, type: object, description: 'the count of each add-on, by its name'}
        price_types: {items: {type: string}, type: array, description: 'price_types has the price types of the tickets, in the order of seats, best, wheelchair and general. Further tickets get the event''s first type.'}
        price_minor: {type: integer, description: 'what the customer chooses to pay for each ticket that has a price range, such as 15.00'}
        donation_minor: {type: integer, description: 'what the customer donates on top, such as 5.00'}
        access_code: {type: string, description: 'the customer''s access code, for its price type and allocation; it counts as one use'}
        hold: {type: string, description: 'an open hold to sell, instead of a selection'}
        by: {type: string, description: 'cash, card, invoice or complimentary; or voucher if vouchers pay for everything'}
        paid: {type: boolean, description: the invoice is paid already; otherwise it is open}
        reference: {type: string, description: 'such as an invoice''s number; it is stored permanently, so leave out names'}
        metadata: {additionalProperties: {type: string}, type: object, description: 'a key and a value to keep with the order, such as crm_id=4711; leave out names'}
        discount_percent: {type: string, description: 'take this percentage off the prices, such as 12.5'}
        discount_minor: {type: integer, description: 'take this amount off the prices together, such as 5.00'}
        promo: {type: string, description: a promo code of the event; it counts as one use}
        without_fees: {type: boolean, description: leave out the fees of the online shop}
        total_minor: {type: integer, description: 'total_minor, if given, is what the tickets must cost with fees and tax. Otherwise nothing is sold.'}
        vouchers: {items: {type: string}, type: array, description: 'vouchers has the codes of gift vouchers. They pay first, and by is for the rest.'}
        due_minor: {type: integer, description: 'sell only if vouchers leave this to pay, such as 48.00'}
        name: {type: string}
        email: {type: string, description: gets the tickets}
        billing: {$ref: '#/components/schemas/Billing', description: the addressee of the invoice}
        answers: {additionalProperties: {items: {type: string}, type: array}, type: object, description: 'answers has the answers to the event''s questions, by name: one, or one for each ticket.'}
        skip_questions: {type: boolean, description: 'sell without answers, even required ones'}
      additionalProperties: false
      type: object
      required: [by]
      description: SellRequest is a sale at the box office.
    SentEmail:
      properties:
        sent_at: {type: string, format: date-time}
        subject: {type: string}
        text: {type: string}
        recipients: {type: integer}
        waitlist: {type: boolean, description: it went to the people on the waitlist}
        sending: {type: boolean, description: the recipients are still being counted}
      type: object
      required: [sent_at, subject, text, recipients]
      description: SentEmail is an email to the holders of a date.
    Series:
      properties:
        from_ms: {type: integer}
        step_ms: {type: integer}
        sold: {items: {type: integer}, type: array}
      type: object
      required: [from_ms, step_ms]
      description: Series is the number of seats sold in consecutive intervals.
    ShowCopy:
      properties:
        name: {type: string, description: 'the name of the new show: lower-case letters, digits and dashes'}
        title: {type: string, description: its title; by default that of the original}
        starts: {items: {type: string}, type: array, description: 'the start of a date at the venue, such as 2028-03-10 19:30'}
      additionalProperties: false
      type: object
      required: [name, starts]
      description: ShowCopy says what differs in the copy.
    Statement:
      properties:
        title: {type: string}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        seller: {type: string}
        at: {type: string, format: date-time, description: 'when it was made, in the time zone of the first date'}
        test: {type: boolean, description: no real payments were taken}
        dates: {items: {$ref: '#/components/schemas/StatementDate'}, type: array, description: by their start}
        prices: {items: {$ref: '#/components/schemas/PriceLine'}, type: array, description: 'prices lists what was sold at face value, without orders that were never paid. Complimentary tickets have the price 0.'}
        face_value_minor: {type: integer, description: subtotal of the prices}
        discounts_minor: {type: integer, description: 'promotion codes, and waived differences of exchanges'}
        fees_added_minor: {type: integer, description: booking fees}
        tax_added_minor: {type: integer, description: tax that the prices and fees did not include}
        gross_sales_minor: {type: integer, description: 'subtotal: what buyers were charged'}
        refunds_minor: {type: integer}
        exchanges_minor: {type: integer, description: tickets given in exchange; those that replace them are sales}
        chargebacks_minor: {type: integer}
        gross_minor: {type: integer, description: subtotal}
        booking_fees_minor: {type: integer, description: 'those left in the gross, without their tax'}
        tax_minor: {type: integer, description: 'all tax in the gross, on prices and on fees'}
        net_minor: {type: integer, description: subtotal}
        add_ons: {$ref: '#/components/schemas/Proceeds'}
        revenue_minor: {type: integer, description: the gross of the box office and of the add-ons}
        open_invoices_minor: {type: integer, description: open_invoices_minor is the part of the revenue that buyers have yet to pay.}
        taxes: {items: {$ref: '#/components/schemas/TaxLine'}, type: array, description: 'the revenue by tax rate, the highest first'}
        deductions: {items: {$ref: '#/components/schemas/DeductionLine'}, type: array}
        settle_minor: {type: integer, description: the net box office after the deductions}
        capacity: {type: integer, description: seats and standing tickets; 0 for a cancelled date}
        blocked: {type: integer}
        holds: {items: {$ref: '#/components/schemas/HoldLine'}, type: array, description: 'the allocations, without that of accessible seats'}
        imported: {$ref: '#/components/schemas/Imported', description: no other amount includes its money}
        season: {$ref: '#/components/schemas/SeasonSums'}
        paid: {type: integer, description: 'These count tickets, and no add-ons: paid + comps − refunded − exchanged + imported.tickets = tickets.'}
        comps: {type: integer, description: tickets that cost nothing}
        refunded: {type: integer}
        exchanged: {type: integer}
        tickets: {type: integer}
        valid: {type: integer, description: 'tickets that admit someone: none that is disputed, returned, or for a cancelled date'}
        attended: {type: integer, description: tickets that were checked in}
      type: object
      required: [title, currency, at, dates, prices, face_value_minor, discounts_minor, fees_added_minor, tax_added_minor, gross_sales_minor, refunds_minor, exchanges_minor, chargebacks_minor, gross_minor, booking_fees_minor, tax_minor, net_minor, add_ons, revenue_minor, open_invoices_minor, settle_minor, capacity, blocked, paid, comps, refunded, exchanged, tickets, valid, attended]
      description: Statement is a settlement statement, in minor units.
    StatementDate:
      properties:
        event: {type: string, description: its name}
        title: {type: string, description: its own}
        is_season: {type: boolean, description: 'beside its games it has no capacity, because its seats are theirs'}
        starts: {type: string, format: date-time}
        day_only: {type: boolean, description: 'the time is to be announced, and the start is the beginning of the day'}
        time_zone: {type: string}
        city: {type: string}
        venue: {type: string}
        cancelled: {type: boolean}
        prices: {items: {$ref: '#/components/schemas/PriceLine'}, type: array, description: 'prices lists what was sold at face value, without orders that were never paid. Complimentary tickets have the price 0.'}
        face_value_minor: {type: integer, description: subtotal of the prices}
        discounts_minor: {type: integer, description: 'promotion codes, and waived differences of exchanges'}
        fees_added_minor: {type: integer, description: booking fees}
        tax_added_minor: {type: integer, description: tax that the prices and fees did not include}
        gross_sales_minor: {type: integer, description: 'subtotal: what buyers were charged'}
        refunds_minor: {type: integer}
        exchanges_minor: {type: integer, description: tickets given in exchange; those that replace them are sales}
        chargebacks_minor: {type: integer}
        gross_minor: {type: integer, description: subtotal}
        booking_fees_minor: {type: integer, description: 'those left in the gross, without their tax'}
        tax_minor: {type: integer, description: 'all tax in the gross, on prices and on fees'}
        net_minor: {type: integer, description: subtotal}
        add_ons: {$ref: '#/components/schemas/Proceeds'}
        revenue_minor: {type: integer, description: the gross of the box office and of the add-ons}
        open_invoices_minor: {type: integer, description: open_invoices_minor is the part of the revenue that buyers have yet to pay.}
        taxes: {items: {$ref: '#/components/schemas/TaxLine'}, type: array, description: 'the revenue by tax rate, the highest first'}
        deductions: {items: {$ref: '#/components/schemas/DeductionLine'}, type: array}
        settle_minor: {type: integer, description: the net box office after the deductions}
        capacity: {type: integer, description: seats and standing tickets; 0 for a cancelled date}
        blocked: {type: integer}
        holds: {items: {$ref: '#/components/schemas/HoldLine'}, type: array, description: 'the allocations, without that of accessible seats'}
        imported: {$ref: '#/components/schemas/Imported', description: no other amount includes its money}
        season: {$ref: '#/components/schemas/SeasonSums'}
        paid: {type: integer, description: 'These count tickets, and no add-ons: paid + comps − refunded − exchanged + imported.tickets = tickets.'}
        comps: {type: integer, description: tickets that cost nothing}
        refunded: {type: integer}
        exchanged: {type: integer}
        tickets: {type: integer}
        valid: {type: integer, description: 'tickets that admit someone: none that is disputed, returned, or for a cancelled date'}
        attended: {type: integer, description: tickets that were checked in}
      type: object
      required: [event, prices, face_value_minor, discounts_minor, fees_added_minor, tax_added_minor, gross_sales_minor, refunds_minor, exchanges_minor, chargebacks_minor, gross_minor, booking_fees_minor, tax_minor, net_minor, add_ons, revenue_minor, open_invoices_minor, settle_minor, capacity, blocked, paid, comps, refunded, exchanged, tickets, valid, attended]
      description: StatementDate is one date's share of a statement.
    TaxLine:
      properties:
        tax_bps: {type: integer, description: in basis points}
        gross_minor: {type: integer}
        tax_minor: {type: integer, description: included in the gross}
      type: object
      required: [tax_bps, gross_minor, tax_minor]
      description: TaxLine is the part of the revenue that has one tax rate.
    TaxTotal:
      properties:
        tax_bps: {type: integer, description: 'the rate, in hundredths of a percent'}
        net_minor: {type: integer}
        tax_minor: {type: integer}
        gross_minor: {type: integer}
      type: object
      required: [tax_bps, net_minor, tax_minor, gross_minor]
      description: TaxTotal is a sum of money at one tax rate.
    TestEmail:
      properties:
        sent: {type: boolean, description: the email server has accepted it}
        problem: {type: string, description: why it was not sent}
      type: object
      required: [sent]
      description: TestEmail is the result of a test.
    TicketCode:
      properties:
        id: {type: string}
        name: {type: string, description: 'the order''s code and the ticket''s number, such as K7M3QXA-2'}
        status: {type: string, enum: [valid, unpaid, disputed, refunded, event_cancelled, returned, exchanged, not_covered, detached]}
        version: {type: integer, description: rises when the ticket is reseated or is reissued; the code of a lower one is not valid}
        seat: {$ref: '#/components/schemas/TicketSeat'}
        actions: {items: {type: string}, type: array, description: 'What its holder can do now: transfer, resell, withdraw_resale, return and exchange. What staff can: staff_exchange, staff_reseat and staff_refund.'}
        days: {items: {type: string}, type: array, description: 'days has the names of the days on each of which it enters, if the event lists days.'}
        voucher: {$ref: '#/components/schemas/VoucherBalance', description: voucher is set if it is a gift voucher or credit. It then admits nobody.}
        code: {type: string, description: the text of the QR code}
      type: object
      required: [id, name, status, version, seat, actions, code]
      description: TicketCode is a valid ticket.
    TicketGame:
      properties:
        event: {type: string, description: the game's name}
        event_id: {type: string}
        title: {type: string}
        starts_at_ms: {type: integer}
        state: {type: string, description: 'One of covered, played, cancelled, own_ticket, transfer_pending, transferred, returned, refunded and exchanged.'}
        share_minor: {type: integer, description: 'its part of the season ticket''s price, with fees and tax'}
        ticket: {type: string, description: 'The id of the ticket that has replaced the season ticket for this game, if it is detached.'}
        actions: {items: {type: string}, type: array, description: 'What can be done now: transfer, return, take_back and, by staff, detach and refund.'}
        resale_minor: {type: integer, description: the most that the buyer gets if it is returned and resold}
      type: object
      required: [event, event_id, title, state]
      description: TicketGame is one game of a season ticket.
    TicketGameList:
      properties:
        items: {items: {$ref: '#/components/schemas/TicketGame'}, type: array}
      type: object
      required: [items]
      description: TicketGameList has the games of a season ticket.
    TicketImport:
      properties:
        id: {type: string, description: 'the name of its seller, a colon, and its id there'}
        price_minor: {type: integer, description: which no other amount includes}
        state: {type: string, description: 'valid, due, suspended or cancelled'}
      type: object
      required: [id, price_minor, state]
      description: TicketImport is the origin of an imported ticket.
    TicketSeat:
      properties:
        index: {type: integer}
        label: {type: string}
        price_type: {type: string, description: 'such as child, if the event has price types'}
        section: {type: string}
        row: {type: string}
        number: {type: string}
        tier: {type: string}
        add_on: {type: boolean, description: 'an add-on, such as parking; not valid for entry'}
        price_minor: {type: integer, description: 'What the ticket costs, with its discount, fees and tax. In an order it never changes.'}
      type: object
      required: [index, label, section, tier, price_minor]
      description: TicketSeat is the seat of a ticket, with what that costs.
    Tickets:
      properties:
        order: {type: string}
        url: {type: string, description: 'as in order, but it also shows the codes'}
        tickets: {items: {$ref: '#/components/schemas/TicketCode'}, type: array}
      type: object
      required: [order, url, tickets]
      description: Tickets gives access to an event.
    TierCounts:
      properties:
        name: {type: string}
        price: {$ref: '#/components/schemas/Money', description: missing for the role check-in}
        capacity: {type: integer}
        unsold: {type: integer, description: 'not held, in payment, sold or blocked'}
        held: {type: integer}
        paying: {type: integer}
        sold: {type: integer}
        blocked: {type: integer}
        available: {type: integer, description: 'How many tickets can still be sold. At a festival that can be fewer than are unsold, because ticket types share their days.'}
        shortage: {type: string, description: 'Why none is available: sold_out, day_full or day_over. Only the total and the tiers have it.'}
      type: object
      required: [name, capacity, unsold, held, paying, sold, blocked, available]
      description: TierCounts counts the seats of a tier, or the units of an add-on.
    TransferPayment:
      properties:
        reference: {type: string, description: 'the one that the buyer was given: RF and twelve digits'}
        amount_minor: {type: integer, description: 'what has arrived, such as 150.00; by default all that is due'}
        expected_due_minor: {type: integer, description: The payment is refused with holdfast.AmountMismatch if another amount is due.}
        even_if_paid: {type: boolean, description: 'Without it, the payment is refused with holdfast.InvoiceNotOpen if nothing is due.'}
      additionalProperties: false
      type: object
      required: [reference]
      description: TransferPayment is money on the organizer's bank account.
    Translation:
      properties:
        original: {type: string}
        text: {type: string, description: empty if there is no translation}
        use: {type: string, description: such as "Price type"; only in responses}
      type: object
      required: [original, text]
      description: Translation replaces a text wherever the organization uses exactly that text.
    Translations:
      properties:
        items: {items: {$ref: '#/components/schemas/Translation'}, type: array}
      type: object
      required: [items]
      description: Translations is a list of texts, each once.
    TranslationsUpdate:
      properties:
        items: {items: {$ref: '#/components/schemas/Translation'}, type: array}
      additionalProperties: false
      type: object
      required: [items]
      description: TranslationsUpdate has translations into one language.
    TurnstileCode:
      properties:
        code: {type: string, description: exact text}
        valid: {type: boolean}
        reason: {type: string, description: 'why it is not: replaced, or the status of its ticket'}
        ticket: {type: string}
        seat: {type: string}
        category: {type: string, description: 'category is the price category, or the name of an add-on.'}
        add_on: {type: boolean}
        days: {items: {type: integer}, type: array, description: as in DoorTicket}
      type: object
      required: [code, valid, ticket, seat, category]
      description: TurnstileCode is a barcode that a ticket has or has had.
    TurnstileCodeList:
      properties:
        items: {items: {$ref: '#/components/schemas/TurnstileCode'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: TurnstileCodeList is a page of codes.
    User:
      properties:
        organization: {type: string, description: 'the organization''s name, made of a-z, 0-9 and -'}
        email: {type: string, description: email address in lower case; identifies the user}
        role: {type: string, enum: [owner, box-office, check-in, viewer, support, auditor]}
      type: object
      required: [organization, email, role]
      description: User is a staff member of an organization, as opposed to a buyer.
    UserChange:
      properties:
        organization: {type: string, description: 'the organization''s name, made of a-z, 0-9 and -'}
        email: {type: string, description: email address in lower case; identifies the user}
        role: {type: string, enum: [owner, box-office, check-in, viewer, support, auditor]}
        invitation: {$ref: '#/components/schemas/Invitation', description: 'if it is set, the person has the role only after accepting'}
      type: object
      required: [organization, email, role]
      description: UserChange is a user with the role that was asked for.
    UserList:
      properties:
        items: {items: {$ref: '#/components/schemas/User'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [items, has_more]
      description: UserList is a page of users, ordered by address.
    UserRequest:
      properties:
        role: {type: string, enum: [owner, box-office, check-in, viewer, support, auditor]}
      additionalProperties: false
      type: object
      required: [role]
      description: UserRequest gives a person a role.
    Venue:
      properties:
        slug: {type: string}
        name: {type: string}
        city: {type: string}
        address: {type: string}
        time_zone: {type: string}
        plans: {items: {$ref: '#/components/schemas/SeatingPlan'}, type: array, description: oldest first; the first is the default}
        warnings: {items: {type: string}, type: array, description: 'Only after saving a plan: what its import has dropped or guessed.'}
      type: object
      required: [slug, name, time_zone, plans]
      description: Venue is a saved venue.
    VenueChange:
      properties:
        name: {type: string, description: the name of the new venue}
        city: {type: string, description: its city; by default the event keeps its city}
        address: {type: string, description: its address in one line}
        confirm: {type: boolean, description: 'confirm the change, which is needed if the event has orders'}
      additionalProperties: false
      type: object
      required: [name]
      description: VenueChange has the new venue.
    VenueDetails:
      properties:
        name: {type: string, description: what buyers read}
        city: {type: string, description: its city}
        address: {type: string, description: its address in one line}
        time_zone: {type: string, description: 'its IANA time zone, such as Europe/London'}
      additionalProperties: false
      type: object
      required: [name, time_zone]
      description: VenueDetails say where a venue is.
    VenueList:
      properties:
        items: {items: {$ref: '#/components/schemas/Venue'}, type: array}
      type: object
      required: [items]
      description: VenueList has all saved venues, at most 200.
    Voucher:
      properties:
        name: {type: string, description: 'its number, such as K7M3QXA-1'}
        event: {type: string, description: the name of its voucher shop}
        order: {type: string}
        number: {type: integer, description: its position in that order}
        is_credit: {type: boolean}
        status: {type: string, enum: [valid, unpaid, disputed, refunded, event_cancelled, returned, exchanged, not_covered, detached]}
        usable: {type: boolean, description: it can pay now}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        value_minor: {type: integer}
        balance_minor: {type: integer, description: 0 once it is refunded or has expired}
        reserved_minor: {type: integer, description: the part of the balance that checkouts have reserved}
        valid_until: {type: string, description: 'its last day, such as 2030-03-12; absent if it never expires'}
        has_card: {type: boolean, description: the card that has paid for it counts in limits and bans when it is spent}
        history: {items: {$ref: '#/components/schemas/VoucherMovement'}, type: array, description: oldest first}
      type: object
      required: [name, event, order, number, is_credit, status, usable, currency, value_minor, balance_minor, reserved_minor, has_card, history]
      description: Voucher is a gift voucher or credit.
    VoucherBalance:
      properties:
        value_minor: {type: integer}
        balance_minor: {type: integer, description: 0 once it is refunded or has expired}
        reserved_minor: {type: integer, description: the part of the balance that checkouts have reserved}
        valid_until: {type: string, description: 'its last day, such as 2030-03-12; absent if it never expires'}
      type: object
      required: [value_minor, balance_minor, reserved_minor]
      description: VoucherBalance is what is left of a voucher.
    VoucherChange:
      properties:
        replace_code: {type: boolean, description: 'end the code, and email a new one to the buyer'}
        exempt_card: {type: boolean, description: let all vouchers of the order pay without counting for the buyer's card}
      additionalProperties: false
      type: object
      description: VoucherChange says what to do to a voucher.
    VoucherMonth:
      properties:
        month: {type: string}
        closed: {type: boolean, description: as in the ledger}
        event: {type: string}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        test: {type: boolean}
        opening_minor: {type: integer}
        issued_minor: {type: integer, description: 'sold, given and credited, less cancelled'}
        spent_minor: {type: integer}
        expired_minor: {type: integer}
        paid_out_minor: {type: integer, description: 'refunded balances, even if the money is still due'}
        closing_minor: {type: integer}
        sold_minor: {type: integer}
        given_minor: {type: integer, description: 'complimentary vouchers, and discounts on sold ones'}
        credited_minor: {type: integer, description: instead of refunds}
        cancelled_minor: {type: integer, description: 'not paid, charged back, or gifts that were taken back'}
        ledger_spent_minor: {type: integer, description: 'ledger_spent_minor is what the ledger''s receipts have under the payment method voucher. It equals what was spent, except that a sale at the turn of a month can be in different months.'}
      type: object
      required: [month, closed, event, currency, test, opening_minor, issued_minor, spent_minor, expired_minor, paid_out_minor, closing_minor, sold_minor, given_minor, credited_minor, cancelled_minor, ledger_spent_minor]
      description: VoucherMonth is one month of one voucher shop.
    VoucherMovement:
      properties:
        at: {type: string, format: date-time}
        kind: {type: string, description: 'sold, given, credited, cancelled, spent, expired or paid_out'}
        amount_minor: {type: integer, description: negative if the balance has fallen}
        order: {type: string, description: that it has paid for}
      type: object
      required: [at, kind, amount_minor]
      description: VoucherMovement is one change of a voucher's balance.
    VoucherReport:
      properties:
        items: {items: {$ref: '#/components/schemas/VoucherMonth'}, type: array}
      type: object
      required: [items]
      description: VoucherReport has the months of each voucher shop, in order.
    VoucherSearch:
      properties:
        voucher: {type: string, description: 'its code, or its number such as K7M3QXA-1'}
      additionalProperties: false
      type: object
      required: [voucher]
      description: VoucherSearch names a voucher.
    VoucherShop:
      properties:
        event: {type: string, description: its name}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        test: {type: boolean}
        published: {type: boolean}
        url: {type: string, description: of its page for buyers}
      type: object
      required: [event, currency, test, published, url]
      description: VoucherShop is an event that sells an organization's vouchers of one currency and payment mode.
    VoucherShopList:
      properties:
        items: {items: {$ref: '#/components/schemas/VoucherShop'}, type: array}
      type: object
      required: [items]
      description: VoucherShopList has an organization's voucher shops.
    VoucherShopRequest:
      properties:
        currency: {type: string, description: 'an ISO 4217 code in lower case, such as eur'}
        time_zone: {type: string, description: 'in which its months and cash reports end, such as Europe/Berlin'}
        amounts: {items: {type: string}, type: array, description: 'what buyers can choose from, such as 25 or 12.50'}
        any_amount: {type: boolean, description: any_amount lets buyers also choose any amount between the lowest and the highest.}
        valid_months: {type: integer, description: 'how long a voucher is valid, at least 12; by default it never expires'}
      additionalProperties: false
      type: object
      required: [currency, time_zone, amounts]
      description: VoucherShopRequest describes a new voucher shop.
    Waitlist:
      properties:
        people: {type: integer}
        with_email: {type: integer, description: the others get their offers only on the page of the waiting room}
        tickets: {type: integer, description: that they wait for}
        items: {items: {$ref: '#/components/schemas/WaitlistEntry'}, type: array}
        has_more: {type: boolean}
        next_cursor: {type: string, description: the cursor of the next request}
      type: object
      required: [people, with_email, tickets, items, has_more]
      description: Waitlist is a page of a waitlist, with the totals of all pages.
    WaitlistEntry:
      properties:
        entry: {type: string, description: 'its id, which never changes'}
        position: {type: integer, description: from 1}
        email: {type: string}
        tickets: {type: integer}
        group: {type: string, description: 'of its mailbox: DecideGroup bans or allows it'}
        network_group: {type: string}
        email_problem: {type: string, description: '"bounced" if an email to the address has failed within 90 days, or "complained" if it has reported one as spam.'}
      type: object
      required: [entry, position, tickets]
      description: WaitlistEntry is a person who waits for returned tickets.
    Webhook:
      properties:
        id: {type: string}
        url: {type: string, description: 'https, on the public internet'}
        topics: {items: {type: string}, type: array, description: such as paid or refunded; none means all}
        personal_data: {type: boolean, description: 'with the buyer''s name, address and answers'}
        made_by: {type: string, description: made_by has made it or saved it last. The webhook ends when that person or key is no longer an owner.}
        last_used_at: {type: string, format: date-time, description: of the latest try to deliver a message}
        failed: {type: integer, description: how many of its kept deliveries have not arrived}
        secret: {type: string, description: 'whsec_…, as in Standard Webhooks; only when the webhook is created'}
      type: object
      required: [id, url, made_by, failed]
      description: Webhook gets the changes of orders, from all of the organization's events.
    WebhookList:
      properties:
        items: {items: {$ref: '#/components/schemas/Webhook'}, type: array}
      type: object
      required: [items]
      description: WebhookList has all webhooks, at most 5, oldest first.
    WebhookMessage:
      properties:
        version: {type: integer, description: 'rises when a field is removed or changes its meaning, but not when one is added'}
        id: {type: string, description: the header webhook-id}
        type: {type: string, description: '"order." and the topic', enum: [order.paid, order.refunded, order.unpaid, order.cancelled, order.disputed, order.reseated, order.exchanged, order.event_cancelled, order.postponed, order.venue_changed, order.event_changed, order.transferred, order.recalled, order.returned, order.return_withdrawn, order.invoiced, order.captured, order.invoice_part_paid, order.invoice_paid, order.payment_corrected, order.add_ons_bought, order.game_cancelled, order.game_detached, order.refund_granted, order.refund_failed, order.refund_retried, order.dispute_inquiry, order.dispute_won, order.dispute_lost, order.details_changed, order.address_changed, order.erased, order.transfer_started, order.transfer_cancelled, order.banned, order.ban_lifted, order.metadata_changed]}
        data: {$ref: '#/components/schemas/OrderChange'}
      type: object
      required: [version, id, type, data]
      description: WebhookMessage is the body that a webhook gets.
    WebhookSettings:
      properties:
        url: {type: string, description: 'https, on the public internet'}
        topics: {items: {type: string}, type: array, description: such as paid or refunded; none means all}
        personal_data: {type: boolean, description: 'with the buyer''s name, address and answers'}
      additionalProperties: false
      type: object
      required: [url]
      description: WebhookSettings say what is posted where.
    WebhookUpdate:
      properties:
        url: {type: string, description: 'https, on the public internet'}
        topics: {items: {type: string}, type: array, description: such as paid or refunded; none means all}
        personal_data: {type: boolean, description: 'with the buyer''s name, address and answers'}
      additionalProperties: false
      type: object
      required: [url]
      description: WebhookUpdate has a webhook's new settings.
    EventSpec:
      additionalProperties: false
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: 'Identifies the event in URLs and commands: lower-case letters, digits and dashes. It cannot be changed.', examples: [hamlet-2027-03-12]}
        title: {$ref: '#/components/schemas/EventSpecstring', description: What buyers read., examples: [Hamlet]}
        organization: {$ref: '#/components/schemas/EventSpecstring', description: 'The organization that owns the event: its users may see and change it. Without one, only operators may. It cannot be changed.', examples: [stadttheater]}
        show: {$ref: '#/components/schemas/EventSpecstring', description: 'An organization''s events with the same show are its dates. Write it only for a date that has a file of its own, such as one with its own on-sale. Without it, the show is `name`. It cannot be changed.', examples: [hamlet]}
        show_title: {$ref: '#/components/schemas/EventSpecstring', description: 'Title of the show, which buyers read after `title`. Like `show`, it is only for a date that has a file of its own.', examples: [Shakespeare season]}
        description: {$ref: '#/components/schemas/EventSpecstring', description: 'What buyers read about the show. Markdown with paragraphs, headings, lists, emphasis and links; no images and no HTML.', examples: [The *Danish* play.]}
        description_file: {$ref: '#/components/schemas/EventSpecstring', description: 'Markdown file with the description, which the dates of a show can share. Its name is relative to this file.', examples: [hamlet.md]}
        image: {$ref: '#/components/schemas/EventSpecImage', description: 'JPEG, PNG or WebP file beside the event file, up to 512 KiB. 1600 × 900 pixels look good everywhere. `event show -o yaml` prints the hash and the size of a stored image instead of a file.', examples: [hamlet.jpg]}
        venue: {$ref: '#/components/schemas/EventSpecVenue', description: The venue of the event. An event cannot be published without its name and its time zone.}
        doors: {$ref: '#/components/schemas/EventSpecTime', description: When the doors open., examples: ['2027-03-12 18:45']}
        starts: {$ref: '#/components/schemas/EventSpecTime', description: 'When the event starts. An event cannot be published without it. With only a day, buyers read "time to be announced".', examples: ['2027-03-12 19:30']}
        ends: {$ref: '#/components/schemas/EventSpecTime', description: When it ends., examples: ['2027-03-12 22:15']}
        dates: {items: {$ref: '#/components/schemas/EventSpecDate'}, type: array, description: 'List of the dates of a show, instead of `doors`, `starts` and `ends`. Each is an event with seats and a sale of its own, and the rest of this file describes them all. They share codes, limits per person and one waiting room.'}
        seasons: {items: {$ref: '#/components/schemas/EventSpecSeason'}, type: array, description: List of the show's season tickets. Each is for the same seat on several dates.}
        plans: {items: {$ref: '#/components/schemas/EventSpecDatePlan'}, type: array, description: List of the seating plans that dates have instead of `sections`. A date names one in `venue.plan`.}
        days: {items: {$ref: '#/components/schemas/EventSpecDay'}, type: array, maxItems: 16, description: 'List of the days of a festival, in order, instead of `starts` and `ends`. A ticket enters once on each of its days.'}
        performers: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: array, description: Who performs., examples: [[Ensemble]]}
        contact: {$ref: '#/components/schemas/EventSpecContact', description: 'Whom buyers can ask: the organizer''s name and email address.'}
        embed: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: array, description: 'Up to 16 sites that may show the event''s shop in a frame, or `any`. `https://*.example.org` means all subdomains.', examples: [['https://www.example.org']]}
        seller: {$ref: '#/components/schemas/EventSpecSeller', description: 'Who sells the tickets, as receipts and credit notes say. A change applies to those that are issued later.'}
        skip_defaults: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: array, description: 'List of the organization''s defaults that this event does without: `seller`, `tax`, `fees` or `terms`. A new event gets the others, unless this file has `seller`, `checkout.tax`, `checkout.fees` or a question named `terms`.', examples: [[fees]]}
        currency: {$ref: '#/components/schemas/EventSpecstring', description: 'Currency of all prices: an ISO 4217 code in lower case.', examples: [eur]}
        rules: {$ref: '#/components/schemas/EventSpecHoldRules', description: Holds and limits.}
        queue: {$ref: '#/components/schemas/EventSpecQueue', description: 'The waiting room. Buyers who join before the draw get a random position, later ones queue behind them, and only buyers who have been called can hold seats. Without this block there is no waiting room. Without a time, the organizer does that step with `holdfast queue`.'}
        waitlist: {$ref: '#/components/schemas/EventSpecWaitlist', description: Every event has a waitlist for returned tickets. This block changes its settings.}
        transfers: {$ref: '#/components/schemas/EventSpecTransfers', description: Whether people can transfer their tickets. Without this block they cannot.}
        resale: {$ref: '#/components/schemas/EventSpecResale', description: Whether buyers can return single tickets for resale. Without this block they cannot.}
        exchanges: {$ref: '#/components/schemas/EventSpecExchanges', description: Exchanges and upgrades on the order's page.}
        vouchers: {$ref: '#/components/schemas/EventSpecVouchers', description: 'Makes the event a [voucher shop](../organizers/vouchers.md). It has no date, fees, tax, promo codes, waiting room, phases, seats, transfers, resale or exchanges.'}
        personalized: {type: boolean, description: 'Puts a name on each ticket, which the door''s scanner shows for an ID check. Only staff can change it. Such tickets cannot be transferred, and resale is on.', examples: [true]}
        email_attendees: {type: boolean, description: 'Buyers can enter an email address for each ticket. After the payment that person gets the ticket and holds it, as after a transfer.', examples: [true]}
        ticket_codes: {$ref: '#/components/schemas/EventSpecTicketCodes', description: When holders get the codes of their tickets. Without this block they get them at once.}
        price_types: {items: {$ref: '#/components/schemas/EventSpecPriceType'}, type: array, description: 'List of prices for different people, such as adult and child. Buyers choose one for each seat. The first type is the default. Without this list each tier has one price.'}
        show_stock: {type: boolean, description: 'Show buyers exactly how many tickets are left, on the pages and in their API. Without it, they learn only whether few are.', examples: [true]}
        tiers: {items: {$ref: '#/components/schemas/EventSpecTier'}, type: array, description: List of price categories. One with a `quantity` is a ticket type.}
        price_classes: {items: {$ref: '#/components/schemas/EventSpecPriceClass'}, type: array, maxItems: 16, description: 'List of the price classes of a show with dates. A date names one in `price_class`, and then has its prices.'}
        sections: {items: {$ref: '#/components/schemas/EventSpecSection'}, type: array, description: 'List of the parts of the venue, unless `venue.plan` has them. Each has rows of numbered seats, or is general admission.'}
        shapes: {items: {$ref: '#/components/schemas/EventSpecShape'}, type: array, description: 'List of areas in the drawing of the venue that are no seats, such as the stage.'}
        accessible: {$ref: '#/components/schemas/EventSpecAccessible', description: How wheelchair spaces and companion seats are sold. Buyers who need them tick a box; a code or proof is not necessary.}
        allocations: {items: {$ref: '#/components/schemas/EventSpecAllocation'}, type: array, description: List of seats that are not on public sale.}
        phases: {items: {$ref: '#/components/schemas/EventSpecPhase'}, type: array, description: 'List of the parts of the sale, in order: who may buy what, and when. They open and close by themselves, and nothing is on sale between them. Without phases there is one sale for everyone.'}
        add_ons: {items: {$ref: '#/components/schemas/EventSpecAddOn'}, type: array, description: 'List of things without a seat that buyers can add to their tickets, such as parking. They are reserved, paid and refunded with the seats. Tax, percentage fees and discounts apply to them; fees and limits per seat do not.'}
        entrances: {items: {$ref: '#/components/schemas/EventSpecEntrance'}, type: array, maxItems: 32, description: 'List of the doors that scanners can be set to. Without it, door staff type any name.'}
        door_staff: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: array, maxItems: 200, description: 'Email addresses of the team members with the role check-in who may scan here and see the guest list. Without it, all may.', examples: [[steward@example.org]]}
        questions: {items: {$ref: '#/components/schemas/EventSpecQuestion'}, type: array, description: List of fields that buyers fill in at the checkout. The answers are encrypted and erased with the buyer's name.}
        checkout: {$ref: '#/components/schemas/EventSpecCheckout', description: How buyers pay. Without this block the event cannot be paid for on holdfast's pages. A free event needs none.}
        notify: {type: boolean, description: 'Has no effect: webhooks get the orders of every event.', examples: [true]}
      required: [name, currency, tiers]
      title: Event
      type: object
    EventSpecAccessible:
      properties:
        release: {enum: [house, section, tier, never], description: 'Others can buy these seats when all other seats are sold: in the house, in the section, or in the price category. Seats that are blocked or kept back in an allocation do not count.', examples: [section]}
        per_order: {type: integer, maximum: 64, minimum: 1, description: 'How many wheelchair spaces an order may have. It may have three companion seats for each, and none without one.', examples: [1]}
      additionalProperties: false
      type: object
    EventSpecAddOn:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: What buyers read. No tier or section may have the same name., examples: [Parking]}
        id: {$ref: '#/components/schemas/EventSpecstring', description: 'Keeps its sales with it when `name` changes. Without it, a new name is a new entry.', examples: [parking]}
        price: {$ref: '#/components/schemas/EventSpecPrice', description: Price of one., examples: ["8.00"]}
        stock: {type: integer, maximum: 2097152, minimum: 1, description: How many there are for all orders together., examples: [150]}
        per_order: {type: integer, maximum: 63, minimum: 1, description: How many an order may have., examples: [1]}
        days: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: array, description: It is valid once on each of these days. Without them it is good once in all., examples: [[Friday, Saturday]]}
      additionalProperties: false
      type: object
      required: [name, price, stock]
    EventSpecAllocation:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: Name of the allocation., examples: [sponsor]}
        id: {$ref: '#/components/schemas/EventSpecstring', description: 'Keeps its seats and access codes with it when `name` changes. Without it, a new name is a new entry.', examples: [sponsor]}
        owner: {$ref: '#/components/schemas/EventSpecstring', description: Who sells or uses the seats., examples: [ACME]}
        release: {$ref: '#/components/schemas/EventSpecTime', description: 'When the seats that are left go on general sale: a fixed time, or one such as `2d before start`.', examples: ['2027-03-01 12:00']}
        seats: {items: {$ref: '#/components/schemas/EventSpecAllocationSeats'}, type: array, description: List of its seats.}
      additionalProperties: false
      type: object
      required: [name]
    EventSpecAllocationSeats:
      allOf: [{oneOf: [{required: [section]}, {required: [sections]}]}]
      properties:
        section: {$ref: '#/components/schemas/EventSpecstring', description: Name of a section., examples: [Stalls]}
        sections: {$ref: '#/components/schemas/EventSpecstring', description: 'Several sections, instead of `section`.', examples: [101-103]}
        rows: {$ref: '#/components/schemas/EventSpecstring', description: 'Labels of rows. Without it, all rows.', examples: [A-C]}
        seats: {$ref: '#/components/schemas/EventSpecLabels', description: 'Labels of seats in each of the rows. Without it, all seats.', examples: ['1-10, 15']}
        quantity: {type: integer, maximum: 2097152, minimum: 0, description: 'For general admission, instead of `rows` and `seats`: how many tickets, including those that are issued. For a date, it replaces the show''s quantity.', examples: [200]}
        units: {$ref: '#/components/schemas/EventSpecstring', description: 'Instead of `quantity`: the numbers of the tickets in a new event, counted from 1. Later, only their quantity counts.', examples: [1-200]}
      additionalProperties: false
      type: object
    EventSpecAudience: {items: {type: string}, type: [string, array]}
    EventSpecBallot:
      properties:
        closes: {$ref: '#/components/schemas/EventSpecTime', description: When the last entry is taken. Entries begin when the phase opens., examples: ['2027-01-13 22:00']}
        draw_after: {$ref: '#/components/schemas/EventSpecPeriod', description: 'Time between the close and the draw, in which anyone can note the record''s digest. At most `1h`, and it can be `0`.', examples: [10m]}
        beacon: {$ref: '#/components/schemas/EventSpecBallotBeacon', description: 'Public randomness for the draw: `quicknet`, also written `{network: quicknet}` as for the queue, or `none`. The draw waits for it without a fallback. With `none`, nobody can check that the order is random.', examples: [quicknet]}
        pay_within: {$ref: '#/components/schemas/EventSpecPeriod', description: 'How long a winner has to pay, from their email on. At most `14d`.', examples: [3d]}
      additionalProperties: false
      type: object
      required: [closes]
    EventSpecBallotBeacon:
      else: {enum: [quicknet, none]}
      if: {type: object}
      then:
        additionalProperties: false
        properties:
          network: {enum: [quicknet]}
        required: [network]
    EventSpecBeacon:
      properties:
        network: {enum: [quicknet, none], description: 'The network of drand that publishes the random values, every three seconds. With `none`, visitors must trust the operator.', examples: [quicknet]}
        fallback: {$ref: '#/components/schemas/EventSpecDuration', description: After this time the draw proceeds without a missing round., examples: [10m]}
      additionalProperties: false
      type: object
      required: [network]
    EventSpecCheckout:
      properties:
        mode: {enum: [test, live], description: Whether payments are real. It cannot be changed after the sale has opened., examples: [live]}
        account: {$ref: '#/components/schemas/EventSpecstring', description: Account of the payment keys that the frontends have. `acct_sandbox` is the account of the test provider., examples: [acct_1PqrStUvWxYz]}
        methods: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: array, description: 'The payment methods that buyers are offered, by Stripe''s names. Only those of the account count.', examples: [[card, paypal]]}
        fees: {$ref: '#/components/schemas/EventSpecFees', description: Fees that buyers pay in addition to the prices.}
        tax: {$ref: '#/components/schemas/EventSpecTax', description: Tax on prices and fees.}
        least: {$ref: '#/components/schemas/EventSpecPrice', description: Smallest total that the provider charges., examples: ["0.50"]}
        pay_again: {$ref: '#/components/schemas/EventSpecDuration', description: How long the buyer of an unpaid order can pay again., examples: [24h]}
        at_once: {$ref: '#/components/schemas/EventSpecDuration', description: How long a payment may take with payment methods that charge at once., examples: [30m]}
        invoices: {type: boolean, description: The organizer can sell by invoice., examples: [true]}
        bank_transfer: {type: boolean, description: 'Buyers can pay by bank transfer. It needs an IBAN in `seller.pay_to`, and the account''s holder as `seller.name`.', examples: [true]}
        bank_transfer_days: {type: integer, maximum: 255, minimum: 1, description: 'How many working days the money of a bank transfer has to arrive, at most 15.', examples: [3]}
        donations: {$ref: '#/components/schemas/EventSpecDonations', description: Lets buyers add a donation to their order.}
        promos: {items: {$ref: '#/components/schemas/EventSpecPromo'}, type: array, description: List of promotion codes.}
      additionalProperties: false
      type: object
      required: [mode, account]
    EventSpecContact:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: Name of the organizer., examples: [Stadttheater]}
        email: {$ref: '#/components/schemas/EventSpecstring', description: Email address for questions., examples: [tickets@example.org]}
      additionalProperties: false
      type: object
    EventSpecCountOrNone: {anyOf: [{const: none}, {maximum: 65535, minimum: 0, type: integer}]}
    EventSpecDate:
      properties:
        starts: {$ref: '#/components/schemas/EventSpecTime', description: 'When this date starts. With only a day, such as 2027-03-12, buyers read "time to be announced".', examples: ['2027-03-12 19:30']}
        doors: {$ref: '#/components/schemas/EventSpecTime', description: When its doors open., examples: ['2027-03-12 18:45']}
        ends: {$ref: '#/components/schemas/EventSpecTime', description: When it ends., examples: ['2027-03-12 22:15']}
        name: {$ref: '#/components/schemas/EventSpecstring', description: 'Identifies this date in URLs and commands. Without it, a date that exists is recognized by its start, and a new one is named after the show, its start and any city of its own. So write it to change the start.', examples: [hamlet-premiere]}
        title: {$ref: '#/components/schemas/EventSpecstring', description: 'What buyers read first, such as the opponent. The show''s title follows it.', examples: [Opening night]}
        description: {$ref: '#/components/schemas/EventSpecstring', description: 'What buyers read about this date, before the show''s description. Markdown.', examples: [With a talk by the director.]}
        image: {$ref: '#/components/schemas/EventSpecImage', description: Another image than the show's., examples: [premiere.jpg]}
        venue: {$ref: '#/components/schemas/EventSpecVenue', description: 'Another venue than the show''s. Without `time_zone` or `plan`, it has the show''s.'}
        price_class: {$ref: '#/components/schemas/EventSpecstring', description: One of the show's `price_classes`. The date's own prices replace those of its class., examples: [Top game]}
        prices: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object, description: 'Other prices than the show''s, by the names of its tiers. Such a tier has none of the show''s early prices. A price type keeps its price, unless a concession would then cost more than this one, or a surcharge less.', examples: [{Stalls: "59.00"}]}
        type_prices: {additionalProperties: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object}, type: object, description: 'Prices of price types for the whole sale, by the name of the type and then that of the tier.', examples: [{child: {Stalls: "29.00"}}]}
        early_prices: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object, description: 'Prices that apply while a tier''s `steps` last, by its name.', examples: [{Stalls: "49.00"}]}
        add_on_prices: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object, description: 'Other prices of add-ons, by their names.', examples: [{Parking: "12.00"}]}
        tax: {$ref: '#/components/schemas/EventSpecDateTax', description: Other tax rates than the show's. Whether prices include the tax is the same for all dates.}
        on_sale: {$ref: '#/components/schemas/EventSpecTime', description: 'When this date goes on sale to everyone. Presales and waiting rooms keep their distance from it. If the show has no schedule, the date gets one phase.', examples: ['2027-01-15 10:00']}
        door_staff: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: array, maxItems: 200, description: Other door staff than the show's., examples: [[steward@example.org]]}
        allocations: {items: {$ref: '#/components/schemas/EventSpecDateAllocation'}, type: array, description: List of further seats that are not on public sale on this date.}
      additionalProperties: false
      type: object
      required: [starts]
    EventSpecDateAllocation:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: 'Name of one of the show''s allocations. For a date, `public` puts seats of those on public sale.', examples: [sponsor]}
        seats: {items: {$ref: '#/components/schemas/EventSpecAllocationSeats'}, type: array, description: 'List of the seats, written as in the show''s allocations.'}
      additionalProperties: false
      type: object
      required: [name]
    EventSpecDatePlan:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: What dates call it., examples: [Open-air stage]}
        sections: {items: {$ref: '#/components/schemas/EventSpecSection'}, type: array, description: 'List of its parts, like `sections` of the event.'}
        shapes: {items: {$ref: '#/components/schemas/EventSpecShape'}, type: array, description: List of areas that are no seats.}
        allocations: {items: {$ref: '#/components/schemas/EventSpecDateAllocation'}, type: array, description: List of the seats that the show's allocations have in this plan.}
      additionalProperties: false
      type: object
      required: [name, sections]
    EventSpecDateTax:
      properties:
        percent: {$ref: '#/components/schemas/EventSpecPercent', description: Rate of the tax on tickets., examples: ["9"]}
        fees: {$ref: '#/components/schemas/EventSpecPercent', description: Rate of the tax on fees., examples: ["21"]}
        add_ons: {$ref: '#/components/schemas/EventSpecPercent', description: Rate of the tax on add-ons., examples: ["21"]}
      additionalProperties: false
      type: object
      required: [percent]
    EventSpecDay:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: What buyers read., examples: [Friday]}
        id: {$ref: '#/components/schemas/EventSpecstring', description: Says which day this is when `name` changes. By default it is the day's first name., examples: [Friday]}
        starts: {$ref: '#/components/schemas/EventSpecTime', description: When it starts., examples: ['2027-07-02 14:00']}
        ends: {$ref: '#/components/schemas/EventSpecTime', description: 'When it ends, which may be after midnight. From then on, the doors count for the next day.', examples: ['2027-07-03 03:00']}
        capacity: {type: integer, maximum: 2097152, minimum: 1, description: 'How many tickets can be for this day, passes included. Only an event without numbered seats can have it.', examples: [5000]}
      additionalProperties: false
      type: object
      required: [name, starts, ends]
    EventSpecDonations:
      properties:
        max: {$ref: '#/components/schemas/EventSpecPrice', description: The largest donation of one order., examples: ["500.00"]}
        purpose: {$ref: '#/components/schemas/EventSpecstring', description: One line that tells buyers what they give for., examples: [For our youth theatre]}
      additionalProperties: false
      type: object
      required: [max]
    EventSpecDuration: {format: time-span, type: [string, number]}
    EventSpecDurationOrNone: {anyOf: [{const: none}, {$ref: '#/components/schemas/EventSpecDuration'}]}
    EventSpecEntrance:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: 'What door staff choose, of at most 32 characters.', examples: [Car park]}
        id: {$ref: '#/components/schemas/EventSpecstring', description: Keeps its scanners with it when `name` changes. By default it is the entrance's first name., examples: [Car park]}
        admits: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: array, description: 'The tiers and add-ons that it takes, and no others. Without them it takes every ticket, and no add-on.', examples: [[Parking]]}
      additionalProperties: false
      type: object
      required: [name]
    EventSpecExchanges:
      properties:
        enabled: {type: boolean, description: 'Let buyers upgrade a ticket, or exchange it for another day or date. They pay the difference, or get it back.', examples: [true]}
        until_hours_before: {type: integer, maximum: 8760, minimum: 1, description: Tickets can be exchanged until this many hours before their start., examples: [48]}
      additionalProperties: false
      type: object
    EventSpecFees:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: 'What the fees are for, as buyers read it.', examples: [Booking fee]}
        per_seat: {$ref: '#/components/schemas/EventSpecPrice', description: For each seat that is not free., examples: ["1.50"]}
        per_order: {$ref: '#/components/schemas/EventSpecPrice', description: For each order., examples: ["2.00"]}
        percent: {$ref: '#/components/schemas/EventSpecPercent', description: Of the price of the seats after the discount., examples: ["2.5"]}
        keep: {type: boolean, description: Refunds at the buyer's request do not include the fees., examples: [true]}
      additionalProperties: false
      type: object
    EventSpecHoldRules:
      properties:
        hold_ttl: {$ref: '#/components/schemas/EventSpecDuration', description: How long a hold lasts., examples: [5m]}
        pay_window: {$ref: '#/components/schemas/EventSpecDuration', description: How long a payment may take., examples: [10m]}
        extension: {$ref: '#/components/schemas/EventSpecDurationOrNone', description: 'How much time a buyer gets who asks for more, once for each hold, or `none`.', examples: [2m]}
        cool_down: {$ref: '#/components/schemas/EventSpecDurationOrNone', description: 'How long buyers must wait after they let a hold expire, or `none`.', examples: [30s]}
        seats_per_hold: {type: integer, maximum: 64, minimum: 1, description: 'Largest hold, and so the largest order.', examples: [6]}
        seats_per_buyer: {$ref: '#/components/schemas/EventSpecCountOrNone', description: 'The limit per person, or `none`: how many tickets one buyer, one mailbox and one card may have, on all dates of the show together.', examples: [8]}
        no_orphans: {type: boolean, description: 'Refuse a choice that leaves a single available seat, if another choice would not.', examples: [true]}
        many_open_holds: {type: boolean, description: Allow several open holds per buyer., examples: [true]}
      additionalProperties: false
      type: object
    EventSpecImage:
      properties:
        sha256: {$ref: '#/components/schemas/EventSpecstring', description: Hash of an image that the organization has uploaded.}
        width: {type: integer, maximum: 6000, minimum: 1, description: Its width in pixels.}
        height: {type: integer, maximum: 6000, minimum: 1, description: Its height in pixels.}
      additionalProperties: false
      type: [object, string]
    EventSpecLabels: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: [string, number, array]}
    EventSpecPercent: {format: percentage, type: [string, number]}
    EventSpecPeriod: {format: period, type: [string, number]}
    EventSpecPhase:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: What buyers read., examples: [Members' presale]}
        id: {$ref: '#/components/schemas/EventSpecstring', description: 'Keeps its access codes with it when `name` changes. Without it, a new name is a new entry.', examples: [presale]}
        opens: {$ref: '#/components/schemas/EventSpecTime', description: 'When the sale opens for this phase: a fixed time, or one that moves with the date, such as `30d before start`.', examples: ['2027-01-12 10:00']}
        closes: {$ref: '#/components/schemas/EventSpecTime', description: 'When it closes, such as `1h before start`. Without it, when the next phase or its waiting room opens.', examples: ['2027-01-14 22:00']}
        audience: {$ref: '#/components/schemas/EventSpecAudience', description: 'Who may buy: `everyone`, `codes` for buyers with an access code (see `holdfast code`), `attendees` of earlier events, or a list of email addresses. For the last two, set the queue''s `identity: link`.', examples: [codes]}
        attended_before: {$ref: '#/components/schemas/EventSpecstring', description: 'For `audience: attendees`: buyers must have been to one of the organization''s events before this day.', examples: ["2027-01-01"]}
        allocations: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: array, description: Names of the allocations that are on sale. `public` are the seats that are in no allocation., examples: [[public, members]]}
        seats_per_order: {type: integer, maximum: 64, minimum: 1, description: 'Largest order, instead of `rules.seats_per_hold`.', examples: [4]}
        seats_per_person: {type: integer, maximum: 65535, minimum: 1, description: 'How many seats of the event one buyer may have, earlier phases included, instead of `rules.seats_per_buyer`.', examples: [4]}
        waiting_room: {type: boolean, description: 'Buyers wait in a queue of this phase, by the rules in `queue`. The order is drawn when the phase opens.', examples: [true]}
        join_before: {$ref: '#/components/schemas/EventSpecDuration', description: How long before the phase opens buyers can join its waiting room., examples: [1h]}
        ballot: {$ref: '#/components/schemas/EventSpecBallot', description: 'Makes the phase a ballot: visitors enter a wish, and a draw gives out the seats. It then has no waiting room.'}
      additionalProperties: false
      type: object
      required: [name, opens]
    EventSpecPoint: {items: {type: number}, maxItems: 2, minItems: 2, type: array}
    EventSpecPositions: {if: {type: string}, items: {$ref: '#/components/schemas/EventSpecPoint'}, then: {format: positions}, type: [array, string]}
    EventSpecPrice: {minLength: 1, type: [string, number]}
    EventSpecPriceClass:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: 'Name of the price class. Reports show it, and buyers do not see it.', examples: [Top game]}
        prices: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object, description: 'Other prices than the show''s, as in a date''s `prices`.', examples: [{Stalls: "59.00"}]}
        type_prices: {additionalProperties: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object}, type: object, description: 'Prices of price types, as in a date''s `type_prices`.', examples: [{child: {Stalls: "29.00"}}]}
        early_prices: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object, description: 'Early prices, as in a date''s `early_prices`.', examples: [{Stalls: "49.00"}]}
        add_on_prices: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object, description: 'Other prices of add-ons, by their names.', examples: [{Parking: "12.00"}]}
      additionalProperties: false
      type: object
      required: [name]
    EventSpecPriceStep:
      anyOf: [{required: [seats], title: seats}, {required: [until], title: until}]
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: Name of the step., examples: [Early bird]}
        price: {$ref: '#/components/schemas/EventSpecPrice', description: Price of a seat., examples: ["39.00"]}
        prices: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object, description: 'Prices of the other price types, as in the tier.', examples: [{child: "15.00"}]}
        until: {$ref: '#/components/schemas/EventSpecTime', description: 'When the step ends: a fixed time, or one such as `14d before start`.', examples: ['2027-01-31 23:59']}
        seats: {type: integer, maximum: 2097152, minimum: 1, description: 'The step ends when this many seats of the tier are reserved or sold. In the order that reaches the number, further seats have the next price.', examples: [200]}
      additionalProperties: false
      type: object
      required: [name, price]
    EventSpecPriceType:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: Name of the price type., examples: [child]}
        id: {$ref: '#/components/schemas/EventSpecstring', description: 'Keeps its tickets and access codes with it when `name` changes. Without it, a new name is a new entry.', examples: [child]}
        per_order: {type: integer, maximum: 64, minimum: 1, description: How many tickets of this type an order may have. The first type has no limit., examples: [4]}
        needs_code: {type: boolean, description: 'Only for buyers with an access code for this type: see `holdfast code create --price-type`.', examples: [true]}
      additionalProperties: false
      type: object
      required: [name]
    EventSpecPromo:
      allOf: [{oneOf: [{required: [code]}, {required: [hash]}]}, {oneOf: [{required: [percent]}, {required: [amount]}]}]
      properties:
        code: {$ref: '#/components/schemas/EventSpecstring', description: 'What buyers type. Upper and lower case, spaces and dashes do not matter.', examples: [EARLY]}
        hash: {$ref: '#/components/schemas/EventSpecstring', description: 'Hash of a code, instead of `code`. The cluster stores only the hash.', examples: [promo_26405f6304ffa249e35dbd5069691c79]}
        percent: {$ref: '#/components/schemas/EventSpecPercent', description: Discount on the seats., examples: ["10"]}
        amount: {$ref: '#/components/schemas/EventSpecPrice', description: 'Discount on the order, instead of `percent`.', examples: ["5.00"]}
        uses: {type: integer, maximum: 4294967295, minimum: 1, description: How many orders can use it., examples: [100]}
      additionalProperties: false
      type: object
    EventSpecQuestion:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: 'Names the answers in the API and in reports: lower-case letters, digits and dashes.', examples: [guest]}
        id: {$ref: '#/components/schemas/EventSpecstring', description: 'Keeps its answers with it when `name` changes. Without it, a new name is a new entry.', examples: [guest]}
        label: {$ref: '#/components/schemas/EventSpecstring', description: What buyers read., examples: [Name of the guest]}
        type: {enum: [text, choice, consent, marketing], description: '`text` is one line, `choice` is one of `choices`, and `consent` is a box to tick. `marketing` is such a box for your mailing list, whose wording and time are kept. Default: text.', examples: [choice]}
        per: {enum: [order, ticket], description: 'Whether it is asked once for the `order`, or for each `ticket`. Tickets show their answers. Default: order.', examples: [ticket]}
        required: {type: boolean, description: 'Buyers cannot pay without an answer, or without their consent.', examples: [true]}
        choices: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: array, description: The possible answers of a choice., examples: [[Fish, Vegetarian]]}
        url: {$ref: '#/components/schemas/EventSpecstring', description: 'Page with more, such as the terms to which buyers consent.', examples: ['https://example.org/terms']}
      additionalProperties: false
      type: object
      required: [name, label]
    EventSpecQueue:
      properties:
        enabled: {type: boolean, description: 'With `false` there is no waiting room, and the block has only a challenge for the waitlist and for free tickets.', examples: [false]}
        opens: {$ref: '#/components/schemas/EventSpecTime', description: When buyers can join., examples: ['2026-11-27 09:00']}
        draw: {$ref: '#/components/schemas/EventSpecTime', description: End of the time to join before the draw., examples: ['2026-11-27 09:55']}
        sale: {$ref: '#/components/schemas/EventSpecTime', description: When the sale opens and the first buyers are called., examples: ['2026-11-27 10:00']}
        ceiling: {type: integer, maximum: 1048576, minimum: 1, description: Sessions at a time., examples: [2000]}
        rate: {type: integer, maximum: 1048576, minimum: 1, description: 'Buyers called per second, at most.', examples: [100]}
        session: {$ref: '#/components/schemas/EventSpecDuration', description: Length of a session., examples: [15m]}
        idle: {$ref: '#/components/schemas/EventSpecDuration', description: 'A session ends after this time without activity, such as using the seat map.', examples: [4m]}
        call: {$ref: '#/components/schemas/EventSpecDuration', description: How long a called buyer may take to come., examples: [2m]}
        offer: {$ref: '#/components/schemas/EventSpecDuration', description: How long returned tickets are held for a buyer of the waitlist who gave no email address., examples: [10m]}
        identity: {enum: [anonymous, link, oidc, assertion], description: 'How buyers prove who they are: not at all, with a link in an email, with an account at a provider, or with an account of the shop that embeds the waiting room.', examples: [link]}
        challenge: {enum: [none, work, captcha], description: 'What slows down bots. It guards the waiting room, ballots, the waitlist, free tickets, and emails to addresses that are not confirmed.', examples: [work]}
        work_bits: {type: integer, maximum: 32, minimum: 1, description: 'Difficulty of `challenge: work`. Each bit doubles the time.', examples: [18]}
        unweighted: {type: boolean, description: 'Give every entry of a waiting room or a ballot the same chance, however many come from its network, and let one network hold any number of tickets. Use it only if most buyers share a few addresses.', examples: [true]}
        beacon: {$ref: '#/components/schemas/EventSpecBeacon', description: 'Public randomness that is unknown before the draw. Without this block, a live site uses drand if it reaches it, and waits at most 10 seconds for it.'}
      additionalProperties: false
      type: object
    EventSpecResale:
      properties:
        enabled: {type: boolean, description: Let buyers return single tickets. They are refunded when their seats are sold again., examples: [true]}
        until_hours_before: {type: integer, maximum: 8760, minimum: 1, description: Tickets can be returned until this many hours before the start., examples: [24]}
      additionalProperties: false
      type: object
    EventSpecRow:
      allOf: [{oneOf: [{required: [row]}, {required: [rows]}]}]
      properties:
        row: {$ref: '#/components/schemas/EventSpecstring', description: 'Label of one row, as it is written. With the label and tier of the row before, it continues that row after an aisle. A label with a word of its own, such as `Table 7` or `Box A`, is printed without "row".', examples: [A]}
        rows: {$ref: '#/components/schemas/EventSpecstring', description: 'Several equal rows, instead of `row`.', examples: ['A-C, AA']}
        seats: {$ref: '#/components/schemas/EventSpecLabels', description: 'Number of seats, or their labels in order: `5-22`, or `19-1 odd, 12A | 2-20 even`, where `|` is an aisle. A list has every label as it is written: `[P1, 1-a]`.', examples: ['1-11, 13-19 odd']}
        tier: {$ref: '#/components/schemas/EventSpecstring', description: 'Price category, if it is not that of the section.', examples: [Back rows]}
        seat_tiers: {additionalProperties: {$ref: '#/components/schemas/EventSpecLabels'}, type: object, description: 'Price categories of single seats, each with the labels of its seats.', examples: [{Restricted view: '1, 24'}]}
        wheelchair: {$ref: '#/components/schemas/EventSpecLabels', description: Labels of the wheelchair spaces., examples: ['1, 5']}
        companion: {$ref: '#/components/schemas/EventSpecLabels', description: Labels of the seats beside them for the people who come along. Each space should have three., examples: ['2-4, 6-8']}
        restricted_view: {$ref: '#/components/schemas/EventSpecLabels', description: Labels of the seats from which a part of the stage cannot be seen. Buyers are told before they pay., examples: ['1, 24']}
        blocked: {$ref: '#/components/schemas/EventSpecLabels', description: 'Labels of the seats that are blocked on every date with this plan, also on later ones. A date can still unblock them.', examples: [11-12]}
        positions: {$ref: '#/components/schemas/EventSpecPositions', description: 'Position of each seat in the drawing of the venue, or of the first and the last seat of a straight row. A list of points, or a text such as `0,100 25,102 50,103`.', examples: [[[0, 100], [575, 100]]]}
      additionalProperties: false
      type: object
      required: [seats]
    EventSpecRows: {items: {anyOf: [{type: string}, {$ref: '#/components/schemas/EventSpecRow'}]}, type: [array, string]}
    EventSpecSeason:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: Identifies the season in URLs and commands., examples: [wolves-season-2027]}
        title: {$ref: '#/components/schemas/EventSpecstring', description: What buyers read., examples: [Season ticket 2027/28]}
        description: {$ref: '#/components/schemas/EventSpecstring', description: 'What buyers read about it, above the show''s description. Markdown.', examples: [Your seat at all home games.]}
        games: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: array, maxItems: 128, description: 'Names of its dates, which need the same seating plan. A date that is added later is included at no charge.', examples: [[wolves-bears, wolves-foxes]]}
        prices: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object, description: The price of each tier for all games together. A latecomer pays the part for the games that have not begun., examples: [{Stalls: "390.00"}]}
        type_prices: {additionalProperties: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object}, type: object, description: 'Prices of price types, by the name of the type and then that of the tier. The others cost the normal price.', examples: [{child: {Stalls: "190.00"}}]}
        add_on_prices: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object, description: 'The add-ons that are sold with the season, and their prices.', examples: [{Parking: "90.00"}]}
        allocation: {$ref: '#/components/schemas/EventSpecstring', description: 'One of the show''s allocations. The season sells only its seats, so single tickets cannot take them. Without it, one single ticket takes its seat out of the season.', examples: [Season seats]}
        on_sale: {$ref: '#/components/schemas/EventSpecTime', description: When the season goes on sale to everyone. The show's phases do not apply to it., examples: ['2027-06-01 10:00']}
        phases: {items: {$ref: '#/components/schemas/EventSpecPhase'}, type: array, description: 'List of the parts of its sale, written as the show''s `phases`, with fixed times.'}
        seats_per_buyer: {type: integer, maximum: 65535, minimum: 1, description: How many of its tickets one person may have. Single tickets do not count., examples: [4]}
      additionalProperties: false
      type: object
      required: [name, prices]
    EventSpecSection:
      allOf: [{oneOf: [{required: [name]}, {required: [names]}]}]
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: Name of the section., examples: [Stalls]}
        id: {$ref: '#/components/schemas/EventSpecstring', description: Keeps its tickets with it when `name` changes. By default it is the section's first name., examples: [Stalls]}
        names: {$ref: '#/components/schemas/EventSpecstring', description: 'Several equal sections, instead of `name`.', examples: ['101-103, 115-117']}
        tier: {$ref: '#/components/schemas/EventSpecstring', description: Price category of its seats., examples: [Stalls]}
        rows: {$ref: '#/components/schemas/EventSpecRows', description: 'Rows, the best first: a short form, or a list of short forms and of fields. `A-C x 18, D-F x 5-22` has 18 seats in each of the rows A to C, and the seats 5 to 22 in each of the rows D to F.', examples: [A-Z x 24]}
        at: {$ref: '#/components/schemas/EventSpecPoint', description: 'Where the section is in the drawing of the venue: x and y of the middle of its first row. The other rows follow behind it. The stage is at the top, and neighbouring seats are 25 apart. With `names`, each further section is on the audience''s right of the one before. Without positions, holdfast draws a schematic seating plan.', examples: [[400, 100]]}
        turn: {type: number, description: 'Turns the section around this point, in degrees clockwise.', examples: [-15]}
        radius: {type: number, maximum: 1000000, minimum: 0, description: Bends the rows around a point that is this far in front of the first row., examples: [900]}
        capacity: {type: integer, maximum: 2097152, minimum: 1, description: 'Number of tickets for general admission, instead of `rows`.', examples: [3600]}
        whole: {type: boolean, description: 'Sells its seats only all together, as for a box or a table.', examples: [true]}
      additionalProperties: false
      type: object
      required: [tier]
    EventSpecSeller:
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: Its legal name., examples: [Stadttheater GmbH]}
        address: {$ref: '#/components/schemas/EventSpecstring', description: 'Its postal address, in one line.', examples: ['Theaterplatz 1, 12345 Neustadt']}
        tax_id: {$ref: '#/components/schemas/EventSpecstring', description: Its VAT number or tax number., examples: [DE123456789]}
        pay_to: {$ref: '#/components/schemas/EventSpecstring', description: 'Where invoices are paid, in one line. An IBAN must match its check digits.', examples: [IBAN DE02 1203 0000 0000 2020 51]}
        invoice_days: {type: integer, maximum: 255, minimum: 1, description: How many days after its sale an invoice is due., examples: [30]}
        invoice_years: {type: integer, maximum: 255, minimum: 1, description: 'For how many years the law makes you keep invoices, counted from the end of the year of their issue. For so long, they keep their addressee when the buyer is erased.', examples: [8]}
      additionalProperties: false
      type: object
    EventSpecShape:
      properties:
        text: {$ref: '#/components/schemas/EventSpecstring', description: What is written in it. The name of a general-admission section shows where that section is., examples: [Stage]}
        points: {items: {$ref: '#/components/schemas/EventSpecPoint'}, type: array, maxItems: 255, minItems: 1, description: 'Corners of its outline, or two opposite corners of a rectangle.', examples: [[[200, 0], [600, 60]]]}
      additionalProperties: false
      type: object
      required: [points]
    EventSpecTax:
      properties:
        percent: {$ref: '#/components/schemas/EventSpecPercent', description: 'Rate of the tax on tickets. Write 0 if you charge none: a live sale needs a rate.', examples: ["19"]}
        fees: {$ref: '#/components/schemas/EventSpecPercent', description: Rate of the tax on fees., examples: ["19"]}
        add_ons: {$ref: '#/components/schemas/EventSpecPercent', description: Rate of the tax on add-ons., examples: ["19"]}
        included: {type: boolean, description: Prices and fees include the tax., examples: [true]}
      additionalProperties: false
      type: object
      required: [percent]
    EventSpecTicketCodes:
      properties:
        from_hours_before: {type: integer, maximum: 8760, minimum: 1, description: 'Pages, PDFs, wallet passes, emails and the API have no codes until this many hours before the start, or until the doors open. A tout then has nothing to deliver.', examples: [3]}
      additionalProperties: false
      type: object
    EventSpecTier:
      allOf: [{oneOf: [{required: [price]}, {required: [price_minor]}]}]
      properties:
        name: {$ref: '#/components/schemas/EventSpecstring', description: Name of the price category., examples: [Stalls]}
        id: {$ref: '#/components/schemas/EventSpecstring', description: 'Keeps its tickets with it when `name` changes. Without it, a new name is a new entry.', examples: [stalls]}
        description: {$ref: '#/components/schemas/EventSpecstring', description: 'One line about it, such as what a package includes. Buyers read it beside the price and on their tickets.', examples: [Entry on all three days]}
        days: {items: {$ref: '#/components/schemas/EventSpecstring'}, type: array, description: 'The days that its tickets are for, or `[all]`. Each ticket counts against the capacity of each of them.', examples: [[Saturday, Sunday]]}
        quantity: {type: integer, maximum: 2097152, minimum: 1, description: 'How many tickets there are, for a ticket type without seats. It then needs no section. At a festival whose days have a capacity, leave it out to sell as many as the days allow.', examples: [500]}
        per_person: {type: integer, maximum: 64, minimum: 1, description: 'The most tickets of this type that one person may buy, on all dates of the show together.', examples: [2]}
        price: {$ref: '#/components/schemas/EventSpecPrice', description: 'Price of a seat with all decimals of the currency, or none.', examples: ["49.00"]}
        price_minor: {type: integer, maximum: 100000000000, minimum: 0, description: 'The price in the smallest unit of the currency, instead of `price`.', examples: [4900]}
        max_price: {$ref: '#/components/schemas/EventSpecPrice', description: 'Lets buyers choose the price, up to this amount before fees and tax. `price` is then the suggestion. Other price types stay fixed.', examples: ["200.00"]}
        min_price: {$ref: '#/components/schemas/EventSpecPrice', description: The lowest price that buyers can choose. It needs `max_price`., examples: ["5.00"]}
        prices: {additionalProperties: {$ref: '#/components/schemas/EventSpecPrice'}, type: object, description: Prices of the other price types by their names. The other types cost the same as the first one., examples: [{child: "20.00"}]}
        steps: {items: {$ref: '#/components/schemas/EventSpecPriceStep'}, type: array, description: 'List of earlier prices, such as an early bird price. The first step that has not ended applies, and after the last one the normal price. A reserved seat keeps its price; what a buyer adds or changes later has the price of that moment.'}
      additionalProperties: false
      type: object
      required: [name]
    EventSpecTime: {format: time, type: [string, number]}
    EventSpecTransfers:
      properties:
        enabled: {type: boolean, description: 'Let people transfer a ticket to a friend, who gets a new code.', examples: [true]}
        until_hours_before: {type: integer, maximum: 8760, minimum: 1, description: Transfers can be started and accepted until this many hours before the start., examples: [2]}
      additionalProperties: false
      type: object
    EventSpecVenue:
      properties:
        saved: {$ref: '#/components/schemas/EventSpecstring', description: 'Slug of one of the organization''s saved venues. The event gets a copy of its name, city, address, time zone and seating plan, apart from what this file gives.', examples: [stadttheater]}
        name: {$ref: '#/components/schemas/EventSpecstring', description: Name of the venue., examples: [Stadttheater]}
        city: {$ref: '#/components/schemas/EventSpecstring', description: 'The city, by which fans tell the dates of a tour apart.', examples: [Berlin]}
        address: {$ref: '#/components/schemas/EventSpecstring', description: 'Address in one line, as a map finds it.', examples: ['Theaterplatz 1, 10115 Berlin, Germany']}
        time_zone: {$ref: '#/components/schemas/EventSpecstring', description: 'IANA time zone of the venue. Times without an offset are local times of this zone: those of a date of the date''s, and all others of the show''s. If its rules change, `holdfast event plan` shows which times move.', examples: [Europe/Berlin]}
        plan: {$ref: '#/components/schemas/EventSpecstring', description: 'The seating plan, whose tiers need a price here. With `saved`, the name of one of that venue''s plans; the default is its first. For a date, the name of one of `plans`. Or a file with `sections` and `shapes`, relative to this one, as `holdfast venue import` writes it.', examples: [stadttheater.yaml]}
      additionalProperties: false
      type: object
    EventSpecVouchers:
      properties:
        enabled: {type: boolean, description: Sell gift vouchers instead of tickets. Each tier is an amount. It cannot be changed., examples: [true]}
        valid_months: {type: integer, maximum: 240, minimum: 1, description: 'How many months a voucher is valid, at least 12. A change applies to those that are issued later.', examples: [36]}
      additionalProperties: false
      type: object
    EventSpecWaitlist:
      properties:
        offer: {$ref: '#/components/schemas/EventSpecDuration', description: How long returned tickets are held for a buyer who gets the offer by email. Shortly before the show it is half of the time that is left., examples: [2h]}
      additionalProperties: false
      type: object
    EventSpecstring: {type: [string, number, boolean]}
