import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import { type AddressInfo, createServer } from "node:net";
import { describe, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect, promisify } from "node:util";
import { Client } from "../../../../Sources/TypeScript/src/client/index.ts";
import { HttpTransport } from "../../../../Sources/TypeScript/src/transport/http.ts";
import type { ModelRequest } from "../../../../Sources/TypeScript/src/transport/transport.ts";

const token = "key-of-the-test";
const events = { "content-type": "text/event-stream" };
const hang: http.RequestListener = () => {};
const reset: http.RequestListener = (request) => request.socket.destroy();

function reply(status: number, body: unknown, headers = {}): http.RequestListener {
  return (_, response) => response.writeHead(status, headers).end(JSON.stringify(body));
}

function breakAfter(text: string, headers = {}): http.RequestListener {
  return (request, response) => response.writeHead(200, headers).write(text, () => request.socket.end());
}

/** Serves each request with the next handler, and all later ones with the last. */
async function serve(
  t: TestContext,
  handlers: http.RequestListener[],
  tls?: https.ServerOptions,
): Promise<{ url: string; requests: http.IncomingMessage[] }> {
  const requests: http.IncomingMessage[] = [];
  const server = tls ? https.createServer(tls) : http.createServer();
  server.keepAliveTimeout = 0;
  server.on("request", (request, response) => {
    handlers[Math.min(requests.push(request), handlers.length) - 1](request, response);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return { url: `${tls ? "https" : "http"}://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

/** One endpoint for each handler. */
async function connect(t: TestContext, ...handlers: http.RequestListener[]): Promise<HttpTransport> {
  return new HttpTransport({
    token,
    url: await Promise.all(handlers.map(async (each) => (await serve(t, [each])).url)),
  });
}

function modelRequest(signal = new AbortController().signal): ModelRequest {
  const headers = { "x-api-key": "lease", "Content-Length": "999" };
  return { method: "POST", path: "/v1/messages", headers, body: Buffer.from("{}"), signal };
}

test("calls share a connection, and a stale one is replaced without a retry", async (t) => {
  const { url, requests } = await serve(t, [reply(200, 1), reset, reply(204, undefined)]);
  const transport = new HttpTransport({ url: `${url}/amas/ui/tasks/7`, token });
  assert.equal(await transport.call("POST", "/a", { body: '"é"', headers: { "Content-Type": "text/x" } }), 1);
  assert.equal(await transport.call("GET", "/b"), null);
  const [first, second] = requests;
  assert.equal(first.socket, second.socket);
  assert.equal(first.url, "/amas/api/v1/a");
  assert.deepEqual([first.headers["content-type"], first.headers["content-length"]], ["text/x", "4"]);
});

const framings = {
  "a length": "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n[12]",
  chunks: "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n[1\r\n2\r\n2]\r\n0\r\n\r\n",
  "an interim response": "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\ncontent-length:4\r\n\r\n[12]",
  "a closed connection": "HTTP/1.0 200 OK\r\n\r\n[12]",
};
for (const [name, response] of Object.entries(framings)) {
  test(`a response with ${name} is read wherever it is split`, async (t) => {
    let split = 0;
    const server = createServer({ noDelay: true }, (socket) => {
      socket.unref().on("data", async () => {
        socket.write(response.slice(0, split));
        await sleep(2);
        socket.write(response.slice(split));
        if (response.startsWith("HTTP/1.0")) socket.end();
      });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.after(() => server.close());
    const transport = new HttpTransport({ token, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` });
    for (; split < response.length; split++) assert.deepEqual(await transport.call("GET", "/a"), [12]);
  });
}

test("a line break in a header or a path is refused", async (t) => {
  const transport = await connect(t, reply(200, 1));
  await assert.rejects(transport.call("GET", "/a", { headers: { "idempotency-key": "a\r\nb: c" } }), /printable ASCII/);
  await assert.rejects(transport.call("GET", "/a\r\nb: c"), /percent-encoded/);
});

test("a call fails over, and the endpoint that served it stays in use", async (t) => {
  const transport = await connect(t, reset, reply(503, {}), breakAfter("[1,"), reply(200, "served"));
  assert.equal(await transport.call("GET", "/a"), "served");
  assert.equal(transport.url, transport.credentials().urls[3]);
});

