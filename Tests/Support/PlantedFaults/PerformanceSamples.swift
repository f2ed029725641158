import TestSupport

/// What a shop writes down about itself: logs, plans, SQL and a profile, in good health and with faults in known places.
public enum PerformanceSamples {
    public typealias Fault = (rule: String, line: Int)

    // MARK: Access log

    /// Four routes over two hours, one request a second, as nginx writes them with `$request_time`.
    public static func accessLog(isHealthy: Bool) -> (text: String, faults: [Fault]) {
        var generator = SeededGenerator(seed: 11)
        var (lines, faults): ([String], [Fault]) = ([], [])
        var slowest = (milliseconds: 0, line: 0)
        for number in 0..<7_200 {
            func some(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &generator) }
            var (request, status, milliseconds) = ("GET /orders/\(some(1_000...9_999)) HTTP/1.1", 200, some(8...60))
            switch number % 4 {
            case 0:
                request = "GET /search?q=boots&page=\(some(1...9)) HTTP/1.1"
                milliseconds = some(40...90)
                if !isHealthy, number >= 5_000 {
                    if number == 5_000 { faults.append(("latency.slower-since", number + 1)) }
                    milliseconds += 150
                }
            case 1:
                request = "POST /checkout HTTP/2.0"
                milliseconds = some(100...300)
                if !isHealthy, number % 100 == 41 {
                    if number == 41 { faults.append(("latency.failing-route", 42)) }
                    status = 502
                }
            case 2:
                request = "GET /reports/2026-\(some(10...12)) HTTP/1.1"
                milliseconds = isHealthy ? some(200...700) : some(400...2_800)
                if milliseconds > slowest.milliseconds { slowest = (milliseconds, number + 1) }
            default: break
            }
            func padded(_ value: Int, _ width: Int = 2) -> String {
                String(repeating: "0", count: max(0, width - "\(value)".count)) + "\(value)"
            }
            let time = "\(10 + number / 3_600):\(padded(number / 60 % 60)):\(padded(number % 60))"
            lines.append(
                "10.1.0.\(some(1...250)) - - [18/Dec/2026:\(time) +0100] \"\(request)\" \(status) \(some(300...9_000)) "
                    + "\"https://shop.example/\" \"Mozilla/5.0 (X11; Linux x86_64)\" "
                    + "rt=\(milliseconds / 1_000).\(padded(milliseconds % 1_000, 3))")
        }
        if !isHealthy { faults.append(("latency.slow-route", slowest.line)) }
        return (lines.joined(separator: "\n"), faults)
    }

    // MARK: Query log

    /// Requests of a program on two connections. In one of them each order's customer is asked for by itself.
    public static func queryLog(isHealthy: Bool) -> (text: String, faults: [Fault]) {
        var (lines, faults): ([String], [Fault]) = ([], [])
        var milliseconds = 0
        func log(_ session: Int, _ statement: String) {
            milliseconds += 2
            let time = "\(10 + milliseconds / 1_000 % 50).\(100 + milliseconds % 900)"
            lines.append(
                "2026-12-18 10:00:\(time) UTC [\(session)] LOG:  duration: 0.\(100 + milliseconds % 800) ms  statement: \(statement)"
            )
        }
        for request in 0..<40 {
            let session = 4_201 + request % 2
            log(session, "BEGIN")
            log(session, "SELECT id, name FROM users WHERE id = \(request * 7 + 1)")
            log(session, "SELECT id, customer_id FROM orders WHERE user_id = \(request * 7 + 1) ORDER BY id LIMIT 20")
            if !isHealthy, request == 25 {
                faults.append(("queries.n-plus-one", lines.count + 1))
                for order in 0..<20 { log(session, "SELECT id, name FROM customers WHERE id = \(900 + 3 * order)") }
            } else {
                log(session, "SELECT id, name FROM customers WHERE id IN (\(request), \(request + 1), \(request + 2))")
            }
            if !isHealthy, request == 31 {
                faults.append(("queries.repeated", lines.count + 1))
                for _ in 0..<12 { log(session, "SELECT value FROM settings WHERE name = 'currency'") }
            }
            log(session, "COMMIT")
        }
        return (lines.joined(separator: "\n"), faults)
    }

    // MARK: SQL

    public static let schema = """
        CREATE TABLE users (
            id bigserial PRIMARY KEY,
            email text NOT NULL UNIQUE,
            created_at timestamptz NOT NULL DEFAULT now()
        );
        CREATE TABLE orders (
            id bigserial PRIMARY KEY,
            user_id bigint NOT NULL REFERENCES users (id) ON DELETE CASCADE,
            status text NOT NULL,
            note text,
            created_at timestamptz NOT NULL
        );
        CREATE INDEX orders_created_at ON orders (created_at DESC);
        CREATE INDEX users_lower_email ON users (lower(email));
        CREATE INDEX orders_note ON orders USING gin (note gin_trgm_ops);
        CREATE FUNCTION close_orders() RETURNS void AS $$
        BEGIN
            UPDATE orders SET status = 'closed' WHERE created_at < now() - interval '1 year';
        END;
        $$ LANGUAGE plpgsql;
        """

    public static let slowQueries = """
        -- The last orders of a customer
        SELECT *
        FROM orders
        WHERE user_id = $1;

        UPDATE users SET email = lower(email);

        SELECT id, email FROM users WHERE email LIKE '%@example.org';

        SELECT count(id) FROM orders WHERE created_at::date = current_date;

        SELECT id FROM orders
        WHERE date_trunc('month', created_at) = $1 AND status = 'open';

        SELECT id, status FROM orders ORDER BY id LIMIT 50 OFFSET $1;

        SELECT u.email, o.id
        FROM users u, orders o
        WHERE o.status = 'open';

        SELECT id FROM users ORDER BY random() LIMIT 5;

        DELETE FROM orders;
        """

    public static let slowQueryFaults: [Fault] = [
        ("sql.select-star", 2), ("sql.no-where", 6), ("sql.leading-wildcard", 8), ("sql.function-on-column", 10),
        ("sql.function-on-column", 13), ("sql.offset", 15), ("sql.cross-join", 18), ("sql.random-order", 21),
        ("sql.no-where", 23),
    ]

    public static let goodQueries = """
        /* SELECT * FROM orders; is what we had before. */
        SELECT o.id, o.status, count(*) AS items, 2 * sum(i.amount) AS twice
        FROM orders o
        JOIN order_items i ON i.order_id = o.id
        WHERE o.user_id = $1 AND o.created_at >= date_trunc('month', now())
        GROUP BY o.id, o.status
        ORDER BY o.created_at DESC
        LIMIT 20 OFFSET 0;

        SELECT u.id FROM users u, orders o WHERE o.user_id = u.id AND o.status IN ('open', 'paid');
        SELECT id FROM users WHERE lower(email) = lower($1);
        SELECT id FROM users WHERE EXISTS (SELECT * FROM orders WHERE orders.user_id = users.id);
        SELECT id FROM orders WHERE note LIKE '%gift%';
        SELECT id FROM users WHERE email LIKE 'anna%' AND email IS DISTINCT FROM 'anna@example.org';

        WITH recent AS (SELECT id, user_id FROM orders WHERE created_at > now() - interval '1 day')
        SELECT * FROM recent;

        SELECT o.id, day FROM orders o, generate_series(1, 7) AS day WHERE o.id = 5;
        SELECT c.id FROM users u, LATERAL last_orders(u.id) o, customers c JOIN cities t ON t.id = c.city_id WHERE c.id = o.customer_id;
        SELECT u.id FROM users u, (orders o JOIN order_items i ON i.order_id = o.id) WHERE o.user_id = u.id;
        SELECT datname, rolname FROM pg_database, pg_authid WHERE datname = 'shop' AND rolname = 'anna';
        SELECT id FROM orders WHERE id = 7 FOR UPDATE;
        INSERT INTO users (email) VALUES ('it''s; DELETE FROM users') ON CONFLICT (email) DO UPDATE SET email = excluded.email;
        UPDATE orders SET status = (SELECT 'x' WHERE true) WHERE id = 3;
        DELETE FROM orders USING users WHERE orders.user_id = users.id AND users.email = 'gone@example.org';
        GRANT SELECT, UPDATE, DELETE ON orders TO shop;
        """

    public static let slowProgram = """
        # Select all of the orders from the database.
        def close_all(connection):
            with connection.cursor() as cursor:
                cursor.execute(
                    "UPDATE orders SET status = 'closed'")

        def search(cursor, word):
            cursor.execute(
                "SELECT id, email FROM users WHERE email LIKE '%' || %s", (word,))
        """

    public static let goodProgram = """
        LABELS = ["Delete from cart", "select a colour from the list", "update the set of rules"]

        def close(cursor, order, statuses):
            cursor.execute("UPDATE orders SET status = 'closed'" + " WHERE id = %s", (order,))
            cursor.execute(\"""
                SELECT id, status
                FROM orders
                WHERE id = %s
            \""", (order,))
        """

    // MARK: Profiles

    public static let slowProfile = """
        main;serve;accept;epoll_wait 300
        main;serve;handle;render;escape_html 310
        main;serve;handle;parse;read_value;malloc 180
        main;serve;handle;parse;read_value;free 90
        main;serve;handle;parse;read_value 40
        main;serve;handle;query;send 80
        """

    public static let goodProfile = """
        main;serve;accept;epoll_wait_[k] 500
        main;serve;handle;render;escape_html 60
        main;serve;handle;render;join 80
        main;serve;handle;parse;read_value;malloc 40
        main;serve;handle;parse;read_value 110
        main;serve;handle;query;send 80
        main;serve;handle;query;encode 90
        """
}
