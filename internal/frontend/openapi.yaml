# The HTTP API of holdfast's frontends. Tests compare it with the handlers: routes, methods, statuses and response bodies.
# Its schemas are generated from the handlers' structs (see openapi_test.go), and docs/reference/http.md from all of it.
openapi: 3.1.0
info:
  title: holdfast frontend
  version: "1"
  description: >-
    Join the queue, hold seats, pay, and get tickets. All bodies are JSON in snake_case; money is in minor units of its currency;
    instants end in _ms and are Unix milliseconds, durations are milliseconds. Visitors are identified by cookies, by
    "Authorization: Visitor SECRET" (a browser's secret, 32 bytes in base64url or hex), or by "Authorization: Queue TOKEN" (the
    token of a queue entry). A token opens no order: use the secret, or the link in the receipt. Every error says whether and when to retry. A request with an Idempotency-Key can be repeated for
    24 hours, at any frontend: it gets the first outcome, also if that was a refusal, and changes nothing. A hold is shown as it is
    now; if it has ended, the answer is 410, or 404 after a long time. Other contents under the same key are refused with 422
    (command_reused). An answer with status 503, or 429 with the code overloaded, decided nothing: repeat the request with the same
    key. After any other refusal, use a new key to try again. After 24 hours, or a million newer requests, a key may count as new.
    Every response has the header Request-Id.
servers:
  - url: /