test("only temporary errors are retried, and Unavailable has the last one", async (t) => {
  const { url, requests } = await serve(t, [reply(403, {}), reply(502, undefined), reply(503, { type: "/no_quorum" })]);
  const transport = new HttpTransport({ url, token });
  await assert.rejects(transport.call("GET", "/a", { retry: () => true }), { name: "AccessDenied" });
  const error = await transport.call("GET", "/a", { retry: () => requests.length < 4 }).catch((error) => error);
  assert.deepEqual([error.name, error.cause.code, requests.length], ["Unavailable", "no_quorum", 4]);
});

test("a signal throws its reason before a call, in a call, in a backoff and in a stream", async (t) => {
  const reason = new Error("enough");
  let controller = new AbortController();
  const abort = (): boolean => Boolean(setImmediate(() => controller.abort(reason)));
  const { url } = await serve(t, [
    abort,
    reply(429, {}, { "retry-after": 9_999 }),
    (_, response) => response.write("a"),
  ]);
  const transport = new HttpTransport({ url, token });
  await assert.rejects(transport.call("GET", "/a", { signal: AbortSignal.abort(reason) }), reason);
  await assert.rejects(transport.call("GET", "/a", { signal: controller.signal, timeoutSeconds: Infinity }), reason);
  controller = new AbortController();
  await assert.rejects(transport.call("GET", "/a", { signal: controller.signal, retry: abort }), reason);
  controller = new AbortController();
  const response = await transport.stream("GET", "/a", { signal: controller.signal });
  abort();
  await assert.rejects(response.text(), reason);
});

test("close ends a call that would be retried for ever", async (t) => {
  const transport: HttpTransport = await connect(t, () => transport.close());
  await assert.rejects(transport.call("GET", "/a", { retry: () => true }), /closed/);
});

test("a blocked event loop is no timeout", async (t) => {
  const call = (await connect(t, reply(200, 1))).call("GET", "/a", { timeoutSeconds: 1 });
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_500);
  assert.equal(await call, 1);
});

test("the key appears in no error and no printed object", async (t) => {
  const transport = await connect(t, reply(503, { detail: `got ${token}` }));
  const client = new Client({ url: (await connect(t, reset)).url, token, retrySeconds: 0 });
  const failures = await Promise.allSettled([
    transport.call("GET", "/a"),
    client.get("a"),
    (async () => new Client({ url: transport.url, token: `${token}\nx` }))(),
    (async () => new Client({ url: transport.url.replace("//", `//me:${token}@`), token }))(),
  ]);
  assert.ok(failures.every((each) => each.status === "rejected"));
  const objects = [transport, client, client.conversation("a", "b"), client.stream("a"), failures];
  assert.ok(!inspect(objects, { depth: null, showHidden: true }).includes(token));
});

test("TLS verifies the server, and presents the client's certificate", async (t) => {
  const command = "req -x509 -newkey ed25519 -nodes -keyout - -subj /CN=test -addext subjectAltName=IP:127.0.0.1";
  const pem = execFileSync("openssl", command.split(" "), { stdio: "pipe" });
  const tls = { ca: pem, cert: pem, key: pem };
  const { url, requests } = await serve(t, [reply(200, 1)], { ...tls, requestCert: true });
  await assert.rejects(new HttpTransport({ url, token }).call("GET", "/a"), /self.signed/);
  await assert.rejects(new HttpTransport({ url, token, tls: { ca: pem } }).call("GET", "/a"), { name: "Unavailable" });
  // A thread gets the credentials as a clone.
  const cloned = structuredClone(new HttpTransport({ url, token, tls }).credentials());
  assert.equal(await new HttpTransport({ ...cloned, url: cloned.urls }).call("GET", "/a"), 1);
  assert.equal(requests.length, 1);
});

