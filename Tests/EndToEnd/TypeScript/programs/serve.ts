import { worker } from "./agents.ts";

await worker.run();
