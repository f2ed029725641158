# The load balancer in front of the nodes; sourced by `up`.

# A request is sent to another node when its node dies under it: a GET, and a POST that carries an Idempotency-Key, up to the
# body that the buffer holds (96 KiB). A node answers within the hold of 5 s unless the request asks it to wait, or is for a model
# (/v1/); one that is silent for longer is halted, and the request goes to another. So it does from a node that is cut off from
# the others: asked to, that answers 504 where it would say 503, which is what the client is told if nobody else can help. An
# overloaded cluster says 503 at once: there is nobody else to ask. Nodes 1 to 9 have their place from the beginning, so that one
# can join without a word to the balancer: who does not run fails its checks. When no node is ready all live ones serve, so that
# reads and clear refusals remain. A check has its interval to answer, so that for liveness is longer: nodes that are all slow for
# a moment are not all dead (chaos/drills/stall-all.yaml).
#
# Submitting, cancelling and reading a task cost little and act once however often they are sent, so they move on after 3 s already:
# a client that gives up after 5 s does not notice a node that stands still (chaos/drills/pause.yaml).
#
# What is for a model has as long as the request gives the providers (X-Amas-Timeout, 120 s without it), and 10 s more: sent to another
# node any sooner, the answer that is on its way would be lost, and the provider paid again. A node that died with such a request has lost its
# answer in any case: with an Idempotency-Key the client says that it is worth asking, and paying, again.
#
# Nodes take the client's address from X-Forwarded-For. What a client itself says there, or in Forwarded, does not reach them.
write_haproxy_configuration() {
  local listen=${AMAS_URL#http://} number servers="" connections
  # Submissions beyond so many at once are refused here, where that costs least: nodes would work through thousands whose clients
  # have long given up, and answer their checks behind them (chaos/drills/overload.yaml).
  local submissions=256
  local shed='{"type":"/problems/overloaded","title":"The cluster is overloaded","status":503,"detail":"too many submissions are under way; the request was not applied"}'
  local crowd='{"type":"/problems/overloaded","title":"Too many visitors","status":503}'
  # A connection takes two descriptors; HAProxy refuses to start with more than it may open.
  connections=$(ulimit -Hn)
  [ "$connections" != unlimited ] && [ "$connections" -lt 40200 ] || connections=40200
  connections=$(((connections - 200) / 2))
  # What a server is asked stands before the first dash of its name.
  for number in $(seq "${BALANCER_PLACES:-9}"); do
    servers="$servers
  server readyz-node$number $(host_of "$number"):$((${AMAS_URL##*:} + number)) check
  server livez-node$number $(host_of "$number"):$((${AMAS_URL##*:} + number)) check backup inter 2s"
  done
  # When no node has answered in time, in the words of a node.
  printf '%s\r\n' 'HTTP/1.1 503 Service Unavailable' 'Content-Type: application/problem+json' 'Retry-After: 1' 'Connection: close' '' \
    '{"type":"/problems/outcome_unknown","title":"The outcome of the request is unknown","status":503}' >"$data/silence.http"
  cat >"$data/haproxy.cfg" <<CONFIG
global
  maxconn $connections
  tune.bufsize 98304

defaults
  mode http
  timeout connect 1s
  timeout client 70s
  timeout server 70s
  timeout http-request 10s
  timeout queue 10s
  timeout tunnel 1h
  retries 5
  option redispatch 1
  option http-buffer-request
  # Otherwise the kernel holds each piece of a streamed response for up to 200 ms.
  option http-no-delay
  # Otherwise a node would hold a request whose client has gone.
  option abortonclose
  default-server inter 250ms fastinter 100ms downinter 250ms fall 2 rise 1 observe layer4 error-limit 1 on-error mark-down

frontend clients
  bind $listen
  # Visitors leave a third of the connections to other clients.
  acl visitor req.hdr(Authorization) -m reg -i '^bearer +amas_chat_'
  acl visitor path_beg /api/v1/chat/files/
  stick-table type integer size 1 store conn_cur
  http-request track-sc1 int(1) if visitor
  http-request return status 503 content-type application/problem+json string '$crowd' hdr Retry-After 5 hdr Access-Control-Allow-Origin * hdr Connection close if visitor { sc1_conn_cur gt $((connections * 2 / 3)) }
  default_backend nodes

backend nodes
  balance leastconn
  option allbackups
  option httpchk
  http-check send meth GET uri-lf "/%[srv_name,field(1,-)]"
  http-check expect status 200
  retry-on conn-failure empty-response response-timeout 504
  http-request set-header X-Amas-Retry-On 504
  http-request set-header X-Forwarded-For %[src]
  http-request del-header Forwarded
  errorfile 504 "$data/silence.http"
  http-response set-status 503 if { status 504 }
  http-request set-timeout server 6s if !{ req.hdr(Prefer) -i -m sub wait } !{ path_end /execute } !{ path_beg /v1/ } !{ req.hdr(Upgrade) -m found }
  acl one_task path_reg ^/api/v1/tasks/[^/]+$
  acl task_write path_reg ^/api/v1/tasks(/[^/]+/cancel)?$
  acl waits req.hdr(Prefer) -i -m sub wait
  http-request set-timeout server 3s if METH_GET one_task !waits or METH_POST task_write { req.hdr(Idempotency-Key) -m found } !waits
  stick-table type integer size 1 store conn_cur
  http-request track-sc0 int(1) if METH_POST { path /api/v1/tasks } !waits
  http-request return status 503 content-type application/problem+json string '$shed' hdr Retry-After 1 if { sc0_conn_cur gt $submissions }
  http-request set-timeout server 70s if { path_beg /api/v1/uploads } or { path_end /findings /sarif } or { path /api/v1/tasks/batch }
  http-request set-timeout server 70s if { path_end /files } or { path_beg /api/v1/files/ /api/v1/chat/files/ }
  http-request set-timeout server 70s if { path_beg /api/v1/chat/ } { req.hdr(Content-Length) -m int gt 65536 }
  # Nodes de-duplicate webhooks, so these are retried too, within the 3 s that Slack waits if they fit the buffer.
  http-request set-timeout server 2s if { path_beg /api/v1/integrations/webhooks/ } { req.hdr(Content-Length) -m int le 90000 }
  http-request set-timeout server 130s if { path_beg /v1/ } or { path_reg ^/api/v1/integrations/[^/]+/test$ }
  http-request set-timeout server req.hdr(X-Amas-Timeout),mul(1000),add(10000) if { path_beg /v1/ } { req.hdr(X-Amas-Timeout) -m int 121:600 }
  # Workers' calls are safe to repeat. A heartbeat must get past a paused node before its lease expires.
  http-request set-timeout server 3s if { path_beg /api/v1/work/ }
  http-request set-timeout server 70s if { path_beg /api/v1/work/ } { req.hdr(Content-Length) -m int gt 65536 }
  http-request set-timeout server 70s if { path /api/v1/work/value /api/v1/work/upload /api/v1/work/file /api/v1/work/create_file /api/v1/work/job /api/v1/work/children /api/v1/work/join } or { path_end /data /resume /move /export } or { path_reg ^/api/v1/tasks/[^/]+/directory }
  http-request set-timeout server 1s if { path /api/v1/work/heartbeat }
  http-request set-timeout server 35s if { path /api/v1/work/claim /api/v1/work/wait } waits
  http-request set-timeout server req.hdr(Prefer),field(2,=),mul(1000),add(2000) if { path /api/v1/work/claim /api/v1/work/wait } { req.hdr(Prefer),field(2,=) -m int 0:30 }
  # An MCP call may wait 30 s for its task, and registering an MCP server 45 s for that server.
  http-request set-timeout server 55s if { path /mcp } or !METH_GET { path_beg /api/v1/mcp/servers }
  http-request disable-l7-retry unless { method GET HEAD OPTIONS } or { req.hdr(Idempotency-Key) -m found } or { path_beg /api/v1/integrations/webhooks/ /api/v1/work/ }$servers
CONFIG
}

start_haproxy() {
  alive "$data/haproxy.pid" && return 0
  write_haproxy_configuration
  haproxy -c -q -f "$data/haproxy.cfg" || fail "HAProxy rejected $data/haproxy.cfg"
  setsid haproxy -db -f "$data/haproxy.cfg" >>"$data/haproxy.log" 2>&1 </dev/null 9>&- &
  printf '%s' "$!" >"$data/haproxy.pid"
  await_start "$data/haproxy.pid"
}