test("a model call fails over until its first piece, and carries only its own headers", async (t) => {
  const echo: http.RequestListener = (request, response) => reply(429, request.headers)(request, response);
  const transport = await connect(
    t,
    reset,
    reply(503, { type: "/not_ready" }),
    breakAfter("", events),
    breakAfter("{"),
    echo,
  );
  const response = await transport.callModel(modelRequest());
  const { host, connection, ...headers } = await response.json();
  assert.deepEqual([response.status, headers], [429, { "content-length": "2", "x-api-key": "lease" }]);
});

test("a provider's fault and a broken stream reach the caller", async (t) => {
  const refusing = await connect(t, reply(503, { type: "/no_provider" }), reply(200, 1));
  assert.equal((await refusing.callModel(modelRequest())).status, 503);
  const breaking = await connect(t, breakAfter("data: 1\n\n", events), reply(200, 1));
  await assert.rejects((await breaking.callModel(modelRequest())).text());
});

test("cancelling a model's stream closes its connection", async (t) => {
  const { url, requests } = await serve(t, [(_, response) => response.writeHead(200, events).write("a")]);
  const response = await new HttpTransport({ url, token }).callModel(modelRequest());
  await Promise.all([once(requests[0].socket, "close"), response.body?.cancel()]);
});

test("a stream continues at its cursor after a left loop and a broken event", async (t) => {
  const page = (fields: object): string => `data: ${JSON.stringify(fields)}\n\n`;
  const items = [..."abc"].map((value, offset) => ({ offset, part: offset, value }));
  const last = page({ status: "completed", items: [{ offset: 3, part: 1, discard: true }] });
  const { url, requests } = await serve(t, [
    (_, response) => response.writeHead(200, events).write(page({ cursor: "1.3", items })),
    breakAfter(last.slice(0, 20), events),
    (_, response) => response.writeHead(200, events).end(`:\n\n${last}`),
    (_, response) => response.writeHead(200, events).end(page({ status: "failed", reset: "truncated", items })),
  ]);
  const client = new Client({ url, token });
  const stream = client.stream("a");
  for await (const _ of stream) break;
  assert.deepEqual([await stream.text(), stream.status], ["c", "completed"]);
  assert.deepEqual(
    requests.map((request) => request.url?.split("from=")[1]),
    ["0", "1.3", "1.3"],
  );
  await assert.rejects(client.stream("a").values(), /no longer kept/);
});

test("a paused node is left, and a slow one is not", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const fastForward = async (call: Promise<Response>): Promise<unknown> => {
    while (!(await Promise.race([call, sleep(1)]))) t.mock.timers.tick(250);
    return (await call).json();
  };
  assert.equal(await fastForward((await connect(t, hang, reply(200, "next"))).callModel(modelRequest())), "next");
  let held: http.ServerResponse;
  const hold: http.RequestListener = (_, response) => {
    held = response;
  };
  const slow = await serve(t, [hold, reply(200, {}), reply(503, {}), reset, reset, () => held.end('"slow"')]);
  const url = [slow.url, (await connect(t, reply(200, "next"))).url];
  assert.equal(await fastForward(new HttpTransport({ url, token }).callModel(modelRequest())), "slow");
  assert.ok(slow.requests.every((request) => !request.headers.authorization));
});

describe("in real time", { concurrency: true }, () => {
  test("silence times out before and within a body", async (t) => {
    const transport = await connect(t, hang, (_, response) => response.write("["));
    await assert.rejects(transport.call("GET", "/a", { timeoutSeconds: 0.3 }), /timed out after 0.3 s/);
  });

  test("a slow reader is no silence", async (t) => {
    const transport = await connect(t, (_, response) => response.end(Buffer.alloc(8 << 20)));
    const response = await transport.stream("GET", "/a", { timeoutSeconds: 1 });
    await sleep(1_600);
    assert.equal((await response.arrayBuffer()).byteLength, 8 << 20);
  });

  test("an idle connection does not keep the process alive", { timeout: 60_000 }, async (t) => {
    const { url } = await serve(t, [reply(200, { task_id: "a" })]);
    const program = `import { Client } from "${import.meta.resolve("amas")}"; await new Client().get("a");`;
    const options = { env: { AMAS_URL: url, AMAS_TOKEN: token }, signal: t.signal };
    await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program], options);
  });
});
