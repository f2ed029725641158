# "Back up" and "Restore" of docs/backup.md.
require_packages age

results() { read_tasks "$1" | jq -cS '{task_id, status, result, completed_at}'; }
unseal() { age -d -i "$work/age.key" "$work/$1.age"; }
restore() { unseal state | amas backup restore - --config "$data/nodes/node1/amas.yaml" "$@"; }
log_in() { AMAS_TOKEN="" amas login keeper --password-file "$work/password" >/dev/null 2>&1; }
has_only_held_task() { [ "$(amas backup create - -o json 2>&1 >/dev/null | jq .tasks)" = 1 ]; }

step "filling a cluster"
prepare_cluster "$current"
start_cluster
cluster_id=$(api /cluster | jq -r .cluster_id)
eventually "there are users" api /users/admin
openssl rand -hex 16 >"$work/password"
amas users create keeper --role admin --password-file "$work/password" >/dev/null
eventually "the user logs in" log_in
AMAS_TOKEN="" amas keys create backups --scope system:backup >"$work/backup.key" 2>/dev/null
amas users create leaver --role admin --password-file "$work/password" >/dev/null
# Never run before the disaster: only a backup with its payloads can run it.
large=$(large_task)
held=$(submit held "$large")
# These leave the replicated state: only the dump has them.
amas cluster settings retained_limit_bytes=1 >/dev/null
for number in 1 2 3 4 5; do submit "old-$number"; done >"$work/old"
eventually "the first tasks are completed" are_completed "$work/old"
results "$work/old" >"$work/results"
eventually "they are evicted from the replicated state" has_only_held_task
amas cluster settings retained_limit_bytes=default >/dev/null

step "backing up under load: the state, then PostgreSQL"
age-keygen -o "$work/age.key" 2>/dev/null
recipient=$(age-keygen -y "$work/age.key")
start_load
await_tasks 15
cat "$work/old" "$work/accepted" >"$work/promised"
erased=$(submit erased '{"auto_execute": false}')
amas task cancel "$erased" >/dev/null
amas backup create - --token-file "$work/backup.key" | age -r "$recipient" >"$work/state.age"
stranded=$(submit stranded '{"auto_execute": false}')
amas task delete "$erased" 2>/dev/null
amas users remove leaver >/dev/null
eventually "PostgreSQL is ahead of the backup" says . sql "SELECT 1 FROM tasks, audit_logs WHERE task_id = '$stranded' AND action = 'user.delete'"
"$(postgres_programs)/pg_dump" --format custom "$AMAS_PG" | age -r "$recipient" >"$work/postgres.age"
lost=$(submit lost)
stop_load
unseal state >"$work/plain"
amas backup verify "$work/plain" -o json | jq -e '.payloads > 0' >/dev/null || fail "the backup has no payload"
truncate -s -1 "$work/plain"
refuses "is truncated" amas backup verify "$work/plain"

step "deleting all nodes, the database, the certificates and the API key"
destroy_cluster
began=$SECONDS
prepare_cluster "$current" "$cluster_id"
rm -r "$data"/nodes/*/data

step "restoring"
refuses "restore a dump started after the backup" restore
restore --allow-missing-history --set "cluster.data_folder=$work/without-history" >/dev/null 2>&1
unseal postgres | "$(postgres_programs)/pg_restore" --single-transaction --dbname "$AMAS_PG"
undone=$(restore)
grep -q "^undone .* user.delete .*leaver" <<<"$undone" || fail "the restore did not report that a deleted user exists again"
grep -q "^undone .* task.delete .*$erased" <<<"$undone" || fail "the restore did not report that a deleted task exists again"
for name in node2 node3; do amas init --config "$data/nodes/$name/amas.yaml" >/dev/null; done
launch node1 node2 node3
(start_haproxy)
eventually "the restored node serves" holds /cluster '.ready and .generation == 2'
for number in 2 3; do
  amas cluster add "$number" --peer "127.0.0.1:$((port + 20 + number))" --url "${AMAS_NODES%%,*}" --timeout "$patience_seconds" >/dev/null
done
await_cluster
say "✓ three voters again, $((SECONDS - began)) s after the loss"

step "verifying data acknowledged before the backup"
results "$work/old" | diff - "$work/results" || fail "results have changed"
[ "$(submit held "$large")" = "$held" ] || fail "an idempotency key was forgotten"
eventually "the user logs in as before" log_in
# From a node that has joined: the payloads have reached it too.
amas backup create "$work" --token-file "$work/backup.key" --url "${AMAS_NODES##*,}" >/dev/null
[ "$(api "/tasks/$held" | jq .parameters)" = "$(jq .parameters <<<"$large")" ] || fail "a payload has changed"
api "/tasks/$held/execute" -X POST -H "Idempotency-Key: execute" >/dev/null
{ echo "$held"; submit new; } >>"$work/promised"
verify_tasks "$work/promised"
say "✓ results, payloads, idempotency keys, passwords and users' keys are unchanged"

step "checking changes made after the backup"
refuses 404 api "/tasks/$lost"
amas task delete "$erased" 2>/dev/null || fail "a deletion that the restore has undone cannot be repeated"
eventually "a task that exists only in the dump is marked as lost" holds "/tasks/$stranded" '.error_details.reason == "lost_in_recovery"'

step "restoring the same backup again, with a database that has newer data"
again=(restore --set "cluster.data_folder=$work/again")
refuses "--allow-connected-nodes" "${again[@]}"
"${again[@]}" --allow-connected-nodes 2>&1 | grep -F "generation 3" >/dev/null || fail "a generation would be used twice"
