import Egress
import Integrations
import JSON
import Testing

@Suite struct SalesforceTests {
    private let salesforce: Integration = Integration(.salesforce, ["organization_id": "00D000000000001"])

    private static let creations: [(String, JSONValue, String)] = [
        ("create_lead", ["last_name": "Doe", "company": "Acme"], "Lead"),
        ("create_opportunity", ["name": "Deal", "stage": "New", "close_date": "2026-12-31"], "Opportunity"),
        ("log_activity", ["subject": "Call", "who_id": "00Q000000000001", "description": "**a**"], "Task"),
    ]

    @Test(arguments: creations)
    func aCreationIsAnUpsertOrHasAMarker(_ action: String, _ parameters: JSONValue, _ type: String) throws {
        let keyed = Integration(.salesforce, ["external_id_field": "Key__c"])
        #expect(
            try keyed.perform(action, parameters).lines == [
                "PATCH /services/data/v68.0/sobjects/\(type)/Key__c/\(marker)"
            ])
        #expect(try keyed.recover(action, parameters).outcome == .idempotent)

        let run = try salesforce.perform(action, parameters, [reply(["id": "1"], status: 201)])
        #expect(run.lines == ["POST /services/data/v68.0/sobjects/\(type)"])
        let others: JSONValue = [["Id": "2", "Description": "amas:\(marker)\n\namas:other"]]
        let more = reply(["done": false, "records": others, "nextRecordsUrl": "/services/data/v68.0/query/01g-200"])
        let own = reply(["done": true, "records": [["Id": "1", "Description": run.body[path: "Description"]]]])
        #expect(try salesforce.recover(action, parameters, [more, own]).result == run.result)
        let none = reply(["done": true, "records": others])
        #expect(try salesforce.recover(action, parameters, [none]).outcome == .absent)
        let assigning = try Integration(.salesforce, ["assignment_rules": true]).recover(action, parameters, [none])
        #expect(assigning.outcome == (type == "Lead" ? .inconclusive : .absent))
    }

    @Test func valuesStayInsideTheirSOQLLiteral() throws {
        let path = try salesforce.recover("log_activity", ["subject": "a\\' OR Id != '\u{301}\nb"]).requests[0].path
        let query =
            "SELECT Id, Description FROM Task WHERE Subject = 'a\\\\\\' OR Id != \\'\u{301} b' AND CreatedDate >= 2025-12-31T23:50:00Z"
        #expect(path == "/services/data/v68.0/query?q=" + PercentEncoding.encode(query))
    }

    @Test func anUpdateIsCheckedAndShortened() throws {
        let run = try salesforce.perform(
            "update_lead", ["id": "00Q000000000001", "first_name": .string(String(repeating: "a", count: 99))])
        #expect(
            run.lines == ["PATCH /services/data/v68.0/sobjects/Lead/00Q000000000001"]
                && run.body.string("FirstName").count == 40)
        #expect(try salesforce.perform("update_lead", ["id": "../Account/0001", "status": "x"]).outcome == .refused)
        #expect(
            try salesforce.perform("log_activity", ["subject": "s", "fields": ["description": "x"]]).outcome == .refused
        )
        #expect(try salesforce.perform("log_activity", ["subject": "s", "date": "tomorrow"]).outcome == .refused)
    }

    private func message(organization: String = "00D000000000001AAA", prolog: String = "") -> Webhook {
        let notifications = [("n1", "t1", "005000000000001"), ("n2", "t2", "005000000000002")].map {
            id, modified, user in
            """
            <Notification><Id>\(id)</Id><sObject xsi:type="sf:Lead"><sf:Id>00Q1</sf:Id><sf:Company>A &amp; B</sf:Company>\
            <sf:Description>amas:\(marker)</sf:Description><sf:CreatedDate>t1</sf:CreatedDate>\
            <sf:LastModifiedDate>\(modified)</sf:LastModifiedDate><sf:LastModifiedById>\(user)</sf:LastModifiedById>\
            </sObject></Notification>
            """
        }
        return salesforce.webhook(
            "\(prolog)<s:Envelope><s:Body><notifications><OrganizationId>\(organization)</OrganizationId>"
                + notifications.joined() + "</notifications></s:Body></s:Envelope>")
    }

    @Test func anOutboundMessageHasAnEventForEachRecord() throws {
        func receive(_ webhook: Webhook) -> Reception { salesforce.connector.receive(webhook, for: salesforce.account) }
        let events = try salesforce.events(of: message())
        #expect(events.map(\.keys) == [["id:n1"], ["id:n2"]] && events.map(\.marker) == [marker, nil])
        #expect(
            events[0].type == "record.lead" && events[0].data["id"] == "00Q1"
                && events[0].data.string("fields.Company") == "A & B")
        #expect(receive(message()).reply?.body.contains("<Ack>true</Ack>") == true)
        #expect(receive(message(organization: "00D000000000002AAA")).isUnauthorized)
        #expect(receive(message(prolog: "<!DOCTYPE a>")).isMalformed)
        #expect(
            try Integration(.salesforce, ["bot_user": "005000000000001AAA"]).events(of: message()).map(\.keys) == [
                ["id:n2"]
            ])
    }
}
