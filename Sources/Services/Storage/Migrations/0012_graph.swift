import Postgres

extension StorageSchema {
    /// What the graph projection and the dependency queries need.
    static let graph = PostgresMigration(
        number: 12, name: "graph",
        sql: #"""
            CREATE INDEX tasks_revision ON tasks (revision, id);
            CREATE INDEX tasks_depends_on ON tasks USING gin (depends_on) WITH (fastupdate = off)
                WHERE depends_on <> '{}';

            -- Counts the batches that were read for Neo4j. A graph with a higher count, or another build, has data that
            -- this database has lost. A null build requests a rebuild.
            CREATE TABLE graph_projection (
                only_row boolean PRIMARY KEY DEFAULT true CHECK (only_row),
                build bigint,
                batch bigint NOT NULL
            );

            -- A task that is ended after a recovery can get a revision that the graph's cursor has already passed.
            CREATE FUNCTION graph_invalidate() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                UPDATE graph_projection SET build = NULL WHERE build IS NOT NULL;
                RETURN NULL;
            END $$;
            CREATE TRIGGER tasks_invalidate_graph AFTER UPDATE OF error_details ON tasks FOR EACH ROW
                WHEN (NEW.error_details ->> 'reason' = 'lost_in_recovery') EXECUTE FUNCTION graph_invalidate();
            """#)
}
