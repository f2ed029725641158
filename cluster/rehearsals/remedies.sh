# The runbooks of observability/runbooks.md whose cause no drill brings about: the cause, the alert's metric, the remedy.

# Of the sum of node1's series that match. usage: measures PATTERN AWK_COMPARISON
measures() { authorized -f "$AMAS_URL/metrics" | awk "/^$1/ { sum += \$2; found = 1 } END { exit !(found && sum $2) }"; }

prepare_cluster "$current"
start_cluster
AMAS_URL=${AMAS_NODES%%,*}

step "AmasFileDescriptorsLow: the limit is raised while the node runs"
descriptors=("/proc/$(pid_of node1)/fd"/*)
low=$((${#descriptors[@]} * 6 / 5))
for limit in "$low" $((low * 4)); do
  prlimit --pid "$(pid_of node1)" --nofile="$limit:"
  eventually "the node has a limit of $limit" measures process_max_fds "== $limit"
done

step "AmasTaskBacklog: drained members hold tasks back"
for number in 1 2 3; do amas cluster drain "$number" >/dev/null; done
eventually "no node accepts tasks" holds /cluster 'all(.members[]; .availability == "suspended")'
submit waiting >"$work/accepted"
eventually "the task is queued" measures amas_task_queue_depth "> 0"
amas cluster drain 1 --off >/dev/null
eventually "the task is completed" are_completed "$work/accepted"

step "AmasTaskFailureRateHigh: a wrong target is found"
task=$(submit wrong '{"task_type": "api_review", "target": "https://nowhere.invalid/openapi.json", "max_attempts": 1, "parameters": {}}')
eventually "the failure is counted" measures 'amas_task_executions_total.*failed' "> 0"
eventually "the task is listed" says "$task" amas task list --status failed
eventually "its cause is named" says nowhere.invalid amas task explain "$task"

step "AmasAuthenticationFailures: the address is found"
AMAS_TOKEN=amas_wrong refuses 401 api /tasks
eventually "the refusal is counted" measures 'amas_authz_decisions_total.*unauthenticated' "> 0"
eventually "the audit chain has the address" says 'auth.authenticate.*127.0.0.1' amas audit tail

step "AmasPostgresLostHistory: a dump is loaded while the cluster runs"
is_loss_counted() {
  for AMAS_URL in ${AMAS_NODES//,/ }; do ! measures amas_projection_losses_total "> 0" || return 0; done
  return 1
}
amas cluster settings retained_limit_bytes=1 >/dev/null
eventually "the completed task is evicted from the replicated state" holds /cluster '.tasks.completed == 0'
amas cluster settings retained_limit_bytes=default >/dev/null
"$(postgres_programs)/pg_dump" --format custom --file "$work/dump" "$AMAS_PG"
! (is_loss_counted) || fail "a loss is counted before there is one"
# It may meet the projector in a deadlock, as may pg_restore.
eventually "the database is empty" sql "DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC"
submit after-the-loss >>"$work/accepted"
eventually "the loss is counted" is_loss_counted
eventually "the dump is loaded" "$(postgres_programs)/pg_restore" --clean --if-exists --single-transaction --dbname "$AMAS_PG" "$work/dump"
submit after-the-remedy >>"$work/accepted"
verify_tasks "$work/accepted"

step "AmasAuditChainBroken: the changed record is named"
eventually "PostgreSQL has the chain" says 2 sql "SELECT number FROM audit_logs WHERE number = 2"
sql "ALTER TABLE audit_logs DISABLE TRIGGER USER"
sql "UPDATE audit_logs SET line = replace(line::text, '\"actor\":\"', '\"actor\":\"x')::json WHERE number = 2"
refuses "record 2" amas audit verify
eventually "the failure is counted" measures amas_audit_verify_failures_total "> 0"

step "AmasPostgresLostHistory: after permanently lost records, the chain is verified and exported"
eventually "PostgreSQL has more of the chain" says 5 sql "SELECT number FROM audit_logs WHERE number = 5"
sql "DELETE FROM audit_logs WHERE number IN (2, 3)"
refuses "--after 4" amas audit verify
amas audit verify --after 4 >/dev/null
refuses "not been written to PostgreSQL" amas audit verify --after 99999
amas audit export --after 4 >"$work/export" 2>"$work/places"
mapfile -t places < <(grep -oE '[0-9]+:[0-9a-f]{64}' "$work/places")
amas audit verify --file "$work/export" --after "${places[0]}" --head "${places[1]}" >/dev/null
