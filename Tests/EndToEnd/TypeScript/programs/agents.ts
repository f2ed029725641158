import { NonRetryableError, Rejected, RetryLater, Worker } from "amas";

export const worker = new Worker("clients", { version: "1", idleSeconds: 0 });

worker.agent("echo", async (ctx) => {
  if (ctx.parameters.fails && ctx.attempt === 1) throw new NonRetryableError("out of stock");
  return ctx.parameters.length ? "é ".repeat(ctx.parameters.length / 2) : ctx.parameters;
});

worker.agent(
  "order",
  async (ctx) => {
    const response = await ctx.fetch(`${ctx.baseUrl}/chat/completions`, {
      method: "POST",
      headers: { authorization: `Bearer ${ctx.apiKey}`, "content-type": "application/json" },
      body: JSON.stringify({ model: ctx.model, stream: true, messages: [{ role: "user", content: 'Say "é"' }] }),
    });
    const advice = await response.text();
    if (!response.ok) throw new NonRetryableError(advice);
    await ctx.step("quote", () => ctx.emit("quoted, "));
    const address = await ctx.receive("address");
    const { reason } = await ctx.approval("ship");
    await ctx.step("send", () => ctx.emit("sent"));
    return { address, reason, advice };
  },
  { replayModelCalls: true },
);

worker.agent(
  "chat",
  async (ctx) => {
    ctx.state.last = ctx.message;
    ctx.history.append(ctx.message);
    if (ctx.message === "draft") {
      await ctx.step("write", async () => {
        ctx.emit(ctx.attempt === 1 ? "A draft. " : "The reply. ");
        await ctx.receive("go");
        // The message may come before the suspension, which would discard the draft too.
        if (ctx.attempt === 1) throw new RetryLater("only a draft", 0);
      });
    }
    if (ctx.message === "flaky" && ctx.unfinishedTurns.length === 0) throw new NonRetryableError("try again");
    if (ctx.message === "listen") {
      await ctx.step("begin", () => ctx.emit("Listening."));
      await ctx.receive("go");
      return ctx.newMessages();
    }
    if (ctx.message === "consult") {
      const other = ctx.conversation("chat", `memory of ${ctx.customer}`);
      const replies = await Promise.all([other.ask("one"), other.ask("two")]);
      const seen = [ctx.customer, ctx.messageContext, replies, await other.state(), await ctx.newMessages()];
      await ctx.step("begin", () => ctx.emit("Consulted."));
      await ctx.receive("go");
      return seen;
    }
    if (ctx.message === "research") {
      await ctx.step("research", () => {
        ctx.emitReasoning("Let me ");
        ctx.emitReasoning("see.");
        ctx.emitData("order", "open", { id: "7" });
        ctx.emitSource("https://example.com/", { title: "Returns" });
        ctx.emitData("page", ctx.messageContext);
        ctx.emitSource("javascript:alert(1)");
        ctx.emitReasoning("Fou");
        ctx.emitData("order", "shipped", { id: "7" });
        ctx.emitReasoning("nd.");
      });
    }
    if (ctx.files.length > 0) {
      const copy = async (file) => ctx.createFile(await file.read(), { name: `copy of ${file.name}` });
      const copies = await ctx.step("copy", () => Promise.all(ctx.files.map(copy)));
      await ctx.step("show", () => ctx.emit({ preview: copies[0] }));
      return copies;
    }
    if (ctx.message === "order") await ctx.approval("order", { public: true });
    if (ctx.message === "refund") {
      await ctx.step("check", () => ctx.emit("Checked. "));
      try {
        await ctx.approval("refund", { subject: "Refund?", details: { cents: 5 }, public: true });
      } catch (error) {
        if (error instanceof Rejected) return error.reason;
        throw error;
      }
      await ctx.step("pay", () => ctx.emit("Paid."));
    }
    return `re: ${ctx.message}`;
  },
  { conversation: true, conversationAgents: ["chat"] },
);
