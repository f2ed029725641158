import { marked } from "marked";
import { createElement, Fragment, type ReactElement, type ReactNode, useMemo } from "react";
import { revealed } from "../json";

const entities: Record<string, string> = { amp: "&", lt: "<", gt: ">", quot: '"', "#39": "'" };

/** The lexer escapes text for HTML; React does that itself. */
function unescapeText(text: string): string {
  return text.replace(/&(amp|lt|gt|quot|#39);/g, (_, name: string) => entities[name] ?? "");
}

function element(tag: string | typeof Fragment, children: ReactNode[], props: object | null = null): ReactElement {
  return createElement(tag, props, ...children);
}

/** Renders Markdown as React elements. HTML stays text, images are not loaded, and only http(s) links are links. */
function render(source: string, topLevel: number): ReactNode {
  const openHeadings: number[] = [];

  function all(tokens: marked.Token[] = []): ReactNode[] {
    return tokens.map(one);
  }

  function one(token: marked.Token): ReactNode {
    switch (token.type) {
      case "heading": {
        // Levels continue the page's outline without gaps.
        while ((openHeadings.at(-1) ?? 0) >= token.depth) openHeadings.pop();
        const level = Math.min(6, topLevel + openHeadings.push(token.depth) - 1);
        return token.text ? element(`h${level}`, all(token.tokens)) : null;
      }
      case "paragraph":
        return element("p", all(token.tokens));
      case "blockquote":
      case "strong":
      case "em":
      case "del":
        return element(token.type, all(token.tokens));
      case "list": {
        const items = token.items.map((item) =>
          element("li", [item.task && (item.checked ? "☑ " : "☐ "), ...all(item.tokens)]),
        );
        return token.ordered ? element("ol", items, { start: token.start }) : element("ul", items);
      }
      case "table": {
        const row = (cells: marked.Tokens.TableCell[], isHeader: boolean): ReactElement =>
          element(
            "tr",
            cells.map((cell) => element(isHeader && cell.text ? "th" : "td", all(cell.tokens))),
          );
        const body = token.rows.map((cells) => row(cells, false));
        const table = element("table", [element("thead", [row(token.header, true)]), element("tbody", body)]);
        return element("div", [table], { className: "scroll", tabIndex: 0 });
      }
      case "code":
        return <pre>{token.text}</pre>;
      case "codespan":
        return <code>{unescapeText(token.text)}</code>;
      case "br":
        return <br />;
      case "hr":
        return <hr />;
      case "link": {
        const href = unescapeText(token.href);
        if (!/^https?:\/\//i.test(href) || !token.text) return token.raw;
        return element("a", all(token.tokens), {
          href,
          title: href,
          target: "_blank",
          rel: "noopener noreferrer nofollow",
        });
      }
      case "text":
        return "tokens" in token && token.tokens ? element(Fragment, all(token.tokens)) : unescapeText(token.text);
      case "escape":
        return unescapeText(token.text);
      case "space":
        return null;
      default:
        return token.raw;
    }
  }

  return element(Fragment, all(marked.lexer(source, { gfm: true, mangle: false })));
}

/** @param topLevel the HTML level of the outermost headings */
export function Markdown({ source, topLevel = 3 }: { source: string; topLevel?: number }): ReactElement {
  const content = useMemo(() => {
    try {
      return render(revealed(source), topLevel);
    } catch {
      // Nested too deeply for the lexer.
      return <pre>{source}</pre>;
    }
  }, [source, topLevel]);
  return <div className="markdown">{content}</div>;
}
