import { allPages, api } from "../../api/client";
import type { Schemas } from "../../api/schema";
import { type Resource, useResource } from "../../api/useResource";

export type Server = Schemas["MCPServer"];
export type Tool = Schemas["MCPTool"];

export function serverPath(name: string): string {
  return `/mcp/${encodeURIComponent(name)}`;
}

export function needsReview({ status }: Tool): boolean {
  return status === "new" || status === "changed";
}

export function useServers(): Resource<Server[]> {
  return useResource(
    "MCP servers",
    () =>
      allPages(
        (query) => api("GET /api/v1/mcp/servers", { query }),
        (page) => page.servers,
      ),
    { pollSeconds: 15 },
  );
}
