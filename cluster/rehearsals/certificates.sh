# "Rotate certificates" and "Change the operator key" of docs/certificates.md. Each node shows clients the certificate that it shows its peers.

# usage: handshake PORT FOLDER_OF_THE_CALLER'S_CERTIFICATE [ARGUMENT...]
handshake() {
  timeout "$patience_seconds" openssl s_client -connect "127.0.0.1:$1" -cert "$2/node-9.crt" -key "$2/node-9.key" "${@:3}"
}
# usage: shows PORT CERTIFICATE
shows() { [ "$(handshake "$1" "$work/new" </dev/null | openssl x509)" = "$(openssl x509 -in "$2")" ]; }
# In TLS 1.3 a caller learns only afterwards that it is refused. One that is trusted is sent away for its nonsense, without an alert.
verdict() { head -c 64 /dev/zero | handshake $((port + 20 + $1)) "$2" -ign_eof 2>&1 | tr -d '\0' || true; }
distrusts() { [[ $(verdict "$@") == *"SSL alert number"* ]]; }
trusts() { local said; said=$(verdict "$@"); [[ $said == *"BEGIN CERTIFICATE"* && $said != *"SSL alert number"* ]]; }

# usage: trust AUTHORITY...
trust() {
  cat "$@" >"$data/certs/ca.next"
  mv "$data/certs/ca.next" "$data/certs/ca.crt"
  kill -HUP "${pids[@]}"
}

# usage: renew NODE_NUMBER FOLDER_OF_THE_AUTHORITY
renew() {
  amas certs node --force --directory "$2" --id "$1" --name 127.0.0.1 >/dev/null
  cp "$2/node-$1".{key,crt} "$data/certs"
  kill -HUP "$(pid_of "node$1")"
  eventually "node$1 presents the new certificate to peers" shows $((port + 20 + $1)) "$2/node-$1.crt"
  eventually "node$1 presents the new certificate to clients" shows $((port + $1)) "$2/node-$1.crt"
}

# Links that stand prove nothing about new certificates: a follower is halted until the others have given up theirs, which they
# do after three seconds of silence.
links_made() { grep -c 'peer link up' "$data/nodes/node3/log"; }
has_relinked() {
  kill -STOP "$(pid_of node3)"
  sleep 4
  kill -CONT "$(pid_of node3)"
  sleep 2
  [ "$(links_made)" -ge $(($1 + 2)) ]
}
reconnect() {
  eventually "node1 is leader" api /cluster/transfer-leadership --json '{"member_id": 1}'
  eventually "node3 has reconnected" has_relinked "$(links_made)"
  eventually "node3 has caught up" holds /cluster '.failure_tolerance == 1'
}

launch_with_tls() { AMAS_HTTP_TLS_CERTIFICATE="$data/certs/node-$1.crt" AMAS_HTTP_TLS_KEY="$data/certs/node-$1.key" launch "node$1"; }

step "starting nodes that serve HTTPS"
prepare_cluster "$current"
cp -r "$data/certs" "$work/old"
amas certs authority --cluster "$(sed -n 's/^  id: //p' "$data/nodes/node1/amas.yaml")" --directory "$work/new" >/dev/null
for authority in old new; do amas certs node --directory "$work/$authority" --id 9 >/dev/null; done
cat "$work"/{old,new}/ca.crt >"$work/both.crt"
export SSL_CERT_FILE="$work/both.crt" CURL_CA_BUNDLE="$work/both.crt"
pids=()
for number in 1 2 3; do
  launch_with_tls "$number"
  pids+=("$(pid_of "node$number")")
done
# No balancer hides a failure.
AMAS_NODES=${AMAS_NODES//http:/https:}
export AMAS_URL=${AMAS_NODES%%,*}
eventually "the cluster is ready" holds /cluster '.ready and .failure_tolerance == 1 and all(.members[]; .boot_id)'
boots=$(api /cluster | jq -c '[.members[].boot_id]')
start_load

step "an invalid certificate is rejected and the previous one stays in use"
echo broken >"$data/certs/node-1.crt"
kill -HUP "$(pid_of node1)"
eventually "node1 logs the failed reload" grep "cannot reload the peer certificates" "$data/nodes/node1/log"
for offset in 1 21; do eventually "node1 presents the previous certificate" shows $((port + offset)) "$work/old/node-1.crt"; done

step "renewing the nodes' certificates"
for number in 1 2 3; do renew "$number" "$work/old"; done
await_tasks

step "changing the authority: trust both, renew, trust the new one"
eventually "node1 still rejects the new authority" distrusts 1 "$work/new"
trust "$work"/{old,new}/ca.crt
for number in 1 2 3; do
  for authority in new old; do eventually "node$number trusts the $authority authority" trusts "$number" "$work/$authority"; done
done
renew 3 "$work/new"
reconnect
for number in 1 2; do renew "$number" "$work/new"; done
trust "$work/new/ca.crt"
for number in 1 2 3; do eventually "node$number rejects the old authority" distrusts "$number" "$work/old"; done
reconnect

stop_load
holds /cluster "[.members[].boot_id] == $boots" || fail "a node has restarted"
say "✓ new certificates on every port, the old authority rejected, peers reconnected, no node restarted"
verify_tasks "$work/accepted"

step "rotating the API key"
former_key=$AMAS_TOKEN AMAS_TOKEN=amas_$(openssl rand -hex 32)
printf '%s' "$AMAS_TOKEN" >"$data/api-key"
number=0
for AMAS_URL in ${AMAS_NODES//,/ }; do
  stop_process "$data/nodes/node$((++number))/pid" "$patience_seconds"
  launch_with_tls "$number"
  eventually "node$number accepts the new key" holds /cluster '.ready and .failure_tolerance == 1'
  AMAS_TOKEN=$former_key refuses 401 api /cluster
done