security: [{}, {visitor: []}, {shopKey: [], buyerAddress: []}, {visitor: [], shopKey: [], buyerAddress: []}]
paths:
  /api/v1/openapi.json:
    get:
      operationId: openAPI
      summary: This document
      responses:
        "200": {description: The document, content: {application/json: {schema: {type: object}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/keys:
    get:
      operationId: publicKeys
      summary: The public keys with which frontends sign queue tokens
      responses:
        "200": {description: The keys, content: {application/json: {schema: {$ref: "#/components/schemas/Keys"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events:
    get:
      operationId: listEvents
      summary: The events that are not over
      parameters:
        - {name: cursor, in: query, description: "`next_cursor` of the page before", schema: {type: string}}
        - {name: limit, in: query, description: events on the page, schema: {type: integer, minimum: 1, maximum: 200, default: 200}}
      responses:
        "200": {description: A page of events by their start; those without a date come last, content: {application/json: {schema: {$ref: "#/components/schemas/Events"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}:
    parameters: [{$ref: "#/components/parameters/event"}]
    get:
      operationId: getEvent
      summary: An event with the state of its sale and its queue
      responses:
        "200": {description: The event, content: {application/json: {schema: {$ref: "#/components/schemas/Event"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/map:
    parameters: [{$ref: "#/components/parameters/event"}]
    get:
      operationId: getMap
      summary: The seat map, cacheable, with an ETag for each version of the event
      responses:
        "200": {description: The map, content: {application/json: {schema: {$ref: "#/components/schemas/Map"}}}}
        "304": {description: The map is the one in If-None-Match}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/seats:
    parameters: [{$ref: "#/components/parameters/event"}]
    get:
      operationId: getSeats
      summary: The states of all seats, with an ETag for each revision
      responses:
        "200": {description: The states, content: {application/json: {schema: {$ref: "#/components/schemas/Seats"}}}}
        "304": {description: The states are those of the revision in If-None-Match}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/stream:
    parameters:
      - {$ref: "#/components/parameters/event"}
      - {name: from, in: query, description: "the last revision that the browser saw; Last-Event-ID means the same", schema: {type: integer, minimum: 0}}
      - {name: seats, in: query, description: "no: without the states of seats", schema: {type: string, enum: ["yes", "no"]}}
    get:
      operationId: stream
      summary: Changes, as server-sent events
      description: >-
        The id of an event is the revision. "seats" carries {"revision", "seats": [[seat, state], …]}, "queue" the queue's
        summary, "sale" {"sale"}. After "reset", read all seats again.
      responses:
        "200": {description: The stream, content: {text/event-stream: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/draw:
    parameters: [{$ref: "#/components/parameters/event"}]
    get:
      operationId: getDraw
      summary: The public record of the draw, from which anyone can compute the order again
      description: Each phase of a sale has its own draw. This is the record of the latest.
      parameters:
        - {name: commitment, in: query, description: "in hex; 404 unless the latest draw has it and is complete", schema: {type: string}}
      responses:
        "200": {description: The record, content: {application/json: {schema: {type: object, required: [format, event, commitment, headers, drawn]}}}}
        "304": {description: The record is the one in If-None-Match}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/challenge:
    parameters: [{$ref: "#/components/parameters/event"}]
    get:
      operationId: getActionChallenge
      summary: A challenge for one email confirmation, ballot entry, waitlist entry or free order
      security: []
      responses:
        "200": {description: The challenge, content: {application/json: {schema: {$ref: "#/components/schemas/Challenge"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/email-confirmation:
    parameters: [{$ref: "#/components/parameters/event"}]
    post:
      operationId: postEmailConfirmation
      summary: Email a code that confirms an address
      description: It needs the answer to the event's challenge, if it has one. The code works for 30 minutes.
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RequestEmailConfirmation"}}}}
      responses:
        "200": {description: The email is sent, content: {application/json: {schema: {$ref: "#/components/schemas/EmailConfirmation"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/email-confirmation/code:
    parameters: [{$ref: "#/components/parameters/event"}]
    post:
      operationId: postEmailConfirmationCode
      summary: Sign in with the code from the email
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/EmailConfirmationCode"}}}}
      responses:
        "200": {description: The account, content: {application/json: {schema: {$ref: "#/components/schemas/Account"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/queue/challenge:
    parameters:
      - {$ref: "#/components/parameters/event"}
      - {name: secret, in: query, description: "of the browser, as in joining", schema: {type: string}}
    get:
      operationId: getChallenge
      summary: The challenge to answer before joining
      responses:
        "200": {description: The challenge, content: {application/json: {schema: {$ref: "#/components/schemas/Challenge"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/queue:
    parameters: [{$ref: "#/components/parameters/event"}]
    get:
      operationId: getQueue
      summary: The public state of the queue, from which a visitor computes position, waiting time and next poll
      description: >-
        The document is the same for all visitors, and a CDN may store it for a second. docs/concepts/fairness.md says how the position
        follows from the seed. If the entry's network begins with two of the digits in crowded, ask for the entry instead. Ask for it when the position is below called_up_to.
      security: []
      responses:
        "200": {description: The document, content: {application/json: {schema: {$ref: "#/components/schemas/QueueDocument"}}}}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: joinQueue
      summary: Join the queue, or get the visitor's entry
      description: >-
        Joining again with the same secret, token or account returns the same entry. An expired token is exchanged for a new
        one of the same entry. A program should send a secret of its own: without it, a visitor whose first answer was lost
        becomes a new visitor. With an Idempotency-Key, the same secret gets the same entry at every frontend while the queue
        lasts. A queue takes 4,000,000 such joins, and refuses further ones with `queue_full`. Without the header, another
        frontend may give the secret a second number; its position in the draw is the same.
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/JoinQueue"}}}}
      responses:
        "200": {description: The queue entry, content: {application/json: {schema: {$ref: "#/components/schemas/QueueEntry"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/queue/entry:
    parameters: [{$ref: "#/components/parameters/event"}]
    get:
      operationId: getQueueEntry
      summary: Poll the visitor's entry; the first poll after the call opens the session
      responses:
        "200": {description: The queue entry, content: {application/json: {schema: {$ref: "#/components/schemas/QueueEntry"}}}}
        default: {$ref: "#/components/responses/Failure"}
    delete:
      operationId: leaveQueue
      summary: Leave the queue
      description: An entry that has not been called is stored only in its token. Discard the token afterwards.
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      responses:
        "204": {description: The entry is given up}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/queue/activity:
    parameters: [{$ref: "#/components/parameters/event"}]
    post:
      operationId: postActivity
      summary: Say that the visitor is still choosing seats; the session's idle time starts again
      description: Send it at most twice a minute. It never moves the end of the session beyond `queue.session`.
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      responses:
        "200": {description: The queue entry, content: {application/json: {schema: {$ref: "#/components/schemas/QueueEntry"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/waitlist:
    parameters: [{$ref: "#/components/parameters/event"}]
    post:
      operationId: joinWaitlist
      summary: Join the waitlist for returned seats
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/JoinWaitlist"}}}}
      responses:
        "200": {description: The position on the waitlist, content: {application/json: {schema: {$ref: "#/components/schemas/WaitlistEntry"}}}}
        default: {$ref: "#/components/responses/Failure"}
    delete:
      operationId: leaveWaitlist
      summary: Leave the waitlist
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      responses:
        "204": {description: The visitor is not on the waitlist}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/ballot:
    parameters: [{$ref: "#/components/parameters/event"}, {$ref: "#/components/parameters/ballot"}]
    get:
      operationId: getBallot
      summary: The public state of a ballot
      security: []
      responses:
        "200": {description: The ballot, content: {application/json: {schema: {$ref: "#/components/schemas/Ballot"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/ballot/record:
    parameters: [{$ref: "#/components/parameters/event"}, {$ref: "#/components/parameters/ballot"}]
    get:
      operationId: getBallotRecord
      summary: The public record of a ballot, from which anyone can compute every winner's seats again
      description: >-
        JSON Lines, about 100 bytes for each entry: see docs/reference/ballot-record.md. It exists from the seal on, and gets the draw
        and the awards when the ballot is decided. If the download fails halfway, the connection is cut.
      security: []
      parameters:
        - {name: digest, in: query, description: "in hex; 404 unless the record has it. Caches keep a decided record with it for ever", schema: {type: string}}
      responses:
        "200": {description: The record, content: {application/jsonl: {}}}
        "304": {description: The record is the one in If-None-Match}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/ballot/entry:
    parameters: [{$ref: "#/components/parameters/event"}, {$ref: "#/components/parameters/ballot"}]
    get:
      operationId: getBallotEntry
      summary: The signed-in visitor's entry, with its result
      description: An entrant is identified by their sign-in, and needs a confirmed email address.
      responses:
        "200": {description: The entry, content: {application/json: {schema: {$ref: "#/components/schemas/BallotEntry"}}}}
        default: {$ref: "#/components/responses/Failure"}
    put:
      operationId: putBallotEntry
      summary: Enter the ballot, or replace the entry's wish
      description: Repeating it changes nothing, so it needs no Idempotency-Key, and ignores one.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/EnterBallot"}}}}
      responses:
        "200": {description: The entry, content: {application/json: {schema: {$ref: "#/components/schemas/BallotEntry"}}}}
        default: {$ref: "#/components/responses/Failure"}
    delete:
      operationId: deleteBallotEntry
      summary: Withdraw the entry
      description: After the close it stays in the record, and cannot be made again. Seats that it was offered stay held.
      responses:
        "204": {description: The visitor has no entry that can get an offer}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/ballot/offer:
    parameters: [{$ref: "#/components/parameters/event"}, {$ref: "#/components/parameters/ballot"}]
    post:
      operationId: postBallotOffer
      summary: Take the seats that the entry was offered; they become the visitor's hold
      description: The hold may be on another date of the show. Pay for it or release it like any other. The request can be repeated.
      responses:
        "200": {description: The hold, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/events/{event}/holds:
    parameters:
      - {$ref: "#/components/parameters/event"}
      - {$ref: "#/components/parameters/idempotency"}
    post:
      operationId: postHold
      summary: Hold seats, all of them or none
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SeatSelection"}}}}
      responses:
        "201": {description: The hold, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/holds/{hold}:
    parameters:
      - {$ref: "#/components/parameters/hold"}
    get:
      operationId: getHold
      summary: A hold of the visitor
      responses:
        "200": {description: The hold, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        default: {$ref: "#/components/responses/Failure"}
    patch:
      operationId: patchHold
      summary: Exchange the seats of a hold, all of them or none
      description: A payment under way is cancelled first. Money that still arrives is refunded.
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SeatSelection"}}}}
      responses:
        "200": {description: The hold, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        default: {$ref: "#/components/responses/Failure"}
    delete:
      operationId: deleteHold
      summary: Release the seats
      description: A payment under way is cancelled first. Money that still arrives is refunded.
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      responses:
        "204": {description: The seats are released}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/holds/{hold}/extend:
    parameters:
      - {$ref: "#/components/parameters/hold"}
      - {$ref: "#/components/parameters/idempotency"}
    post:
      operationId: extendHold
      summary: Add the event's extension to the hold's time; once, and not during a payment
      responses:
        "200": {description: The hold, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/holds/{hold}/price-types:
    parameters:
      - {$ref: "#/components/parameters/hold"}
      - {$ref: "#/components/parameters/idempotency"}
    post:
      operationId: postPriceTypes
      summary: Choose price types, such as child, or prices within a range for seats; a payment under way is cancelled
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PriceTypes"}}}}
      responses:
        "200": {description: The hold with its new price, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/holds/{hold}/donation:
    parameters:
      - {$ref: "#/components/parameters/hold"}
      - {$ref: "#/components/parameters/idempotency"}
    post:
      operationId: postDonation
      summary: Add, change or remove the buyer's donation; a payment under way is cancelled
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Donation"}}}}
      responses:
        "200": {description: The hold with its new total, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/holds/{hold}/basket:
    parameters:
      - {$ref: "#/components/parameters/hold"}
    get:
      operationId: getBasket
      summary: The holds on several dates that one payment buys; the checkout of the first is for all
      responses:
        "200": {description: The basket, content: {application/json: {schema: {$ref: "#/components/schemas/Basket"}}}}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: addToBasket
      summary: Add another date of the show; all holds end at the earliest deadline, and a payment under way is cancelled
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/BasketAddition"}}}}
      responses:
        "200": {description: The basket, content: {application/json: {schema: {$ref: "#/components/schemas/Basket"}}}}
        default: {$ref: "#/components/responses/Failure"}
    delete:
      operationId: releaseBasket
      summary: Release all holds of the basket; deleting a hold releases only its date
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      responses:
        "204": {description: The seats are released}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/holds/{hold}/other-dates:
    parameters:
      - {$ref: "#/components/parameters/hold"}
    get:
      operationId: getOtherDates
      summary: On which other dates the same seats can be added to the basket
      responses:
        "200": {description: The dates, content: {application/json: {schema: {$ref: "#/components/schemas/OtherDates"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/holds/{hold}/vouchers:
    parameters:
      - {name: t, in: query, description: "The token of the hold's payment link, in place of its buyer", schema: {type: string}}
      - {$ref: "#/components/parameters/hold"}
    get:
      operationId: getVouchers
      summary: What gift vouchers pay of a hold, and what is left to pay
      responses:
        "200": {description: The quote, content: {application/json: {schema: {$ref: "#/components/schemas/Vouchers"}}}}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: postVoucher
      summary: Let a gift voucher or credit pay for a hold; a payment under way is cancelled
      description: >-
        The voucher's balance is reserved until the hold is sold or ends. Repeating the request changes nothing. Every code that cannot
        pay fails with 409 `voucher_unusable`, and counts as a wrong guess. The checkout then charges the rest at once, or sells the
        hold if nothing is left.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/VoucherCode"}}}}
      responses:
        "200": {description: The new quote, content: {application/json: {schema: {$ref: "#/components/schemas/Vouchers"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/holds/{hold}/vouchers/{voucher}:
    parameters:
      - {name: t, in: query, description: "The token of the hold's payment link, in place of its buyer", schema: {type: string}}
      - {$ref: "#/components/parameters/hold"}
      - {name: voucher, in: path, required: true, description: Its id in the quote, schema: {type: string}}
    delete:
      operationId: deleteVoucher
      summary: Take a gift voucher off a hold; a payment under way is cancelled
      responses:
        "200": {description: The new quote, content: {application/json: {schema: {$ref: "#/components/schemas/Vouchers"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/holds/{hold}/checkout:
    parameters:
      - {name: t, in: query, description: "The token of the hold's payment link, in place of its buyer", schema: {type: string}}
      - {$ref: "#/components/parameters/hold"}
      - {$ref: "#/components/parameters/idempotency"}
    post:
      operationId: postCheckout
      summary: Begin the payment; the amount is fixed from then on
      description: >-
        A repeated request continues the attempt under way. If that has failed, a request with the same Idempotency-Key is refused with
        payment_over, and one with a new key begins the next attempt. A
        promotion code that changes the total begins another one, and so does another email address.
        Other details change only with a new attempt.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Buyer"}}}}
      responses:
        "200": {description: "The payment, or the order if nothing is to be paid", content: {application/json: {schema: {$ref: "#/components/schemas/Checkout"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/holds/{hold}/confirm:
    parameters:
      - {name: t, in: query, description: "The token of the hold's payment link, in place of its buyer", schema: {type: string}}
      - {$ref: "#/components/parameters/hold"}
    post:
      operationId: postConfirm
      summary: How the payment stands; ask after the buyer has paid
      responses:
        "200": {description: The state of the payment, content: {application/json: {schema: {$ref: "#/components/schemas/Confirmation"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/my-tickets/sign-in:
    parameters: [{$ref: "#/components/parameters/organization"}]
    post:
      operationId: postCustomerSignIn
      summary: Email the code that opens My tickets
      description: The answer is the same for every address. The code works for 30 minutes.
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/CustomerSignIn"}}}}
      responses:
        "200": {description: The email is sent, content: {application/json: {schema: {$ref: "#/components/schemas/EmailConfirmation"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/my-tickets/sign-in/code:
    post:
      operationId: postCustomerCode
      summary: Sign in to My tickets with the code from the email
      security: []
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/EmailConfirmationCode"}}}}
      responses:
        "200": {description: The session, content: {application/json: {schema: {$ref: "#/components/schemas/CustomerSession"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/my-tickets/preferences:
    parameters: [{$ref: "#/components/parameters/organization"}]
    put:
      operationId: putPreferences
      summary: Give or withdraw the customer's consent to marketing
      security: [{customer: []}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SetPreferences"}}}}
      responses:
        "200": {description: The preferences, content: {application/json: {schema: {$ref: "#/components/schemas/Preferences"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/my-tickets:
    parameters:
      - {$ref: "#/components/parameters/organization"}
      - {name: date, in: query, description: "only the event with this id, which may be past", schema: {type: string}}
      - {name: skip, in: query, description: "with `date`, the `skip` of the previous answer", schema: {type: integer}}
    get:
      operationId: getMyTickets
      summary: All that a customer has bought or holds
      security: [{customer: []}]
      responses:
        "200": {description: The dates with their tickets, content: {application/json: {schema: {$ref: "#/components/schemas/MyTickets"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/link"}
    get:
      operationId: getOrder
      summary: An order, for its buyer and for everyone with its link
      responses:
        "200": {description: The order, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/purchase:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/link"}
    get:
      operationId: getPurchase
      summary: The order with all its exchanges and add-ons, and one price breakdown
      responses:
        "200": {description: The purchase, content: {application/json: {schema: {$ref: "#/components/schemas/Purchase"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/tickets:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/link"}
    get:
      operationId: getTickets
      summary: The order's tickets
      responses:
        "200": {description: The tickets, content: {application/json: {schema: {$ref: "#/components/schemas/Tickets"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/tickets.pdf:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/link"}
    get:
      operationId: getTicketsPDF
      summary: The order's valid tickets as a PDF, one to a page
      description: In the language of `Accept-Language`. Without a valid ticket it fails with 409 `no_valid_ticket`.
      responses:
        "200": {description: The file, content: {application/pdf: {}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/receipts.pdf:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/link"}
    get:
      operationId: getReceiptsPDF
      summary: The order's receipt and credit notes as a PDF
      description: In the language of `Accept-Language`. An order that cost nothing has none, and fails with 404.
      parameters:
        - {name: number, in: query, description: "Only this document, such as E7-000012", schema: {type: string}}
      responses:
        "200": {description: The file, content: {application/pdf: {}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/verification:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/link"}
    post:
      operationId: postVerification
      summary: Email the code with which tickets are transferred or returned
      description: >-
        The visitor who bought the tickets needs no code. Anybody else with the link gets 403 `verification_required` without one.
        The code works for 30 minutes, for the visitor who asked for it.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Verification"}}}}
      responses:
        "204": {description: The email was sent}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/tickets/{number}/transfer:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/number"}
      - {$ref: "#/components/parameters/link"}
      - {$ref: "#/components/parameters/verification"}
    post:
      operationId: postTransfer
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      summary: Start the transfer of a ticket to a friend
      description: The friend gets an email with the link that accepts it. While that transfer is pending, another fails with 409 `transfer_pending`.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Transfer"}}}}
      responses:
        "204": {description: Done}
        default: {$ref: "#/components/responses/Failure"}
    delete:
      operationId: deleteTransfer
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      summary: Cancel a ticket's pending transfer
      description: Once the friend has accepted, it fails with 409 or 410.
      responses:
        "204": {description: Done}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/tickets/{number}/attendee:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/number"}
      - {$ref: "#/components/parameters/link"}
      - {$ref: "#/components/parameters/verification"}
    post:
      operationId: postAttendee
      summary: Correct the address of an attendee whose email has bounced
      description: The order's other tickets for that attendee go along. The buyer's own address takes them back.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Transfer"}}}}
      responses:
        "204": {description: The new address holds the tickets}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/tickets/{number}/return:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/number"}
      - {$ref: "#/components/parameters/link"}
      - {$ref: "#/components/parameters/verification"}
    post:
      operationId: postReturn
      parameters:
        - {$ref: "#/components/parameters/idempotency"}
        - {name: as_credit, in: query, description: "Email credit instead of refunding money, if the organizer sells vouchers", schema: {type: boolean}}
      summary: Return a ticket for resale
      description: Its seat goes on sale at once. The refund follows when the seat is sold again.
      responses:
        "204": {description: Done}
        default: {$ref: "#/components/responses/Failure"}
    delete:
      operationId: deleteReturn
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      summary: Take a returned ticket back
      description: While another buyer holds the seat, it fails with 409 `seat_taken`.
      responses:
        "204": {description: Done}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/tickets/{number}/games:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/number"}
      - {$ref: "#/components/parameters/link"}
    get:
      operationId: getGames
      summary: List the games of a season ticket
      responses:
        "200": {description: The games, content: {application/json: {schema: {$ref: "#/components/schemas/Games"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/tickets/{number}/games/{game}/transfer:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/number"}
      - {$ref: "#/components/parameters/game"}
      - {$ref: "#/components/parameters/link"}
      - {$ref: "#/components/parameters/verification"}
    post:
      operationId: postGameTransfer
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      summary: Start the transfer of one game to a friend
      description: The game gets its own ticket, and the season ticket is no longer valid for it.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Transfer"}}}}
      responses:
        "204": {description: Done}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/tickets/{number}/games/{game}/return:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/number"}
      - {$ref: "#/components/parameters/game"}
      - {$ref: "#/components/parameters/link"}
      - {$ref: "#/components/parameters/verification"}
    post:
      operationId: postGameReturn
      parameters:
        - {$ref: "#/components/parameters/idempotency"}
        - {name: as_credit, in: query, description: "Email credit instead of refunding money, if the organizer sells vouchers", schema: {type: boolean}}
      summary: Return one game for resale
      responses:
        "204": {description: Done}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/tickets/{number}/games/{game}/take-back:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/number"}
      - {$ref: "#/components/parameters/game"}
      - {$ref: "#/components/parameters/link"}
      - {$ref: "#/components/parameters/verification"}
    post:
      operationId: postGameTakeBack
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      summary: Cancel the transfer of a game, or take it back from resale
      description: The game keeps its own ticket.
      responses:
        "204": {description: Done}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/credit:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/link"}
      - {$ref: "#/components/parameters/verification"}
    post:
      operationId: postCredit
      summary: Take the purchase's open refunds as credit, whose code is emailed
      description: >-
        It takes the refunds that have `choice_until`, have failed, or are due at the box office. Without any, or if the organizer sells
        no vouchers, it fails with 409 `credit_unavailable`. Repeating it changes nothing.
      responses:
        "204": {description: Done}
        default: {$ref: "#/components/responses/Failure"}
    delete:
      operationId: deleteCredit
      summary: Decline credit, so that the refunds that wait for the choice are made now
      responses:
        "204": {description: Done}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/accept:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/link"}
    post:
      operationId: postAccept
      summary: Accept a transfer
      description: Needs the token of the link in the transfer's email. From now on only the new holder's code is valid.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Accept"}}}}
      responses:
        "200": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/Accepted"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/pay:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/link"}
    post:
      operationId: postPayAgain
      summary: Pay an order whose money could not be captured
      description: A repeated request continues the attempt under way, or begins the next one if that has failed.
      parameters: [{$ref: "#/components/parameters/idempotency"}]
      responses:
        "200": {description: The payment, content: {application/json: {schema: {$ref: "#/components/schemas/Checkout"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/confirm:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/link"}
    post:
      operationId: postConfirmAgain
      summary: How the payment of an unpaid order stands
      responses:
        "200": {description: The state of the payment, content: {application/json: {schema: {$ref: "#/components/schemas/Confirmation"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/changes:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/link"}
      - {$ref: "#/components/parameters/verification"}
    post:
      operationId: postChange
      summary: Hold the seats of an exchange, or add-ons for an order
      description: >-
        It needs the buyer, or an emailed code. It gives up any earlier change of the order. The cool-down and the network's
        share of held seats apply as to any hold. The old tickets stay valid until the change is paid.
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ChangeRequest"}}}}
      responses:
        "201": {description: The change with its difference, content: {application/json: {schema: {$ref: "#/components/schemas/Change"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/changes/{change}:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {name: change, in: path, required: true, schema: {type: string}}
      - {$ref: "#/components/parameters/link"}
      - {$ref: "#/components/parameters/verification"}
    delete:
      operationId: deleteChange
      summary: Give up a change
      responses:
        "204": {description: The order is as it was}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/changes/{change}/checkout:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {name: change, in: path, required: true, schema: {type: string}}
      - {$ref: "#/components/parameters/link"}
      - {$ref: "#/components/parameters/verification"}
    post:
      operationId: postChangeCheckout
      summary: Accept a change
      description: >-
        With nothing to pay, the answer has the new order. Otherwise it has the payment of the difference, which is captured
        automatically. A repeated request continues the attempt under way, or begins the next one if that has failed.
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ChangeConfirmation"}}}}
      responses:
        "200": {description: The payment or the new order, content: {application/json: {schema: {$ref: "#/components/schemas/Checkout"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/changes/{change}/confirm:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {name: change, in: path, required: true, schema: {type: string}}
      - {$ref: "#/components/parameters/link"}
      - {$ref: "#/components/parameters/verification"}
    post:
      operationId: postConfirmChange
      summary: How the payment of a change stands
      responses:
        "200": {description: The state of the payment, content: {application/json: {schema: {$ref: "#/components/schemas/Confirmation"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/login/device:
    post:
      operationId: beginDeviceLogin
      summary: Begin to sign in a person who works for an organization, at the sign-in provider
      description: >-
        For payment frontends. The person opens url in a browser and enters the code.
      responses:
        "200": {description: The answer, content: {application/json: {schema: {$ref: "#/components/schemas/DeviceLogin"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/login/device/session:
    post:
      operationId: finishDeviceLogin
      summary: Wait until the person has confirmed
      description: >-
        Answers within 20 s. While the person has not confirmed, the answer is 425 login_pending.
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/DeviceLoginRequest"}}}}
      responses:
        "200": {description: The answer, content: {application/json: {schema: {$ref: "#/components/schemas/StaffSession"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/login/email:
    post:
      operationId: beginEmailLogin
      summary: Begin to sign in a person who works for an organization, with a code by email
      description: >-
        Only addresses that work for an organization get an email. The answer does not say whether one was sent.
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/EmailLoginRequest"}}}}
      responses:
        "200": {description: The answer, content: {application/json: {schema: {$ref: "#/components/schemas/EmailLogin"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/login/email/session:
    post:
      operationId: finishEmailLogin
      summary: Sign in with the emailed code
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/EmailCode"}}}}
      responses:
        "200": {description: The answer, content: {application/json: {schema: {$ref: "#/components/schemas/StaffSession"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/logout:
    post:
      operationId: logout
      summary: End a staff session, and every copy of it
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/SignOut"}}}}
      responses:
        "200": {description: "Done, also if the session had ended before", content: {application/json: {schema: {type: object}}}}
        default: {$ref: "#/components/responses/Failure"}
components:
  securitySchemes:
    visitor:
      type: apiKey
      in: header
      name: Authorization
      description: '"Visitor SECRET" or "Queue TOKEN". Browsers send cookies instead.'
    customer:
      type: apiKey
      in: header
      name: Authorization
      description: '"Customer SESSION". With the token of one of the customer''s orders, it also replaces the code of `verification`.'
    shopKey:
      type: apiKey
      in: header
      name: Holdfast-Shop-Key
      description: The key of a shop that calls from its own server. It lets the shop name its buyers' addresses.
    buyerAddress:
      type: apiKey
      in: header
      name: Holdfast-Buyer-Address
      description: With a shop's key, the IP address of the buyer. The limits of a network then count that address.
  parameters:
    event: {name: event, in: path, required: true, description: an event's name or number, schema: {type: string}}
    organization: {name: organization, in: query, description: "the name of the organization; not needed if the site has only one", schema: {type: string}}
    ballot: {name: phase, in: query, description: "the name of the ballot's phase; by default the current or next phase, or else the last ballot", schema: {type: string}}
    hold: {name: hold, in: path, required: true, description: "a hold's id, as hold_ and 32 hex digits", schema: {type: string}}
    order: {name: order, in: path, required: true, description: "an order's id, as ord_ and 32 hex digits. Below `tickets` and for `verification`, a friend who holds a ticket gives that ticket's id and their own token instead", schema: {type: string}}
    number: {name: number, in: path, required: true, description: "a ticket's number in its order, from 1", schema: {type: integer}}
    game: {name: game, in: path, required: true, description: "the name or id of a game of the season", schema: {type: string}}
    link: {name: t, in: query, description: the token of the order's link, schema: {type: string}}
    verification: {name: code, in: query, description: the code that `verification` has emailed; the buyer needs none, schema: {type: string}}
    idempotency: {name: Idempotency-Key, in: header, description: names the request for 24 hours; a random text of at most 128 bytes, schema: {type: string, maxLength: 128}}
  responses:
    Failure:
      description: >-
        400 the request is wrong, 401 the visitor is not identified, 403 not allowed, 404 not found, 409 refused, 410 expired or over,
        429 too many requests, 503 not available right now. Retry-After and retry_after_ms say when to retry, if that helps.
      headers: {Request-Id: {description: Names the request in the log of the frontend, schema: {type: string}}}
      content: {application/json: {schema: {$ref: "#/components/schemas/Failure"}}}
  schemas:
    # Generated from here on: go test ./internal/frontend -run Reference -rewrite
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
                  wish: {$ref: '#/components/schemas/Wish', description: send it to hold these tickets}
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
    Money:
      properties:
        amount_minor: {type: integer}
        currency: {type: string, pattern: '^[a-z]{3}$'}
      type: object
      required: [amount_minor, currency]
      description: Money is an amount in the minor unit of its currency (cents for eur, yen for jpy).
    Keys:
      properties:
        keys:
          items:
            properties:
              id: {type: string}
              frontend: {type: string}
              public: {type: string, description: 'Ed25519, base64url'}
              not_before_ms: {type: integer}
              not_after_ms: {type: integer}
            type: object
            required: [id, frontend, public, not_before_ms, not_after_ms]
          type: array
      type: object
      required: [keys]
    Events:
      properties:
        events:
          items:
            properties:
              id: {type: string}
              name: {type: string}
              title: {type: string}
              show_title: {type: string, description: 'The title of its show, if the date has its own.'}
              season: {type: boolean, description: It is a season whose show has no published date. Other seasons are named by their games.}
              starts_ms: {type: integer}
              day_only: {type: boolean, description: 'The time of day is still to be announced, and the start is the beginning of the day.'}
            type: object
            required: [id, name, title]
          type: array
        next_cursor: {type: string, description: absent on the last page}
        server_time_ms: {type: integer}
      type: object
      required: [events, server_time_ms]
      description: Events is a page of the coming events.
    Tier:
      properties:
        index: {type: integer}
        name: {type: string}
        description: {type: string, description: 'one line, in the organizer''s words'}
        price_minor: {type: integer, description: 'The full price: what an order of one ticket costs, with all fees and tax.'}
        available: {type: integer, description: 'About how many tickets are available, up to seats_per_hold if the stock is hidden; omitted from the static seat map.'}
        add_on: {type: boolean, description: 'An add-on instead of seats, such as parking: ask for it by name in add_ons; the same goes for its section.'}
        per_order: {type: integer, description: how many of the add-on an order may have}
        per_person: {type: integer, description: 'The most tickets of it that one person may buy; absent: no limit beside that of the event.'}
        removed: {type: boolean, description: 'the organizer removed it during the sale: do not show it'}
        price_types:
          items:
            properties:
              index: {type: integer}
              name: {type: string}
              price_minor: {type: integer}
            type: object
            required: [index, name, price_minor]
          type: array
          description: The full price of each price type, the default first; without price types there is none.
        price_range:
          properties:
            min_minor: {type: integer}
            suggested_minor: {type: integer}
            max_minor: {type: integer}
          type: object
          required: [min_minor, suggested_minor, max_minor]
          description: Present if buyers choose the price of the first price type; price_minor is then the suggestion with fees and tax.
      type: object
      required: [index, name, price_minor]
      description: Tier is a price category in the API.
    Section:
      properties:
        index: {type: integer}
        name: {type: string}
        tier: {type: integer}
        general: {type: boolean, description: 'general admission: the section has no numbered seats'}
        whole: {type: boolean, description: 'a box, whose seats are sold only all together'}
        available: {type: integer}
        total: {type: integer, description: 'omitted from an event whose stock is hidden, but not from its map'}
        rows:
          items:
            properties:
              label: {type: string}
              first: {type: integer, description: the index of the first seat; the others follow}
              seats: {type: integer}
              number: {type: integer, description: 'The number on the first seat; the others count up from it, unless there are labels.'}
              tier: {type: integer}
              indexes: {items: {type: integer}, type: array, description: 'one index per seat, if they are not consecutive'}
              labels: {items: {type: string}, type: array, description: one label per seat}
              tiers: {items: {type: integer}, type: array, description: 'one tier per seat, if the row mixes tiers'}
              aisles: {items: {type: integer}, type: array, description: 'Positions of the seats that follow an aisle, from 0.'}
              wheelchairs: {items: {type: integer}, type: array, description: positions of the wheelchair spaces}
              companions: {items: {type: integer}, type: array, description: positions of the seats for companions}
              restricted_view: {items: {type: integer}, type: array, description: positions of the seats with a restricted view}
              named: {type: boolean, description: 'The label says what the row is, such as "Table 7": show it without the word "row".'}
              course: {items: {items: {type: integer}, type: array, maxItems: 3, minItems: 3}, type: array, description: 'Position, x and y of the first seat, the last seat, and some between. The others are evenly spaced between these.'}
            type: object
            required: [label, first, seats, number, tier, course]
          type: array
        runs:
          items:
            properties:
              first: {type: integer}
              count: {type: integer}
            type: object
            required: [first, count]
          type: array
          description: general-admission sections only
        points: {items: {items: {type: integer}, type: array, maxItems: 2, minItems: 2}, type: array, description: x and y of each corner}
        label: {items: {type: integer}, type: array, description: 'Where a name fits: x and y of its middle, and the width and height that are free around that point.'}
        zones:
          items:
            properties:
              tier: {type: integer}
              points: {items: {items: {type: integer}, type: array, maxItems: 2, minItems: 2}, type: array}
            type: object
            required: [tier, points]
          type: array
          description: 'Only in the map: the parts of the outline by price.'
      type: object
      required: [index, name, tier, general]
      description: Section is a part of the venue in the API.
    Queue:
      properties:
        state: {type: string, enum: [closed, open, frozen, drawn, over]}
        paused: {type: boolean}
        leaderless: {type: boolean, description: 'The event''s shard has no leader: nothing can be held or sold right now.'}
        joined: {type: integer, description: queue entries so far}
        called_up_to: {type: integer, description: positions below it have been called}
        sessions: {type: integer, description: number of visitors in the shop}
        drawn_entries: {type: integer, description: queue entries that take part in the draw}
        opens_ms: {type: integer, description: 'when the queue opens, in Unix milliseconds'}
        draw_ms: {type: integer, description: when the draw takes place}
        commitment: {type: string}
        join_log_hash: {type: string, description: hash of all joins; fixed once the queue is frozen}
        seed: {type: string}
      type: object
      required: [state, paused, leaderless, joined, called_up_to, sessions]
      description: Queue is the public state of a queue.
    Event:
      properties:
        id: {type: string}
        name: {type: string}
        title: {type: string}
        show_title: {type: string, description: 'The title of its show, if the date has its own.'}
        games:
          items:
            properties:
              name: {type: string}
              title: {type: string, description: its own}
              starts_ms: {type: integer}
              day_only: {type: boolean, description: 'The time of day is still to be announced, and the start is the beginning of the day.'}
              included: {type: boolean, description: 'A season ticket that is bought now covers it: it has not begun, and is not cancelled.'}
            type: object
            required: [name, included]
          type: array
          description: 'Present if the event is a season: one ticket for several dates. Its prices are for the included games.'
        seasons: {items: {type: string}, type: array, description: Names of the published seasons that include this date.}
        details: {$ref: '#/components/schemas/Details'}
        currency: {type: string}
        sale: {type: string, enum: [draft, open, paused, closed]}
        opens_ms: {type: integer}
        more_tickets_ms: {type: integer, description: 'When more tickets go on sale, in a later phase or by a release. While it is set, the event is not sold out.'}
        version: {type: integer}
        revision: {type: integer}
        stock_hidden: {type: boolean, description: 'The organizer does not show exact stock: no count is above seats_per_hold, and sold and total are absent.'}
        available: {type: integer, description: tickets that are available}
        held: {type: integer}
        paying: {type: integer}
        sold: {type: integer}
        total: {type: integer}
        seats_per_hold: {type: integer}
        seats_per_buyer: {type: integer}
        identity: {type: string, enum: [anonymous, link, oidc, assertion]}
        identity_strength: {type: string, description: What a limit per buyer is worth.}
        challenge: {type: string, enum: [none, work, captcha]}
        tiers: {items: {$ref: '#/components/schemas/Tier'}, type: array}
        sections: {items: {$ref: '#/components/schemas/Section'}, type: array}
        allocations: {items: {type: string}, type: array}
        donations:
          properties:
            max_minor: {type: integer}
            purpose: {type: string, description: 'one line, in the organizer''s words'}
          type: object
          required: [max_minor]
          description: present if buyers can add a donation
        phases: {items: {$ref: '#/components/schemas/Phase'}, type: array}
        questions: {items: {$ref: '#/components/schemas/Question'}, type: array}
        queue: {$ref: '#/components/schemas/Queue'}
        server_time_ms: {type: integer}
      type: object
      required: [id, name, title, currency, sale, version, revision, available, held, paying, seats_per_hold, identity, identity_strength, challenge, tiers, sections, server_time_ms]
      description: 'Event is the public information about an event: its prices, its sale and its queue.'
    Details:
      properties:
        show: {type: string, description: Events with the same show are its dates.}
        description: {type: string, description: Markdown}
        image: {type: string, description: Path of the image on this server.}
        venue: {type: string}
        city: {type: string}
        address: {type: string}
        time_zone: {type: string, description: IANA name of the venue's time zone.}
        doors_at: {type: string, format: date-time, description: With the offset of the venue's time zone.}
        starts_at: {type: string, format: date-time}
        ends_at: {type: string, format: date-time}
        performers: {items: {type: string}, type: array}
        day_only: {type: boolean, description: 'The time of day is still to be announced, and the start is the beginning of the day.'}
      type: object
      description: Details describes an event, its date and its venue.
    Question:
      properties:
        name: {type: string}
        label: {type: string}
        type: {type: string, enum: [text, choice, consent, marketing]}
        per_ticket: {type: boolean}
        required: {type: boolean}
        choices: {items: {type: string}, type: array}
        url: {type: string, description: 'a page with more, such as the terms'}
      type: object
      required: [name, label, type, per_ticket, required]
      description: Question is a question that buyers answer at the checkout.
    Phase:
      properties:
        name: {type: string}
        opens_ms: {type: integer}
        closes_ms: {type: integer, description: absent if the phase has no end}
        open: {type: boolean}
        audience: {type: string, description: 'Who may buy: codes are access codes, invited are email addresses, attendees have been to earlier events.', enum: [everyone, codes, invited, attendees]}
        waiting_room: {type: boolean}
        ballot: {$ref: '#/components/schemas/BallotRules', description: 'Set if the phase is a ballot: visitors then enter it, and cannot hold seats.'}
      type: object
      required: [name, opens_ms, open, audience, waiting_room]
      description: Phase is a phase of the sale, which opens and closes by itself.
    Map:
      properties:
        event: {type: string}
        version: {type: integer}
        units: {type: integer, description: 'number of seats, standing tickets and add-ons'}
        currency: {type: string}
        tiers: {items: {$ref: '#/components/schemas/Tier'}, type: array}
        sections: {items: {$ref: '#/components/schemas/Section'}, type: array}
        shapes:
          items:
            properties:
              text: {type: string}
              points: {items: {items: {type: integer}, type: array, maxItems: 2, minItems: 2}, type: array, description: x and y of each corner}
              label: {items: {type: integer}, type: array, description: 'Where a name fits: x and y of its middle, and the width and height that are free around that point.'}
              stage: {type: boolean, description: the audience looks at this shape}
            type: object
            required: [text]
          type: array
          description: areas in the drawing of the venue that are no seats
        schematic: {type: boolean, description: 'The event does not say where its seats are, so the positions are those of a typical venue.'}
      type: object
      required: [event, version, units, currency, tiers, sections]
      description: Map is the JSON form of an event's seat map.
    Seats:
      properties:
        revision: {type: integer}
        sale: {type: string, enum: [draft, open, paused, closed]}
        states: {type: string, pattern: '^[0-4]*$', description: 'One character for each seat: 0 available, 1 held, 2 in payment, 3 sold, 4 blocked. If the stock is hidden, a general-admission section has at most seats_per_hold available units, which stand for any of its units.'}
      type: object
      required: [revision, sale, states]
      description: Seats has the state of every seat as visitors see it.
    Challenge:
      properties:
        kind: {type: string, description: work is a proof of work, enum: [none, work, captcha]}
        value: {type: string, description: 'value and bits define the proof of work. The visitor must find a nonce, a decimal number, such that SHA-256(value + ":" + nonce) begins with bits zero bits.'}
        bits: {type: integer}
        expires_ms: {type: integer, description: 'when value expires, in Unix milliseconds'}
        delay: {type: string, description: 'A browser that cannot solve the proof of work may wait delay_ms instead, and then join with delay.'}
        delay_ms: {type: integer}
        site_key: {type: string, description: site_key and script let the browser show the captcha.}
        script: {type: string}
      type: object
      required: [kind]
      description: Challenge is what a visitor has to do to show that they are not a bot.
    JoinQueue:
      properties:
        secret: {type: string, description: 'secret identifies the browser: 32 bytes in base64url or hex. If it is empty, the server creates a secret and keeps it in a cookie.'}
        assertion: {type: string, description: a JWT by which the embedding shop identifies its customer}
        code: {type: string, description: 'access code, if the current phase of the sale needs one'}
        challenge: {type: string, description: the challenge's value}
        work: {type: string}
        captcha: {type: string, description: the response token from the captcha's widget}
        delay: {type: string}
      additionalProperties: false
      type: object
      description: JoinQueue is the body of a request to join the waiting room.
    QueueDocument:
      properties:
        page: {type: string, description: 'As in a queue entry that is not called: before_draw, waiting, sale_over or sold_out.'}
        sale: {type: string, enum: [draft, open, paused, closed]}
        paused: {type: boolean, description: the organizer has paused the queue}
        leaderless: {type: boolean, description: 'the event''s shard has no leader, so the sale is interrupted'}
        message: {type: string, description: the organizer's announcement to waiting visitors}
        commitment: {type: string, description: 'Hash of the draw''s secret, published before the draw; differs between the queues of a sale''s phases.'}
        join_log_hash: {type: string, description: hash of all joins that take part in the draw}
        seed: {type: string, description: determines all positions; in hex; empty before the draw}
        drawn_entries: {type: integer, description: number of entries in the draw}
        deferred_entries: {type: integer, description: 'Those of them that come last, because their networks have more entries than weight.'}
        crowded: {type: string, description: The first two hex digits of each such network. A visitor whose network begins with them asks for their position.}
        joined: {type: integer, description: 'number of entries, including those that joined after the draw'}
        called_up_to: {type: integer, description: all positions below this one have been given their turn}
        calls_min_per_s: {type: number, description: 'How many visitors are admitted per second, as an estimated range. Both values are 0 if the rate is unknown.'}
        calls_max_per_s: {type: number}
        wait_reason: {type: string, enum: [paused, no_leader, slower, few_available_seats]}
        available: {type: integer}
        reserved: {type: integer, description: seats that are held or being paid for}
        stock_hidden: {type: boolean, description: 'The organizer does not show exact stock: available and reserved are rounded to one significant digit.'}
        tiers: {items: {$ref: '#/components/schemas/TierStock'}, type: array}
        poll_min_ms: {type: integer, description: 'After the draw, a visitor polls every (people ahead / poll_step) seconds, but within the limits poll_min_ms and poll_max_ms, and then varied at random by up to 15%. For example, with a poll_step of 200 and 1,000 people ahead, they poll about every 5 seconds. A client that waits longer can miss its turn.'}
        poll_max_ms: {type: integer}
        poll_step: {type: integer}
        poll_spread_ms: {type: integer, description: 'Before the draw, a visitor polls again after poll_max_ms less a random share of this time.'}
      type: object
      required: [page, sale, paused, leaderless, drawn_entries, joined, called_up_to, calls_min_per_s, calls_max_per_s, available, reserved, tiers, poll_min_ms, poll_max_ms, poll_step]
      description: QueueDocument is the public state of a queue, as the JSON document that waiting browsers poll.
    TierStock:
      properties:
        price_minor: {type: integer, description: 'in the currency''s minor unit, such as cents'}
        available: {type: integer, description: about how many seats are available}
        or_more: {type: boolean, description: 'the stock is hidden, and there may be more than available'}
      type: object
      required: [price_minor, available]
      description: 'TierStock describes one price tier: the price of a seat, including fees and tax, and the number of available seats.'
    QueueEntry:
      properties:
        number: {type: integer, description: 'In order of arrival, from 0.'}
        state: {type: string, enum: [waiting, called, no_show, admitted, requeued, session_expired, offered, finished, left, purged]}
        page: {type: string, description: the screen to show, enum: [outside, before_draw, waiting, called, admitted, requeued, session_expired, finished, left, sale_over, sold_out]}
        position: {oneOf: [{type: integer}, {type: "null"}], description: In the order of calls; null before the draw.}
        ahead: {type: integer, minimum: -1, description: '-1: not known before the draw.'}
        called_up_to: {type: integer}
        joined: {type: integer}
        token: {type: string, description: set only when the token was issued or renewed}
        key: {type: string, description: the visitor's queue key; sent only on joining}
        network: {type: string, description: the id of the visitor's network in the draw; likewise}
        batch_index: {type: integer, description: index within the join batch}
        proof: {items: {type: string}, type: array}
        deferred: {type: boolean, description: 'The visitor waits behind the others, because many people have joined from their network.'}
        account: {type: string, description: 'Only after a join with an assertion. Without cookies, send it as `Authorization: account …` to read the customer''s orders.'}
        next_poll_ms: {type: integer, minimum: 1}
        availability: {type: string, enum: [unknown, likely, possible, unlikely, none]}
        wait_min_ms: {type: integer, description: 'The expected wait; both 0: unknown.'}
        wait_max_ms: {type: integer}
        wait_reason: {type: string, description: why the wait grew}
        message: {type: string, description: the organizer's announcement to waiting visitors}
        paused: {type: boolean}
        leaderless: {type: boolean}
        sale: {type: string, enum: [draft, open, paused, closed]}
        commitment: {type: string, description: As in the queue's document. A document with another value belongs to the queue of a later phase.}
        join_log_hash: {type: string, description: The hash of all joins before the draw; two different values for one event prove a manipulated draw.}
        tiers: {items: {$ref: '#/components/schemas/TierStock'}, type: array, description: 'The event''s price categories, in their order.'}
        shop_full: {type: boolean, description: 'It is the visitor''s turn, but the shop is full. Each poll keeps the turn, and starts the session once there is room.'}
        call_remaining_ms: {type: integer, description: time left in the visitor's turn}
        session_remaining_ms: {type: integer}
        session_extendable: {type: boolean, description: Activity would postpone the end of the session. Set only once the session has started.}
        hold: {type: string, description: 'the visitor''s open hold, or an offer from the waitlist'}
      type: object
      required: [number, state, page, position, ahead, called_up_to, joined, next_poll_ms, availability, wait_min_ms, wait_max_ms, paused, leaderless, sale, tiers]
      description: QueueEntry is the API's description of a visitor's position in the queue.
    JoinWaitlist:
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
            additionalProperties: false
            type: object
            required: [section, count]
          type: array
          description: Quantities of ticket types, all or none, instead of the fields above.
        dates: {items: {type: string}, type: array, description: 'At most 7 names of the show''s dates, in order of preference; none means the event that is asked.'}
        or_any_date: {type: boolean, description: 'if none of them has the tickets, take another date of the waiting room or ballot'}
        section: {type: integer, description: 'as in a hold: it comes first in sections'}
        accessible: {type: boolean, description: 'as in a hold: at least one of the tickets is a wheelchair space'}
        email: {type: string, description: 'email is the address to which offers are sent. It is required for visitors without a queue entry, and on a date that uses the waiting room of another. It counts only after its owner has opened the link that is emailed to it, unless the visitor is signed in with it.'}
        challenge: {type: string, description: the challenge's value}
        work: {type: string}
        captcha: {type: string, description: the response token from the captcha's widget}
        delay: {type: string}
      additionalProperties: false
      type: object
      description: JoinWaitlist describes the seats that a visitor wants to be offered when other buyers return theirs.
    WaitlistEntry:
      properties:
        joined: {type: boolean}
        rank: {type: integer, description: people ahead on the list}
        token: {type: string, description: new queue token; the visitor polls with it to learn of an offer}
        confirmation_sent: {type: boolean, description: 'A link was emailed. Until it is opened, no offers are emailed, and a visitor without a queue entry has not joined.'}
      type: object
      required: [joined, rank]
    RequestEmailConfirmation:
      properties:
        email: {type: string}
        challenge: {type: string, description: the challenge's value}
        work: {type: string}
        captcha: {type: string, description: the response token from the captcha's widget}
        delay: {type: string}
      additionalProperties: false
      type: object
      required: [email]
      description: RequestEmailConfirmation asks for an email with a code.
    EmailConfirmation:
      properties:
        confirmation: {type: string, description: send it back with the code}
        sent_earlier: {type: boolean, description: The address has had too many emails for another one. The code of the latest works for this confirmation.}
      type: object
      required: [confirmation]
      description: EmailConfirmation says that the email was sent.
    EmailConfirmationCode:
      properties:
        confirmation: {type: string}
        code: {type: string}
      additionalProperties: false
      type: object
      required: [confirmation, code]
      description: EmailConfirmationCode has the code from the email.
    Account:
      properties:
        account: {type: string, description: 'It is also set as cookies. Without those, send it as `Authorization: account …`. It works for 12 hours.'}
      type: object
      required: [account]
      description: Account has the account of a confirmed address.
    BallotRules:
      properties:
        closes_ms: {type: integer, description: entries are taken from the phase's opening until then}
        draw_delay_ms: {type: integer, description: the least time between the record's digest and the draw}
        pay_within_ms: {type: integer, description: 'the time that a winner has, from their email on'}
      type: object
      required: [closes_ms, draw_delay_ms, pay_within_ms]
      description: BallotRules has the times of a phase's ballot.
    Ballot:
      properties:
        phase: {type: string}
        state: {type: string, enum: [upcoming, open, closed, sealed, drawing, decided, abandoned]}
        ended: {type: boolean, description: no entry can get seats any more}
        dates: {items: {type: string}, type: array, description: 'the names of the events that share it, by their start'}
        opens_ms: {type: integer}
        closes_ms: {type: integer}
        entries: {type: integer}
        banned: {type: integer, description: entries that staff excluded before the seal}
        abandoned_ms: {type: integer, description: 'When the organizer called the ballot off after its seal. From draw_ms on, they may have known the result.'}
        digest: {type: string, description: 'The SHA-256 of the record up to its seal, in hex. It is absent until the ballot is sealed, and without entries.'}
        draw_ms: {type: integer, description: when the draw becomes possible}
        round: {type: integer, description: of the beacon}
        decided_ms: {type: integer}
        winners: {type: integer}
        seats: {type: integer, description: the winners' tickets}
        waiting: {type: integer, description: entries that may still get an offer}
        server_time_ms: {type: integer}
      type: object
      required: [phase, state, ended, dates, opens_ms, closes_ms, entries, winners, seats, waiting, server_time_ms]
      description: Ballot is the public state of a ballot.
    EnterBallot:
      properties:
        wish: {$ref: '#/components/schemas/Wish'}
        code: {type: string, description: access code; a change needs it again}
        challenge: {type: string, description: the challenge's value}
        work: {type: string}
        captcha: {type: string, description: the response token from the captcha's widget}
        delay: {type: string}
      additionalProperties: false
      type: object
      required: [wish]
      description: EnterBallot enters a ballot, or replaces the wish and the code of the visitor's entry.
    BallotEntry:
      properties:
        state: {type: string, enum: [entered, waiting, offered, bought, missed, withdrawn]}
        wish: {$ref: '#/components/schemas/Wish', description: With the numbers that the sections have in the event that is asked. It omits sections that this event lacks.}
        receipt: {type: string, description: 'One line of JSON, with which `holdfast ballot verify` finds the entry in the record.'}
        position: {type: integer, description: 'in the order of the draw, from 1'}
        offer:
          properties:
            event: {type: string, description: the name of the date}
            won: {type: boolean, description: 'the seats are those of the draw, and not returned ones'}
            deadline_ms: {type: integer, description: while the entry's state is offered}
          type: object
          required: [event, won]
          description: absent until seats were offered
        obstacle: {type: string, description: 'Why the entry can get no tickets, however many are available: event_closed, code_invalid, buyer_over_limit, buyer_banned or wish_unmet. Usually absent.'}
        ballot: {$ref: '#/components/schemas/Ballot'}
      type: object
      required: [state, wish, receipt, ballot]
      description: BallotEntry is the visitor's entry in a ballot.
    Basket:
      properties:
        holds: {items: {$ref: '#/components/schemas/Hold'}, type: array}
        amount: {$ref: '#/components/schemas/Money', description: 'of all dates, with fees and tax'}
      type: object
      required: [holds, amount]
      description: Basket lists the holds that one payment buys.
    BasketAddition:
      properties:
        event: {type: string, description: 'another date of the show, on which the same seats are held'}
        hold: {type: string, description: a hold that the buyer has on another date of the show}
      additionalProperties: false
      type: object
      description: BasketAddition adds a date to the basket of a hold.
    OtherDates:
      properties:
        dates:
          items:
            properties:
              event: {type: string}
              hold: {type: string, description: an open hold that the buyer has on the date}
              refused: {type: string, description: 'Why that hold or, without one, the same seats cannot be added now, such as seat_sold. Missing if they can.'}
            type: object
            required: [event]
          type: array
      type: object
      required: [dates]
      description: OtherDates lists the coming dates of the show that are not in the basket.
    Donation:
      properties:
        amount_minor: {type: integer, description: at most the event's donations.max_minor; 0 removes the donation}
      additionalProperties: false
      type: object
      required: [amount_minor]
      description: Donation sets what the buyer gives on top of a hold's price.
    PriceTypes:
      properties:
        seats:
          items:
            properties:
              index: {type: integer}
              price_type: {type: string, description: the name of a price type; optional with price_minor}
              price_minor: {type: integer, description: 'The price that the buyer chooses within the tier''s price_range, without fees and tax.'}
            additionalProperties: false
            type: object
            required: [index]
          type: array
      additionalProperties: false
      type: object
      required: [seats]
      description: PriceTypes assigns a price type, such as "child", to seats of a hold.
    SeatSelection:
      properties:
        best:
          properties:
            count: {type: integer}
            tier: {type: integer}
            section: {type: integer}
            allow_split: {type: boolean, description: accept seats that are not adjacent}
          additionalProperties: false
          type: object
          required: [count]
        seats: {items: {type: integer}, type: array}
        general:
          properties:
            section: {type: integer}
            count: {type: integer}
          additionalProperties: false
          type: object
          required: [section, count]
        wish: {$ref: '#/components/schemas/Wish', description: The best tickets that fit. Only add-ons can go with it. It also starts the session of a visitor whose turn has come.}
        add_ons: {additionalProperties: {type: integer}, type: object, description: 'How many of each add-on, by name. A change keeps the add-ons that it does not name, and the seats if it names only add-ons.'}
        accessible: {type: boolean, description: 'The buyers need wheelchair spaces: best then takes one, and seats beside it for companions.'}
        code: {type: string, description: 'Access code: some phases of a sale need one, and it can unlock seats.'}
      additionalProperties: false
      type: object
      description: SeatSelection is the request body for holding seats.
    Wish:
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
      description: Wish asks for the best tickets, seats or standing tickets, that meet all its conditions.
    Seat:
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
        price_types:
          items:
            properties:
              index: {type: integer}
              name: {type: string}
              price_minor: {type: integer}
            type: object
            required: [index, name, price_minor]
          type: array
          description: The full price of this ticket with each price type. If absent, the tier's price types apply.
        chosen_price_minor: {type: integer, description: 'The ticket''s price without fees and tax, if its buyer can choose it.'}
      type: object
      required: [index, label, section, tier, price_minor]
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
    Ticket:
      properties:
        id: {type: string}
        name: {type: string, description: 'the order''s code and the ticket''s number, such as K7M3QXA-2'}
        status: {type: string, enum: [valid, unpaid, disputed, refunded, event_cancelled, returned, exchanged, not_covered, detached]}
        version: {type: integer, description: rises when the ticket is reseated or is reissued; the code of a lower one is not valid}
        seat: {$ref: '#/components/schemas/TicketSeat'}
        actions: {items: {type: string}, type: array, description: 'What its holder can do now: transfer, resell, withdraw_resale, return and exchange. What staff can: staff_exchange, staff_reseat and staff_refund.'}
        days: {items: {type: string}, type: array, description: 'days has the names of the days on each of which it enters, if the event lists days.'}
        voucher:
          properties:
            value_minor: {type: integer}
            balance_minor: {type: integer, description: 0 once it is refunded or has expired}
            reserved_minor: {type: integer, description: the part of the balance that checkouts have reserved}
            valid_until: {type: string, description: 'its last day, such as 2030-03-12; absent if it never expires'}
          type: object
          required: [value_minor, balance_minor, reserved_minor]
          description: voucher is set if it is a gift voucher or credit. It then admits nobody.
      type: object
      required: [id, name, status, version, seat, actions]
      description: Ticket is the part of a ticket that its holder sees too.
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
    Hold:
      properties:
        id: {type: string}
        event: {type: string}
        state: {type: string, enum: [held, paying, closing, sold, cancelling]}
        seats: {items: {$ref: '#/components/schemas/Seat'}, type: array}
        order_fee_minor: {type: integer, description: 'The fee for the whole order, with its tax. It, the donation and the prices of the seats add up to the amount.'}
        donation_minor: {type: integer}
        amount: {$ref: '#/components/schemas/Money', description: with fees and tax}
        deadline_ms: {type: integer}
        remaining_ms: {type: integer}
        extendable: {type: boolean, description: The buyer can ask for more time. Set only when the hold is read or extended.}
        attempt: {type: integer}
        remaining_limit: {type: integer, description: how many more seats the buyer may take}
        basket: {type: string, description: 'The first hold of its basket, if it is in one. Set only when the hold is read.'}
        log_index: {type: integer, description: log_index is the position in the shard's Raft log at which the hold had this state.}
      type: object
      required: [id, event, state, seats, amount, deadline_ms, remaining_ms, log_index]
      description: Hold is a hold as its buyer sees it.
    Buyer:
      properties:
        email: {type: string}
        name: {type: string}
        method: {type: string, enum: [card, transfer], description: 'card, the default, stands for all online methods'}
        promo: {type: string, description: promotion code}
        answers: {additionalProperties: {type: string}, type: object, description: 'By the name of the question, for a ticket with the index of its seat: guest.17. On a further date of a basket, its event follows: guest.17@hamlet-2. A consent is yes.'}
        billing:
          properties:
            name: {type: string, description: of a company or a person}
            address: {type: string}
            tax_id: {type: string, description: such as a VAT number}
          additionalProperties: false
          type: object
          required: [name, address]
          description: asks for an invoice with this addressee
        campaign: {type: string, description: 'The UTM parameters of the link by which the buyer came, as in a URL: utm_source=newsletter&utm_campaign=spring.'}
        seats: {items: {type: integer}, type: array, description: 'The seats and the total that the buyer has seen. If the hold has others, as after a change in another tab, the answer is hold_changed. Only a promotion code may lower the total.'}
        total_minor: {type: integer}
        challenge: {type: string, description: the challenge's value}
        work: {type: string}
        captcha: {type: string, description: the response token from the captcha's widget}
        delay: {type: string}
      additionalProperties: false
      type: object
      required: [email, name]
    Checkout:
      properties:
        quote:
          properties:
            line_items:
              items:
                properties:
                  text: {type: string}
                  date: {type: string, description: set only if a purchase has tickets for several dates; already translated}
                  event: {type: string, description: the date of the tickets; set only in the bill of a basket}
                  count: {type: integer, description: 'the number of tickets, which all have one price; 0 for other items'}
                  amount_minor: {type: integer}
                type: object
                required: [text, amount_minor]
              type: array
              description: they add up to the total and the vouchers
            total: {$ref: '#/components/schemas/Money'}
            vouchers:
              items:
                properties:
                  id: {type: string, description: not its code}
                  amount_minor: {type: integer, description: what it pays}
                  left_minor: {type: integer, description: what stays on it after the sale}
                type: object
                required: [id, amount_minor, left_minor]
              type: array
              description: The gift vouchers of a hold. The total is what they leave to pay.
            fees_included_minor: {type: integer, description: 'The fees that the line items contain, without tax on top of them, and what the organizer calls them.'}
            fee_name: {type: string}
            tax_included_minor: {type: integer, description: The tax that the line items contain.}
          type: object
          required: [line_items, total]
        attempt: {type: integer}
        provider: {type: string}
        publishable_key: {type: string}
        client_secret: {type: string}
        test_mode: {type: boolean}
        payment_methods: {items: {type: string}, type: array, description: 'The payment form must offer exactly these, by the names of the provider.'}
        remaining_ms: {type: integer}
        order: {type: string}
        url: {type: string}
        awaits_confirmation: {type: boolean, description: 'For the method transfer: the buyer must follow the link in their email while the hold lasts, and then gets the bank details.'}
      type: object
      required: [quote]
      description: Checkout describes the started payment or, if the total is zero, the completed order.
    VoucherCode:
      properties:
        code: {type: string, description: 'case, spaces and dashes do not count'}
      additionalProperties: false
      type: object
      required: [code]
      description: VoucherCode has the code of a gift voucher.
    Vouchers:
      properties:
        quote:
          properties:
            line_items:
              items:
                properties:
                  text: {type: string}
                  date: {type: string, description: set only if a purchase has tickets for several dates; already translated}
                  event: {type: string, description: the date of the tickets; set only in the bill of a basket}
                  count: {type: integer, description: 'the number of tickets, which all have one price; 0 for other items'}
                  amount_minor: {type: integer}
                type: object
                required: [text, amount_minor]
              type: array
              description: they add up to the total and the vouchers
            total: {$ref: '#/components/schemas/Money'}
            vouchers:
              items:
                properties:
                  id: {type: string, description: not its code}
                  amount_minor: {type: integer, description: what it pays}
                  left_minor: {type: integer, description: what stays on it after the sale}
                type: object
                required: [id, amount_minor, left_minor]
              type: array
              description: The gift vouchers of a hold. The total is what they leave to pay.
            fees_included_minor: {type: integer, description: 'The fees that the line items contain, without tax on top of them, and what the organizer calls them.'}
            fee_name: {type: string}
            tax_included_minor: {type: integer, description: The tax that the line items contain.}
          type: object
          required: [line_items, total]
      type: object
      required: [quote]
      description: Vouchers has the price of a hold without a promotion code, and what its vouchers pay of that.
    ChangeRequest:
      properties:
        tickets: {items: {type: integer}, type: array, description: their numbers in the order; none for only add-ons}
        date: {type: string, description: the name of another date of the show}
        seats: {items: {type: integer}, type: array, description: one for each ticket}
        tier: {type: string, description: 'the best seats of this price category, side by side'}
        section: {type: string, description: tickets of this ticket type}
        add_ons: {additionalProperties: {type: integer}, type: object, description: 'How many more of each add-on, by its name. Those among the tickets are kept: on another date, the same replace them.'}
        cancel_payment_link: {type: boolean, description: 'Gives up a payment link that the box office has sent for this purchase. Without it, the answer is then hold_has_payment_link.'}
      additionalProperties: false
      type: object
      description: ChangeRequest names the tickets that end, and what the buyer wants instead or in addition.
    Change:
      properties:
        id: {type: string}
        event: {type: string, description: the name of the date of the new seats}
        seats: {items: {$ref: '#/components/schemas/TicketSeat'}, type: array}
        currency: {type: string, pattern: '^[a-z]{3}$'}
        new_minor: {type: integer}
        old_minor: {type: integer, description: 'what was paid for the tickets that end, and is not refunded'}
        discount_minor: {type: integer, description: What the purchase's promo code takes off the new prices. It is part of new_minor.}
        notices:
          items:
            properties:
              kind: {type: string, description: 'One of wheelchair_space_ends, companion_seat_ends, seat_differs, price_type_ends, discount_ends, transfer_ends, companion_left_alone, add_on_left_alone, ticket_stays and refund_deducted.'}
              seat: {type: integer, description: 'of the present ticket that it is about, on the old date'}
              text: {type: string}
            type: object
            required: [kind, seat, text]
          type: array
          description: show them before the buyer confirms
        difference_minor: {type: integer, description: 'What the buyer pays or, if it is negative, gets back.'}
        remaining_ms: {type: integer}
      type: object
      required: [id, event, seats, currency, new_minor, old_minor, difference_minor, remaining_ms]
      description: Change is a change that is held, and not yet confirmed.
    ChangeConfirmation:
      properties:
        difference_minor: {type: integer}
      additionalProperties: false
      type: object
      required: [difference_minor]
      description: ChangeConfirmation accepts a change.
    Confirmation:
      properties:
        state: {type: string, enum: [pending, sold, failed, declined]}
        message: {type: string}
        reason: {type: string, enum: [card_over_limit, mailbox_over_limit, buyer_banned, change_not_allowed], description: Why the shop has voided a payment that the bank had approved.}
        order: {type: string}
        url: {type: string}
        remaining_ms: {type: integer}
        next_poll_ms: {type: integer}
      type: object
      required: [state]
    Order:
      properties:
        id: {type: string, description: 'the same as order: events and holds of this API have an id too'}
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
        links:
          items:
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
          type: array
          description: the orders that exchanges and add-ons have linked to it, oldest first
        tickets: {items: {$ref: '#/components/schemas/Ticket'}, type: array}
      type: object
      required: [id, order, code, event, event_name, event_title, sold_at, status, state, disputed, tickets_valid, seats, amount, total_minor, kept_minor, paid_minor, credit_minor, due_minor, exchanged_minor, refunded_minor, refund_pending_minor, refund_due_minor, refund_failed_minor, charged_back_minor, tickets]
      description: Order is an order as its buyer sees it.
    Tickets:
      properties:
        order: {type: string}
        state: {type: string, enum: [capturing, paid, unpaid, refunded, cancelled, exchanged]}
        disputed: {type: boolean}
        codes_at_ms: {type: integer, description: 'While the event withholds the codes: when the valid tickets get them.'}
        tickets:
          items:
            properties:
              id: {type: string}
              name: {type: string, description: 'the order''s code and the ticket''s number, such as K7M3QXA-2'}
              status: {type: string, enum: [valid, unpaid, disputed, refunded, event_cancelled, returned, exchanged, not_covered, detached]}
              version: {type: integer, description: rises when the ticket is reseated or is reissued; the code of a lower one is not valid}
              seat: {$ref: '#/components/schemas/TicketSeat'}
              actions: {items: {type: string}, type: array, description: 'What its holder can do now: transfer, resell, withdraw_resale, return and exchange. What staff can: staff_exchange, staff_reseat and staff_refund.'}
              days: {items: {type: string}, type: array, description: 'days has the names of the days on each of which it enters, if the event lists days.'}
              voucher:
                properties:
                  value_minor: {type: integer}
                  balance_minor: {type: integer, description: 0 once it is refunded or has expired}
                  reserved_minor: {type: integer, description: the part of the balance that checkouts have reserved}
                  valid_until: {type: string, description: 'its last day, such as 2030-03-12; absent if it never expires'}
                type: object
                required: [value_minor, balance_minor, reserved_minor]
                description: voucher is set if it is a gift voucher or credit. It then admits nobody.
              valid: {type: boolean, description: for the holder of this link}
              reason: {type: string, description: why it is not valid}
              code: {type: string}
              qr: {type: string, description: an SVG document}
              transfer_pending_until_ms: {type: integer, description: A transfer to a friend is open until this time. The ticket stays valid until they accept.}
              can_transfer: {type: boolean, description: 'the event allows it now, and the ticket is unused'}
              can_return: {type: boolean, description: 'likewise, for resale'}
              email_bounced: {type: boolean, description: The email to its attendee has failed. The buyer can correct the address.}
              apple_pass: {type: string, description: 'The links that add the ticket to a wallet, if the organizer offers that.'}
              google_pass: {type: string}
            type: object
            required: [id, name, status, version, seat, actions, valid]
          type: array
      type: object
      required: [order, state, disputed, tickets]
    Purchase:
      properties:
        id: {type: string, description: of its first order}
        code: {type: string, description: of its first order; the buyer knows the purchase by it}
        orders: {items: {type: string}, type: array, description: 'their ids, oldest first'}
        status: {type: string, description: 'as for an order, but never exchanged'}
        line_items:
          items:
            properties:
              text: {type: string}
              date: {type: string, description: in words; only if the tickets are for several dates}
              count: {type: integer, description: of tickets or add-ons}
              amount_minor: {type: integer}
            type: object
            required: [text, amount_minor]
          type: array
          description: The price of what the buyer has now. The line items add up to the total.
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
        tickets:
          items:
            properties:
              id: {type: string}
              name: {type: string, description: 'the order''s code and the ticket''s number, such as K7M3QXA-2'}
              status: {type: string, enum: [valid, unpaid, disputed, refunded, event_cancelled, returned, exchanged, not_covered, detached]}
              version: {type: integer, description: rises when the ticket is reseated or is reissued; the code of a lower one is not valid}
              seat: {$ref: '#/components/schemas/TicketSeat'}
              actions: {items: {type: string}, type: array, description: 'What its holder can do now: transfer, resell, withdraw_resale, return and exchange. What staff can: staff_exchange, staff_reseat and staff_refund.'}
              days: {items: {type: string}, type: array, description: 'days has the names of the days on each of which it enters, if the event lists days.'}
              voucher:
                properties:
                  value_minor: {type: integer}
                  balance_minor: {type: integer, description: 0 once it is refunded or has expired}
                  reserved_minor: {type: integer, description: the part of the balance that checkouts have reserved}
                  valid_until: {type: string, description: 'its last day, such as 2030-03-12; absent if it never expires'}
                type: object
                required: [value_minor, balance_minor, reserved_minor]
                description: voucher is set if it is a gift voucher or credit. It then admits nobody.
              order: {type: string}
              event_name: {type: string}
              ended: {type: boolean, description: 'it was refunded, exchanged or cancelled'}
              replaced_by: {type: string, description: the name of the ticket for which it was exchanged}
            type: object
            required: [id, name, status, version, seat, actions, order, event_name]
          type: array
          description: in the order of sale, including those that have ended
        payments:
          items:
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
          type: array
          description: oldest first, like refunds; buyers do not get authors and references
        refunds:
          items:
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
          type: array
      type: object
      required: [id, code, orders, status, line_items, total, total_minor, kept_minor, paid_minor, credit_minor, due_minor, exchanged_minor, refunded_minor, refund_pending_minor, refund_due_minor, refund_failed_minor, charged_back_minor, tickets, payments, refunds]
      description: Purchase is an order together with the exchanges and add-ons that followed it, as the pages for buyers and staff show it.
    Transfer:
      properties:
        email: {type: string, description: gets the link that accepts the ticket}
      additionalProperties: false
      type: object
      required: [email]
      description: Transfer starts the transfer of a ticket to a friend.
    Accept:
      properties:
        name: {type: string, description: is printed on the ticket}
        answers: {additionalProperties: {type: string}, type: object, description: 'The answers to the event''s questions for each ticket, by the name of the question. A consent is yes.'}
      additionalProperties: false
      type: object
      required: [name]
      description: Accept accepts the ticket of a pending transfer.
    Accepted:
      properties:
        url: {type: string, description: The holder's page. Its id and token also open the ticket in this API. It is missing if the ticket has gone back to the order's buyer.}
      type: object
      description: Accepted says where the new holder finds the ticket.
    CustomerSignIn:
      properties:
        email: {type: string}
        remember: {type: boolean, description: the session lasts for 180 days instead of 12 hours}
      additionalProperties: false
      type: object
      required: [email]
      description: CustomerSignIn asks for an email with the code that opens My tickets.
    CustomerSession:
      properties:
        session: {type: string, description: 'send it as `Authorization: Customer …`'}
        expires_ms: {type: integer}
      type: object
      required: [session, expires_ms]
      description: CustomerSession has the session of a customer.
    Games:
      properties:
        games: {items: {$ref: '#/components/schemas/Game'}, type: array}
      type: object
      required: [games]
      description: Games lists the games of a season ticket, the earliest first.
    Game:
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
        url: {type: string, description: 'The page of the game''s own ticket, while the season ticket''s holder has one. Its id and token also open it in this API.'}
      type: object
      required: [event, event_id, title, state]
      description: Game is one game of a season ticket.
    MyTickets:
      properties:
        email: {type: string}
        name: {type: string, description: of their latest order when they signed in}
        dates: {items: {$ref: '#/components/schemas/MyDate'}, type: array, description: 'The coming dates with the next first, and then the past ones with the latest first.'}
        preferences: {$ref: '#/components/schemas/Preferences', description: missing while they cannot be read}
        bank_transfers:
          items:
            properties:
              event: {type: string, description: its id}
              name: {type: string}
              reference: {type: string}
              due: {$ref: '#/components/schemas/Money', description: what is still to pay}
              due_on: {type: string, description: 'the last day on which it may arrive, such as 2027-03-12'}
              url: {type: string, description: of the page with the bank details}
            type: object
            required: [event, name, reference, due, due_on, url]
          type: array
          description: The reservations that wait for their money, the most urgent first.
      type: object
      required: [email, dates]
      description: MyTickets is what a customer has from one organization.
    MyDate:
      properties:
        event: {type: string, description: its id}
        name: {type: string}
        title: {type: string}
        show_title: {type: string, description: 'The title of its show, if the date has its own.'}
        season: {type: boolean, description: 'It is a season. Its start is that of the next game, while one is to come.'}
        starts_ms: {type: integer}
        day_only: {type: boolean, description: 'The time of day is still to be announced, and the start is the beginning of the day.'}
        past: {type: boolean}
        orders: {items: {$ref: '#/components/schemas/MyOrder'}, type: array, description: 'It is missing for a past date, and once the answer has 100. Ask for such a date by itself.'}
        skip: {type: integer, description: 'the date has more orders: ask for it with this value'}
      type: object
      required: [event, name, title, past]
      description: MyDate is an event for which a customer has bought, or was sent a ticket.
    MyOrder:
      properties:
        id: {type: string, description: 'The order''s id, or that of a held ticket. With the token as `t`, it opens the rest of this API for an hour.'}
        token: {type: string}
        url: {type: string}
        held: {type: boolean}
        tickets: {$ref: '#/components/schemas/Tickets'}
        receipts: {items: {type: string}, type: array, description: the url of each receipt and credit note}
      type: object
      required: [id, token, url, held, tickets]
      description: MyOrder is an order of the customer, or one ticket that they hold in someone else's.
    SetPreferences:
      properties:
        marketing: {type: boolean}
      additionalProperties: false
      type: object
      required: [marketing]
      description: SetPreferences gives or withdraws a customer's consent to marketing.
    Preferences:
      properties:
        marketing: {type: boolean}
        wording: {type: string, description: 'show it beside the box: it is stored as the proof of a consent'}
      type: object
      required: [marketing, wording]
      description: Preferences says which emails a customer wants.
    DeviceLogin:
      properties:
        device: {type: string, description: opaque state that the client sends back while it waits}
        code: {type: string, description: short code that the user confirms on the provider's page}
        url: {type: string, description: page on which the user enters code}
        direct_url: {type: string, description: url with code filled in; may be empty}
        expires_ms: {type: integer}
      type: object
      required: [device, code, url, direct_url, expires_ms]
      description: DeviceLogin tells the user where to confirm an OAuth device-flow sign-in.
    DeviceLoginRequest:
      properties:
        device: {type: string}
      additionalProperties: false
      type: object
      required: [device]
      description: DeviceLoginRequest polls for the user's confirmation of a device-flow sign-in.
    EmailLoginRequest:
      properties:
        email: {type: string}
      additionalProperties: false
      type: object
      required: [email]
      description: EmailLoginRequest asks for a sign-in code by email.
    EmailLogin:
      properties:
        state: {type: string, description: to send back with the code}
      type: object
      required: [state]
      description: EmailLogin holds an opaque sign-in state, which the client must send back with the emailed code.
    EmailCode:
      properties:
        state: {type: string}
        code: {type: string}
      additionalProperties: false
      type: object
      required: [state, code]
      description: EmailCode completes a sign-in with the emailed code.
    SignOut:
      properties:
        session: {type: string}
      additionalProperties: false
      type: object
      required: [session]
      description: SignOut names the session that ends.
    Verification:
      properties:
        email: {type: string, description: the address to which the tickets were sent}
      additionalProperties: false
      type: object
      required: [email]
      description: Verification asks for the code with which tickets are transferred or returned.
    StaffSession:
      properties:
        session: {type: string, description: secret; valid for 12 hours}
        expires_ms: {type: integer}
        email: {type: string}
        roles:
          items:
            properties:
              organization: {type: string, description: 'the organization''s name, made of a-z, 0-9 and -'}
              email: {type: string, description: email address in lower case; identifies the user}
              role: {type: string, enum: [owner, box-office, check-in, viewer, support, auditor]}
            type: object
            required: [organization, email, role]
          type: array
          description: one for each organization, the oldest first
      type: object
      required: [session, expires_ms, email, roles]
      description: StaffSession is the result of a successful staff sign-in.
