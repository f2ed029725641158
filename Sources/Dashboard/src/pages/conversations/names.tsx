/** The addresses of conversations and customers, and links to them. */

import type { ReactElement } from "react";
import { revealed } from "../../json";
import { Link } from "../../router";

/** One of the two is set. */
export interface Owner {
  team?: string | null;
  user?: string | null;
}

export interface Name extends Owner {
  agent: string;
  key: string;
}

/** The query fields that select an owner. */
export function ownerQuery({ team, user }: Owner): Record<string, string> {
  return team ? { team } : { user: user ?? "" };
}

export function ownerText({ team, user }: Owner): string {
  return team ? `Team ${team}` : (user ?? "");
}

export function conversationPath(name: Name): string {
  return `/conversations/${encodeURIComponent(name.agent)}?${new URLSearchParams({ key: name.key, ...ownerQuery(name) })}`;
}

export function ConversationLink({ name }: { name: Name }): ReactElement {
  return <Link to={conversationPath(name)}>{revealed(name.key)}</Link>;
}

/** The label is in the query, because a browser would normalise some labels in a path. */
export function customerPath(customer: string, owner: Owner): string {
  return `/conversations/-/customer?${new URLSearchParams({ customer, ...ownerQuery(owner) })}`;
}

export function CustomerLink({ customer, owner }: { customer: string; owner: Owner }): ReactElement {
  return <Link to={customerPath(customer, owner)}>{revealed(customer)}</Link>;
}
