# The HTTP API of holdfast's frontends. Tests compare it with the handlers: routes, methods, statuses and response bodies.
# docs/reference/http.md is generated from it.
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
    key. After any other refusal, use a new key to try again. After 24 hours a key counts as new.
servers:
  - url: /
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
      summary: The events
      responses:
        "200": {description: The events by number, content: {application/json: {schema: {$ref: "#/components/schemas/Events"}}}}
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
      responses:
        "200": {description: The record, content: {application/json: {schema: {type: object, required: [format, event, commitment, headers, drawn]}}}}
        "304": {description: The record is the one in If-None-Match}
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
        The document is the same for all visitors, and a CDN may store it for a second. docs/draw.md says how the position
        follows from the seed. Ask for the entry when the position is below called_up_to.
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
      - {$ref: "#/components/parameters/eventOf"}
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
  /api/v1/holds/{hold}/price-types:
    parameters:
      - {$ref: "#/components/parameters/hold"}
      - {$ref: "#/components/parameters/eventOf"}
      - {$ref: "#/components/parameters/idempotency"}
    post:
      operationId: postPriceTypes
      summary: Choose price types, such as child, for seats; a payment under way is cancelled
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PriceTypes"}}}}
      responses:
        "200": {description: The hold with its new price, content: {application/json: {schema: {$ref: "#/components/schemas/Hold"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/holds/{hold}/checkout:
    parameters:
      - {$ref: "#/components/parameters/hold"}
      - {$ref: "#/components/parameters/eventOf"}
      - {$ref: "#/components/parameters/idempotency"}
    post:
      operationId: postCheckout
      summary: Begin the payment; the amount is fixed from then on
      description: >-
        A repeated request continues the attempt under way. If that has failed, a request with the same Idempotency-Key is refused with
        payment_over, and one with a new key begins the next attempt. A
        promotion code that changes the total begins another one.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Buyer"}}}}
      responses:
        "200": {description: "The payment, or the order if nothing is to be paid", content: {application/json: {schema: {$ref: "#/components/schemas/Checkout"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/holds/{hold}/confirm:
    parameters:
      - {$ref: "#/components/parameters/hold"}
      - {$ref: "#/components/parameters/eventOf"}
    post:
      operationId: postConfirm
      summary: How the payment stands; ask after the buyer has paid
      responses:
        "200": {description: The state of the payment, content: {application/json: {schema: {$ref: "#/components/schemas/Confirmation"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/eventOf"}
      - {$ref: "#/components/parameters/link"}
    get:
      operationId: getOrder
      summary: An order, for its buyer and for everyone with its link
      responses:
        "200": {description: The order, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/tickets:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/eventOf"}
      - {$ref: "#/components/parameters/link"}
    get:
      operationId: getTickets
      summary: The order's tickets
      responses:
        "200": {description: The tickets, content: {application/json: {schema: {$ref: "#/components/schemas/Tickets"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/orders/{order}/pay:
    parameters:
      - {$ref: "#/components/parameters/order"}
      - {$ref: "#/components/parameters/eventOf"}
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
      - {$ref: "#/components/parameters/eventOf"}
      - {$ref: "#/components/parameters/link"}
    post:
      operationId: postConfirmAgain
      summary: How the payment of an unpaid order stands
      responses:
        "200": {description: The state of the payment, content: {application/json: {schema: {$ref: "#/components/schemas/Confirmation"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/login/device:
    post:
      operationId: beginDeviceLogin
      summary: Begin to sign in a person who works for an organization, at the sign-in provider
      description: >-
        For settlement frontends. The person opens url in a browser and enters the code.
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
  /api/v1/login/mail:
    post:
      operationId: beginMailLogin
      summary: Begin to sign in a person who works for an organization, with a code by mail
      description: >-
        Only addresses that work for an organization get a mail. The answer does not say whether one was sent.
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/MailLoginRequest"}}}}
      responses:
        "200": {description: The answer, content: {application/json: {schema: {$ref: "#/components/schemas/MailLogin"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/login/mail/session:
    post:
      operationId: finishMailLogin
      summary: Sign in with the mailed code
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/MailCode"}}}}
      responses:
        "200": {description: The answer, content: {application/json: {schema: {$ref: "#/components/schemas/StaffSession"}}}}
        default: {$ref: "#/components/responses/Failure"}
  /api/v1/login/token:
    post:
      operationId: getUserToken
      summary: Exchange a session for a user token, which the cluster accepts for 15 minutes
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/UserTokenRequest"}}}}
      responses:
        "200": {description: The answer, content: {application/json: {schema: {$ref: "#/components/schemas/UserToken"}}}}
        default: {$ref: "#/components/responses/Failure"}
components:
  parameters:
    event: {name: event, in: path, required: true, description: an event's name or number, schema: {type: string}}
    hold: {name: hold, in: path, required: true, description: "a hold's id, as hold_….7; without the event's number, give event too", schema: {type: string}}
    order: {name: order, in: path, required: true, description: "an order's id, as ord_….7", schema: {type: string}}
    eventOf: {name: event, in: query, description: the event of an id without the event's number, schema: {type: string}}
    link: {name: t, in: query, description: the token of the order's link, schema: {type: string}}
    idempotency: {name: Idempotency-Key, in: header, description: names the request for 24 hours; a random text of at most 128 bytes, schema: {type: string, maxLength: 128}}
  responses:
    Failure:
      description: >-
        400 the request is wrong, 401 the visitor is not identified, 403 not allowed, 404 not found, 409 refused, 410 expired or over,
        429 too many requests, 503 not available right now. Retry-After and retry_after_ms say when to retry, if that helps.
      content: {application/json: {schema: {$ref: "#/components/schemas/Failure"}}}
  schemas:
    Failure:
      type: object
      additionalProperties: false
      required: [error]
      properties:
        error:
          type: object
          additionalProperties: false
          required: [code, message]
          properties:
            code: {type: string, description: the name of the outcome or the failure}
            message: {type: string, description: what happened to the seats and the money and what to do next}
            field: {type: string}
            retry_after_ms: {type: integer, minimum: 1}
            hold: {type: string, description: the buyer's hold that prevents another one}
            unavailable_seats: {type: array, items: {type: integer}, description: requested seats that are not free}
            alternatives: {type: array, items: {type: integer}, description: the nearest free seats}
            remaining_limit: {type: integer, description: how many more seats the buyer may take}
    Money:
      type: object
      additionalProperties: false
      required: [amount_minor, currency]
      properties:
        amount_minor: {type: integer}
        currency: {type: string, pattern: "^[a-z]{3}$"}
    Keys:
      type: object
      additionalProperties: false
      required: [keys]
      properties:
        keys:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [id, frontend, public, not_before_ms, not_after_ms]
            properties:
              id: {type: string}
              frontend: {type: string}
              public: {type: string, description: "Ed25519, base64url"}
              not_before_ms: {type: integer}
              not_after_ms: {type: integer}
    Events:
      type: object
      additionalProperties: false
      required: [events, server_time_ms]
      properties:
        server_time_ms: {type: integer}
        events:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [id, name, title]
            properties: {id: {type: string}, name: {type: string}, title: {type: string}}
    Tier:
      type: object
      additionalProperties: false
      required: [index, name, price_minor]
      properties:
        index: {type: integer}
        name: {type: string}
        price_minor: {type: integer, description: "the full price: what an order of one ticket costs, with all fees and tax"}
        free: {type: integer, description: about how many seats are free}
        removed: {type: boolean, description: "the organizer removed it during the sale: do not show it"}
        extra: {type: boolean, description: "no seats but an extra, such as parking: ask for it by name in extras; the same goes for its section"}
        per_order: {type: integer, description: how many of the extra an order may have}
        price_types:
          type: array
          description: "the full price of each price type, the default first; without price types there is none"
          items:
            type: object
            additionalProperties: false
            required: [name, price_minor]
            properties: {name: {type: string}, price_minor: {type: integer}}
    Section:
      type: object
      additionalProperties: false
      required: [index, name, tier, general, total]
      properties:
        index: {type: integer}
        name: {type: string}
        tier: {type: integer}
        general: {type: boolean, description: without numbered seats}
        free: {type: integer}
        total: {type: integer}
        rows:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [label, first, seats, number, tier]
            properties:
              label: {type: string}
              first: {type: integer, description: the index of the first seat; the others follow}
              seats: {type: integer}
              number: {type: integer, description: the number on the first seat; the others count up from it, unless there are labels}
              tier: {type: integer}
              indexes: {type: array, description: "of all seats, if they do not count up from first", items: {type: integer}}
              labels: {type: array, description: of all seats, items: {type: string}}
              tiers: {type: array, description: of all seats if they differ, items: {type: integer}}
              aisles: {type: array, description: "positions of the seats after an aisle, from 0", items: {type: integer}}
              wheelchairs: {type: array, description: positions of the wheelchair spaces, items: {type: integer}}
              companions: {type: array, description: positions of the seats for companions, items: {type: integer}}
              x: {type: array, description: "of all seats in the drawing of the hall, where neighbours are 25 apart", items: {type: integer}}
              y: {type: array, items: {type: integer}}
        runs:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [first, count]
            properties: {first: {type: integer}, count: {type: integer}}
    Queue:
      type: object
      additionalProperties: false
      required: [state, paused, leaderless, joined, called_up_to, sessions]
      properties:
        state: {enum: [closed, open, frozen, drawn, over]}
        paused: {type: boolean}
        leaderless: {type: boolean, description: "the event's shard has no leader: nothing can be held or sold right now"}
        joined: {type: integer, description: queue entries so far}
        called_up_to: {type: integer, description: positions below it have been called}
        sessions: {type: integer, description: admitted visitors}
        drawn_entries: {type: integer, description: queue entries that take part in the draw}
        opens_ms: {type: integer}
        draw_ms: {type: integer}
        commitment: {type: string}
        join_log_hash: {type: string}
        seed: {type: string}
    Event:
      type: object
      additionalProperties: false
      required: [id, name, title, currency, sale, version, revision, free, held, paying, sold, total, seats_per_hold, identity, identity_strength, challenge, tiers, sections, server_time_ms]
      properties:
        id: {type: string}
        name: {type: string}
        title: {type: string}
        details: {$ref: "#/components/schemas/Details"}
        currency: {type: string}
        sale: {enum: [draft, open, paused, closed]}
        opens_ms: {type: integer}
        version: {type: integer}
        revision: {type: integer}
        free: {type: integer}
        held: {type: integer}
        paying: {type: integer}
        sold: {type: integer}
        total: {type: integer}
        seats_per_hold: {type: integer}
        seats_per_buyer: {type: integer}
        identity: {enum: [anonymous, link, oidc, assertion]}
        identity_strength: {type: string, description: what a limit per buyer is worth}
        challenge: {enum: [none, work, captcha]}
        tiers: {type: array, items: {$ref: "#/components/schemas/Tier"}}
        sections: {type: array, items: {$ref: "#/components/schemas/Section"}}
        allocations: {type: array, items: {type: string}}
        phases: {type: array, items: {$ref: "#/components/schemas/Phase"}}
        questions: {type: array, items: {$ref: "#/components/schemas/Question"}}
        queue: {$ref: "#/components/schemas/Queue"}
        server_time_ms: {type: integer}
    Details:
      type: object
      additionalProperties: false
      description: what the event is, when and where
      properties:
        show: {type: string, description: events with the same show are its dates}
        description: {type: string, description: Markdown}
        picture: {type: string, description: path of the picture on this server}
        venue: {type: string}
        address: {type: string}
        time_zone: {type: string, description: IANA name of the venue's time zone}
        doors_at: {type: string, format: date-time, description: with the offset of the venue's time zone}
        starts_at: {type: string, format: date-time}
        ends_at: {type: string, format: date-time}
        performers: {type: array, items: {type: string}}
    Question:
      type: object
      description: asked at the checkout
      additionalProperties: false
      required: [name, label, type, per_ticket, required]
      properties:
        name: {type: string}
        label: {type: string}
        type: {enum: [text, choice, consent]}
        per_ticket: {type: boolean}
        required: {type: boolean}
        choices: {type: array, items: {type: string}}
        url: {type: string, description: "a page with more, such as the terms"}
    Phase:
      type: object
      description: a part of the sale; they open and close by themselves
      additionalProperties: false
      required: [name, opens_ms, open, audience, waiting_room]
      properties:
        name: {type: string}
        opens_ms: {type: integer}
        closes_ms: {type: integer, description: absent if the phase has no end}
        open: {type: boolean}
        audience: {enum: [everyone, codes, invited], description: "who may buy: codes are access codes, invited are mail addresses"}
        waiting_room: {type: boolean}
    Map:
      type: object
      additionalProperties: false
      required: [event, version, units, currency, tiers, sections]
      properties:
        event: {type: string}
        version: {type: integer}
        units: {type: integer}
        currency: {type: string}
        tiers: {type: array, items: {$ref: "#/components/schemas/Tier"}}
        sections: {type: array, items: {$ref: "#/components/schemas/Section"}}
        shapes:
          type: array
          description: areas in the drawing of the hall that are no seats
          items:
            type: object
            additionalProperties: false
            required: [text, points]
            properties: {text: {type: string}, points: {type: array, items: {type: array, items: {type: integer}}}}
    Seats:
      type: object
      additionalProperties: false
      required: [revision, sale, states]
      properties:
        revision: {type: integer}
        sale: {enum: [draft, open, paused, closed]}
        states: {type: string, pattern: "^[0-4]*$", description: "one character for each seat: 0 free, 1 held, 2 in payment, 3 sold, 4 blocked"}
    Challenge:
      type: object
      additionalProperties: false
      required: [kind]
      properties:
        kind: {enum: [none, work, captcha]}
        value: {type: string, description: "find a number such that SHA-256(value ':' number), in decimal, begins with bits zero bits"}
        bits: {type: integer}
        expires_ms: {type: integer}
        delay: {type: string, description: a token that is accepted instead of the work after delay_ms}
        delay_ms: {type: integer}
        site_key: {type: string}
        script: {type: string}
    JoinQueue:
      type: object
      additionalProperties: false
      properties:
        secret: {type: string, description: "of the browser, 32 bytes in base64url or hex; without it the server keeps one in a cookie"}
        assertion: {type: string, description: a JWT by which the embedding shop identifies its customer}
        code: {type: string, description: "access code, if the current phase of the sale needs one"}
        challenge: {type: string}
        work: {type: string}
        captcha: {type: string}
        delay: {type: string}
    QueueDocument:
      type: object
      additionalProperties: false
      required: [page, sale, paused, leaderless, drawn_entries, joined, called_up_to, calls_min_per_s, calls_max_per_s, free, reserved, tiers, poll_min_ms, poll_max_ms, poll_step]
      properties:
        page: {type: string, description: "as in a queue entry that is not called: before_draw, waiting, sale_over or sold_out"}
        sale: {enum: [draft, open, paused, closed]}
        paused: {type: boolean}
        leaderless: {type: boolean}
        message: {type: string, description: of the organizer to all who wait}
        commitment: {type: string, description: differs between the queues of a sale's phases}
        join_log_hash: {type: string}
        seed: {type: string, description: missing before the draw}
        drawn_entries: {type: integer}
        joined: {type: integer}
        called_up_to: {type: integer}
        calls_min_per_s: {type: number, description: "how fast the queue moves; both 0: unknown"}
        calls_max_per_s: {type: number}
        wait_reason: {enum: [paused, no_leader, slower, few_free_seats]}
        free: {type: integer}
        reserved: {type: integer, description: seats that are held or in payment}
        tiers: {type: array, items: {$ref: "#/components/schemas/TierStock"}}
        poll_min_ms: {type: integer}
        poll_max_ms: {type: integer, description: also the interval before the draw}
        poll_step: {type: integer, description: "poll after one second for every poll_step people ahead, within the two limits"}
    TierStock:
      type: object
      additionalProperties: false
      required: [price_minor, free]
      properties: {price_minor: {type: integer, description: the full price}, free: {type: integer, description: about how many seats are free}}
    QueueEntry:
      type: object
      additionalProperties: false
      required: [number, state, page, position, ahead, called_up_to, joined, next_poll_ms, availability, wait_min_ms, wait_max_ms, paused, leaderless, sale, tiers]
      properties:
        number: {type: integer, description: "in order of arrival, from 0"}
        state: {enum: [waiting, called, no_show, admitted, requeued, session_expired, offered, finished, left, purged]}
        page: {enum: [outside, before_draw, waiting, called, admitted, requeued, session_expired, finished, left, sale_over, sold_out]}
        position: {type: [integer, "null"], description: in the order of calls; null before the draw}
        ahead: {type: integer, minimum: -1, description: "-1: not known before the draw"}
        called_up_to: {type: integer}
        joined: {type: integer}
        token: {type: string}
        key: {type: string}
        batch_index: {type: integer}
        proof: {type: array, items: {type: string}}
        next_poll_ms: {type: integer, minimum: 1}
        availability: {enum: [unknown, likely, possible, unlikely, none]}
        wait_min_ms: {type: integer, description: "the expected wait; both 0: unknown"}
        wait_max_ms: {type: integer}
        wait_reason: {type: string, description: why the wait grew}
        message: {type: string, description: of the organizer to all who wait}
        paused: {type: boolean}
        leaderless: {type: boolean}
        sale: {enum: [draft, open, paused, closed]}
        tiers:
          type: array
          description: the event's price categories, in their order
          items: {$ref: "#/components/schemas/TierStock"}
        join_log_hash: {type: string, description: "the hash of all joins before the draw; two different values for one event prove a manipulated draw"}
        call_remaining_ms: {type: integer}
        session_remaining_ms: {type: integer}
        hold: {type: string, description: "the visitor's open hold, or an offer from the waitlist"}
    JoinWaitlist:
      type: object
      additionalProperties: false
      required: [count]
      properties:
        count: {type: integer}
        tier: {type: integer}
        section: {type: integer, description: needed to choose between seats and general admission}
        mail: {type: string, description: the offer is mailed to this address; required without a queue token}
    WaitlistEntry:
      type: object
      additionalProperties: false
      required: [joined, rank]
      properties: {joined: {type: boolean}, rank: {type: integer, description: people ahead on the list}, token: {type: string, description: polls with it report an offer}}
    PriceTypes:
      type: object
      additionalProperties: false
      required: [seats]
      properties:
        seats:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [index, price_type]
            properties: {index: {type: integer}, price_type: {type: string, description: the name of a price type}}
    SeatSelection:
      type: object
      additionalProperties: false
      properties:
        best:
          type: object
          additionalProperties: false
          required: [count]
          properties:
            count: {type: integer}
            tier: {type: integer}
            section: {type: integer}
            allow_split: {type: boolean, description: also seats that are not side by side}
        seats: {type: array, items: {type: integer}}
        general:
          type: object
          additionalProperties: false
          required: [section, count]
          properties: {section: {type: integer}, count: {type: integer}}
        code: {type: string, description: "access code: some phases of a sale need one, and it can unlock seats"}
        extras: {type: object, additionalProperties: {type: integer}, description: "how many of each extra, by name. A change keeps the extras that it does not name, and the seats if it names only extras"}
        accessible: {type: boolean, description: "the buyers need wheelchair spaces: best then takes one, and seats beside it for companions"}
    Seat:
      type: object
      additionalProperties: false
      required: [index, label, section, tier, price_minor]
      properties:
        index: {type: integer}
        label: {type: string}
        section: {type: string}
        row: {type: string}
        number: {type: string}
        tier: {type: string}
        extra: {type: boolean, description: "an extra, such as parking, and no ticket"}
        price_type: {type: string, description: "such as child, if the event has price types"}
        price_minor: {type: integer, description: "what an order of this ticket alone costs, with all fees and tax; in an order: its part of the total"}
    Hold:
      type: object
      additionalProperties: false
      required: [id, event, state, seats, amount, deadline_ms, remaining_ms, log_index]
      properties:
        id: {type: string}
        event: {type: string}
        state: {enum: [held, paying, closing, sold, cancelling]}
        seats: {type: array, items: {$ref: "#/components/schemas/Seat"}}
        amount: {$ref: "#/components/schemas/Money"}
        deadline_ms: {type: integer}
        remaining_ms: {type: integer}
        attempt: {type: integer}
        remaining_limit: {type: integer, description: how many more seats the buyer may take}
        log_index: {type: integer, description: the position in the shard's log at which this was true}
    Buyer:
      type: object
      additionalProperties: false
      required: [mail, name]
      properties:
        mail: {type: string}
        name: {type: string}
        method: {enum: [card]}
        promo: {type: string}
        answers: {type: object, additionalProperties: {type: string}, description: "by the name of the question, for a ticket with the index of its seat: guest.17. A consent is yes"}
    Checkout:
      type: object
      additionalProperties: false
      required: [quote]
      properties:
        quote:
          type: object
          additionalProperties: false
          required: [line_items, total]
          properties:
            total: {$ref: "#/components/schemas/Money"}
            line_items:
              type: array
              items:
                type: object
                additionalProperties: false
                required: [text, amount_minor]
                properties: {text: {type: string}, count: {type: integer}, amount_minor: {type: integer}}
        attempt: {type: integer}
        provider: {type: string}
        publishable_key: {type: string}
        client_secret: {type: string}
        test_mode: {type: boolean}
        payment_methods: {type: array, items: {type: string}, description: "The payment form must offer exactly these, by the names of the provider."}
        remaining_ms: {type: integer}
        order: {type: string}
        url: {type: string}
    Confirmation:
      type: object
      additionalProperties: false
      required: [state]
      properties:
        state: {enum: [pending, sold, failed, declined]}
        message: {type: string}
        order: {type: string}
        url: {type: string}
        remaining_ms: {type: integer}
        next_poll_ms: {type: integer}
    Order:
      type: object
      additionalProperties: false
      required: [id, event, title, state, seats, amount, sold_at_ms, url]
      properties:
        id: {type: string}
        event: {type: string}
        title: {type: string}
        state: {enum: [capturing, paid, unpaid, refunded, cancelled, disputed]}
        seats: {type: array, items: {$ref: "#/components/schemas/Seat"}}
        amount: {$ref: "#/components/schemas/Money"}
        refunded_minor: {type: integer}
        failed_refund_minor: {type: integer, description: The bank did not accept this refund. The organizer returns the money in another way.}
        sold_at_ms: {type: integer}
        url: {type: string}
    Tickets:
      type: object
      additionalProperties: false
      required: [order, state, tickets]
      properties:
        order: {type: string}
        state: {type: string}
        tickets:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [seat, valid]
            properties:
              seat: {$ref: "#/components/schemas/Seat"}
              valid: {type: boolean}
              reason: {type: string, description: why it is not valid}
              code: {type: string}
              qr: {type: string, description: an SVG document}
    DeviceLogin:
      type: object
      additionalProperties: false
      required: [device, code, url, direct_url, expires_ms]
      properties:
        device: {type: string, description: for the request that waits}
        code: {type: string}
        url: {type: string}
        direct_url: {type: string, description: "the same with the code; may be empty"}
        expires_ms: {type: integer}
    DeviceLoginRequest:
      type: object
      additionalProperties: false
      required: [device]
      properties: {device: {type: string}}
    MailLoginRequest:
      type: object
      additionalProperties: false
      required: [mail]
      properties: {mail: {type: string}}
    MailLogin:
      type: object
      additionalProperties: false
      required: [state]
      properties: {state: {type: string, description: to send back with the code}}
    MailCode:
      type: object
      additionalProperties: false
      required: [state, code]
      properties: {state: {type: string}, code: {type: string}}
    StaffSession:
      type: object
      additionalProperties: false
      required: [session, expires_ms, mail, roles]
      properties:
        session: {type: string, description: "secret; valid for 12 hours"}
        expires_ms: {type: integer}
        mail: {type: string}
        roles:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [organization, mail, role]
            properties:
              organization: {type: string}
              mail: {type: string}
              role: {enum: [owner, box-office, check-in, viewer, support, auditor]}
    UserTokenRequest:
      type: object
      additionalProperties: false
      required: [session]
      properties:
        session: {type: string}
        organization: {type: string, description: needed by people who work for several}
    UserToken:
      type: object
      additionalProperties: false
      required: [token, expires_ms]
      properties: {token: {type: string}, expires_ms: {type: integer}}
