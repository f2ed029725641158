/// OpenAPI documents for the tests of `api_agent`.
public enum APIDocuments {
    public static let service = PlantedProject(
        ["api.yaml": faulty], planted: Planted.marked(in: faulty, path: "api.yaml"))
    public static let carefulService = PlantedProject(["api.yaml": parcels])

    /// Of a parcel service, as a careful team would publish it: nothing in it is wrong.
    public static let parcels = #"""
        openapi: 3.1.0
        info:
          title: Parcels
          version: 2.4.0
          description: Send parcels, follow them, and be told when they arrive.
        servers:
          - url: https://{region}.parcels.example.com/v2
            variables:
              region: {default: eu, enum: [eu, us]}
        security:
          - oauth: [parcels]
          - key: []
        tags:
          - name: Parcels
          - name: Tracking
        paths:
          /healthz:
            get:
              operationId: getHealth
              summary: Whether the service is up
              security: []
              responses:
                "200": {description: It is.}
          /parcels:
            parameters:
              - $ref: "#/components/parameters/TraceID"
            get:
              operationId: listParcels
              summary: List parcels, newest first
              tags: [Parcels]
              parameters:
                - $ref: "#/components/parameters/PageSize"
                - name: page_token
                  in: query
                  description: From the page before.
                  schema: {type: string, maxLength: 400}
                - name: status
                  in: query
                  description: Only parcels in one of these states.
                  explode: false
                  schema:
                    type: array
                    items: {$ref: "#/components/schemas/Status"}
                  example: [in_transit, delivered]
              responses:
                "200":
                  description: A page of parcels.
                  headers:
                    X-RateLimit-Remaining:
                      description: Requests left in this minute.
                      schema: {type: integer, minimum: 0}
                  content:
                    application/json:
                      schema: {$ref: "#/components/schemas/ParcelPage"}
                      examples:
                        one:
                          summary: A single parcel
                          value:
                            items:
                              - id: 7d0c7a52-6c1d-4e0f-9a7b-5d4c3b2a1908
                                number: PX-20417
                                status: in_transit
                                weight_grams: 1250
                                recipient: {name: Ada Lovelace, email: ada@example.com, postal_code: W1U 6PL}
                                created_at: 2026-03-01T08:15:00Z
                                delivered_at: null
                            next_page_token: null
                default: {$ref: "#/components/responses/Problem"}
            post:
              operationId: createParcel
              summary: Announce a parcel
              tags: [Parcels]
              requestBody:
                required: true
                content:
                  application/json:
                    schema: {$ref: "#/components/schemas/NewParcel"}
                    example:
                      weight_grams: 1250
                      recipient: {name: Ada Lovelace, postal_code: W1U 6PL}
                      options: [{kind: insurance, amount: 100.5}, {kind: pickup, day: 2026-03-02}]
              responses:
                "201":
                  description: The parcel.
                  headers:
                    Location: {description: Its URL., schema: {type: string, format: uri}}
                  content:
                    application/json:
                      schema: {$ref: "#/components/schemas/Parcel"}
                4XX: {$ref: "#/components/responses/Problem"}
              callbacks:
                delivered:
                  "{$request.body#/callback_url}":
                    post:
                      requestBody:
                        content:
                          application/json:
                            schema: {$ref: "#/components/schemas/DeliveredEvent"}
                      responses:
                        "204": {description: Noted.}
          /parcels/{parcel_id}:
            parameters:
              - $ref: "#/components/parameters/ParcelID"
            get:
              operationId: getParcel
              summary: Get one parcel
              tags: [Parcels]
              responses:
                "200":
                  description: The parcel.
                  content:
                    application/json:
                      schema: {$ref: "#/components/schemas/Parcel"}
                "404": {$ref: "#/components/responses/Problem"}
            patch:
              operationId: updateParcel
              summary: Change a parcel before it is picked up
              tags: [Parcels]
              requestBody:
                required: true
                content:
                  application/merge-patch+json:
                    schema:
                      type: object
                      minProperties: 1
                      properties:
                        weight_grams: {$ref: "#/components/schemas/Weight"}
                        note: {type: [string, "null"], maxLength: 200}
              responses:
                "200":
                  description: The parcel.
                  content:
                    application/json:
                      schema: {$ref: "#/components/schemas/Parcel"}
                "404": {$ref: "#/components/responses/Problem"}
                "409": {$ref: "#/components/responses/Problem"}
            delete:
              operationId: cancelParcel
              summary: Cancel a parcel
              tags: [Parcels]
              responses:
                "204": {description: Cancelled.}
                "404": {$ref: "#/components/responses/Problem"}
          /parcels/{parcel_id}/label:
            get:
              operationId: getLabel
              summary: The label to print
              tags: [Parcels]
              parameters:
                - $ref: "#/components/parameters/ParcelID"
              responses:
                "200":
                  description: A label of 10 by 15 centimetres.
                  content:
                    application/pdf: {schema: {type: string, contentMediaType: application/pdf}}
                    image/png: {}
                "404": {$ref: "#/components/responses/Problem"}
          /parcels/{parcel_id}/tracking-events:
            get:
              operationId: listTrackingEvents
              summary: Where a parcel has been
              tags: [Tracking]
              parameters:
                - $ref: "#/components/parameters/ParcelID"
              responses:
                "200":
                  description: All events, oldest first.
                  content:
                    application/json:
                      schema:
                        type: array
                        maxItems: 100
                        items: {$ref: "#/components/schemas/TrackingEvent"}
                "404": {$ref: "#/components/responses/Problem"}
          /token:
            post:
              operationId: createToken
              summary: Exchange a code for a token
              security: []
              requestBody:
                required: true
                content:
                  application/x-www-form-urlencoded:
                    schema:
                      type: object
                      required: [grant_type, code]
                      properties:
                        grant_type: {const: authorization_code}
                        code: {type: string, maxLength: 200}
              responses:
                "200":
                  description: The token.
                  content:
                    application/json:
                      schema:
                        type: object
                        required: [access_token, token_type]
                        properties:
                          access_token: {type: string}
                          token_type: {type: string, enum: [Bearer]}
                          expires_in: {type: integer}
                "400": {$ref: "#/components/responses/Problem"}
        components:
          securitySchemes:
            oauth:
              type: oauth2
              flows:
                authorizationCode:
                  authorizationUrl: https://parcels.example.com/authorize
                  tokenUrl: https://parcels.example.com/token
                  scopes: {parcels: Read and write parcels}
            key: {type: apiKey, in: header, name: X-API-Key}
          parameters:
            TraceID: {name: X-Trace-ID, in: header, description: Comes back in the answer., schema: {type: string}}
            ParcelID:
              name: parcel_id
              in: path
              required: true
              description: Of the parcel.
              schema: {type: string, format: uuid}
            PageSize:
              name: page_size
              in: query
              description: Parcels in one page.
              schema: {type: integer, minimum: 1, maximum: 200, default: 50}
          responses:
            Problem:
              description: What went wrong.
              content:
                application/problem+json:
                  schema: {$ref: "#/components/schemas/Problem"}
          schemas:
            Status: {type: string, enum: [announced, in_transit, delivered, "no"]}
            Weight: {type: integer, minimum: 1, maximum: 31500, description: In grams.}
            Recipient:
              type: object
              required: [name, postal_code]
              properties:
                name: {type: string, maxLength: 80}
                email: {type: string, format: email}
                postal_code: {type: string, pattern: "^[A-Z0-9 -]{3,10}$", examples: [W1U 6PL, "10115"]}
            Option:
              type: object
              required: [kind]
              properties:
                kind: {type: string, maxLength: 20}
              discriminator:
                propertyName: kind
                mapping: {insurance: "#/components/schemas/Insurance", pickup: Pickup}
            Insurance:
              allOf:
                - $ref: "#/components/schemas/Option"
                - type: object
                  required: [kind, amount]
                  properties: {amount: {type: number, multipleOf: 0.01, exclusiveMinimum: 0}}
            Pickup:
              allOf:
                - $ref: "#/components/schemas/Option"
                - {type: object, required: [day], properties: {day: {type: string, format: date}}}
            Gift:
              allOf:
                - $ref: "#/components/schemas/Option"
                - {type: object, properties: {wrapping: {type: boolean, default: false}}}
            NewParcel:
              type: object
              required: [weight_grams, recipient]
              properties:
                weight_grams: {$ref: "#/components/schemas/Weight"}
                recipient: {$ref: "#/components/schemas/Recipient"}
                callback_url: {type: string, format: uri, maxLength: 2000}
                options:
                  type: array
                  maxItems: 5
                  items:
                    anyOf:
                      - $ref: "#/components/schemas/Insurance"
                      - $ref: "#/components/schemas/Pickup"
            Parcel:
              allOf:
                - $ref: "#/components/schemas/NewParcel"
                - type: object
                  required: [id, number, status, created_at]
                  properties:
                    id: {type: string, format: uuid, readOnly: true}
                    number: {type: string, readOnly: true}
                    status: {$ref: "#/components/schemas/Status"}
                    created_at: {type: string, format: date-time, readOnly: true}
                    delivered_at: {type: [string, "null"], format: date-time}
            ParcelPage:
              type: object
              required: [items]
              properties:
                items: {type: array, items: {$ref: "#/components/schemas/Parcel"}}
                next_page_token: {type: [string, "null"]}
            TrackingEvent:
              type: object
              required: [at, place]
              properties:
                at: {type: string, format: date-time}
                place: {type: string}
                detail: {anyOf: [{type: string}, {type: "null"}]}
                default: {type: string, description: A property may have any name., example: a word}
            DeliveredEvent: {type: object, properties: {parcel_id: {type: string, format: uuid}}}
            Problem:
              type: object
              required: [title]
              properties:
                title: {type: string}
                detail: {type: string}
                example: {type: object, example: {$ref: "only data"}}
        """#

    /// A document with many faults. Each line that has one ends with `#!` and the rules that must find it there.
    public static let faulty = #"""
        openapi: 3.0.3
        info: #! api.structure.incomplete
          title: Bookings
        servers:
          - url: http://api.bookings.example.com #! api.security.plain-transport
        security:
          - bearer: []
        tags:
          - name: Rooms
          - name: Bookings
        paths:
          /rooms:
            get: #! api.limit.pagination
              operationId: listRooms
              summary: List rooms
              tags: [Room] #! api.tag.undeclared
              responses:
                "200":
                  description: All rooms.
                  content:
                    application/json:
                      schema: {type: array, items: {$ref: "#/components/schemas/Room"}}
                "401": {description: No token.}
            post: #! api.operation-id.missing api.documentation.operation
              requestBody:
                content:
                  application/json:
                    schema: {$ref: "#/components/schemas/Room"}
              responses:
                "201":
                  description: The room.
                  content:
                    application/json: {} #! api.response.no-schema
                "422": {$ref: "#/components/responses/Invalid"} #! api.reference.unresolved
          /rooms/{room_id}:
            get: #! api.path-parameter.undeclared
              operationId: getRoom
              summary: Get a room
              parameters:
                - name: id #! api.path-parameter.unknown
                  in: path
                  required: true
                  schema: {type: string}
                - name: api_key #! api.security.secret-in-url
                  in: query
                  schema: {type: string}
              responses:
                "200":
                  description: The room.
                  content:
                    application/json:
                      schema: {$ref: "#/components/schemas/Room"}
                default: {description: A problem.}
          /rooms/{number}: #! api.path.ambiguous
            delete: #! api.response.missing
              operationId: deleteRoom
              summary: Delete a room
              parameters:
                - {name: number, in: path, schema: {type: string}} #! api.path-parameter.optional
              responses:
                "404": {description: No such room.}
          /bookings:
            get: #! api.response.no-errors api.request.body
              operationId: listRooms #! api.operation-id.repeated
              summary: List bookings
              tags: [Bookings]
              paramters: [] #! api.structure.unknown-member
              parameters:
                - name: limit #! api.limit.page-size
                  in: query
                  schema: {type: integer}
              requestBody:
                content:
                  application/json:
                    schema: {type: object}
              responses:
                "200": {description: A page of bookings.} #! api.response.no-schema
            post:
              operationId: createBooking
              summary: Book a room
              tags: [Bookings]
              security:
                - oauth: [bookings] #! api.security.undefined
              requestBody:
                required: true
                content:
                  application/json:
                    schema: {$ref: "#/components/schemas/Booking"}
                    example: {room_id: "12", arrival: tomorrow, nights: 2} #! api.example.unfit
              responses:
                "20O": {description: Booked.} #! api.response.status
                default: {description: A problem.}
        components:
          securitySchemes:
            bearer: {type: http, scheme: bearer}
          schemas:
            Room:
              type: object
              required: [number, flor] #! api.schema.required-unknown
              properties:
                number: {type: string, maxLength: 10, example: 12} #! api.example.unfit
                floor: {type: int} #! api.schema.type
                view: {type: string, enum: [sea, yard, sea]} #! api.schema.enum
                bed_count: {type: integer, default: two} #! api.default.unfit
                tags: {type: array, items: {type: string, maxLength: 20}} #! api.limit.array
                description: {type: string} #! api.limit.string
                nextCleaning: {type: string, format: date} #! api.naming.inconsistent
                last_guest: {type: [string, "null"], maxLength: 80} #! api.schema.dialect
            Booking:
              type: object
              required: [room_id, arrival, nights]
              properties:
                room_id: {type: string, pattern: "^[0-9+$"} #! api.schema.pattern
                arrival: {type: string, format: date}
                nights: {type: integer, minimum: 1}
                guest_names: {type: array, maxItems: 4} #! api.schema.items
            Guest: {type: object} #! api.component.unused
        """#
}
