// What the manual's examples use without defining it. test_package.py checks them with these declarations.

import type * as amas from "amas";
import type * as testing from "amas/testing";

type Helper = (...values: unknown[]) => Promise<string>;
type Gateway = { baseURL: string; apiKey: string; fetch: typeof fetch };
type Tool = { description: string; execute(input: { order: string }, call: { toolCallId: string }): Promise<string> };

declare global {
  type Context = amas.Context;
  const ctx: Context, worker: amas.Worker, client: amas.Client, task: amas.Task;
  const Cancelled: typeof amas.Cancelled, Rejected: typeof amas.Rejected, Transcript: typeof amas.Transcript;
  const durableTools: typeof amas.durableTools, streamReply: typeof amas.streamReply;
  const userMessage: typeof amas.userMessage;
  const Environment: typeof testing.Environment;

  // The application.
  type Order = { id: string };
  class CardDeclined extends Error {}
  const order: Order, orders: Order[], documents: string[], search: string, url: string, cluster: string;
  const user: { id: string };
  const book: Helper, bookFlight: Helper, charge: Helper, chargeCard: Helper, download: Helper, getQuote: Helper;
  const issueTicket: Helper, pay: Helper, releaseFlight: Helper, reply: Helper, ship: Helper, show: Helper;
  const cancelOrder: Helper, sendMail: Helper, summarise: Helper, total: Helper, transfer: Helper;
  const clone: Helper, edit: Helper, push: Helper;
  const findOrder: Helper & Tool, refund: Helper & Tool;
  const drawChart: Tool;
  function render(text: string): Uint8Array;
  function askModel(message: unknown): AsyncIterable<string>;

  // The packages openai and ai, which the tests do not install.
  class OpenAI {
    constructor(gateway: Gateway);
    responses: { create(request: { model: string; input: string }): Promise<{ output_text: string }> };
  }
  function createOpenAI(gateway: Gateway): { (model: string): unknown; chat(model: string): unknown };
  function streamText(options: object): { fullStream: AsyncIterable<{ type: string }> };
  function generateText(options: object): Promise<{ text: string }>;
  function stepCountIs(count: number): unknown;
}
