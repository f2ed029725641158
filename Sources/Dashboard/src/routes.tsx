import type { ReactElement } from "react";
import type { Permission } from "./api/session";
import type { Section } from "./components/Shell";
import { AgentEditor } from "./pages/AgentEditor";
import { AgentPage } from "./pages/AgentPage";
import { Agents } from "./pages/Agents";
import { Access } from "./pages/access/Access";
import { DeliveryPage } from "./pages/automation/Deliveries";
import { IntegrationPage } from "./pages/automation/IntegrationPage";
import { Integrations } from "./pages/automation/Integrations";
import { Rules } from "./pages/automation/Rules";
import { Schedules } from "./pages/automation/Schedules";
import { BacktestPage } from "./pages/backtests/BacktestPage";
import { Backtests } from "./pages/backtests/Backtests";
import { ConversationPage } from "./pages/conversations/ConversationPage";
import { Conversations } from "./pages/conversations/Conversations";
import { CustomerPage } from "./pages/conversations/CustomerPage";
import { Errors } from "./pages/Errors";
import { GraphPage } from "./pages/GraphPage";
import { Inbox } from "./pages/Inbox";
import { Inputs } from "./pages/Inputs";
import { Login } from "./pages/Login";
import { Models } from "./pages/Models";
import { ServerPage } from "./pages/mcp/ServerPage";
import { Servers } from "./pages/mcp/Servers";
import { NewTask } from "./pages/NewTask";
import { Overview } from "./pages/Overview";
import { Providers } from "./pages/Providers";
import { System } from "./pages/System";
import { Tasks } from "./pages/Tasks";
import { TaskPage } from "./pages/task/TaskPage";
import { Usage } from "./pages/usage/Usage";
import { Workers } from "./pages/Workers";

interface Route {
  /** `*` stands for one segment, which `render` receives. */
  path: string;
  /** One of a list is enough. */
  permission: Permission | Permission[];
  render: (id: string) => ReactElement;
}

