-- Copies one conversation :count times, under the keys idle1, idle2 and so on. The copies fill the tables and their
-- indexes, but cannot be continued, because a sealed row opens only in its own place. They have 10 agents and 100
-- owners, and each customer has five of them.
CREATE TEMPORARY TABLE original AS SELECT * FROM conversations ORDER BY revision DESC LIMIT 1;

CREATE TEMPORARY TABLE copies AS
SELECT n, sha256(convert_to(tenant, 'UTF8') || nul || convert_to(owner_user, 'UTF8') || nul || nul
                 || convert_to(agent, 'UTF8') || nul || convert_to('idle' || n, 'UTF8')) AS name_digest
FROM original, generate_series(1, :count) AS n, decode('00', 'hex') AS nul
ORDER BY 2;

INSERT INTO conversations
    (name_digest, incarnation, mark, is_deleted, tenant, agent, owner_user, owner_team, revision, expires_at,
     customer_digest, key_digest)
SELECT copies.name_digest, n, mark, false, tenant, agent || n % 10, owner_user || n / 10 % 100, owner_team, n, expires_at,
    sha256(int8send(n / 5)), sha256(copies.name_digest)
FROM original, copies;

INSERT INTO conversation_rows (name_digest, incarnation, kind, number, tenant, task_id, key_id, data)
SELECT copies.name_digest, n, kind, number, part.tenant, task_id, key_id, data
FROM copies, original JOIN conversation_rows AS part USING (name_digest);
