// Every JSX element is created here, so no page can show a text without marking its invisible characters.
import { createElement, type ElementType, Fragment, type Key, type ReactElement } from "react";
import { revealed } from "./json";

export { Fragment, jsx as jsxs };

function revealChildren(children: unknown): unknown {
  if (typeof children === "string") return revealed(children);
  return Array.isArray(children) ? children.map(revealChildren) : children;
}

export function jsx(type: ElementType, props: { children?: unknown }, key?: Key): ReactElement {
  // A component passes its text on to an element. The text of an option can be its value.
  const showsText = type === Fragment || (typeof type === "string" && type !== "option");
  const shown = showsText && "children" in props ? { ...props, children: revealChildren(props.children) } : props;
  return createElement(type, { ...shown, key });
}