/** The pages in the navigation. */
export const sections: Array<Route & Section> = [
  {
    path: "/",
    group: "Work",
    label: "Overview",
    permission: "task:read",
    render: () => <Overview />,
    icon: "M4 20V11M10 20V4M16 20v-7M21 20H3",
  },
  {
    path: "/tasks",
    group: "Work",
    label: "Tasks",
    permission: "task:read",
    render: () => <Tasks />,
    icon: "M9 6h11M9 12h11M9 18h11M4 6h1M4 12h1M4 18h1",
  },
  {
    path: "/conversations",
    group: "Work",
    label: "Conversations",
    permission: "task:execute",
    render: () => <Conversations />,
    icon: "M4 5h16v11H10l-4 4v-4H4z",
  },
  {
    path: "/inbox",
    group: "Work",
    label: "Inbox",
    permission: "task:read",
    render: () => <Inbox />,
    icon: "M3 13l3-8h12l3 8v6H3zM3 13h5l2 3h4l2-3h5",
  },
  {
    path: "/errors",
    group: "Work",
    label: "Errors",
    permission: "task:read",
    render: () => <Errors />,
    icon: "M12 4 3 20h18zM12 10v4M12 17v.5",
  },
  {
    path: "/agents",
    group: "Build",
    label: "Agents",
    permission: "agent:read",
    render: () => <Agents />,
    icon: "M5 8h14v11H5zM12 8V4M9 13v1M15 13v1",
  },
  {
    path: "/workers",
    group: "Build",
    label: "Workers",
    permission: "agent:read",
    render: () => <Workers />,
    icon: "M3 5h18v14H3zM7 10l3 2-3 2M13 15h4",
  },
  {
    path: "/backtests",
    group: "Build",
    label: "Backtests",
    permission: "queue:work",
    render: () => <Backtests />,
    icon: "M4 12a8 8 0 1 0 3-6M4 4v4h4M12 8v4l3 2",
  },
  {
    path: "/mcp",
    group: "Build",
    label: "MCP servers",
    permission: "agent:read",
    render: () => <Servers />,
    icon: "M3 9h18v10H3zM9 9V5h6v4M3 14h18M12 12v4",
  },
  {
    path: "/inputs",
    group: "Build",
    label: "Inputs",
    permission: ["task:create", "secret:use", "secret:admin"],
    render: () => <Inputs />,
    icon: "M12 16V4M7 9l5-5 5 5M4 15v5h16v-5",
  },
  {
    path: "/providers",
    group: "Models",
    label: "Providers",
    permission: "provider:read",
    render: () => <Providers />,
    icon: "M13 3 5 14h6l-1 7 9-11h-6z",
  },
  {
    path: "/usage",
    group: "Models",
    label: "Usage",
    permission: "analytics:read",
    render: () => <Usage />,
    icon: "M6 3h12v18l-3-2-3 2-3-2-3 2zM9 8h6M9 12h6",
  },
  {
    path: "/schedules",
    group: "Automation",
    label: "Schedules",
    permission: "task:read",
    render: () => <Schedules />,
    icon: "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18zM12 7v5l3 2",
  },
  {
    path: "/integrations",
    group: "Automation",
    label: "Integrations",
    permission: "integration:read",
    render: () => <Integrations />,
    icon: "M9 3v5M15 3v5M6 8h12v4a6 6 0 0 1-12 0zM12 18v3",
  },
  {
    path: "/rules",
    group: "Automation",
    label: "Rules",
    permission: "integration:read",
    render: () => <Rules />,
    icon: "M4 6h6l4 12h6M17 15l3 3-3 3M14 6h6M17 3l3 3-3 3",
  },
  {
    path: "/predictions",
    group: "Analysis",
    label: "Predictions",
    permission: ["analytics:read", "system:monitor"],
    render: () => <Models />,
    icon: "M4 4v16h16M8 15l4-5 3 3 5-7",
  },
  {
    path: "/graph",
    group: "Analysis",
    label: "Graph",
    permission: "analytics:read",
    render: () => <GraphPage />,
    icon: "M3 10h4v4H3zM17 4h4v4h-4zM17 16h4v4h-4zM7 11l10-4M7 13l10 4",
  },
  {
    path: "/system",
    group: "Cluster",
    label: "System",
    permission: "cluster:read",
    render: () => <System />,
    icon: "M4 4h16v6H4zM4 14h16v6H4zM8 7h1M8 17h1",
  },
  {
    path: "/access",
    group: "Cluster",
    label: "Access",
    permission: "account:use",
    render: () => <Access />,
    icon: "M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3",
  },
];

const routes: Route[] = [
  ...sections,
  { path: "/models", permission: ["analytics:read", "system:monitor"], render: () => <Models /> },
  { path: "/tasks/new", permission: "task:create", render: () => <NewTask /> },
  { path: "/tasks/*", permission: "task:read", render: (id) => <TaskPage key={id} id={id} /> },
  { path: "/conversations/*", permission: "task:execute", render: (id) => <ConversationPage key={id} agent={id} /> },
  { path: "/conversations/-/customer", permission: "task:execute", render: () => <CustomerPage /> },
  { path: "/integrations/*", permission: "integration:read", render: (id) => <IntegrationPage key={id} id={id} /> },
  {
    path: "/integrations/-/deliveries/*",
    permission: "integration:read",
    render: (id) => <DeliveryPage key={id} id={id} />,
  },
  { path: "/backtests/*", permission: "queue:work", render: (id) => <BacktestPage key={id} id={id} /> },
  { path: "/mcp/*", permission: "agent:read", render: (name) => <ServerPage key={name} name={name} /> },
  { path: "/agents/-/new", permission: "agent:admin", render: () => <AgentEditor /> },
  { path: "/agents/*", permission: "agent:read", render: (id) => <AgentPage key={id} id={id} /> },
  { path: "/agents/*/edit", permission: "agent:admin", render: (id) => <AgentEditor key={id} id={id} /> },
];

/** The only page that is shown without a session, and outside the shell. */
export function loginPage(notice: string | undefined): ReactElement {
  return <Login notice={notice} />;
}

export function findRoute(path: string): (Route & { page: ReactElement }) | undefined {
  for (const route of routes) {
    const match = new RegExp(`^${route.path.replace("*", "([^/]+)")}$`).exec(path);
    // The server rejects a path with invalid percent-encoding before the page loads.
    if (match) return { ...route, page: route.render(decodeURIComponent(match[1] ?? "")) };
  }
  return undefined;
}
