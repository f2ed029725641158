-- wrk script that repeats one POST. Arguments: API key, JSON body, text that every response must contain.
-- Prints "measured REQUESTS_PER_SECOND P50_MS P99_MS" only if all requests succeeded. Use one thread.

function setup(thread)
  worker = thread
end

function init(args)
  wrk.method = "POST"
  wrk.headers["Authorization"] = "Bearer " .. args[1]
  wrk.headers["Content-Type"] = "application/json"
  wrk.headers["Prefer"] = "wait=30"
  wrk.body = args[2]
  expected = args[3]
  unexpected = 0
end

function response(status, headers, body)
  if not body:find(expected, 1, true) then unexpected = unexpected + 1 end
end

function done(summary, latency)
  local errors = summary.errors
  local failures = errors.connect + errors.read + errors.write + errors.timeout + worker:get("unexpected")
  if failures > 0 or summary.requests == 0 then
    print(string.format("%d of %d requests failed", failures, summary.requests))
  else
    print(string.format("measured %f %f %f", summary.requests / summary.duration * 1e6,
      latency:percentile(50) / 1000, latency:percentile(99) / 1000))
  end
end
