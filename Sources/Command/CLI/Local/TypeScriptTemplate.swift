struct TypeScriptTemplate: AgentTemplate {
    let agentID: String

    var documents: [TaskArtifacts.Document] {
        [
            TaskArtifacts.Document(name: "agent.ts", content: agent),
            TaskArtifacts.Document(name: "agent.test.ts", content: test),
            TaskArtifacts.Document(name: "package.json", content: Self.manifest),
            TaskArtifacts.Document(name: "tsconfig.json", content: Self.compilerOptions),
        ]
    }

    func instructions(directory: String) -> String {
        """
        Created agent.ts, agent.test.ts, package.json and tsconfig.json in \(directory). They need the package amas,
        which is not in the npm registry: ./cluster/typescript --pack DIR in the AMAS repository writes its file.

          cd \(directory.shellQuoted)
          npm install DIR/amas-*.tgz
          npm test        # needs no cluster
          node agent.ts   # starts a worker for AMAS_URL, or else for a running amas dev

        Node runs .ts files from version 22.18. On Node 20, or to check the types, compile them:

          npm install --save-dev typescript @types/node && npm run build
          node dist/agent.test.js
          node dist/agent.js
        """
    }

    /// It does not list amas, because npm would look that name up in its registry. Installing the file adds the entry.
    private static let manifest = """
        {
          "private": true,
          "type": "module",
          "scripts": {
            "build": "tsc",
            "start": "node agent.ts",
            "test": "node --test *.test.ts"
          }
        }

        """

    private static let compilerOptions = """
        {
          "compilerOptions": {
            "strict": true,
            "target": "es2023",
            "module": "nodenext",
            "types": ["node"],
            "erasableSyntaxOnly": true,
            "verbatimModuleSyntax": true,
            "rewriteRelativeImportExtensions": true,
            "skipLibCheck": true,
            "outDir": "dist"
          }
        }

        """

    private var agent: String {
        #"""
        // A durable agent. `node agent.ts` starts its worker.

        import { realpathSync } from "node:fs";
        import { fileURLToPath } from "node:url";
        import { Worker } from "amas";

        // A task stays with the version that has started it. Give each release its own.
        // With runAhead, an agent does not wait for the commit of a checkpoint that has readOnly: true.
        export const worker = new Worker("\#(agentID)", { version: process.env.AMAS_VERSION ?? "1", runAhead: true });

        function chooseGreeting(): string {
          return Math.random() < 0.5 ? "Hello" : "Welcome";
        }

        worker.agent<{ name?: string }>("\#(agentID)", async (ctx) => {
          // After a crash, the agent runs again from its first line, and each finished checkpoint returns its stored value.
          // So put whatever is random, costly or has an effect into ctx.step.
          const greeting = await ctx.step("greeting", chooseGreeting);
          const text = `${greeting}, ${ctx.parameters.name ?? "world"}!`;
          await ctx.step("reply", (ctx) => ctx.emit(text));
          return text;
        });

        // A test that imports this file does not start the worker.
        if (process.argv[1] && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
          await worker.run();
        }

        """#
    }

    private var test: String {
        #"""
        import assert from "node:assert/strict";
        import { test } from "node:test";
        import { Environment } from "amas/testing";
        import { worker } from "./agent.ts";

        test("it survives a crash after every checkpoint", async () => {
          const env = new Environment(worker, { interrupt: true, explicit: true });
          try {
            const run = await env.submit("\#(agentID)", { name: "Ada" });
            assert.equal(await run.result(), `${run.checkpoints.greeting}, Ada!`);
          } finally {
            await env.close();
          }
        });

        """#
    }
}
