/// Texts with places for values, `{email}`, as people and programs write them.
///
/// They are split by template, so that nothing that the detector was made with judges it: what is changed because of a
/// failure is changed for the tuning set, and the held-out set only says whether that was of use. Names of values that
/// are no kind, such as `{order}`, stand for what must not be found.
enum PIITemplates {
    static let tuning: [String] = [
        // Prose and mail
        "Please write to {email} before Friday.",
        "My new number is {phone}, the old one no longer works.",
        "I paid with {credit_card} and was charged twice.",
        "Transfer the deposit to {iban} by the end of the month.",
        "Her SSN is {us_ssn}, and she was born on {date_of_birth}.",
        "Send the coins to {crypto_address} please.",
        "Passport number {passport} expires next year.",
        "He showed a driver's license, number {driver_license}.",
        "Dear {email}, your order {order} was shipped on {date}. Call {phone} with questions.",
        "Kontakt: {email}, Tel. {phone}, IBAN {iban}",
        "Né le {date_of_birth}, passeport {passport}.",
        // Logs
        "{timestamp} INFO login of {email} from {ip_address} took {number} ms",
        "{timestamp} WARN peer {mac_address} joined, lease {number}",
        "{ip_address} - - \"GET /v1/tasks/{uuid} HTTP/1.1\" 200 {number}",
        "{timestamp} ERROR cannot connect to postgresql://amas:{url_password}@db.internal:5432/amas",
        "[{timestamp}] token={api_key} rejected, request {uuid}",
        "authorization: Bearer {jwt}",
        // Data
        "{\"email\":\"{email}\",\"phone\":\"{phone}\",\"id\":{number}}",
        "{\"iban\":\"{iban}\",\"amount\":{decimal},\"created\":\"{timestamp}\"}",
        "{\"card\":\"{credit_card}\",\"order\":\"{order}\"}",
        "{\"dateOfBirth\":\"{date_of_birth}\",\"updated\":\"{timestamp}\"}",
        "INSERT INTO customers VALUES ({number}, '{email}', '{credit_card}', '{date}');",
        "{number};{email};{iban};{date}",
        "export GITHUB_TOKEN={api_key}",
        "key: |\n  {private_key}\nname: server",
        // Nothing to find
        "{timestamp} INFO released version {version} with commit {hash}",
        "The order {order} of {date} weighs {decimal} kg.",
        "{\"trace_id\":\"{hash}\",\"index\":{number},\"duration\":{decimal}}",
        "Upgrade from version {address_like_version} to {version} failed.",
        "The IBAN {wrong_iban} was refused: wrong check digits.",
        "The card {wrong_card} was declined.",
        "wallet {wrong_crypto} is not valid",
        "Reference {reference} is not known.",
        "Article {article}, stock {number}, shelf {small}-{small}.",
        "image sha256:{hash} pulled, layer {uuid}",
        "sprite@2x.png, getty@tty1.service, lodash@{version}, git@github.com:apple/swift.git",
    ]

    static let heldOut: [String] = [
        "You can reach me under {email} or {phone}.",
        "Forwarded by {email}: the invoice for {credit_card} is attached.",
        "Bitte überweisen Sie den Betrag auf das Konto {iban} unter Angabe von {order}.",
        "The applicant (SSN {us_ssn}) lives in Ohio.",
        "Our donation address is {crypto_address}.",
        "Date of birth: {date_of_birth}\nPassport: {passport}\nPhone: {phone}",
        "License: driver license no. {driver_license}, issued {date}",
        "Hola, mi teléfono es {phone} y mi correo {email}.",
        "Who owns {ip_address}? It sent {number} requests since {timestamp}.",
        "{timestamp} host={ip_address} mac={mac_address} user={email} status=ok",
        "{timestamp} DEBUG charge card={credit_card} amount={decimal} order={order}",
        "level=error msg=\"redis://default:{url_password}@10.0.0.3:6379 refused\" attempt={small}",
        "curl -H 'Authorization: Bearer {jwt}' https://api.example.com/v1/items/{uuid}",
        "OPENAI_API_KEY={api_key}\nREGION=eu-west-1",
        "{\"user\":{\"mail\":\"{email}\",\"ip\":\"{ip_address}\",\"born\":\"{date_of_birth}\"},\"seq\":{number}}",
        "{\"from\":\"{iban}\",\"to\":\"{iban}\",\"reference\":\"{order}\"}",
        "{\"wallets\":[\"{crypto_address}\",\"{crypto_address}\"],\"block\":\"{hash}\"}",
        "name,email,card,since\nDoe,{email},{credit_card},{date}",
        "| {number} | {us_ssn} | {date} | {decimal} |",
        "Paste your key here:\n{private_key}\n-- end --",
        "Zahlung mit Karte {credit_card}, Betrag {decimal} EUR",
        "<td>{iban}</td><td>{credit_card}</td><td>{timestamp}</td>",
        "refund {credit_card}; payout {iban}; btc {crypto_address}; ref {uuid}",
        // Nothing to find
        "Build {number} of {address_like_version} finished at {timestamp}.",
        "firmware {address_like_version}, kernel {version}, serial {article}",
        "Tracking number {order}, ordered {date}, paid {decimal}.",
        "account {wrong_iban} does not exist",
        "{\"pan\":\"{wrong_card}\",\"valid\":false}",
        "transfer {reference} of {date}: {reference}",
        "checksum {hash} of {uuid} at offset {number}",
        "The address {wrong_crypto} has a typing error.",
        "{date} {small}:{small} {decimal} {number} {hash}",
        "SELECT * FROM events WHERE id = {number} AND at > '{timestamp}' LIMIT {small};",
        "epoch {epoch} follows {epoch}, lag {number} entries",
        "{uuid} {uuid} {hash} {order}",
    ]
}
